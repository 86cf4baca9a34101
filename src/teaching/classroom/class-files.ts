// The files in which a classroom (classroom.ts) saves its students' progress: class.json, from which it resumes after a
// restart, and the teacher's table of results (results-table.ts).
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { fieldsOf, listOf } from "../../common/loose-json.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { readFinds, RUMOUR_EXPONENT } from "../../status/finds.ts";
import { formatResults } from "./results-table.ts";
import { addPrime, parseRecord, type StudentRecord } from "./student-record.ts";

/** How long a save is delayed, so that several changes are saved together. */
const SAVE_DELAY_MS = 250;

export class ClassFiles {
	/** The file name and the separator of each table of results. */
	readonly #tables = new Map([["results.csv", ","]]);
	readonly #folder: string;
	readonly #records: () => readonly StudentRecord[];
	#timer: NodeJS.Timeout | undefined;
	/**
	 * The most recent save, which the next one waits for. Saves run one at a time, since they use the same temporary
	 * files. Never rejects.
	 */
	#latestSave: Promise<void> = Promise.resolve();
	/** The queued save. One is enough, because it includes all changes made until it starts. */
	#waitingSave: Promise<void> | null = null;

	constructor(folder: string, records: () => readonly StudentRecord[]) {
		this.#folder = folder;
		this.#records = records;
		// Where numbers have a decimal comma, Excel expects semicolons, and puts each row of results.csv into one cell.
		if ((0.5).toLocaleString().includes(",")) this.#tables.set("results-excel.csv", ";");
	}

	get resultFiles(): string[] {
		return [...this.#tables.keys()].map((name) => join(this.#folder, name));
	}

	/**
	 * Returns the students of an earlier run in the same folder. Rejects if the file is damaged, since the next save
	 * would erase its results.
	 */
	async load(): Promise<StudentRecord[]> {
		const file = join(this.#folder, "class.json");
		// trim() also removes the byte-order mark that an editor may have added.
		const text = (await readIfPresent(file))?.toString().trim() ?? "";
		const { students } = fieldsOf(attempt<unknown>(() => JSON.parse(text), {}));
		if (text !== "" && !Array.isArray(students)) {
			throw new CommandError(`${file} is not a valid JSON list of students: fix it, or delete it to start a new class`);
		}

		const records = listOf(students).map(parseRecord);
		if (listOf(students).every((student) => !("primes" in fieldsOf(student)))) await this.#addPrimesByNode(records);
		return records.filter(({ id }) => id > 0);
	}

	/** Up to 2.0.0, only the dashboard's history had the students' primes. */
	async #addPrimesByNode(records: readonly StudentRecord[]): Promise<void> {
		const history = await readIfPresent(join(this.#folder, "finds.jsonl"));
		for (const { exponent, finder } of readFinds(String(history ?? ""))) {
			const record = records.find(({ id }) => id === finder);
			if (record !== undefined && exponent !== RUMOUR_EXPONENT) addPrime(record, exponent);
		}
	}

	/** Schedules a save, and ignores errors: a folder that cannot be written to must not end the class. */
	saveSoon(): void {
		this.#timer ??= setTimeout(() => {
			this.save().catch(() => {});
		}, SAVE_DELAY_MS);
	}

	/** Resolves when all changes so far are on the disk. */
	save(): Promise<void> {
		clearTimeout(this.#timer);
		this.#timer = undefined;
		this.#waitingSave ??= this.#latestSave.then(() => {
			this.#waitingSave = null;
			return this.#write(this.#records());
		});
		this.#latestSave = this.#waitingSave.catch(() => {});
		return this.#waitingSave;
	}

	async #write(records: readonly StudentRecord[]): Promise<void> {
		await writeAtomically(join(this.#folder, "class.json"), [JSON.stringify({ students: records }, null, "\t")]);
		for (const [name, separator] of this.#tables) {
			await writeAtomically(join(this.#folder, name), [formatResults(records, separator)]);
		}
	}
}
