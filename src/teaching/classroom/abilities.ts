// What a student's function can do for the network of a class, judged by the rules that it follows.

/** `rules` is in the order of the student's page (teaching/exercise/rules.ts), which is fixed. */
export function abilitiesOf(rules: readonly boolean[]) {
	const holdsUpTo = (count: number): boolean => rules.length >= count && rules.slice(0, count).every(Boolean);
	return {
		/** It keeps its peers, and accepts a larger prime. */
		accepts: holdsUpTo(3),
		/** It also passes primes on. */
		forwards: holdsUpTo(5),
		/** It follows all rules of the original exercise, so others can rely on it. */
		relays: holdsUpTo(8),
	};
}
