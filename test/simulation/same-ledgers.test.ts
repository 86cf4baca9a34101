// Two nodes with --exit-when-done finish a short range together. The last batch of one often gives the
// other something to check, whose result must still reach the first.
import { expect, it } from "vitest";
import { SharedNetwork } from "./shared-network.ts";

const CASES = [
	{ from: 9_600, to: 9_720, secondsPerTest: 0.1, isProving: false },
	{ from: 10_100, to: 10_200, secondsPerTest: 1, isProving: false },
	{ from: 9_680, to: 9_740, secondsPerTest: 1, isProving: true },
];

it.for(CASES)("they have the same ledger, twenty times (%j)", { tags: "long" }, ({ isProving, ...search }) => {
	for (let seed = 1; seed <= 20; seed++) {
		const options = { seed, nodes: 2, doubleCheck: 0.05, spread: 3, checksInvariants: false };
		const network = new SharedNetwork({ ...options, ...search, isProving: () => isProving });
		const { daemons } = network;
		for (const [index, daemon] of daemons.entries()) {
			daemon.options = { ...daemon.options, exitsWhenDone: true, peers: [`127.0.0.1:${daemons[1 - index]!.port}`] };
		}

		network.start(300);
		network.run(50_000);
		expect(
			daemons.map(({ isUp }) => isUp),
			`seed ${seed}`,
		).toEqual([false, false]);
		expect(daemons[0]!.database.contents, `seed ${seed}`).toBe(daemons[1]!.database.contents);
	}
});
