// An exhaustiveness check for switch statements.

/** Call this in the `default` branch. If the compiler rejects the argument, the switch lacks a case for that type. */
export function unhandled(value: never): never {
	throw new Error(`unhandled case: ${JSON.stringify(value)}`);
}
