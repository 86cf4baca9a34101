// The results that `gimps-node/engine` returns for exponents that are not odd primes, for which the engine's methods
// are not defined. 2^2 - 1 = 3 is prime, and if d divides n, then 2^d - 1 divides 2^n - 1.
import type { FactorResult, FactorSearch, TestKind, TestResult } from "../engine/engine.ts";

/** Returns the test result for an exponent that is 2 or composite, or undefined for an odd prime. */
export function trivialTest(exponent: number, kind: TestKind = "PRP"): TestResult | undefined {
	const factor = algebraicFactor(exponent);
	if (factor !== null) return { exponent, prime: false, factor, seconds: 0 };
	if (exponent !== 2) return undefined;

	// The final residue that means "prime" in each kind of test.
	const residues = {
		LL: { res64: "0".repeat(16) },
		PRP: { res64: "1".padStart(16, "0"), res2048: "1".padStart(512, "0") },
	};
	const noWork = { iterations: 0, shift: 0, transformLength: 0, seconds: 0, errors: 0, roundOff: 0 };
	return { exponent, prime: true, kind, ...residues[kind], ...noWork };
}

/**
 * Returns the factoring result for an exponent that is 2 or composite, or undefined for an odd prime. The bounds in the
 * result are 0, since nothing was searched.
 */
export function trivialFactoring(exponent: number, { method }: FactorSearch): FactorResult | undefined {
	const factor = algebraicFactor(exponent);
	if (factor === null && exponent !== 2) return undefined;
	const bounds = method === "TF" ? { method, from: 0, bits: 0 } : { method, b1: 0, b2: 0, transformLength: 0 };
	return { ...bounds, exponent, factor, seconds: 0 };
}

function algebraicFactor(exponent: number): string | null {
	for (let divisor = 2; divisor * divisor <= exponent; divisor++) {
		if (exponent % divisor === 0) return String(2n ** BigInt(divisor) - 1n);
	}
	return null;
}
