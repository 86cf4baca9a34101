// What a student's function can do for the network of a class, judged by the rules that it follows.

/** `rules` says whether each rule passes, in the fixed order of teaching/exercise/rules.ts. */
export function abilitiesOf(rules: readonly boolean[]) {
	const holdsUpTo = (count: number): boolean => rules.length >= count && rules.slice(0, count).every(Boolean);
	return {
		/** The function keeps its peers, and accepts a larger prime. */
		accepts: holdsUpTo(3),
		/** The function accepts primes and forwards them. */
		forwards: holdsUpTo(5),
		/** The function follows all rules of the original exercise, so other nodes can rely on it. */
		relays: holdsUpTo(8),
	};
}
