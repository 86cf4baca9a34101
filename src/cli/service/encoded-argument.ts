// The files of launchd and the Task Scheduler cannot hold every text: XML has no control characters,
// and Windows replaces %NAME% and $(Arg0). Such an argument is written in base64, which main.ts decodes.
const PREFIX = "--service-argument=";

export function encodeArgument(argument: string): string {
	return PREFIX + Buffer.from(argument).toString("base64url");
}

/** Returns any other argument unchanged. */
export function decodeArgument(argument: string): string {
	return argument.startsWith(PREFIX) ? Buffer.from(argument.slice(PREFIX.length), "base64url").toString() : argument;
}
