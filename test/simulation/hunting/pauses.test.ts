/** @module-tag long */
// Six of a club's seven members are paused for ten hours a day, as with --hours. A check takes over two hours, so
// pauses interrupt some.
import { expect, it } from "vitest";
import { sum } from "../../../src/common/sum.ts";
import { DAY_MS } from "../../../src/search/limits.ts";
import { seedsOf } from "../seeds.ts";
import { HOUR_MS, Volunteers } from "./volunteers.ts";

const DAYS = 45;
/** Earlier proofs are not counted: a new club's members come to trust each other through ten or so extra checks. */
const TRUSTED_AFTER_MS = 15 * DAY_MS;

function workPerProof(seed: number, spreadHours: number, pauseHours = 10) {
	const world = new Volunteers(seed);
	const { clock, machines, random } = world;
	for (let seat = 0; seat < 7; seat++) {
		const testMs = random.between(3, 5) * DAY_MS;
		const machine = world.add({ from: 1e6, to: 2e6, workers: 1, testMs, power: 5, doubleCheck: 0, isPrivate: true });
		machine.start();
		if (seat === 0) continue;

		const firstPauseAt = (8 + random.between(0, spreadHours)) * HOUR_MS;
		for (let at = firstPauseAt; at < DAYS * DAY_MS; at += DAY_MS) {
			clock.at(at, () => machine.feed({ type: "pause", isPaused: true }));
			clock.at(at + pauseHours * HOUR_MS, () => machine.feed({ type: "pause", isPaused: false }));
		}
	}

	const countDownloads = (): number => sum(machines.map(({ downloads }) => downloads));
	world.run(TRUSTED_AFTER_MS);
	const earlyDownloads = countDownloads();
	world.run(DAYS * DAY_MS - TRUSTED_AFTER_MS);

	const checked = machines.flatMap((machine) => machine.checked.map(({ exponent }) => exponent));
	const tested = machines.flatMap((machine) => machine.tested);
	const counted = new Set(tested.filter(({ at }) => at >= TRUSTED_AFTER_MS).map(({ exponent }) => exponent));
	const checks = checked.filter((exponent) => counted.has(exponent));
	return {
		downloads: (countDownloads() - earlyDownloads) / counted.size,
		checks: checks.length / new Set(checks).size,
		overdue: tested.filter(({ exponent, at }) => at < clock.now - 2 * DAY_MS && !checked.includes(exponent)),
	};
}

it.for(seedsOf(1, 1, 5).flatMap((seed) => [0, 24].map((spreadHours) => ({ seed, spreadHours }))))(
	"pauses that begin within $spreadHours hours do not multiply the work (seed $seed)",
	({ seed, spreadHours }) => {
		const { downloads, checks, overdue } = workPerProof(seed, spreadHours);
		expect(downloads).toBeLessThanOrEqual(1.5);
		expect(checks).toBeLessThanOrEqual(1.15);
		expect(overdue).toEqual([]);
	},
);
