// Turns the final residue of a primality test of 2^p - 1 into its result.
import { assertIntact, computeTwice, DamagedStateError, resultWithChecksum, type WithChecksum } from "../checksums.ts";
import type { History, ResidueResult } from "../engine.ts";
import { toHex } from "../host/hexadecimal.ts";
import { divideByNine, isZero, smallResidue } from "../integers/residue-bytes.ts";
import { fullTestIterations } from "../limits.ts";
import type { Unshifted } from "./shifts.ts";

type Details = History & Pick<ResidueResult, "kind" | "exponent" | "iterations" | "transformLength">;

/**
 * Builds a test's result. A full test reports a prime if LL ends with 0, or if PRP finds 3^(2^p - 2) = 1. Throws
 * DamagedStateError rather than return a wrong result.
 */
export function residueResult(last: Unshifted, details: Details): WithChecksum<ResidueResult> {
	const result = computeTwice(() => resultWithChecksum(interpret(last, details)));
	assertIntact(last, "the final residue");
	if (last.iteration !== details.iterations) throw new DamagedStateError("the test has ended at the wrong iteration");
	return result;
}

function interpret({ residue: last, shift }: Unshifted, details: Details): ResidueResult {
	const { kind, exponent, iterations } = details;
	const isFullTest = iterations === fullTestIterations(exponent, kind);
	// A PRP test's p squarings give 3^(2^p). Dividing by 9 gives the Fermat residue 3^(2^p - 2).
	const residue = kind === "PRP" && isFullTest ? divideByNine(last, exponent) : last;
	const indicatesPrime =
		kind === "LL" ? isZero(residue) : smallResidue(1, exponent).every((byte, i) => byte === residue[i]);
	return {
		...details,
		shift,
		prime: isFullTest && indicatesPrime,
		res64: res64(residue),
		...(kind === "PRP" ? { res2048: lowBits(residue, 2048) } : {}),
	};
}

/** The low 64 bits as 16 upper-case hex digits, the form in which GIMPS programs compare results. */
export function res64(residue: Uint8Array): string {
	return lowBits(residue, 64);
}

function lowBits(residue: Uint8Array, bits: number): string {
	return toHex(residue.slice(0, bits / 8).toReversed())
		.toUpperCase()
		.padStart(bits / 4, "0");
}
