// How much a node's worker writes to the disk, for tests of every size on slow and fast machines.
import { expect, it } from "vitest";
import { typicalTestSeconds } from "../../../src/engine/host/cost-model.ts";
import { defaultPower, powerForSpeed, saveBytesBesideProof } from "../../../src/engine/proof-power.ts";

const SAVE_BYTES_PER_DAY = 3e9;

it.each([0.03, 0.1, 0.3])("a worker writes under 5 GB a day, if a squaring at a million takes %d ms", (ms) => {
	for (let exponent = 500_000; exponent < 400e6; exponent = Math.round(1.1 * exponent)) {
		const seconds = (exponent * ms * (exponent / 1e6) ** 1.07) / 1_000;
		if (seconds < 60) continue;

		const power = powerForSpeed(exponent, seconds);
		const residuesPerTest = 2 ** power + 2 * (power + 1) + 4;
		const saves = saveBytesBesideProof(SAVE_BYTES_PER_DAY, exponent, power, seconds);
		expect((residuesPerTest * (exponent / 8) * 86_400) / seconds + saves, `M${exponent}`).toBeLessThan(5e9);
		// Even a node that is three times slower checks the proof (search/shared/proofs/proof-offers.ts).
		expect(power >= 5 || (3 * seconds) / 2 ** power <= 60, `M${exponent}`).toBe(true);
	}
});

it("a test of a month keeps its power and its saves, and so does a short one", () => {
	for (const [exponent, seconds] of [
		[160_000_103, 30 * 86_400],
		[86_243, 1],
	] as const) {
		const power = powerForSpeed(exponent, seconds);
		expect(power).toBe(defaultPower(exponent));
		expect(saveBytesBesideProof(SAVE_BYTES_PER_DAY, exponent, power, seconds)).toBe(SAVE_BYTES_PER_DAY);
	}
});

it.each([
	[20_000_003, 5],
	[80_000_023, 7],
	[160_000_103, 9],
])("however fast the test of M%d is, a core checks its proof within two hours", (exponent, power) => {
	expect(powerForSpeed(exponent, 3_600)).toBeGreaterThanOrEqual(power);
	expect(typicalTestSeconds(exponent) / 2 ** power).toBeLessThan(2.1 * 3_600);
});
