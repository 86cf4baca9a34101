// An exhaustiveness check for switch statements.

/**
 * Asserts that a switch is exhaustive: call this in its `default` branch. If the compiler rejects the argument, the
 * switch lacks a case for that type.
 */
export function unhandled(value: never): never {
	throw new Error(`unhandled case: ${JSON.stringify(value)}`);
}
