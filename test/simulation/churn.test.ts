/** @module-tag long */
// Measures how much work is useful in a network of nodes of different speeds that come and go, and
// how long the work of a lost node waits for another.
import { expect, it } from "vitest";
import { Churn } from "./churn.ts";
import { SharedNetwork } from "./shared-network.ts";
import { WorkStats } from "./work-stats.ts";

/** A single seed gives 0.6 to 4.2 lease periods, so the mean needs many. */
const SEEDS = Array.from({ length: 12 }, (_, index) => index + 1);
const MINUTES = 20;
const FROM = 300_000;

it("nearly all work is useful, and other nodes soon continue the work of a lost one", () => {
	const runs = SEEDS.map((seed) => {
		const network = new SharedNetwork({
			seed,
			nodes: 4,
			from: FROM,
			to: null,
			secondsPerTest: 60,
			spread: 20,
			checksInvariants: false,
		});
		const { clock, daemons } = network;
		const stats = new WorkStats({ from: FROM, doubleCheck: 1 / 20, since: 0 }, clock);
		for (const daemon of daemons) stats.watch(daemon);
		network.start();
		new Churn({ isCalm: false }, network).run(MINUTES * 60_000, () => stats.sample(daemons));
		return stats;
	});
	const mean = (of: (run: WorkStats) => number): number => runs.reduce((sum, run) => sum + of(run), 0) / runs.length;
	expect(mean(({ useful }) => useful)).toBeGreaterThan(0.95);
	// In lease periods. The blocks of a lost node are free when its lease ends, and are taken in the
	// same order as all others.
	expect(mean(({ longestUnleased }) => longestUnleased)).toBeLessThan(1.8);
});
