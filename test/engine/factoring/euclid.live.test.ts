/** @module-tag long */
// The gcd and the inverse of P-1 advance in every process that has time for one step.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { Euclid } from "../../../src/engine/factoring/euclid.ts";
import { StageSave } from "../../../src/engine/saves/stage-save.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";

/** Large enough for threads and saves. It is odd and a multiple of 3, so 7 divides 2^p - 1, and 5 does not. */
const EXPONENT = 1_200_003;
const COPRIME = 5n ** 516_000n;

afterEach(() => vi.restoreAllMocks());

/** Repeats the work, and stops it each time at its first save. */
async function inShortJobs(work: (euclid: Euclid) => Promise<bigint>): Promise<bigint> {
	const dataDir = temporaryFolder();
	const write = Reflect.get(StageSave.prototype, "write");
	let abort = new AbortController();
	vi.spyOn(StageSave.prototype, "write").mockImplementation(function (this: StageSave<bigint>, state) {
		abort.abort();
		return write.call(this, state);
	});

	for (let jobs = 1; ; jobs++) {
		expect(jobs).toBeLessThan(8);
		abort = new AbortController();

		const context = { dataDir, saveIntervalMs: 0, signal: abort.signal, onWarning: expect.unreachable };
		const euclid = new Euclid(EXPONENT, context, 700_000);
		const result = await work(euclid).catch((error: unknown) => {
			expect(error).toBe(abort.signal.reason);
		});
		if (result === undefined) continue;
		expect(jobs).toBeGreaterThan(1);

		await euclid.removeSaves();
		expect(readdirSync(join(dataDir, "tests"))).toEqual([]);

		return result;
	}
}

it("a gcd continues from its save", async () => {
	expect(await inShortJobs((euclid) => euclid.gcd(7n * COPRIME))).toBe(7n);
});

it("an inverse continues from its save", async () => {
	const inverse = await inShortJobs((euclid) => euclid.inverse(COPRIME));
	expect((inverse * COPRIME) % ((1n << BigInt(EXPONENT)) - 1n) === 1n).toBe(true);
});
