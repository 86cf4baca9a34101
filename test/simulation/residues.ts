// Simulated residues: those that every correct engine computes, and false ones.
import type { SeededRandom } from "../../src/simulation/random.ts";
import { isKnownMersenne } from "../../src/search/exponents.ts";

/** The residue of a Lucas-Lehmer test. */
export function residueOf(exponent: number): string {
	return isKnownMersenne(exponent) ? "0000000000000000" : hexDigits(exponent, 0, "1");
}

/** The residue of a PRP test. */
export function prpResidueOf(exponent: number): string {
	return isKnownMersenne(exponent) ? "0000000000000001" : hexDigits(exponent, 7, "3");
}

export function falseResidue(exponent: number, random: SeededRandom): string {
	return hexDigits(exponent, random.integer(100, 1e9), "2");
}

function hexDigits(exponent: number, offset: number, padding: string): string {
	return (BigInt(exponent) * 0x9e3779b97f4a7c15n + BigInt(offset))
		.toString(16)
		.toUpperCase()
		.slice(-16)
		.padStart(16, padding);
}
