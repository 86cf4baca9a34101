// Prime numbers for the tests.
import { isPrime } from "../../src/search/exponents.ts";
import type { Knowledge } from "../../src/search/knowledge/knowledge.ts";

/** The primes p with from <= p < to, by the sieve of Eratosthenes. */
export function primesBetween(from: number, to: number): number[] {
	const start = Math.max(2, from);
	const isComposite = new Uint8Array(Math.max(0, to - start));
	for (let divisor = 2; divisor * divisor < to; divisor++) {
		if (!isPrime(divisor)) continue;
		const first = Math.max(divisor * divisor, Math.ceil(start / divisor) * divisor);
		for (let multiple = first; multiple < to; multiple += divisor) isComposite[multiple - start] = 1;
	}

	const primes: number[] = [];
	for (const [offset, composite] of isComposite.entries()) {
		if (composite === 0) primes.push(start + offset);
	}

	return primes;
}

/** The exponents in this range that the node knows to give Mersenne primes. */
export function knownPrimes(knowledge: Knowledge, from: number, to: number): number[] {
	return primesBetween(from, to).filter((exponent) => knowledge.state(exponent) === "prime");
}
