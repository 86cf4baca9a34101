// What a class remembers about each student. This is the format of class.json: fields may be added, but never renamed
// or removed.
import * as s from "../../common/lenient.ts";
import { countRequired } from "../exercise/rules.ts";
import { type Draft, MAX_DRAFT_CHARACTERS } from "./messages.ts";

export const DRAFT = s.objectOrNull({ isPython: s.boolean(), code: s.text(MAX_DRAFT_CHARACTERS), version: s.text() });

/** What class.json stores about a student. */
const RECORD = s.object({
	id: s.number(),
	name: s.text(),
	/** An opaque string from the request to join, by which a returning student is recognised. Not a cryptographic key. */
	key: s.text(),
	/** The keys of the rows that the teacher has merged into this one. */
	mergedKeys: s.list(s.text()),
	/** For a student in a browser: the code of the latest result, which a browser at another address lacks. */
	draft: DRAFT,
	/** The latest result: the highest level of the judge that the node passes, and the first rule that it breaks. */
	level: s.number(),
	next: s.text(),
	/** For a student in a browser: whether each rule on the student's page holds. Otherwise empty. */
	rules: s.list(s.boolean()),
	/** The value of `rules` for the version of the student's code that passed the most rules. */
	best: s.list(s.boolean()),
	/** Likewise for the most required rules. Bonus rules only break a tie. */
	furthest: s.list(s.boolean()),
	/** The code with which the student last reached `best`, and `furthest`. */
	bestDraft: DRAFT,
	furthestDraft: DRAFT,
	/** The fewest messages per prime with which the student has reached all nodes in the challenge; 0 for none. */
	score: s.number(),
	/** When each level was first passed, in Unix seconds, beginning with level 1. */
	passed: s.list(s.number()),
	/** How the student's program exited, with its last output; "" if it has not. */
	ended: s.text(),
	/** The exponents of the primes that the student's node has found, in ascending order. */
	primes: s.list(s.number()),
});

export type StudentRecord = s.Parsed<typeof RECORD>;

export function parseRecord(raw: unknown): StudentRecord {
	const record = s.parse(RECORD, raw);
	// A stored record may lack `best` and `furthest`, or their code.
	updateBest(record, record.best, null);
	updateBest(record, record.rules, record.draft);
	return record;
}

/** Stores a result and its code as the record's `best` and `furthest`, wherever it is at least as good. */
export function updateBest(record: StudentRecord, rules: boolean[], draft: Draft | null): void {
	if (rules.length === 0) return;

	const leadOver = (other: boolean[]): number => rules.filter(Boolean).length - other.filter(Boolean).length;
	if (leadOver(record.best) >= 0) Object.assign(record, { best: rules, bestDraft: draft ?? record.bestDraft });

	const lead = countRequired(rules) - countRequired(record.furthest) || leadOver(record.furthest);
	if (lead >= 0) Object.assign(record, { furthest: rules, furthestDraft: draft ?? record.furthestDraft });
}

export function keysOf({ key, mergedKeys }: StudentRecord): string[] {
	return [key, ...mergedKeys];
}

/** Gives `record` the keys and the primes of `other`, and the better of each of their results. */
export function mergeRecords(record: StudentRecord, other: StudentRecord): void {
	const { level, next, rules, draft } = other;
	const lead = level - record.level || countRequired(rules) - countRequired(record.rules);
	if (lead > 0) Object.assign(record, { level, next, rules, draft: draft ?? record.draft });
	updateBest(record, other.best, other.bestDraft);
	updateBest(record, other.furthest, other.furthestDraft);

	record.score = Math.min(record.score || other.score, other.score || record.score);
	for (const [index, at] of other.passed.entries()) record.passed[index] = Math.min(at, record.passed[index] ?? at);
	for (const exponent of other.primes) addPrime(record, exponent);
	record.mergedKeys.push(...keysOf(other));
}

export function addPrime(record: StudentRecord, exponent: number): void {
	record.primes = [...new Set([...record.primes, exponent])].toSorted((a, b) => a - b);
}
