// Waits until a condition is true, instead of for a fixed time. So tests are fast, and also work on
// a busy machine. If the condition never becomes true, the error says which one.
import { setTimeout as sleep } from "node:timers/promises";

/** A generous limit, which only failing tests reach. */
export const TIMEOUT_MS = 100_000;
const MIN_PAUSE_MS = 20;
const MAX_PAUSE_MS = 250;
/** The pause after a check is this multiple of its duration, so that polling leaves the processor to the program. */
const PAUSE_FACTOR = 10;
/** Even a trivial check takes 1 % of a core at the shortest pause, so a long wait is polled less often. */
const LONG_WAIT = { afterMs: 2_000, minPauseMs: 80 };

/**
 * Resolves with the first result that is neither false nor undefined. A condition that throws does
 * not hold yet. abortReason: returns the reason once waiting is pointless, such as the last lines
 * of a process that has ended.
 */
export async function until<T>(
	what: string,
	condition: () => T | false | undefined | Promise<T | false | undefined>,
	timeoutMs: number = TIMEOUT_MS,
	abortReason: () => string | undefined = () => undefined,
): Promise<T> {
	const waitingSince = performance.now();
	let reason = "";
	for (;;) {
		const startedAt = performance.now();
		try {
			const result = await condition();
			if (result !== false && result !== undefined) return result;
			reason = "";
		} catch (error) {
			reason = `: ${String(error)}`;
		}

		const whyAborted = abortReason();
		if (whyAborted !== undefined) throw new Error(`stopped waiting until ${what}: ${whyAborted}`);
		if (performance.now() - waitingSince > timeoutMs) {
			throw new Error(`timed out after ${timeoutMs / 1_000} s waiting until ${what}${reason}`);
		}

		const minPauseMs = startedAt - waitingSince > LONG_WAIT.afterMs ? LONG_WAIT.minPauseMs : MIN_PAUSE_MS;
		await sleep(Math.min(MAX_PAUSE_MS, Math.max(minPauseMs, PAUSE_FACTOR * (performance.now() - startedAt))));
	}
}
