/** @module-tag long */
// Tests an attacker that takes every block from the nodes that work on it.
import { expect, it } from "vitest";
import { SharedNetwork } from "./shared-network.ts";
import { LeaseThief } from "./lease-thief.ts";

const seed = Number(process.env["GIMPS_SEED"] ?? 1);
const MINUTE_MS = 60_000;

const SECONDS_PER_TEST = 15;

/** How many tests end in five minutes. */
function countTests(isAttacked: boolean): number {
	const network = new SharedNetwork({
		seed,
		nodes: 4,
		from: 131_072,
		to: null,
		secondsPerTest: SECONDS_PER_TEST,
		spread: 2,
		checksInvariants: false,
	});
	network.start();
	network.run(2 * MINUTE_MS);

	const victims = network.daemons.map(({ port }) => port);
	const thief = isAttacked ? new LeaseThief({ port: 6_000, victims }, network) : null;
	network.run(MINUTE_MS);

	const before = network.tests;
	network.run(5 * MINUTE_MS);
	expect(thief?.stolenBlocks ?? Number.POSITIVE_INFINITY).toBeGreaterThan(100);

	return network.tests - before;
}

it("an attacker that always leases the same blocks with a higher weight hardly slows the search down", () => {
	expect(countTests(true) / countTests(false), `seed ${seed}`).toBeGreaterThan(0.9);
});
