/** @module-tag long */
// Squarings with the transform: known residues, the largest exponent of each length, the choice of
// lengths and shapes, and the self-check.
import { readFileSync } from "node:fs";
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { largestExponent, supportedLength, lengthFor, nextLength } from "../../../src/engine/squaring/lengths.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";
import { tune } from "../../../src/engine/squaring/tune.ts";
import { MAX_TRANSFORM_EXPONENT } from "../../../src/engine/limits.ts";
import { LENGTHS, MAX_LENGTH, shapesFor } from "../../../src/engine/transform/shape.ts";
import { LaneSquarer } from "../../../src/engine/squaring/transform-squarer.ts";
import { Transform } from "../../../src/engine/transform/transform.ts";
import { createSquarer } from "./create-squarer.ts";
import { hex64 } from "../reference.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { disableForcedCollections } from "../forced-collections.ts";

disableForcedCollections();

interface Row {
	readonly type: "LL" | "PRP";
	readonly exponent: number;
	readonly iterations: number;
	readonly res64: string;
}

const { interim }: { readonly interim: readonly Row[] } = JSON.parse(
	readFileSync(new URL("../vectors/residues.json", import.meta.url), "utf8"),
);

/** Limits exponent * iterations. `npm run verify -- engine` checks longer rows. */
const MAX_WORK = 1e9;
const rows = interim.filter(({ exponent, iterations }) => exponent * iterations <= MAX_WORK);

test.each(rows)("$type of 2^$exponent - 1 after $iterations: $res64", ({ type, exponent, iterations, res64 }) => {
	const squarer = createSquarer(exponent);
	squarer.load(type === "LL" ? 4n : 3n);
	if (type === "LL") squarer.squareMinusTwo(iterations, 0);
	else squarer.square(iterations);
	expect(hex64(squarer.read())).toBe(res64);
	expect(squarer.takeRoundOff()).toBeLessThan(0.4);
});

describe("the largest exponent of a length", () => {
	const shortest = LENGTHS.filter((length) => length <= 1024);

	test.each(shortest)("%i words: a whole Lucas-Lehmer test ends with a round-off below 0.4", (length) => {
		for (const kernel of availableKernels().filter((each) => supportedLength(length, each) === length)) {
			const exponent = largestExponent(length, kernel);
			expect(lengthFor(exponent, kernel)).toBe(length);

			const squarer = createSquarer(exponent, { length, kernel });
			squarer.load(4n);
			squarer.squareMinusTwo(exponent - 2, 0);
			expect(squarer.takeRoundOff(), `${kernel}, p = ${exponent}`).toBeLessThan(0.4);
		}
	});

	test("M130489, near the limit of 6K words, stays below 0.4 with AVX2", { tags: "long" }, ({ skip }) => {
		const exponent = 130_489;
		const kernel = "native-256";
		skip(!availableKernels().includes(kernel), `${kernel} does not run here`);

		const squarer = createSquarer(exponent, { length: lengthFor(exponent, kernel), kernel });
		squarer.load(4n);
		squarer.squareMinusTwo(exponent - 2, 0);
		expect(squarer.takeRoundOff()).toBeLessThan(0.4);
	});

	// The shortest lengths with each pair of odd factors.
	const withTwoOddStages = [90, 180, 360, 720, 840, 1120, 1344, 1440, ...(isFullSweep ? [4032, 4800] : [])];
	test.for(withTwoOddStages)("%iK words: agrees with the next length", { tags: "long" }, (kibiwords) => {
		const length = 1024 * kibiwords;
		const kernel = availableKernels()[0]!;
		const exponent = largestExponent(length, kernel);
		expect(new TrustedKernels([kernel]).passesCheck(kernel, defaultShape(length, kernel))).toBe(true);

		const [actual, expected] = [length, nextLength(length)].map((words) => {
			const squarer = createSquarer(exponent, { length: words, kernel });
			squarer.load(3n ** 100_000n);
			squarer.squareMinusTwo(12, Math.floor(exponent / 3));

			// Tripling measures the round-off of all words.
			squarer.raise(new Uint8Array(8).fill(1));
			expect(squarer.takeRoundOff()).toBeLessThan(0.4);

			return squarer.readBytes();
		});
		expect(Buffer.compare(actual!, expected!)).toBe(0);
	});
});

test("the shortest length that suffices is chosen", { tags: "quick" }, () => {
	expect(nextLength(96)).toBe(128);
	expect(nextLength(MAX_LENGTH)).toBe(MAX_LENGTH);
	for (const length of LENGTHS) {
		expect(largestExponent(nextLength(length))).toBeGreaterThanOrEqual(largestExponent(length));
		if (length > 96) expect(lengthFor(largestExponent(length))).toBe(length);
	}
	expect(() => lengthFor(2 * MAX_TRANSFORM_EXPONENT)).toThrow(RangeError);
	expect(nextLength(lengthFor(MAX_TRANSFORM_EXPONENT, "wasm-128"))).toBeLessThan(MAX_LENGTH);
});

test("a number that is not a residue is refused", { tags: "quick" }, () => {
	expect(() => createSquarer(607).load(1n << 607n)).toThrow(RangeError);
});

describe("a kernel is refused before its first use", { tags: "quick" }, () => {
	test("if it ignores the second of two factors", () => {
		const faulty = vi.spyOn(LaneSquarer.prototype, "multiplyByKept").mockImplementation(function (
			this: LaneSquarer,
			slot,
		) {
			Transform.prototype.multiplyByKept.call(this, slot);
		});
		onTestFinished(() => faulty.mockRestore());
		expect(new TrustedKernels(["wasm-128"]).all()).toEqual([]);
	});

	test("if it subtracts 2 only from the first word", () => {
		const right = Reflect.get(LaneSquarer.prototype, "squareMinusTwo");
		const faulty = vi.spyOn(LaneSquarer.prototype, "squareMinusTwo").mockImplementation(function (
			this: LaneSquarer,
			count,
			shifts,
		) {
			const isFirst = shifts.every((shift) => shift < 8);
			if (!isFirst) this.square(count);
			return isFirst ? right.call(this, count, shifts) : [...shifts];
		});
		onTestFinished(() => faulty.mockRestore());
		expect(new TrustedKernels(["wasm-128"]).all()).toEqual([]);
	});
});

test("the self-check uses long rows if the transform has long rows", () => {
	const load = vi.spyOn(LaneSquarer.prototype, "load");
	onTestFinished(() => load.mockRestore());
	const shape = shapesFor(512, 2, true).find(({ points, rowStages }) => points === 4 && rowStages === 3);
	expect(new TrustedKernels([]).passesCheck("wasm-lanes-fma-128", shape)).toBe(true);
	expect(load.mock.contexts).toMatchObject([{ transformLength: 512 }]);
});

test("the self-check does without a splitter table if the transform does", ({ skip }) => {
	skip(!availableKernels().includes("native-512"), "this CPU has no AVX-512");
	const load = vi.spyOn(LaneSquarer.prototype, "load");
	onTestFinished(() => load.mockRestore());

	const shape = shapesFor(8_192, 8, true).find(({ columnStages }) => columnStages > 1);
	expect(new TrustedKernels([]).passesCheck("native-lanes-512", shape)).toBe(true);
	expect(load.mock.contexts).toMatchObject([{ transformLength: 8_192 }]);
});

test("a test uses the length and kernel that tune() has found", async () => {
	const exponent = 44_497;
	const entry = tune(exponent, { msPerCandidate: 1 });
	expect(JSON.parse(JSON.stringify(entry))).toEqual(entry);

	const plans = new PlanFile({ dataDir: null });
	await plans.add(entry);

	const source = new SquarerSource({ threads: 1, kernels: new TrustedKernels(availableKernels()), plans });
	const squarer = await source.fastest(exponent, { pause: () => Promise.resolve() });
	expect({ length: squarer.transformLength, kernel: squarer.kernel }).toEqual({
		length: entry.length,
		kernel: entry.kernel,
	});
});

test("measuring stops when two measurements in a row choose the same shape", async () => {
	// 128 words have a single shape, so that the measured times do not matter.
	const [exponent, options] = [2_203, { kernels: ["wasm-128"], msPerCandidate: 1 }] as const;
	const first = tune(exponent, options);
	const other = tune(exponent, { ...options, known: { ...first, columnStages: first.columnStages + 1 } });
	const second = tune(exponent, { ...options, known: first });
	expect(first.isSettled).toBeUndefined();
	expect(other.isSettled).toBeUndefined();
	expect(second.isSettled === true).toBe(first.wasBusy !== true && second.wasBusy !== true);

	const plans = new PlanFile({ dataDir: null });
	const settled = { ...first, msPerIteration: 1, isSettled: true } as const;
	await plans.add(settled);
	const source = new SquarerSource({ threads: 1, kernels: new TrustedKernels(["wasm-128"]), plans });
	await source.fastest(exponent, { iterations: 1e9, pause: () => Promise.resolve() });
	expect(plans.find(settled.length, settled.threads)).toEqual(settled);
});
