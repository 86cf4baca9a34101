// Some files mostly wait, and others keep every processor busy, so no fixed number of files at once suits them all.
// Vitest therefore has spare workers, which begin a file only when a processor is idle.
import { cpus } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { sum } from "../../src/common/sum.ts";

export const WORKERS = { regular: 3, spare: 3 };
const MIN_IDLE_CORES = 0.3;
/** A worker holds its file while it waits, and other programs may keep the machine busy for ever. */
const MAX_WAIT_MS = 120_000;

/** Resolves when this worker may begin its next file. */
export async function awaitTurn(): Promise<void> {
	const rank = Number(process.env["VITEST_POOL_ID"]) - WORKERS.regular;
	if (rank <= 0) return;

	// Each worker looks for a different time, so that they do not all begin in the same lull.
	const lookMs = 1_000 * rank;
	for (let waitedMs = 0; waitedMs < MAX_WAIT_MS; waitedMs += lookMs) {
		const before = idleMs();
		await sleep(lookMs);
		if (idleMs() - before >= MIN_IDLE_CORES * lookMs) return;
	}
}

function idleMs(): number {
	return sum(cpus().map(({ times }) => times.idle));
}
