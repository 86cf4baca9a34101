// Checks the reference passes against BigInt, and the examples and figures of docs/design/arithmetic.md
// against the code.
import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { carry, columnPass, firstBitOf, toMatrix, toWords, weightOf } from "../../src/kernels/reference/column-pass.ts";
import type { Complex } from "../../src/kernels/reference/complex.ts";
import { rowPass } from "../../src/kernels/reference/row-pass.ts";
import { defaultShape } from "../../src/engine/squaring/default-shape.ts";
import { largestExponent } from "../../src/engine/squaring/lengths.ts";
import { firstWordOf, rowPositions } from "../../src/engine/transform/row-order.ts";
import { LENGTHS, shapesFor } from "../../src/engine/transform/shape.ts";

/** The residue that the words stand for. */
function valueOf(words: readonly number[], exponent: number): bigint {
	const modulus = 2n ** BigInt(exponent) - 1n;
	const terms = words.map((word, j) => BigInt(Math.round(word)) << BigInt(firstBitOf(j, exponent, words.length)));
	return ((terms.reduce((a, b) => a + b) % modulus) + modulus) % modulus;
}

test.each([
	{ exponent: 61, length: 4, rows: 2 },
	{ exponent: 521, length: 30, rows: 3 },
	{ exponent: 3217, length: 192, rows: 12 },
])("the reference passes square modulo 2^$exponent - 1", ({ exponent, length, rows }) => {
	const three = Array.from({ length }, (_, j) => (j === 0 ? 3 : 0));
	let matrix = toMatrix(three, exponent, rows);
	let expected = 3n;
	for (let i = 0; i < 30; i++) {
		matrix = columnPass(rowPass(matrix), exponent);
		expected = expected ** 2n % (2n ** BigInt(exponent) - 1n);
	}
	expect(valueOf(toWords(matrix, exponent), exponent)).toBe(expected);
});

describe("the page on the squaring", () => {
	const page = readFileSync(new URL("../../docs/design/arithmetic.md", import.meta.url), "utf8");
	const cellsOf = (label: string): string[] => page.split(`\n| ${label} |`)[1]!.split(" |\n")[0]!.split("|");
	const numbersOf = (label: string): number[] => cellsOf(label).map(Number);

	test("has the right numbers in its squaring by hand", () => {
		const exponent = 13;
		const words = numbersOf("words of x");
		const weights = words.map((_, j) => weightOf(j, exponent, words.length));
		const matrix = toMatrix(words, exponent, 2);
		const product = toWords(rowPass(matrix), exponent);
		const square = carry(product.map(Math.round), exponent);

		const partsOf = (rows: Complex[][]): number[] => rows.flat().flatMap(({ re, im }) => [re, im]);
		const table = {
			"first bit": words.map((_, j) => firstBitOf(j, exponent, words.length)),
			weight: weights,
			"1. weight them": words.map((word, j) => word * weights[j]!),
			"2. transform": partsOf(matrix),
			"3. square": partsOf(rowPass(matrix)),
			"4. transform back": product.map((word, j) => word * weights[j]!),
			"5. remove the weights, and round": product,
			"6. carry": square,
		};
		for (const [label, values] of Object.entries(table)) {
			expect(numbersOf(label), label).toEqual(values.map((value) => expect.closeTo(value, 3)));
		}

		const x = valueOf(words, exponent);
		expect(valueOf(square, exponent)).toBe(x ** 2n % 8191n);
		expect(page).toContain(`${x}^2 = ${x ** 2n / 8191n} * 8191 + ${x ** 2n % 8191n}`);
	});

	test("draws a real matrix", () => {
		const shape = shapesFor(768, 2).find(({ points, rows, groups }) => points === 3 && rows === 12 && groups === 4)!;
		const lines = [...page.matchAll(/row +(\d+) +lane (\d) \|(.+)\|$/gm)];
		expect(lines).toHaveLength(8);

		for (const [, row, lane, cells = ""] of lines) {
			const first = firstWordOf(shape, rowPositions(shape)[Number(row)]!, Number(lane));
			const wordsPerGroup = 2 * shape.groupColumns;
			const starts = Array.from({ length: shape.groups }, (_, group) => first + group * wordsPerGroup);
			expect(cells.match(/\d+-\d+/g)).toEqual(starts.map((start) => `${start}-${start + wordsPerGroup - 1}`));
		}
	});

	test("gives the size of the rows of long transforms", () => {
		const [avx512, avx2] = (["native-512", "native-256"] as const).map((kernel) => {
			const shapes = LENGTHS.filter((length) => length > 1.5 * 2 ** 20).map((length) => defaultShape(length, kernel));
			return Math.max(...shapes.map(({ length, rows }) => (8 * length) / rows / 1024));
		});
		expect(page).toContain(`up to ${avx512} KB (AVX-512) or ${avx2} KB (AVX2)`);
	});

	test("gives the bits per word", () => {
		const lengths = cellsOf("words").map(
			(cell) => Number.parseInt(cell) * 1024 ** ("KM".indexOf(cell.trim().slice(-1)) + 1),
		);
		const limits = lengths.map((length) => largestExponent(length) / length + (length < 2048 ? 0.12 : 0.09));
		expect(numbersOf("bits")).toEqual(limits.map((bits) => expect.closeTo(bits, 2)));
	});
});
