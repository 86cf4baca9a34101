// Decides the state of one exponent from all results that keys have published for it, and which keys these results show to be wrong. knowledge.ts calls this.
// A factor, or a proof that this node has checked, is decisive. Otherwise the residues of trusted keys vote, separately for Lucas-Lehmer and PRP tests.
// Anybody can create keys, so a majority never overrules this node's own test, and shows others to be wrong only if this node's own test agrees with it.
import { FACTOR, LL, PRP } from "../record.ts";
import { DISPUTED, DOUBLE_CHECKED, FACTORED, OPEN, PRIME, TESTED } from "./exponent-states.ts";
import { type Entry, isByProof } from "./table.ts";

/** The point of view of the node that evaluates the results. Keys are given by their numbers. */
export interface Evaluator {
	/** Whether the result counts: a residue if its key is trusted, a factor unless its key is rejected. */
	readonly isTrusted: (entry: Pick<Entry, "key" | "kind">) => boolean;
	/** The number of this node's own key; NOBODY if there is none. */
	readonly own: number;
	/** Whether this node could soon test the exponent itself. If not, equal results count as a single test, unless one comes from a proof. */
	readonly canTestSoon: (exponent: number) => boolean;
}

interface Evaluation {
	/** One of the states in exponent-states.ts; OPEN if there is no trusted result. */
	readonly state: number;
	/** The keys, trusted or not, that have a residue known to be wrong; ascending. */
	readonly wrongKeys: readonly number[];
}

/** The outcome of the vote among the residues of one kind. */
interface Vote {
	/** The residue that most keys published; null if there is a tie. */
	readonly winner: Entry | null;
	/** Whether there is a winner, and at least two keys published it. */
	readonly isConfirmed: boolean;
}

/** Whether the residue is that of a prime: 0 for a Lucas-Lehmer test, 1 for a PRP test. */
function isPrimeEntry({ kind, high, low }: Entry): boolean {
	return kind !== FACTOR && high === 0 && low === (kind === LL ? 0 : 1);
}

/** Whether two results contradict each other. Residues of different kinds can only be compared in whether they indicate a prime. */
function differ(a: Entry, b: Entry): boolean {
	if (a.kind === b.kind) return a.high !== b.high || a.low !== b.low;
	return isPrimeEntry(a) !== isPrimeEntry(b);
}

/** The state of an exponent with this single result. */
export function stateOf(entry: Entry): number {
	if (entry.kind === FACTOR) return FACTORED;
	return isPrimeEntry(entry) ? PRIME : TESTED;
}

export function evaluate(exponent: number, entries: readonly Entry[], { isTrusted, own, canTestSoon }: Evaluator): Evaluation {
	const trusted = entries.filter(isTrusted);
	if (entries.length === 1) return { state: trusted[0] === undefined ? OPEN : stateOf(trusted[0]), wrongKeys: [] };

	const factor = trusted.find(({ kind }) => kind === FACTOR);
	if (factor !== undefined) return { state: FACTORED, wrongKeys: contradicting([factor], entries) };
	const proved = entries.find((entry) => entry.key === own && isByProof(entry));
	if (proved !== undefined) return { state: confirmedStateOf(proved), wrongKeys: contradicting([proved], entries) };

	const votes = [LL, PRP].map((kind) => vote(trusted.filter((entry) => entry.kind === kind))).filter((outcome) => outcome !== null);
	const confirmed = votes.filter(({ isConfirmed }) => isConfirmed).map(({ winner }) => winner!);
	// At most one winner for each kind of test. If one of them is confirmed, the other counts only if it is confirmed too.
	const [first, second] = confirmed.length > 0 ? confirmed : votes.map(({ winner }) => winner);
	if (first === undefined) return { state: OPEN, wrongKeys: [] };
	if (first === null || second === null || (second !== undefined && differ(first, second))) return { state: DISPUTED, wrongKeys: [] };
	if (confirmed.length === 0) return { state: stateOf(first), wrongKeys: [] };

	// Several keys agree. What follows from that depends on this node's own tests.
	const ownTests = entries.filter(({ key, kind }) => key === own && kind !== FACTOR);
	const isConfirmedHere = ownTests.some((test) => confirmed.some((winner) => winner.kind === test.kind && !differ(winner, test)));
	if (isConfirmedHere) return { state: confirmedStateOf(first), wrongKeys: contradicting(confirmed, entries) };
	if (ownTests.some((test) => confirmed.some((winner) => differ(winner, test)))) return { state: DISPUTED, wrongKeys: [] };
	const isProved = trusted.some((entry) => isByProof(entry) && confirmed.some((winner) => !differ(winner, entry)));
	return { state: isProved || canTestSoon(exponent) ? confirmedStateOf(first) : stateOf(first), wrongKeys: [] };
}

function confirmedStateOf(entry: Entry): number {
	return isPrimeEntry(entry) ? PRIME : DOUBLE_CHECKED;
}

/** Returns null if there are no residues. */
function vote(residues: readonly Entry[]): Vote | null {
	if (residues.length === 0) return null;
	// A fast path for the usual case. Without it, changing the trust in a key takes twice as long.
	if (residues.length === 1) return { winner: residues[0]!, isConfirmed: false };
	// A key has each residue at most once, so the size of a group is its number of keys.
	const groups = [...Map.groupBy(residues, ({ high, low }) => `${high} ${low}`).values()].sort((a, b) => b.length - a.length);
	const largest = groups[0]!;
	return largest.length === groups[1]?.length ? { winner: null, isConfirmed: false } : { winner: largest[0]!, isConfirmed: true };
}

/** The keys with a residue that contradicts one of the correct results. */
function contradicting(correct: readonly Entry[], entries: readonly Entry[]): number[] {
	return keysOf(entries.filter((entry) => entry.kind !== FACTOR && correct.some((other) => differ(other, entry))));
}

function keysOf(entries: readonly Entry[]): number[] {
	return [...new Set(entries.map(({ key }) => key))].sort((a, b) => a - b);
}

/** How a new result relates to the earlier ones for its exponent. All lists of keys are ascending, and include untrusted keys. */
export interface Effect {
	/**
	 * first: there is no other result to compare it with.
	 * compared: it agrees with or contradicts the result of another key.
	 * duplicate: it was not stored, because the key has published the same result, or two others, before.
	 * irrelevant: the exponent needs no test anyway: it is factored, fails the quick check, or is one of the small ones that each node tests itself.
	 */
	readonly type: "first" | "compared" | "duplicate" | "irrelevant";
	/** The other keys with the same residue. */
	readonly agrees: readonly number[];
	/** The other keys whose results contradict it. */
	readonly contradicts: readonly number[];
	/** The keys that are now known to be wrong and were not before. */
	readonly wrongKeys: readonly number[];
}

export const DUPLICATE: Effect = { type: "duplicate", agrees: [], contradicts: [], wrongKeys: [] };
export const FIRST: Effect = { ...DUPLICATE, type: "first" };
export const IRRELEVANT: Effect = { ...DUPLICATE, type: "irrelevant" };

export function effectOf(entry: Entry, before: readonly Entry[], wrongKeys: readonly number[]): Effect {
	const agrees = agreeing(entry, before);
	const contradicts = keysOf(before.filter((other) => other.key !== entry.key && differ(entry, other)));
	return { type: agrees.length + contradicts.length > 0 ? "compared" : "first", agrees, contradicts, wrongKeys };
}

/** The other keys with the same residue of the same kind, ascending. */
export function agreeing(entry: Entry, entries: readonly Entry[]): number[] {
	if (entry.kind === FACTOR) return [];
	return keysOf(entries.filter((other) => other.key !== entry.key && other.kind === entry.kind && !differ(entry, other)));
}
