// Finds the name that a user probably meant, for messages about unknown options and commands.

/** Returns a text such as ` (did you mean "port"?)`, or an empty one if no candidate is close. */
export function didYouMean(word: string, candidates: readonly string[]): string {
	const suggestion = closestMatch(word, candidates);
	return suggestion === undefined ? "" : ` (did you mean "${suggestion}"?)`;
}

/** The largest edit distance to try, since the search takes exponential time in the number of edits. */
const MAX_EDITS = 6;

/**
 * Returns the candidate with the smallest edit distance from `word`, allowing one edit per three letters. Failing that,
 * returns a candidate that starts with `word`.
 */
export function closestMatch(word: string, candidates: readonly string[]): string | undefined {
	for (let edits = 0; edits <= Math.min(word.length / 3, MAX_EDITS); edits++) {
		const match = candidates.find((candidate) => isWithinEditDistance(edits, word, candidate));
		if (match !== undefined) return match;
	}
	return candidates.find((candidate) => candidate.startsWith(word));
}

/**
 * Whether the Damerau-Levenshtein distance is at most `edits`. An edit deletes, inserts or changes a letter, or swaps
 * two neighbours.
 */
export function isWithinEditDistance(edits: number, a: string, b: string): boolean {
	if (a === b) return true;
	if (a[0] === b[0]) return isWithinEditDistance(edits, a.slice(1), b.slice(1));
	if (edits === 0 || Math.abs(a.length - b.length) > edits) return false;

	const matchesAfter = (skipA: number, skipB: number): boolean =>
		isWithinEditDistance(edits - 1, a.slice(skipA), b.slice(skipB));
	const isSwapped = a[0] === b[1] && a[1] === b[0];
	return matchesAfter(1, 0) || matchesAfter(0, 1) || matchesAfter(1, 1) || (isSwapped && matchesAfter(2, 2));
}
