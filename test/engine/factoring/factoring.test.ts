/** @module-tag long */
// The class Factoring: how far it searches, and the progress that it stores so that a restart
// repeats little work.
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import { worthwhileK } from "../../../src/engine/factoring/trial-factoring.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { setClock } from "../host/clock.ts";

const kernel = loadFactorKernel();
let dataDir = "";
const RESULT = { kind: "LL", prime: false, res64: "", shift: 0, transformLength: 0, errors: 0, roundOff: 0 } as const;

beforeAll(async () => {
	dataDir = await mkdtemp(join(tmpdir(), "p-minus-1-"));
});
afterAll(() => rm(dataDir, { recursive: true }));

describe("the stored progress of P-1", () => {
	it("keeps its bound when it is interrupted, and is not done twice", async () => {
		const exponent = 5_000_011;
		// The bounds depend on the measured speed of trial factoring. A fake clock makes that the same
		// for every instance.
		let ms = 0;
		setClock(() => (ms += 5));
		onTestFinished(() => {
			vi.restoreAllMocks();
		});

		const first = new Factoring(factoringOptions());
		const bounds = await first.chooseBounds(exponent, 500);
		expect(bounds.b1).toBeGreaterThan(10_000);
		expect(bounds.b2).toBeGreaterThan(10 * bounds.b1);

		const costs = new CostModel();
		costs.recordResult({ ...RESULT, exponent, iterations: exponent, seconds: 0.03 * exponent });

		const second = new Factoring({ ...factoringOptions(), costs });
		expect(
			await new Factoring({ ...factoringOptions(), dataDir: null, costs }).chooseBounds(exponent, 500),
		).not.toEqual(bounds);
		expect(await second.chooseBounds(exponent, 500)).toEqual(bounds);

		await second.recordBounds(exponent, bounds);
		expect(await second.chooseBounds(exponent, 500)).toEqual({ b1: 0, b2: 0 });

		await second.removeProgress(exponent);
		expect(await second.chooseBounds(exponent, 500)).not.toEqual({ b1: 0, b2: 0 });
	});
});

it("plans a few percent of the time that a factor saves on a graphics card", () => {
	const exponent = 160_000_103;
	const usual = new Factoring(factoringOptions());
	const testSeconds = usual.costs.testSeconds(exponent) / 10;
	const sharesWith = (isTrialOnly: boolean): number[] => {
		const stages = usual.withDepth({ testSeconds, isTrialOnly }).estimateStages(exponent, 24);
		return stages.map(([, seconds]) => seconds / testSeconds);
	};

	const [trial = 0, stageOne = 0, stageTwo = 0] = sharesWith(false);
	expect(Math.min(trial, stageOne)).toBeGreaterThan(0.001);
	expect(trial + stageOne + stageTwo).toBeLessThan(0.05);
	expect(sharesWith(true).slice(1)).toEqual([0, 0]);
});

it("chooses lower bounds for P-1 after deeper trial factoring elsewhere, and no second stage without memory", async () => {
	const exponent = 160_000_103;
	const factoring = new Factoring(factoringOptions());
	const boundsAfter = async (bits: number) => {
		await factoring.removeProgress(exponent);
		await factoring.recordElsewhere(exponent, { bits, b1: 0, b2: 0 });
		return factoring.chooseBounds(exponent, 50);
	};

	const [usual, deep] = [await boundsAfter(0), await boundsAfter(84)];
	expect(deep.b1).toBeLessThan(usual.b1);
	expect(deep.b2).toBeGreaterThan(deep.b1);
	expect(await factoring.chooseBounds(exponent, 1)).toEqual({ b1: deep.b1, b2: 0 });
	await factoring.removeProgress(exponent);
});

it("searches as far on a machine that needs four times as long for everything", () => {
	const exponent = 1_000_003;
	const limitAt = (slowness: number): number => {
		const costs = new CostModel();
		costs.recordResult({ ...RESULT, exponent, iterations: exponent, seconds: 200 * slowness });

		let ms = 0;
		setClock(() => (ms += 10 * slowness));

		const limit = new Factoring({ ...factoringOptions(), costs }).trialLimit(exponent);
		vi.restoreAllMocks();
		return limit;
	};
	expect(limitAt(4)).toBe(limitAt(1));
});

it.for([
	[14_009, 1],
	[10_000_019, 4],
] as const)(
	"searches for M%i at most %i times as far when other programs slow the tests down",
	([exponent, factor]) => {
		const limitAt = (slowness: number): number => {
			const costs = new CostModel();
			costs.recordResult({
				...RESULT,
				exponent,
				iterations: exponent,
				seconds: slowness * costs.testSeconds(exponent),
			});
			return new Factoring({ ...factoringOptions(), costs }).trialLimit(exponent);
		};
		const typical = worthwhileK(kernel, exponent, new CostModel().testSeconds(exponent));
		// Both limits are rounded down, so the typical one is up to 1 below its exact value.
		expect(limitAt(100)).toBeLessThan(factor * (typical + 1));
		expect(limitAt(1_000)).toBe(limitAt(100));
	},
);

describe("a range of factors", () => {
	// 2 * 60000359 + 1 divides; nothing else does below 2^40.
	const exponent = 60_000_359;
	const signal = new AbortController().signal;

	it("skips the factors below it, and does not record them as tried", { tags: "quick" }, async () => {
		const factoring = new Factoring(factoringOptions());
		expect(await factoring.trialFactor({ exponent, fromK: 5000, toK: 9000 }, signal)).toBeUndefined();
		expect(await factoring.trialFactor({ exponent, toK: 9000 }, signal)).toBe(120_000_719n);
	});

	it("is not searched again if that was done elsewhere, nor is P-1 repeated unless its bound was low", async () => {
		const factoring = new Factoring(factoringOptions());
		await factoring.recordElsewhere(exponent, { bits: 60, b1: 100, b2: 0 });
		expect(await factoring.trialFactor({ exponent, toK: 9000 }, signal)).toBeUndefined();
		expect((await factoring.chooseBounds(exponent, 500)).b1).toBeGreaterThan(10_000);

		await factoring.recordElsewhere(exponent, { bits: 55, b1: 1_000_000, b2: 0 });
		expect(await factoring.chooseBounds(exponent, 500)).toEqual({ b1: 0, b2: 0 });
		await factoring.removeProgress(exponent);
	});

	it("resumes where it was stopped", async () => {
		const range = { exponent, fromK: 1e4, toK: 2e7 };
		const stop = new AbortController();
		let reached = 0;
		let ms = 0;
		// A fake clock: the stop comes late enough for the progress to be saved, but too early to count
		// as a suspension of the machine.
		setClock(() => ms);

		const found = new Factoring(factoringOptions()).trialFactor(range, stop.signal, (k) => {
			reached = k;
			ms += 2_000;
			stop.abort();
		});
		await expect(found).rejects.toThrow("aborted");

		const again = new AbortController();
		let first = 0;
		const resumed = new Factoring(factoringOptions()).trialFactor(range, again.signal, (k) => {
			first ||= k;
			ms += 2_000;
			again.abort();
		});
		await expect(resumed).rejects.toThrow("aborted");

		vi.restoreAllMocks();
		expect(first).toBeGreaterThan(reached);
	});
});

describe("the progress file of factoring", { tags: "quick" }, () => {
	const signal = new AbortController().signal;
	const pathOf = (exponent: number): string => join(dataDir, "tests", `M${exponent}-factoring.json`);
	const factorBelow = async (exponent: number, toK: number) => {
		const warnings: string[] = [];
		let segments = 0;
		const factoring = new Factoring({ ...factoringOptions(), onWarning: (line) => warnings.push(line) });
		const factor = await factoring.trialFactor({ exponent, toK }, signal, () => segments++);
		return { factor, warnings, isTriedAgain: segments > 0 };
	};

	it("is refused if anything in it was changed", async () => {
		const exponent = 5_000_077;
		const factoring = new Factoring(factoringOptions());
		await factoring.recordBounds(exponent, { b1: 300, b2: 9_000 });

		const good = await readFile(pathOf(exponent), "latin1");
		expect((await factorBelow(exponent, 2)).warnings).toEqual([]);

		for (let at = 0; at < good.length - 1; at++) {
			await writeFile(pathOf(exponent), `${good.slice(0, at)}${good[at] === "7" ? "8" : "7"}${good.slice(at + 1)}`);
			expect((await factorBelow(exponent, 2)).warnings, `byte ${at}`).toEqual([
				expect.stringContaining("was modified"),
			]);
		}
	});

	it("may have no checksum, as in the files of the first versions", async () => {
		await mkdir(join(dataDir, "tests"), { recursive: true });
		await writeFile(pathOf(1_000_003), '{"exponent":1000003,"tried":1059717120}\n');
		expect(await factorBelow(1_000_003, 562_948_265)).toEqual({ factor: undefined, warnings: [], isTriedAgain: false });

		// P-1 without a second stage, which is done.
		await writeFile(pathOf(1_500_073), '{"exponent":1500073,"tried":2147483648,"b1":13000,"b1Done":true,"b2":0}\n');
		expect(await factorBelow(1_500_073, 2_147_483_648)).toEqual({
			factor: undefined,
			warnings: [],
			isTriedAgain: false,
		});

		const factoring = new Factoring(factoringOptions());
		expect(await factoring.chooseBounds(1_500_073, 500)).toEqual({ b1: 0, b2: 0 });

		// The factor 30586418411057 has k = 61169656.
		await writeFile(pathOf(250_013), '{"exponent":250013,"tried":"91169656"}\n');
		const { factor, warnings } = await factorBelow(250_013, 70_000_000);
		expect(factor).toBe(30_586_418_411_057n);
		expect(warnings).toHaveLength(1);
	});
});

function factoringOptions(): ConstructorParameters<typeof Factoring>[0] {
	return {
		dataDir,
		loadKernel: () => kernel,
		costs: new CostModel(),
		onWarning: expect.unreachable,
	};
}
