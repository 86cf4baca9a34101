// Service definitions for launchd and the Task Scheduler cannot hold arbitrary text: XML has no control characters, and
// Windows replaces %NAME% and $(Arg0). Such an argument is written in base64, which main.ts decodes.
const PREFIX = "--service-argument=";

export function encodeArgument(argument: string): string {
	return PREFIX + Buffer.from(argument).toString("base64url");
}

/** The inverse of encodeArgument(). An argument that is not encoded is returned unchanged. */
export function decodeArgument(argument: string): string {
	return argument.startsWith(PREFIX) ? Buffer.from(argument.slice(PREFIX.length), "base64url").toString() : argument;
}
