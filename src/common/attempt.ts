// Runs an operation and returns a fallback if it throws. Meant for failures that are expected and harmless, such as
// reading an optional file or parsing untrusted text.

export function attempt<T>(run: () => T, fallback: T): T {
	try {
		return run();
	} catch {
		return fallback;
	}
}
