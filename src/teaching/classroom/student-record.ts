// What a class remembers about each student. This is the format of class.json: fields may be added,
// but never renamed or removed.
import type { Find } from "../../daemon/logging/merge-finds.ts";
import { parseLike } from "../../common/schema.ts";

/** What class.json stores about a student. The example is the schema: see parseLike(). */
const RECORD = {
	id: 0,
	name: "",
	/**
	 * An opaque string from the request to join, by which a returning student is recognised. Not a
	 * cryptographic key.
	 */
	key: "",
	/**
	 * The latest result: the highest level of the judge that the node passes, and the first rule that
	 * it breaks.
	 */
	level: 0,
	next: "",
	/** For a student in a browser: whether each rule on the student's page holds. Otherwise empty. */
	rules: [false],
	/** The same for the version that passed the most rules. */
	best: [false],
	/** The fewest messages per prime with which the student has reached all nodes in the challenge; 0 for none. */
	score: 0,
	/** When each level was first passed, in Unix seconds, beginning with level 1. */
	passed: [0],
	/** How the student's program exited, with its last output; "" if it has not. */
	ended: "",
};

export type StudentRecord = typeof RECORD;

export function newRecord(name: string): StudentRecord {
	return parseLike(RECORD, { name });
}

export function parseRecord(raw: unknown): StudentRecord {
	const record = parseLike(RECORD, raw);
	// Earlier releases stored only the latest result.
	return { ...record, best: betterOf(record.best, record.rules) };
}

export function betterOf(best: boolean[], latest: boolean[]): boolean[] {
	return best.length === 0 || latest.filter(Boolean).length > best.filter(Boolean).length ? latest : best;
}

export interface ClassData {
	readonly records: readonly StudentRecord[];
	readonly finds: readonly Find[];
}
