// The files in which a classroom (classroom.ts) saves its students' progress: class.json, from which it resumes after a
// restart, and the teacher's table of results (results-table.ts).
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { fieldsOf, listOf, numberOf } from "../../common/loose-json.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { explainFileError } from "../../platform/file-error.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { readFinds, RUMOUR_EXPONENT } from "../../status/finds.ts";
import { formatResults } from "./results-table.ts";
import { addPrime, parseRecord, type StudentRecord } from "./student-record.ts";

/** How long a save is delayed, so that several changes are saved together. */
const SAVE_DELAY_MS = 250;

/** The contents of class.json. */
interface StoredClass {
	readonly students: readonly StudentRecord[];
	/** See Roster.retiredIds. */
	readonly retiredIds: readonly number[];
}

export class ClassFiles {
	/** Why the latest save failed; "" if it succeeded. */
	problem = "";
	/** The file name and the separator of each table of results. */
	readonly #tables = new Map([["results.csv", ","]]);
	readonly #folder: string;
	readonly #contents: () => StoredClass;
	#timer: NodeJS.Timeout | undefined;
	/**
	 * The most recent save, which the next one waits for. Saves run one at a time, since they use the same temporary
	 * files. Never rejects.
	 */
	#latestSave: Promise<unknown> = Promise.resolve();
	/** The queued save. One is enough, because it includes all changes made until it starts. */
	#waitingSave: Promise<void> | null = null;

	constructor(folder: string, contents: () => StoredClass) {
		this.#folder = folder;
		this.#contents = contents;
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
	async load(): Promise<StoredClass> {
		const file = join(this.#folder, "class.json");
		// trim() also removes the byte-order mark that an editor may have added.
		const text = (await readIfPresent(file))?.toString().trim() ?? "";
		const { students, retiredIds } = fieldsOf(attempt<unknown>(() => JSON.parse(text), {}));
		if (text !== "" && !Array.isArray(students)) {
			throw new CommandError(`${file} is not a valid JSON list of students: fix it, or delete it to start a new class`);
		}

		const records = listOf(students).map(parseRecord);
		const lacksPrimes = listOf(students).every((student) => !("primes" in fieldsOf(student)));
		const retired = retiredIds === undefined ? await this.#readHistory(records, lacksPrimes) : listOf(retiredIds);
		return { students: records.filter(({ id }) => id > 0), retiredIds: retired.flatMap((id) => numberOf(id) ?? []) };
	}

	/**
	 * Up to 3.0.0, only the dashboard's history had the ids of removed finders, which this returns. Up to 2.0.0, the same
	 * was true of the students' primes.
	 */
	async #readHistory(records: readonly StudentRecord[], addsPrimes: boolean): Promise<number[]> {
		const history = await readIfPresent(join(this.#folder, "finds.jsonl"));
		const removed = new Set<number>();
		for (const { exponent, finder } of readFinds(String(history ?? ""))) {
			const record = records.find(({ id }) => id === finder);
			if (record === undefined) removed.add(finder);
			else if (addsPrimes && exponent !== RUMOUR_EXPONENT) addPrime(record, exponent);
		}
		return [...removed];
	}

	/** Schedules a save. A failure only sets `problem`: a file that cannot be written must not end the class. */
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
			return this.#write(this.#contents());
		});
		this.#latestSave = this.#waitingSave.then(() => "", explainFileError).then((problem) => (this.problem = problem));
		return this.#waitingSave;
	}

	async #write(contents: StoredClass): Promise<void> {
		await writeAtomically(join(this.#folder, "class.json"), [JSON.stringify(contents, null, "\t")]);
		for (const [name, separator] of this.#tables) {
			await writeAtomically(join(this.#folder, name), [formatResults(contents.students, separator)]);
		}
	}
}
