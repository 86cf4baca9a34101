// Stores the code that the visitor has written on the exercise page: one draft for each task and language, kept in
// localStorage. No action on the page destroys a draft. Choosing sample code (an "example") only hides the draft. If
// the visitor then edits the example, the draft is "set aside" in a list of earlier drafts. Open tabs pick up each
// other's edits; a tab that missed an edit sets the other tab's draft aside before saving its own. In a class, each
// student who uses the browser has separate drafts.
import { attempt } from "../../../common/attempt.ts";
import { foldName } from "../../../common/visitor-name.ts";
import { examplesOf, startOf, type Task } from "../../../teaching/exercise/functions.ts";
import type { Language } from "../../../teaching/exercise/languages.ts";

/** The storage key of a draft. The exercise's keys are just "js" and "py". */
type Slot = Language | `challenge ${Language}`;

interface Stored extends Readonly<Partial<Record<Slot, string>>> {
	/** The language that the visitor used last. */
	readonly language?: Language;
	/** In a class, the language of the function that the student's node runs. */
	readonly running?: Language;
	readonly earlier?: readonly EarlierDraft[];
	/** The visitor's best score in the challenge, in messages per prime (lower is better). */
	readonly best?: number;
}

export interface EarlierDraft {
	readonly slot: Slot;
	readonly code: string;
	/** When the draft was replaced by another, in Unix milliseconds. */
	readonly at: number;
}

interface TextStorage {
	getItem(key: string): string | null;
	setItem(key: string, value: string): void;
}

const STORAGE_KEY = "gimps-node respond";
/** The key of the name of the student who owns the drafts at STORAGE_KEY: the first to join a class in this browser. */
const OWNER_KEY = "gimps-node respond owner";

export class Drafts {
	readonly #storage: () => TextStorage;
	#key = STORAGE_KEY;
	#student: string | undefined;
	#stored: Stored;
	/** What the storage contained when this tab last read or wrote it. */
	#synced: Stored;
	/** True if the browser refused to store the latest change. */
	isUnsaved = false;
	/** True if the visitor has opened another language or an example since last editing the exercise. */
	isBrowsing = false;
	/** The examples that are shown in place of drafts. They are not saved. */
	readonly #examples = new Map<Slot, string>();

	/** Loads the saved drafts. `storage` may throw, as localStorage does in some browsers for a page opened from disk. */
	constructor(storage: () => TextStorage) {
		this.#storage = storage;
		this.#stored = this.#synced = this.#read();
	}

	/** Switches to the drafts of a student in a class, and to the language that the student's node ran last. */
	openFor(name: string): void {
		const student = foldName(name);
		if (student === this.#student) return;
		this.#student = student;

		const owner = attempt(() => this.#storage().getItem(OWNER_KEY), null) ?? student;
		attempt(() => this.#storage().setItem(OWNER_KEY, owner), undefined);

		this.#key = owner === student ? STORAGE_KEY : `${STORAGE_KEY} of ${student}`;
		this.#synced = this.#read();
		this.#stored = { ...this.#synced, language: this.#synced.running ?? this.#synced.language ?? "js" };
	}

	/** Takes the code that the class has kept. It becomes the draft if there is none, and is otherwise set aside. */
	recover(language: Language, code: string): void {
		const start = startOf("exercise", language);
		const draft = this.#stored[language] ?? start;
		if (code === draft || code === start) return;

		if (draft === start) this.#save({ language, [language]: code });
		else this.#setAside(language, code);
	}

	#setAside(slot: Slot, code: string): void {
		const others = (this.#stored.earlier ?? []).filter((other) => other.slot !== slot || other.code !== code);
		this.#save({ earlier: [{ slot, code, at: Date.now() }, ...others] });
	}

	noteRunning(running: Language): void {
		if (running !== this.#stored.running) this.#save({ running });
	}

	/** Adopts the changes that other tabs have saved. Each tab keeps its own language. */
	sync(): void {
		const latest = this.#read();
		const changes = Object.entries(latest).filter(
			([key, value]) =>
				key !== "language" && JSON.stringify(value) !== JSON.stringify(this.#synced[key as keyof Stored]),
		);
		this.#stored = { ...this.#stored, ...Object.fromEntries(changes) };
		this.#synced = latest;
	}

	get language(): Language {
		return this.#stored.language === "py" ? "py" : "js";
	}

	set language(language: Language) {
		this.isBrowsing = true;
		this.#save({ language });
	}

	get bestScore(): number | null {
		return this.#stored.best ?? null;
	}

	noteScore(score: number): void {
		if (score < (this.bestScore ?? Infinity)) this.#save({ best: score });
	}

	/** The code that the editor shows: an example if one is selected, otherwise the draft. */
	code(task: Task): string {
		return this.#examples.get(this.#slot(task)) ?? this.#draft(task);
	}

	/**
	 * Saves the visitor's edit as the draft. A draft that was hidden by an example, or changed in another tab, is first
	 * moved to the list of earlier drafts.
	 */
	edit(task: Task, code: string): void {
		if (code === this.code(task)) return;

		const slot = this.#slot(task);
		const before = this.#draft(task);
		this.sync();

		const isStale = this.#draft(task) !== before;
		if ((isStale || this.hidesOwnCode(task)) && code !== this.#draft(task)) {
			this.#setAside(slot, this.#draft(task));
		}

		if (task === "exercise") this.isBrowsing = false;
		this.#examples.delete(slot);
		this.#save({ [slot]: code });
	}

	/** Shows sample code in the editor without overwriting the visitor's draft. Pass null to show the draft again. */
	show(task: Task, example: string | null): void {
		this.isBrowsing = true;
		if (example === null) this.#examples.delete(this.#slot(task));
		else this.#examples.set(this.#slot(task), example);
	}

	/** Makes this code the draft, and moves the previous one to the list of earlier drafts. */
	replace(task: Task, code: string): void {
		this.show(task, "");
		this.edit(task, code);
	}

	/** Whether an example is shown in place of code that the visitor wrote. */
	hidesOwnCode(task: Task): boolean {
		const draft = this.#draft(task);
		return draft !== this.code(task) && examplesOf(task, this.language).every(({ code }) => code !== draft);
	}

	/** The drafts that were set aside, the latest first. */
	earlier(task: Task): EarlierDraft[] {
		return (this.#stored.earlier ?? []).filter(
			({ slot, code }) => slot === this.#slot(task) && code !== this.#draft(task),
		);
	}

	#slot(task: Task): Slot {
		return task === "exercise" ? this.language : `challenge ${this.language}`;
	}

	#draft(task: Task): string {
		const draft = this.#stored[this.#slot(task)];
		return typeof draft === "string" ? draft : startOf(task, this.language);
	}

	#read(): Stored {
		return attempt(() => ({ ...(JSON.parse(this.#storage().getItem(this.#key) ?? "{}") as Stored) }), {});
	}

	#save(changes: Stored): void {
		this.#stored = { ...this.#stored, ...changes };
		try {
			// Merge with what is stored now, since another tab may have saved its own draft in the meantime.
			this.#storage().setItem(this.#key, JSON.stringify({ ...this.#stored, ...this.#read(), ...changes }));
			this.#synced = { ...this.#synced, ...changes };
			this.isUnsaved = false;
		} catch {
			// Without localStorage the drafts last until the page is closed.
			this.isUnsaved = true;
		}
	}
}

export const drafts = new Drafts(() => window.localStorage);
