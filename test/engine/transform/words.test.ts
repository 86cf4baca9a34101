import { expect, test } from "vitest";
import { wordsToBytes, bytesToWords } from "../../../src/engine/transform/words.ts";
import { randomBelow, residueBytes, seeded } from "../reference.ts";

test("a residue that was converted to words and back is the same, for any exponent and length", () => {
	const random = seeded(7);
	for (const [exponent, length] of [
		[607, 96],
		[2203, 96],
		[44_497, 2560],
		[44_491, 2048],
		[2_801, 96],
		[2_879, 96],
	] as const) {
		for (const residue of [0n, 1n, (1n << BigInt(exponent)) - 2n, randomBelow(exponent, random)]) {
			const bytes = residueBytes(residue, exponent);
			expect(wordsToBytes(bytesToWords(bytes, exponent, length), exponent)).toEqual(bytes);
		}
	}
	expect(wordsToBytes(Int32Array.of(-1, ...new Int32Array(95)), 607)).toEqual(residueBytes((1n << 607n) - 2n, 607));
});
