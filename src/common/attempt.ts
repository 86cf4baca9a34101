// Runs an operation and returns a fallback if it throws. Meant for failures that are expected and harmless, such as
// reading an optional file or parsing untrusted text.

/** If `isExpected` is given, other errors are rethrown. */
export function attempt<T>(run: () => T, fallback: T, isExpected?: (error: unknown) => boolean): T {
	try {
		return run();
	} catch (error) {
		if (isExpected?.(error) === false) throw error;
		return fallback;
	}
}
