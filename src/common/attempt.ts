// For operations whose failure is expected and harmless, such as reading an optional file or
// parsing text from outside.

export function attempt<T>(run: () => T, fallback: T): T {
	try {
		return run();
	} catch {
		return fallback;
	}
}
