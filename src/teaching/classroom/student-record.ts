// What a class remembers about each student. This is the format of class.json: fields may be added, but never renamed
// or removed.
import type { Find } from "../../status/merge-finds.ts";
import * as s from "../../common/lenient.ts";
import { countRequired } from "../exercise/rules.ts";

/** What class.json stores about a student. */
const RECORD = s.object({
	id: s.number(),
	name: s.text(),
	/** An opaque string from the request to join, by which a returning student is recognised. Not a cryptographic key. */
	key: s.text(),
	/** The latest result: the highest level of the judge that the node passes, and the first rule that it breaks. */
	level: s.number(),
	next: s.text(),
	/** For a student in a browser: whether each rule on the student's page holds. Otherwise empty. */
	rules: s.list(s.boolean()),
	/** The value of `rules` for the version of the student's code that passed the most required rules. */
	best: s.list(s.boolean()),
	/** The fewest messages per prime with which the student has reached all nodes in the challenge; 0 for none. */
	score: s.number(),
	/** When each level was first passed, in Unix seconds, beginning with level 1. */
	passed: s.list(s.number()),
	/** How the student's program exited, with its last output; "" if it has not. */
	ended: s.text(),
});

export type StudentRecord = s.Parsed<typeof RECORD>;

export function newRecord(name: string): StudentRecord {
	return s.parse(RECORD, { name });
}

export function parseRecord(raw: unknown): StudentRecord {
	const record = s.parse(RECORD, raw);
	// Earlier releases did not store `best`, so fall back to the latest result.
	return { ...record, best: betterOf(record.best, record.rules) };
}

/** Compares two results by their required rules. Bonus rules only break a tie. */
export function betterOf(best: boolean[], latest: boolean[]): boolean[] {
	const lead =
		countRequired(latest) - countRequired(best) || latest.filter(Boolean).length - best.filter(Boolean).length;
	return best.length === 0 || lead > 0 ? latest : best;
}

export interface ClassData {
	readonly records: readonly StudentRecord[];
	readonly finds: readonly Find[];
}
