// The quick check and the small factors of Mersenne numbers, memoized so that all simulated nodes
// of the process share the work.
import * as exponents from "../../src/search/exponents.ts";
import { dividesMersenne, isKnownMersenne, isPrime } from "../../src/search/exponents.ts";

/**
 * Simulated engines find factors 2kp + 1 up to this k before a test. The quick check finds the
 * smallest ones.
 */
export const MAX_FACTOR_K = 200;

export const refutes = memoize(exponents.failsQuickCheck);

/** The factor that an engine finds before its test; null if there is none. */
export const factorOf = memoize((exponent: number): string | null => {
	for (let k = 1; k <= MAX_FACTOR_K && !isKnownMersenne(exponent); k++) {
		const factor = 2 * k * exponent + 1;
		if ((factor % 8 === 1 || factor % 8 === 7) && isPrime(factor) && dividesMersenne(exponent, String(factor))) {
			return String(factor);
		}
	}
	return null;
});

export function isFactor(exponent: number, factor: string): boolean {
	return factor === factorOf(exponent) || dividesMersenne(exponent, factor);
}

function memoize<Answer>(compute: (exponent: number) => Answer): (exponent: number) => Answer {
	const cache = new Map<number, Answer>();
	return (exponent) => {
		let answer = cache.get(exponent);
		if (answer === undefined) cache.set(exponent, (answer = compute(exponent)));
		return answer;
	};
}
