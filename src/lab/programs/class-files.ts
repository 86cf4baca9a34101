// The files that a class keeps in its folder: class.json, from which it continues after a restart,
// and the teacher's table of results (results-table.ts).
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import type { Find } from "../../http/finds.ts";
import { fieldsOf, listOf, parseLike } from "../../http/schema.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { formatResults } from "./results-table.ts";

/** Changes within this time are saved together. */
const SAVE_DELAY_MS = 250;

/** What class.json stores about a student. The example is the schema: see parseLike(). */
const RECORD = {
	id: 0,
	name: "",
	/** An opaque string from the request to join, by which a returning student is recognised. Not a cryptographic key. */
	key: "",
	/** The latest result: the highest level of the judge that the node passes, and the first rule that it breaks. */
	level: 0,
	next: "",
	/** For a student in a browser: whether each rule on the student's page holds. Otherwise empty. */
	rules: [false],
	/** When each level was first passed, in Unix seconds, beginning with level 1. */
	passed: [0],
	/** How the student's program exited, with its last output; "" if it has not. */
	ended: "",
};

export type StudentRecord = typeof RECORD;

export function newRecord(name: string): StudentRecord {
	return parseLike(RECORD, { name });
}

export interface ClassData {
	readonly records: readonly StudentRecord[];
	readonly finds: readonly Find[];
}

export class ClassFiles {
	/** The file name and the separator of each table of results. */
	readonly #tables = new Map([["results.csv", ","]]);
	readonly #folder: string;
	readonly #data: () => ClassData;
	#timer: NodeJS.Timeout | undefined;
	/** Saves run one at a time, since they use the same temporary files. Never rejects. */
	#latestSave: Promise<void> = Promise.resolve();
	/** The save that waits for the running one. It will see all changes until it starts, so one is enough. */
	#waitingSave: Promise<void> | null = null;

	constructor(folder: string, data: () => ClassData) {
		this.#folder = folder;
		this.#data = data;
		// Where numbers have a decimal comma, Excel expects semicolons, and puts each row of results.csv into one cell.
		if ((0.5).toLocaleString().includes(",")) this.#tables.set("results-excel.csv", ";");
	}

	get resultFiles(): string[] {
		return [...this.#tables.keys()].map((name) => join(this.#folder, name));
	}

	/** Returns the students of an earlier run in the same folder. */
	async load(): Promise<StudentRecord[]> {
		const text = (await readIfPresent(join(this.#folder, "class.json")))?.toString() ?? "";
		const { students } = fieldsOf(attempt<unknown>(() => JSON.parse(text), {}));
		return listOf(students)
			.map((raw) => parseLike(RECORD, raw))
			.filter(({ id }) => id > 0);
	}

	/** Ignores errors: a folder that cannot be written to must not end the class. */
	saveSoon(): void {
		this.#timer ??= setTimeout(() => void this.save().catch(() => {}), SAVE_DELAY_MS);
	}

	/** Resolves when all changes so far are on the disk. */
	save(): Promise<void> {
		clearTimeout(this.#timer);
		this.#timer = undefined;
		this.#waitingSave ??= this.#latestSave.then(() => {
			this.#waitingSave = null;
			return this.#write(this.#data());
		});
		this.#latestSave = this.#waitingSave.catch(() => {});
		return this.#waitingSave;
	}

	async #write(data: ClassData): Promise<void> {
		await writeAtomically(join(this.#folder, "class.json"), [JSON.stringify({ students: data.records }, null, "\t")]);
		for (const [name, separator] of this.#tables) await writeAtomically(join(this.#folder, name), [formatResults(data, separator)]);
	}
}
