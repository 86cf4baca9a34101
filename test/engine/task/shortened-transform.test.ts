// PRP tests and P-1 at the limit of a transform's length. An occasional rounding failure is normal there, and
// must not be reported as a hardware error.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import { searchPMinusOne } from "../../../src/engine/factoring/p-minus-1.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import {
	largestCheckedExponent,
	largestExponent,
	lengthFor,
	lengthForCheckedTest,
	nextLength,
} from "../../../src/engine/squaring/lengths.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { ExponentTest, type TestContext } from "../../../src/engine/task/exponent-test.ts";
import { LENGTHS } from "../../../src/engine/transform/shape.ts";
import { run } from "../sequence/run-sequence.ts";
import { createSquarer } from "../squaring/create-squarer.ts";
import { FaultySquarer } from "../squaring/faulty-squarer.ts";
import { disableForcedCollections } from "../forced-collections.ts";

disableForcedCollections();

const K = 1024;
/** It fits 512K words only under the Gerbicz check. */
const EXPONENT = 10_200_007;
const QUIET = { dataDir: null, onProgress: () => {}, onSquarings: () => {}, onWarning: () => {} };

function nativeSquarers() {
	const plans = new PlanFile({ dataDir: null });
	return new SquarerSource({ threads: 1, kernels: new TrustedKernels(["native-256"]), plans });
}

/** Runs the start of a PRP test. In each of its first `failures` squarers, one word comes out wrong by 1. */
function testWith(failures: number, context: Partial<TestContext> = {}) {
	const source = nativeSquarers();
	const faults = () => (failures-- > 0 ? [{ after: 1, position: 0.5, bit: 0 }] : []);
	const [fastest, safer] = [source.fastest.bind(source), source.safer.bind(source)];
	source.fastest = async (...args) => new FaultySquarer(await fastest(...args), faults());
	source.safer = (...args) => new FaultySquarer(safer(...args), faults());

	const factoring = new Factoring({ ...QUIET, loadKernel: loadFactorKernel, costs: new CostModel() });
	const { signal } = new AbortController();
	const order = { exponent: EXPONENT, kind: "PRP", iterations: 30 } as const;
	return new ExponentTest(order, {
		...QUIET,
		saveIntervalMs: 1e6,
		signal,
		squarers: source,
		factoring,
		...context,
	}).test();
}

it("counts only the failures after leaving a shortened transform", { tags: "long" }, async ({ skip }) => {
	skip(!availableKernels().includes("native-256"), "native kernels don't run here");
	const { res64, transformLength } = await testWith(0);
	expect(transformLength).toBe(512 * K);
	expect(await testWith(1)).toMatchObject({ res64, transformLength: 576 * K, errors: 0, failedChecks: 0 });
	expect(await testWith(2)).toMatchObject({ res64, errors: 1, failedChecks: 1 });
});

it("keeps the longer transform after a restart", { tags: "long" }, async ({ skip }) => {
	skip(!availableKernels().includes("native-256"), "native kernels don't run here");
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-shortened-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));

	const stop = new AbortController();
	await expect(testWith(1, { dataDir, signal: stop.signal, onWarning: () => stop.abort() })).rejects.toThrow("abort");
	expect(await testWith(0, { dataDir })).toMatchObject({ transformLength: 576 * K, errors: 0 });
});

it("runs stage 1 of P-1 with a shortened transform, until a rounding failure", async ({ skip }) => {
	skip(!availableKernels().includes("native-256"), "native kernels don't run here");
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-shortened-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));

	// This exponent fits 18K words only under the Gerbicz check.
	const [exponent, factor] = [383_083, 49_800_791n];
	const search = (stop: AbortController, squarers = nativeSquarers()) => {
		const context = { ...QUIET, dataDir, saveIntervalMs: 1e6, signal: stop.signal, onWarning: () => stop.abort() };
		return searchPMinusOne(exponent, { b1: 100, b2: 0 }, { ...context, squarers });
	};
	expect(await search(new AbortController())).toEqual({ factor, transformLength: 18 * K });

	const failing = nativeSquarers();
	const fastest = failing.fastest.bind(failing);
	failing.fastest = async (...args) => Object.assign(await fastest(...args), { takeRoundOff: () => 0.5 });
	await expect(search(new AbortController(), failing)).rejects.toThrow("abort");
	expect(await search(new AbortController())).toEqual({ factor, transformLength: 20 * K });
});

it.each([
	{ kind: "PRP", spareBits: 0, roundOff: 0.45, rollbacks: 0, errors: 0 },
	{ kind: "LL", spareBits: 0, roundOff: 0.45, rollbacks: 1, errors: 0 },
	{ kind: "LL", spareBits: 0, roundOff: 0.5, rollbacks: 1, errors: 1 },
	{ kind: "LL", spareBits: 1, roundOff: 0.45, rollbacks: 1, errors: 1 },
] as const)("$kind counts $errors errors for round-off $roundOff with $spareBits spare bits", async (row) => {
	const exponent = largestExponent(128, "wasm-128") - 128 * row.spareBits;
	const squarer = createSquarer(exponent, { kernel: "wasm-128" });
	const roundOffs = [row.roundOff];
	squarer.takeRoundOff = () => roundOffs.shift() ?? 0;

	const { history, log } = await run({ exponent, kind: row.kind, iterations: 100, shift: 1, squarer });
	expect(row).toMatchObject({ rollbacks: log.length, errors: history.errors });
});

it("restores the full margin with the next length", () => {
	for (const length of LENGTHS.slice(0, -1)) {
		expect(largestExponent(nextLength(length), "native-256")).toBeGreaterThan(
			largestCheckedExponent(length, "native-256"),
		);
	}
});

it("applies the higher limits only to native kernels", () => {
	expect(lengthForCheckedTest(EXPONENT, "wasm-fma-128")).toBe(lengthFor(EXPONENT, "wasm-fma-128"));
});
