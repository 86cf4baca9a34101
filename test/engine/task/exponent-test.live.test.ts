/** @module-tag quick */
import { describe, expect, it } from "vitest";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import type { Card, OverallProgress, TestRequest } from "../../../src/engine/engine.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { savedRuns } from "../../../src/engine/saved-work.ts";
import { ExponentTest } from "../../../src/engine/task/exponent-test.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { fakeCard } from "../../pipeline/fake-machine.ts";
import { bigIntSquarers } from "../squaring/bigint-source.ts";

const quiet = {
	dataDir: null,
	saveIntervalMs: 1e6,
	signal: new AbortController().signal,
	onProgress: () => {},
	onSquarings: () => {},
	onWarning: () => {},
};

describe("P-1 before a test", () => {
	it("comes after trial factoring, once, and never in an interim run", async () => {
		const calls: string[] = [];
		const factoring = new Factoring({
			dataDir: null,
			loadKernel: loadFactorKernel,
			costs: new CostModel(),
			onWarning: expect.unreachable,
		});
		factoring.trialFactor = () => Promise.resolve(void calls.push("2kp + 1"));
		factoring.chooseBounds = (exponent) =>
			Promise.resolve(calls.push(`bounds of ${exponent}`) > 2 ? { b1: 100, b2: 200 } : { b1: 300, b2: 2677 });
		factoring.recordBounds = (_, { b1 }) => Promise.resolve(void calls.push(`tried ${b1}`));

		const work = { ...quiet, squarers: bigIntSquarers, factoring };
		const test = async (request: TestRequest): Promise<unknown> => {
			const exponentTest = new ExponentTest({ exponent: 67, ...request }, work);
			return (await exponentTest.findFactor()) ?? exponentTest.test();
		};

		expect(await test({ factorFirst: true })).toMatchObject({ prime: false, factor: "193707721", b1: 300, b2: 2677 });
		expect(await test({ factorFirst: true })).toMatchObject({ prime: false, iterations: 65 });
		expect(await test({ factorFirst: true, iterations: 20 })).toMatchObject({ iterations: 20 });
		expect(await test({ factorFirst: false })).toMatchObject({ iterations: 65 });
		expect(calls).toEqual(["2kp + 1", "bounds of 67", "2kp + 1", "bounds of 67", "tried 100"]);
	});
});

it("predicts from a save's speed only while all its time is from this device", async () => {
	const exponent = 619_979;
	const [dataDir, costs] = [temporaryFolder(), new CostModel()];
	const factoring = new Factoring({ dataDir: null, loadKernel: loadFactorKernel, costs, onWarning: () => {} });

	/** Runs until the first report of progress. BigInt is far slower than the typical machine of `costs`. */
	async function usesSavedSpeed(card: Card | undefined): Promise<boolean> {
		const stop = new AbortController();
		const reports: OverallProgress[] = [];
		const context = { ...quiet, dataDir, card, factoring, squarers: bigIntSquarers, slowdown: () => 1 };
		const callbacks = { onProgress: () => stop.abort(), onOverall: (report: OverallProgress) => reports.push(report) };
		const test = new ExponentTest(
			{ exponent, kind: "PRP", factorFirst: false },
			{ ...context, ...callbacks, progressIntervalMs: 0, signal: stop.signal },
		);

		await expect(test.test()).rejects.toThrow("abort");
		return reports.find(({ stageDone = 0 }) => stageDone > 0)!.secondsToGo > 2 * costs.testSeconds(exponent);
	}

	await usesSavedSpeed(fakeCard(0));
	expect(await usesSavedSpeed(fakeCard(0))).toBe(true);
	expect(await usesSavedSpeed(undefined)).toBe(false);
	expect(await usesSavedSpeed(undefined)).toBe(false);
});

it.each([true, undefined] as const)(
	"an interim run that is interrupted saves unless it is a trial: %s",
	async (isTrial) => {
		const [dataDir, stop] = [temporaryFolder(), new AbortController()];
		const factoring = new Factoring({ ...quiet, loadKernel: loadFactorKernel, costs: new CostModel() });
		const context = {
			...quiet,
			dataDir,
			factoring,
			squarers: bigIntSquarers,
			slowdown: () => 1,
			progressIntervalMs: 0,
		};
		const test = new ExponentTest(
			{ exponent: 619_979, kind: "PRP", iterations: 1_000, ...(isTrial && { isTrial }) },
			{ ...context, onProgress: () => stop.abort(), signal: stop.signal },
		);

		await expect(test.test()).rejects.toThrow("abort");
		expect(await savedRuns(dataDir)).toHaveLength(isTrial ? 0 : 1);
	},
);
