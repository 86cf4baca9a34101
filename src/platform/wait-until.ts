// Polls for a change that the system does not announce, such as the end of another process.
import { setTimeout as sleep } from "node:timers/promises";

const POLL_INTERVAL_MS = 250;

/** Resolves with true once the condition holds, or with false after `seconds`. */
export async function waitUntil(condition: () => boolean, seconds: number): Promise<boolean> {
	const deadline = performance.now() + seconds * 1_000;
	while (!condition()) {
		if (performance.now() > deadline) return false;
		await sleep(POLL_INTERVAL_MS);
	}
	return true;
}
