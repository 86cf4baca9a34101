// Ben joins a club that has finished much of its range, and has since deleted those proofs.
import { expect, it } from "vitest";
import { HOUR_MS, Volunteers } from "./volunteers.ts";

function join({ offlineHours = 0 }) {
	const world = new Volunteers(1);
	const options = { from: 1_000_000, to: 1_001_000, testMs: 96 * HOUR_MS, doubleCheck: 0 };
	const anna = world.add({ ...options, workers: 16 });
	anna.start();

	world.run(97 * HOUR_MS);
	anna.stop();
	world.run(61 * 24 * HOUR_MS);
	anna.proofs.clear();
	anna.start({ workers: 0 });

	const ben = world.add({ ...options, workers: 8, expectsPeers: true });
	const repeats = (exponents: Iterable<number>): number[] =>
		[...exponents].filter((each) => anna.tested.some(({ exponent }) => exponent === each));
	ben.isOffline = offlineHours > 0;
	ben.start();
	world.run(60_000);
	expect(ben.running.size).toBe(8);

	const chosen = repeats([...ben.running.keys(), ...ben.work.keys()]);
	world.run(offlineHours * HOUR_MS);
	ben.isOffline = false;
	ben.connect();
	world.run(HOUR_MS);
	expect(ben.running.size).toBe(8);

	return { chosen, continued: repeats(ben.running.keys()) };
}

it("a newcomer chooses no finished exponent", () => {
	expect(join({})).toEqual({ chosen: [], continued: [] });
});

it("a newcomer that finds no peer starts anyway, and later stops the repeats that have barely begun", () => {
	const { chosen, continued } = join({ offlineHours: 2 });
	expect(chosen).not.toEqual([]);
	expect(continued).toEqual([]);
});

it("an unverified result does not stop a test that is well under way", () => {
	const { chosen, continued } = join({ offlineHours: 10 });
	expect(continued).toEqual(chosen);
});
