// Decides the state of one exponent from the results that nodes have published for it. All correct tests of one kind
// give the same residue. The first rule that applies decides:
// 1. A factor is certain. So is a residue whose proof this node has checked, or which its own test has reproduced. A
//    key is wrong if, and only if, it contradicts a certain result.
// 2. The residue with the most trusted keys, if these are at least two, is the "majority" and counts. But anybody can
//    create keys, so a majority never overrules this node's own test, and shows nobody to be wrong.
// 3. Without a majority, the exponent is disputed if any trusted results contradict each other.
//
// knowledge.ts calls evaluate() for these rules, disputeOf() to learn whether keys disagree, and effectOf() to report
// how a new result compares with the earlier ones.
import { FACTOR, LL, PRP } from "../record.ts";
import { DISPUTED, DOUBLE_CHECKED, FACTORED, OPEN, PRIME, TESTED } from "./exponent-states.ts";
import { type Entry, isByProof } from "./table.ts";

/** What the evaluation needs to know about this node. */
export interface Evaluator {
	/** Whether the result counts: a residue if its key is trusted, a factor unless its key is rejected. */
	readonly isTrusted: (entry: Pick<Entry, "key" | "kind">) => boolean;
	readonly ownKey: number;
	/** Whether a test of the exponent is short enough for this node to repeat it when in doubt. */
	readonly isShortTest: (exponent: number) => boolean;
	/** Whether a test by this node has reproduced this residue after it was already known. */
	readonly isRepeated: (exponent: number, entry: Entry) => boolean;
}

/** Whether the residue with the halves `high` and `low` indicates a prime: 0 for an LL test, 1 for a PRP test. */
export function isPrimeEntry({ kind, high, low }: Pick<Entry, "kind" | "high" | "low">): boolean {
	return kind !== FACTOR && high === 0 && low === (kind === LL ? 0 : 1);
}

/**
 * Whether two results contradict each other. Residues of different kinds can only be compared in whether they indicate
 * a prime.
 */
function differ(a: Entry, b: Entry): boolean {
	if (a.kind === b.kind) return a.high !== b.high || a.low !== b.low;
	return isPrimeEntry(a) !== isPrimeEntry(b);
}

/** The state of an exponent with this single result. */
export function stateOf(entry: Entry): number {
	if (entry.kind === FACTOR) return FACTORED;
	return isPrimeEntry(entry) ? PRIME : TESTED;
}

function confirmedStateOf(entry: Entry): number {
	return isPrimeEntry(entry) ? PRIME : DOUBLE_CHECKED;
}

/**
 * Returns the exponent's state, a constant from exponent-states.ts; OPEN if there is no trusted result. `entries` are
 * all results for the exponent, trusted or not.
 */
export function evaluate(exponent: number, entries: readonly Entry[], evaluator: Evaluator): number {
	const trusted = entries.filter(evaluator.isTrusted);
	if (trusted.length === 0) return OPEN;
	if (entries.length === 1) return stateOf(trusted[0]!);
	if (trusted.some(({ kind }) => kind === FACTOR)) return FACTORED;
	const certain = certainOf(exponent, entries, evaluator);
	if (certain.length > 0) return confirmedStateOf(certain[0]!);

	// Residues of different kinds cannot be compared, so each kind of test has its own majority.
	const majorities = [LL, PRP].flatMap((kind) => majorityOf(trusted.filter((entry) => entry.kind === kind)) ?? []);
	if (majorities.length > 0) return evaluateMajorities(exponent, majorities, entries, evaluator);
	return hasConflict(trusted) ? DISPUTED : stateOf(trusted[0]!);
}

/** The keys that contradict a result known to be correct, in ascending order, whether trusted or not. */
export function wrongKeysOf(exponent: number, entries: readonly Entry[], evaluator: Evaluator): number[] {
	const factor = entries.find((entry) => entry.kind === FACTOR && evaluator.isTrusted(entry));
	const certain = certainOf(exponent, entries, evaluator);
	if (factor === undefined) return contradicting(certain, entries);
	return contradicting([factor, ...certain.filter((entry) => !isPrimeEntry(entry))], entries);
}

function certainOf(exponent: number, entries: readonly Entry[], { ownKey, isRepeated }: Evaluator): Entry[] {
	return entries.filter((entry) => entry.key === ownKey && (isByProof(entry) || isRepeated(exponent, entry)));
}

/**
 * Which keys disagree about an exponent. "untrusted": the trusted keys agree with each other, so only untrusted ones
 * dissent. "two-trusted" and "many-trusted": two, or more than two, trusted keys are involved.
 */
export type DisputeKind = "untrusted" | "two-trusted" | "many-trusted";

/**
 * The kind of dispute over the exponent; null unless keys disagree and a check by this node would decide it. `residues`
 * are those of all keys that are not rejected.
 */
export function disputeOf(exponent: number, residues: readonly Entry[], evaluator: Evaluator): DisputeKind | null {
	const disagree = (some: readonly Entry[]): boolean => hasConflict(some) && keysOf(some).length > 1;
	if (!disagree(residues) || certainOf(exponent, residues, evaluator).length > 0) return null;

	const trusted = residues.filter(evaluator.isTrusted);
	if (!disagree(trusted)) return "untrusted";

	// Count only the nodes that ran the kind of test (LL or PRP) whose residues conflict. If the dispute is about whether
	// the number is prime, count them all.
	const ofDisputedKinds = [LL, PRP].map((kind) => trusted.filter((entry) => entry.kind === kind)).filter(disagree);
	const isAboutPrime = trusted.some(isPrimeEntry);
	const involved = ofDisputedKinds.length > 0 && !isAboutPrime ? ofDisputedKinds.flat() : trusted;
	return keysOf(involved).length > 2 ? "many-trusted" : "two-trusted";
}

/** The most common residue; undefined if fewer than two keys have published it, or if there is a tie. */
function majorityOf(residues: readonly Entry[]): Entry | undefined {
	if (residues.length < 2) return undefined;
	// Group equal residues. No key appears twice in a group, so a group's size is the number of nodes that agree.
	const [largest, second] = [...Map.groupBy(residues, ({ high, low }) => `${high} ${low}`).values()].sort(
		(a, b) => b.length - a.length,
	);
	return largest!.length === second?.length ? undefined : largest![0];
}

/**
 * Returns the state of an exponent on whose residue most trusted keys agree. `majorities` holds that residue for one
 * kind of test, or for both.
 */
function evaluateMajorities(
	exponent: number,
	majorities: readonly Entry[],
	entries: readonly Entry[],
	evaluator: Evaluator,
): number {
	if (hasConflict(majorities)) return DISPUTED;
	const winner = majorities[0]!;
	const contradictsMajority = (entry: Entry): boolean => majorities.some((majority) => differ(majority, entry));
	const isInMajority = (entry: Entry): boolean =>
		majorities.some((majority) => majority.kind === entry.kind && !differ(majority, entry));

	const ownTests = entries.filter(({ key, kind }) => key === evaluator.ownKey && kind !== FACTOR);
	if (ownTests.some(isInMajority)) return confirmedStateOf(winner);
	if (ownTests.some(contradictsMajority)) return DISPUTED;

	// Agreeing keys may have copied the residue from each other. So a long test counts as double-checked only if a
	// trusted key has checked its proof.
	const proofs = entries.filter((entry) => isByProof(entry) && evaluator.isTrusted(entry));
	const isProved = proofs.some((proof) => majorities.some((majority) => !differ(majority, proof)));
	return isProved || evaluator.isShortTest(exponent) ? confirmedStateOf(winner) : stateOf(winner);
}

/** Whether any two of the results contradict each other. */
export function hasConflict(entries: readonly Entry[]): boolean {
	const firstOfEachKind = [LL, PRP].flatMap((kind) => entries.find((entry) => entry.kind === kind) ?? []);
	return firstOfEachKind.some((first) => entries.some((entry) => differ(first, entry)));
}

/** The keys with a residue that contradicts one of the correct results. */
export function contradicting(correct: readonly Entry[], entries: readonly Entry[]): number[] {
	return keysOf(entries.filter((entry) => entry.kind !== FACTOR && correct.some((other) => differ(other, entry))));
}

function keysOf(entries: readonly Entry[]): number[] {
	return [...new Set(entries.map(({ key }) => key))].sort((a, b) => a - b);
}

/** How a new result relates to the earlier ones for its exponent. */
export interface Effect {
	/**
	 * How the result was classified:
	 * - first: there is no other result to compare it with.
	 * - compared: it agrees with or contradicts the result of another key.
	 * - duplicate: it was not stored, because the key has already published this residue or two smaller ones; or it is
	 *   the key's second factor.
	 * - irrelevant: the exponent needs no test anyway: it is not prime, a factor is known, or it is too small to share
	 *   and this node has tested it.
	 */
	readonly type: "first" | "compared" | "duplicate" | "irrelevant";
	/** The other keys with the same residue, trusted or not; ascending. */
	readonly agrees: readonly number[];
}

export const DUPLICATE: Effect = { type: "duplicate", agrees: [] };
export const FIRST: Effect = { type: "first", agrees: [] };
export const IRRELEVANT: Effect = { type: "irrelevant", agrees: [] };

export function effectOf(entry: Entry, entries: readonly Entry[]): Effect {
	const agrees = agreeing(entry, entries);
	const isCompared = agrees.length > 0 || entries.some((other) => other.key !== entry.key && differ(entry, other));
	return { type: isCompared ? "compared" : "first", agrees };
}

/** The other keys with the same residue of the same kind, ascending. */
export function agreeing(entry: Entry, entries: readonly Entry[]): number[] {
	if (entry.kind === FACTOR) return [];
	return keysOf(
		entries.filter((other) => other.key !== entry.key && other.kind === entry.kind && !differ(entry, other)),
	);
}
