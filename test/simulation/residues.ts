// Simulated residues: those that every correct engine computes, and false ones.
import type { SeededRandom } from "../../src/simulation/random.ts";
import { isKnownMersenne } from "../../src/search/exponents.ts";

/** The residue of a Lucas-Lehmer test. */
export function residueOf(exponent: number): string {
	return isKnownMersenne(exponent) ? "0000000000000000" : digits(exponent, 0, "1");
}

/** The residue of a PRP test. */
export function prpResidueOf(exponent: number): string {
	return isKnownMersenne(exponent) ? "0000000000000001" : digits(exponent, 7, "3");
}

export function falseResidue(exponent: number, chance: SeededRandom): string {
	return digits(exponent, chance.integer(100, 1e9), "2");
}

function digits(exponent: number, more: number, first: string): string {
	return (BigInt(exponent) * 0x9e3779b97f4a7c15n + BigInt(more)).toString(16).toUpperCase().slice(-16).padStart(16, first);
}
