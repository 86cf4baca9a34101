/** @module-tag long */
import { describe, expect, it } from "vitest";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { lanesOf } from "../../../src/engine/kernel/variants.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { polynomialLength } from "../../../src/engine/kernel/points.ts";
import { polynomialTables } from "../../../src/engine/transform/polynomials.ts";
import { shapesFor } from "../../../src/engine/transform/shape.ts";
import { TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";
import { multiplyPolynomials } from "../../../src/kernels/reference/polynomials.ts";
import { isLong } from "../../helpers/long.ts";
import { SEED } from "../../helpers/seed.ts";
import { seeded } from "../reference.ts";

const BITS_PER_WORD = 16;
/**
 * These lengths cover every radix of the first stage, odd radices, rows with one stage and more,
 * and shapes with and without column stages.
 */
const WORDS = [256, 320, 384, 448, 1152, 1280, ...(isLong ? [2688] : [])];
/** Numbers of coefficients: each first radix, and one and two stages of radix 4 after it. */
const COUNTS = [32, 1, 2, 3, 5, 6, 7, 9, 10, 12, 16];

/** Fills the slots with a polynomial, and returns the last coefficient of its cyclic square. */
function lastOfSquare(squarer: TransformSquarer | BigIntSquarer, slots: readonly number[]): bigint {
	squarer.load(3n ** BigInt(Math.floor(squarer.exponent / 2)));
	for (const slot of slots) {
		squarer.square(1);
		squarer.keep(slot);
	}

	void [...squarer.multiplyPolynomials(slots, slots, [...slots.slice(1).fill(-1), slots.length])];
	squarer.load(1n);
	squarer.multiplyByKept(slots.length);
	return squarer.read();
}

describe("products of polynomials", () => {
	it.each(availableKernels())(`agree with the reference in plain TypeScript for %s, seed ${SEED}`, (kernel) => {
		const random = seeded(SEED);
		const shapes = [256, 384].flatMap((words) => shapesFor(words, lanesOf(kernel)));

		for (const [i, count] of COUNTS.entries()) {
			const shape = shapes[i % shapes.length]!;
			const exponent = BITS_PER_WORD * shape.length + 77;
			const randomWords = () =>
				Array.from({ length: shape.length }, () => Math.floor((random() - 0.5) * 2 ** BITS_PER_WORD));
			const numbers = Array.from({ length: 2 * count }, randomWords);
			const expected = multiplyPolynomials(numbers.slice(0, count), numbers.slice(count), exponent);

			const squarer = new TransformSquarer({
				exponent,
				shape,
				kernel,
				threads: 1,
				slots: 2 * count,
				coefficients: count,
			});
			for (const [slot, words] of numbers.entries()) {
				squarer.restore(Int32Array.from(words));
				squarer.keep(slot);
			}
			const slots = [...numbers.keys()];
			void [...squarer.multiplyPolynomials(slots.slice(0, count), slots.slice(count), slots.slice(0, count))];
			expect(expected).toHaveLength(count);
			for (const [slot, words] of expected.entries()) {
				squarer.load(1n);
				squarer.multiplyByKept(slot);
				expect(squarer.readBytes(), `coefficient ${slot} of ${count}`).toEqual(squarer.bytesOf(Int32Array.from(words)));
			}
			squarer.close();
		}
	});

	it.each(availableKernels())(
		"agree with BigInt for %s, as do products of slots and their sums, in every shape, with one thread or several",
		(kernel) => {
			const shapes = WORDS.flatMap((words) => shapesFor(words, lanesOf(kernel)));
			expect(shapes.length).toBeGreaterThanOrEqual(COUNTS.length);

			for (const [i, shape] of shapes.entries()) {
				const exponent = BITS_PER_WORD * shape.length + 1;
				const count = COUNTS[i % COUNTS.length] ?? 1;
				const squarer = new TransformSquarer({
					exponent,
					shape,
					kernel,
					threads: i % 7 === 2 ? 3 : 1,
					slots: 2 * count + 1,
					coefficients: count,
				});
				const reference = new BigIntSquarer(exponent);
				const numbers = Array.from({ length: count }, (_, k) => k);

				// One factor has a coefficient of zero, and the result replaces the other factor.
				const [first, second] = [numbers, numbers.map((k) => (k === 2 ? -1 : count + k))];
				for (const each of [squarer, reference]) {
					each.load(3n ** BigInt(Math.floor(exponent / 2)));
					for (let slot = 0; slot < 2 * count; slot++) {
						each.square(1);
						each.keep(slot);
					}

					void [...each.multiplyPolynomials(first, second, first)];
					void [...each.multiplyPolynomials(first, first, second)];
					void [...each.multiplySlots(first.map((slot) => [slot, slot, count] as const).slice(1))];
					void [...each.multiplySlots([[0, count, 0]]), ...each.multiplySlots([[count, 0, 0]])];

					const products = first.slice(0, count / 2 + 1).map((a) => [a, count + a, a % 2 === 0 ? 0 : -1] as const);
					each.sumProducts([
						{ to: 2 * count, products, minus: [0] },
						{ to: count, products, plus: [0, count] },
					]);
					each.sumProducts([{ to: count, products: [[2 * count, 0, -1]], plus: [count] }]);
				}

				for (let slot = 0; slot <= 2 * count; slot++) {
					for (const each of [squarer, reference]) {
						each.load(1n);
						each.multiplyByKept(slot);
					}
					expect(squarer.read(), `${JSON.stringify(shape)}, ${count} coefficients, slot ${slot}`).toBe(
						reference.read(),
					);
				}
				squarer.close();
			}
		},
	);

	it.each(availableKernels())("are exact at long lengths with radix 8 or 9 for %s", (kernel) => {
		const exponent = 3_001;
		const shape = shapesFor(256, lanesOf(kernel))[0]!;
		for (const count of [128, 144, 576, 2_304]) {
			const squarer = new TransformSquarer({
				exponent,
				shape,
				kernel,
				threads: 1,
				slots: count + 1,
				coefficients: count,
			});
			const factor = Array.from({ length: count }, (_, k) => k);
			const [actual, expected] = [squarer, new BigIntSquarer(exponent)].map((each) => lastOfSquare(each, factor));
			expect(actual, `${count} coefficients`).toBe(expected);
			squarer.close();
		}
	});

	it.each([
		["whole rows", "wasm-fma-256", 12_288, 200_003, 48],
		["the smallest pieces", "wasm-128", 512, 5_003, 1_024],
	] as const)(
		"are right in threads if %s of all coefficients exceed the cache",
		(_pieces, kernel, words, exponent, count) => {
			const threads = 3;
			const shape = shapesFor(words, lanesOf(kernel)).toSorted((a, b) => a.rows - b.rows)[0]!;
			const squarer = new TransformSquarer({
				exponent,
				shape,
				kernel,
				threads,
				slots: count + 1,
				coefficients: count,
			});
			const reference = new BigIntSquarer(exponent);
			const factor = Array.from({ length: count }, (_, k) => k);
			expect(lastOfSquare(squarer, factor)).toBe(lastOfSquare(reference, factor));
			squarer.close();
		},
	);

	it("have sufficient lengths, and each point is the mirror point of its mirror point", () => {
		for (let coefficients = 1; coefficients < 300; coefficients++) {
			const length = polynomialLength(coefficients);
			expect(length).toBeGreaterThanOrEqual(coefficients);
			expect(length).toBeLessThan(2 * coefficients + 1);

			const { mirrors, roots } = polynomialTables(length);
			expect(roots).toHaveLength(2 * (length - 1));
			expect(mirrors.map((mirror) => mirrors[mirror])).toEqual(mirrors.map((_, index) => index));
		}
	});
});
