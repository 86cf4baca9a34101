// The chance that a test finds a prime, by Wagstaff's heuristic (docs/hunting/planning.md).
import { formatCount } from "./overview-parts.ts";

/** A first test. `tfBits` is the depth of trial factoring, by default the usual one. 99 stands for unknown. */
interface Test {
	readonly exponent: number;
	readonly tfBits?: number | undefined;
}

/** Returns no sentence if there are no tests. */
export function describePrimeChance(tests: readonly Test[]): string[] {
	if (tests.length === 0) return [];

	const chanceOf = ({ exponent, tfBits = 0 }: Test): number => {
		const usualBits = 3 * Math.log2(exponent) - 4.8;
		return (1.78 * (tfBits < 99 ? Math.max(tfBits, usualBits) : usualBits)) / exponent;
	};
	const odds = Number((1 / tests.reduce((sum, test) => sum + chanceOf(test), 0)).toPrecision(2));
	const subject = tests.length === 1 ? `M${tests[0]!.exponent}` : `one of these ${tests.length} numbers`;
	return [`The chance that ${subject} is prime is about 1 in ${formatCount(odds)}.`];
}
