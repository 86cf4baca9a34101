// Dickman's function rho, which gives the probability that a number has only small prime factors. p-minus-1-bound.ts
// uses it to predict how likely P-1 factoring is to succeed. See K. Dickman, On the frequency of numbers containing
// prime factors of a certain relative magnitude (1930), and D. E. Knuth, The Art of Computer Programming, section
// 4.5.4.

const STEPS_PER_UNIT = 1024;
/** The largest u for which rho(u) is tabulated. rho(10) is below 10^-10, which is less than the table's error. */
const MAX_U = 10;
/** The tabulated values of rho. They are computed on first use, to keep process start-up fast. */
let rhoTable: Float64Array | undefined;

/**
 * Returns rho(u): the share of the numbers near n whose prime factors are all at most n^(1/u). For example,
 * rho(2) = 1 - ln 2 = 0.31.
 */
export function dickman(u: number): number {
	if (u <= 0) return 1;
	rhoTable ??= dickmanTable();
	return rhoTable[Math.round(u * STEPS_PER_UNIT)] ?? 0;
}

/** Tabulates rho by integrating rho'(u) = -rho(u - 1) / u with the trapezoidal rule. rho(u) is 1 up to u = 1. */
function dickmanTable(): Float64Array {
	const rho = new Float64Array(MAX_U * STEPS_PER_UNIT + 1).fill(1);
	// The decrease of rho over one step, at u = i / STEPS_PER_UNIT.
	const decrease = (i: number): number => (rho[i - STEPS_PER_UNIT] ?? 1) / i;
	for (let i = STEPS_PER_UNIT + 1; i < rho.length; i++) {
		rho[i] = Math.max(0, (rho[i - 1] ?? 0) - (decrease(i - 1) + decrease(i)) / 2);
	}
	return rho;
}
