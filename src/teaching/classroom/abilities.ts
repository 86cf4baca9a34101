// Works out whether a student's respond() function accepts and forwards primes, from the exercise rules that it passes.
// class-links.ts uses this to decide which students' nodes the others can depend on.

/**
 * Derives what a student's function can do. `rules` says whether each rule passes, in the fixed order of
 * teaching/exercise/rules.ts.
 */
export function abilitiesOf(rules: readonly boolean[]) {
	const holdsUpTo = (count: number): boolean => rules.length >= count && rules.slice(0, count).every(Boolean);
	return {
		/** Whether the student's function keeps its peers, and accepts a larger prime. */
		accepts: holdsUpTo(3),
		/** Whether the student's function accepts primes and forwards them. */
		forwards: holdsUpTo(5),
		/** Whether the student's function follows all rules of the original exercise, so other nodes can rely on it. */
		relays: holdsUpTo(8),
	};
}
