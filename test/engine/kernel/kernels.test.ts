/** @module-tag long */
// Compares whole residues of every kernel with those of BigInt: for every radix of the first stage,
// in every shape of a transform, with one thread and with several.
import { setFlagsFromString } from "node:v8";
import { expect, test } from "vitest";
import { REVECTORIZE_FLAG } from "../../../src/engine/host/flags.ts";
import {
	isNative,
	type KernelName,
	LANE_VARIANTS,
	type LaneKernelName,
	lanesOf,
	VARIANTS,
} from "../../../src/engine/kernel/variants.ts";
import { Emitter } from "../../../src/kernels/generator/emitter.ts";
import { openNativeLibrary } from "../../../src/engine/native/native-library.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { LaneSquarer, TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";
import { LENGTHS, type Shape, shapesFor } from "../../../src/engine/transform/shape.ts";
import { randomBelow, residueBytes, seeded } from "../reference.ts";
import { SEED } from "../../helpers/seed.ts";
import { isFullSweep } from "../../helpers/long.ts";

setFlagsFromString(REVECTORIZE_FLAG);

const MAX_LENGTH_FOR_ALL_SHAPES = 1792;
const LONGER = [2048, 2304, 2560, 4608, 5376, 6144, 7168, 12_800, 16_384];

const laneVariants = LANE_VARIANTS.filter(({ name }) => canOpen(name));

for (const { name, lanes } of VARIANTS.filter((variant) => canOpen(variant.name))) {
	test(`${name}: squares, does shifted Lucas-Lehmer steps, and multiplies, at every length up to ${MAX_LENGTH_FOR_ALL_SHAPES} in every shape`, () => {
		const seed = SEED;
		const random = seeded(seed);
		for (let length = 96; length <= MAX_LENGTH_FOR_ALL_SHAPES; length += 32) {
			for (const shape of shapesFor(length, lanes)) checkAgainstBigInt(name, shape, 1, random, seed);
		}
	});

	test(`${name}: does the same for longer transforms, with wide and narrow groups of columns`, () => {
		const seed = SEED;
		const random = seeded(seed);
		for (const length of LONGER) {
			const shapes = shapesFor(length, lanes);
			for (const shape of [shapes.at(-1), shapes[0]]) {
				if (shape !== undefined) checkAgainstBigInt(name, shape, 1, random, seed);
			}
		}
	});

	test(`${name}: does the same with the large odd radices of long transforms`, () => {
		const seed = SEED;
		const random = seeded(seed);
		for (const oddRadix of [9, 15, 25, 33, 35, 63, 65, 75]) {
			// BigInt is slow at the longest of these lengths, so the gate samples them.
			for (const powerOfTwo of isFullSweep || oddRadix === 15 ? [4, 8, 64] : [4, 8]) {
				const length = 8 * lanes * powerOfTwo * oddRadix;
				const shape = shapesFor(length, lanes).findLast((each) => each.oddRadix === oddRadix)!;
				checkAgainstBigInt(name, shape, 1, random, seed);
			}
		}
	});

	// All kernels but wasm-fma-256 combine the stages of long rows. BigInt would take too long at these sizes.
	const longRowStages = name === "wasm-fma-256" ? [] : [4, 5, 6, ...(lanes === 2 ? [7] : [])];
	test.each(longRowStages)(`${name}: agrees with wasm-fma-256 on rows of %i stages`, (stages) => {
		const length = 8 * lanes * 4 ** stages;
		const shape = shapesFor(length, lanes).find(({ rowStages }) => rowStages === stages)!;
		const choices = [
			{ kernel: name, shape },
			{ kernel: "wasm-fma-256", shape: defaultShape(length, "wasm-fma-256") },
		] as const;
		const [actual, expected] = choices.map((choice) => {
			const squarer = new TransformSquarer({
				...choice,
				exponent: 18 * length + 1,
				threads: 1,
				slots: 2,
				coefficients: 3,
			});
			squarer.load(3n ** 1_000n);
			squarer.square(13);
			squarer.keep(0);

			squarer.square(1);
			squarer.keep(1);
			squarer.sumProducts([{ to: 0, products: [[0, 1, 0]], minus: [1] }]);
			squarer.multiplyByKept(0);
			squarer.multiplyByKept(0, 1);
			return squarer.readBytes();
		});
		expect(Buffer.compare(actual!, expected!)).toBe(0);
	});

	// Threads that wait for each other are slow on a machine with fewer free cores.
	test.for([2, 3])(`${name}: %i threads, with more and with fewer groups than threads`, { tags: "long" }, (threads) => {
		const seed = SEED;
		const random = seeded(seed);
		for (const length of [128, 640, 2048, 4608]) {
			const shapes = shapesFor(length, lanes);
			const few = shapes.find((shape) => shape.groups < threads);
			const many = shapes.find((shape) => shape.groups >= 2 * threads);
			for (const shape of [few, many]) {
				if (shape !== undefined) checkAgainstBigInt(name, shape, threads, random, seed);
			}
		}
	});
}

test.each([5, 8, 16])("the fastest kernel: %i threads", (threads) => {
	const seed = SEED;
	const kernel = availableKernels()[0]!;
	// Some of these have fewer groups than threads, and others many more.
	const shapes = [3_072, 5_120, 7_168, 12_288]
		.flatMap((length) => shapesFor(length, lanesOf(kernel)))
		.filter(({ groups }) => groups >= 8);
	const random = seeded(seed);
	checkAgainstBigInt(kernel, shapes[Math.floor(random() * shapes.length)]!, threads, random, seed);
});

test.each(laneVariants)(
	"$name: squares and subtracts 2 in every lane, in every shape up to 1280 words and in each longer default shape",
	({ name, lanes }) => {
		const seed = SEED;
		const random = seeded(seed);

		for (const length of LENGTHS.filter((words) => words <= 16_384)) {
			const triesAllShapes = length <= 1280 || length === 2304 || length === 4096;
			for (const shape of triesAllShapes ? shapesFor(length, lanes, true) : [defaultShape(length, name)]) {
				const exponents = Array.from({ length: lanes }, () => 2 * Math.floor(((7 + 12 * random()) * length) / 2) + 1);
				const squarer = new LaneSquarer({ exponents, shape, kernel: name });
				const references = exponents.map((exponent) => new BigIntSquarer(exponent));
				const context = `seed ${seed}, ${name}, p = ${exponents.join(" ")}, ${JSON.stringify(shape)}`;

				const starts = exponents.map((exponent) => randomBelow(exponent, random));
				const shifts = exponents.map((exponent) => Math.floor(random() * exponent));
				const bytes = starts.map((start, i) => residueBytes(start, exponents[i] ?? 0));
				squarer.load(bytes);
				references.forEach((reference, i) => reference.load(starts[i] ?? 0n));
				expect(squarer.read(), `${context}: load and read`).toEqual(bytes);

				squarer.square(2);
				const ends = squarer.squareMinusTwo(3, shifts);
				for (const reference of references) reference.square(2);
				expect(ends, `${context}: shifts`).toEqual(
					references.map((reference, i) => reference.squareMinusTwo(3, shifts[i] ?? 0)),
				);

				// Comparing the arrays themselves would take many minutes to print their difference.
				const firstWrongLane = (): number =>
					squarer.read().findIndex((residue, i) => Buffer.compare(residue, references[i].readBytes()) !== 0);
				expect(firstWrongLane(), context).toBe(-1);

				squarer.multiplyByWords(squarer.readWords());
				for (const reference of references) reference.square(1);
				expect(firstWrongLane(), `${context}: product`).toBe(-1);
				squarer.close();
			}
		}
	},
);

test.for(VARIANTS.map(({ name }) => name).filter(isNative))("loads %s", { tags: "quick" }, (name, { skip }) => {
	const library = openNativeLibrary(name);
	if ("reason" in library) return skip(library.reason);
	expect(Object.keys(library.entries)).not.toEqual([]);
});

/** The test above reports the kernels that this machine cannot run. */
function canOpen(name: KernelName | LaneKernelName): boolean {
	return !isNative(name) || !("reason" in openNativeLibrary(name));
}

function checkAgainstBigInt(
	kernel: KernelName,
	shape: Shape,
	threads: number,
	random: () => number,
	seed: number,
): void {
	const bitsPerWord = 7 + 12 * random();
	const exponent = 2 * Math.floor((bitsPerWord * shape.length) / 2) + 1;
	const reference = new BigIntSquarer(exponent);

	const squarer = new TransformSquarer({ exponent, shape, kernel, threads, slots: 2 });
	const context = `seed ${seed}, ${kernel}, p = ${exponent}, ${JSON.stringify(shape)}, ${threads} threads`;
	const start = randomBelow(exponent, random);
	const factor = randomBelow(exponent, random);
	let shift = Math.floor(random() * exponent);
	for (const each of [squarer, reference]) each.load(factor);

	const factors = [squarer.save(), reference.save()] as const;
	for (const each of [squarer, reference]) each.load(start);
	expect(squarer.read(), `${context}: load and read`).toBe(start);

	for (const each of [squarer, reference]) each.square(3);
	expect(squarer.read(), `${context}: square`).toBe(reference.read());

	for (const each of [squarer, reference]) each.raise(Uint8Array.of(1, 1, 0, 1));
	expect(squarer.read(), `${context}: raise`).toBe(reference.read());

	for (let round = 0; round < 2; round++) {
		const end = squarer.squareMinusTwo(2, shift);
		expect(end, `${context}: shift`).toBe(reference.squareMinusTwo(2, shift));
		shift = end;
	}
	expect(squarer.read(), `${context}: squareMinusTwo`).toBe(reference.read());

	squarer.multiply(factors[0]);
	reference.multiply(factors[1]);
	expect(squarer.read(), `${context}: multiply`).toBe(reference.read());

	// Slots hold factors, and the difference of two is a factor too.
	const slotted = [squarer, reference].map((each) => {
		const saved = each.save();
		each.keep(0);
		each.square(2);
		each.keep(1);
		each.restore(saved);
		each.multiplyByKept(1);

		// A factor remains valid after other multiplications.
		each.multiply(each === squarer ? factors[0] : factors[1]);
		each.multiplyByKept(1);
		each.multiplyByKept(0, 1);
		each.square(1);
		each.multiplyByKept(1, 0);
		return each.read();
	});
	expect(slotted[0], `${context}: slots`).toBe(slotted[1]);
	expect(squarer.takeRoundOff(), context).toBeGreaterThan(0);
	expect(squarer.takeRoundOff(), context).toBe(0);

	squarer.close();
	squarer.close();
}

test("constants are loaded before interleaved operations that use them", { tags: "quick" }, () => {
	const e = new Emitter({ name: "native-512", lanes: 8, fusedMultiplyAdd: true, independentLanes: false });
	e.withHoistedConstants(() => {
		const value = e.load("pointer");
		e.interleave([2, 3, 5].map((factor) => () => e.mul(value, e.constant(factor))));
	});

	const defined = new Set<string>();
	for (const item of e.description().items) {
		if (typeof item === "string") continue;
		if (item.kind === "operation") {
			for (const name of item.operands) expect(defined).toContain(name);
		}
		if ("target" in item) defined.add(item.target);
	}
	expect(defined.size).toBe(7);
});
