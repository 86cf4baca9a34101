// Facts about exponents, each computed only once for all simulated nodes of the process.
import * as exponents from "../../src/search/exponents.ts";
import { dividesMersenne, isKnownMersenne, isPrime } from "../../src/search/exponents.ts";

/** Simulated engines find factors 2kp + 1 up to this k before a test. The quick check finds the smallest ones. */
export const FACTORS_TO = 200;

export const refutes = remembered(exponents.failsQuickCheck);

/** The factor that an engine finds before its test; null if there is none. */
export const factorOf = remembered((exponent: number): string | null => {
	for (let k = 1; k <= FACTORS_TO && !isKnownMersenne(exponent); k++) {
		const factor = 2 * k * exponent + 1;
		if ((factor % 8 === 1 || factor % 8 === 7) && isPrime(factor) && dividesMersenne(exponent, String(factor))) return String(factor);
	}
	return null;
});

export function isFactor(exponent: number, factor: string): boolean {
	return factor === factorOf(exponent) || dividesMersenne(exponent, factor);
}

function remembered<Answer>(look: (exponent: number) => Answer): (exponent: number) => Answer {
	const seen = new Map<number, Answer>();
	return (exponent) => {
		let answer = seen.get(exponent);
		if (answer === undefined) seen.set(exponent, (answer = look(exponent)));
		return answer;
	};
}
