/** @module-tag long */
// A partitioned network always reconnects. reunion.ts randomizes its size, --links, retired seeds, restarts
// and partitions. GIMPS_SEEDS=200 draws more networks.
import { expect, it } from "vitest";
import { MAX_REUNION_MS, simulateReunion } from "./reunion.ts";
import { seedsOf } from "./seeds.ts";

function expectReunion(seed: number, maxSize: number): void {
	const { history, reunionMs, ...atEnd } = simulateReunion(seed, maxSize);
	expect(reunionMs, history).toBeLessThanOrEqual(MAX_REUNION_MS);
	expect(atEnd, history).toEqual({ isWholeAtEnd: true, lateChanges: 0, excessLinks: 0 });
}

// In these, the only peer of most nodes retires after they have restarted.
const SEEDS_THAT_FAILED = [27, 96];

it.for([...SEEDS_THAT_FAILED, ...seedsOf(6, 6, 20)])("a small network reconnects and settles (seed %i)", (seed) => {
	expectReunion(seed, 20);
});

it.for(seedsOf(1, 1, 2))("a network of up to 300 nodes reconnects and settles (seed %i)", (seed) => {
	expectReunion(seed, 300);
});
