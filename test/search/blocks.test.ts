import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { LARGEST_EXPONENT } from "../../src/search/exponents.ts";
import { blockOf, fnv1a, weight } from "../../src/search/blocks.ts";

const exponents = fc.oneof(fc.nat(200_000), fc.nat(LARGEST_EXPONENT));

function blockWidth(exponent: number): number {
	const { start, end } = blockOf(exponent);
	return end - start;
}

describe("blocks", () => {
	it("cover all exponents without gaps or overlaps", { tags: "long" }, () => {
		let block = blockOf(0);
		expect(block.start).toBe(0);

		while (block.end < 300_000) {
			const { start, end } = block;
			const ofEach = Array.from({ length: end - start }, (_, index) => blockOf(start + index));
			expect(ofEach.every((each) => each.start === start && each.end === end)).toBe(true);

			const next = blockOf(block.end);
			expect(next.start).toBe(block.end);
			expect(next.end).toBeGreaterThan(next.start);
			block = next;
		}
	});

	it("contain the exponents from their start to their end", async () => {
		await fc.assert(
			fc.property(exponents, (exponent) => {
				const block = blockOf(exponent);
				expect(block.start).toBeLessThanOrEqual(exponent);
				expect(block.end).toBeGreaterThan(exponent);
				expect(blockOf(block.start)).toEqual(block);
				expect(blockOf(block.end - 1)).toEqual(block);
			}),
		);
	});

	it("never get wider as exponents grow, and have the widths on which all nodes agree", async () => {
		await fc.assert(
			fc.property(exponents, exponents, (a, b) => blockWidth(Math.min(a, b)) >= blockWidth(Math.max(a, b))),
		);
		const widths = [2, 8_191, 8_192, 16_384, 32_768, 65_536, 131_071, 131_072, 136_279_841].map(blockWidth);
		expect(widths).toEqual([1_024, 1_024, 512, 256, 128, 32, 32, 8, 8]);
	});

	it("have one width between multiples of 8,192", async () => {
		await fc.assert(
			fc.property(exponents, (exponent) => blockWidth(exponent) === blockWidth(exponent - (exponent % 8_192))),
		);
	});
});

it("the weight of a block is the one on which all nodes agree", () => {
	// The published test vector of FNV-1a, and the finalizer of MurmurHash3 for 1.
	expect(fnv1a("foobar")).toBe(0xbf9cf968);
	expect(weight(1, 0)).toEqual(0x514e28b7 / 2 ** 32);
	expect(weight(0x9e3779b1 ^ 1, 1)).toEqual(0x514e28b7 / 2 ** 32);
});
