import * as fc from "fast-check";
import { expect, it } from "vitest";
import { LARGEST_EXPONENT, failsQuickCheck } from "../../src/search/exponents.ts";
import { Knowledge } from "../../src/search/knowledge/knowledge.ts";

it("the open exponents of any range are those that pass the quick check", async () => {
	const start = fc
		.oneof(fc.nat(200), fc.nat(100_000), fc.nat(LARGEST_EXPONENT - 2_000))
		.map((exponent) => exponent + 3);
	await fc.assert(
		fc.property(start, fc.nat(1_500), (from, width) => {
			const blocks = new Knowledge({ from, to: from + width }).openBlocks(Number.POSITIVE_INFINITY, () => false);
			const expected = Array.from({ length: width + 1 }, (_, offset) => from + offset).filter(
				(exponent) => !failsQuickCheck(exponent),
			);
			expect(blocks.flatMap(({ open }) => open)).toEqual(expected);
		}),
	);
});
