import { assert, integer, property } from "fast-check";
import { expect, it } from "vitest";
import { bigIntToBytes, bytesToBigInt, rotateBytes } from "../../../src/engine/integers/residue-bytes.ts";
import { randomBelow, seeded } from "../reference.ts";

it("rotating the bytes multiplies their number by a power of 2", async () => {
	await assert(
		property(integer({ min: 2, max: 400 }), integer({ min: 0, max: 1e6 }), integer(), (exponent, distance, seed) => {
			const bits = distance % exponent;
			const residue = randomBelow(exponent, seeded(seed));
			const bytes = bigIntToBytes(residue, Math.ceil(exponent / 8));
			expect(bytesToBigInt(rotateBytes(bytes, bits, exponent))).toBe(
				(residue << BigInt(bits)) % ((1n << BigInt(exponent)) - 1n),
			);
			expect(bytes).toEqual(bigIntToBytes(residue, Math.ceil(exponent / 8)));
		}),
	);
});

it("bytes from a file are converted to a number without being changed", () => {
	const bytes = Buffer.from([1, 2, 3]);
	expect(bytesToBigInt(bytes)).toBe(0x030201n);
	expect([...bytes]).toEqual([1, 2, 3]);
});
