// Stores the code that the visitor has written on the exercise page: one draft for each task and language, kept in
// localStorage. No action on the page destroys a draft. Choosing sample code (an "example") only hides the draft. If
// the visitor then edits the example, the draft is "set aside" in a list of earlier drafts. Open tabs pick up each
// other's edits; a tab that missed an edit sets the other tab's draft aside before saving its own. In a class, each
// student who uses the browser has separate drafts.
import { attempt } from "../../../common/attempt.ts";
import { foldName } from "../../../common/visitor-name.ts";
import { examplesOf, startOf, type Task } from "../../../teaching/exercise/functions.ts";
import type { Language } from "../../../teaching/exercise/languages.ts";
import type { Welcome } from "../../../teaching/classroom/messages.ts";

/** The storage key of a draft. The exercise's keys are just "js" and "py". */
type Slot = Language | `challenge ${Language}`;

interface Stored extends Readonly<Partial<Record<Slot, string>>> {
	/** The language that the visitor used last. */
	readonly language?: Language;
	/** In a class, the language of the function that the student's node runs. */
	readonly running?: Language;
	/** A random name for these drafts, with which the versions that they send to a class begin. */
	readonly author?: string;
	/** The version of the class's copy that the drafts have last seen. */
	readonly base?: string;
	/** The code whose run has not ended, by slot. */
	readonly unfinished?: Readonly<Partial<Record<Slot, string | undefined>>>;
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
	/** The language of the draft that has given way to the class's copy since the last edit, if any. */
	givenWay: Language | null = null;
	/** The runs that had not ended when the drafts were opened. One of them may have crashed the tab. */
	#unfinished: Stored["unfinished"];
	/** The examples that are shown in place of drafts. They are not saved. */
	readonly #examples = new Map<Slot, string>();

	/** Loads the saved drafts. `storage` may throw, as localStorage does in some browsers for a page opened from disk. */
	constructor(storage: () => TextStorage) {
		this.#storage = storage;
		this.#stored = this.#synced = this.#read();
		this.#unfinished = this.#stored.unfinished;
	}

	/** Switches to the drafts of a student in a class, and to the language that the student's node ran last. */
	openFor(name: string): void {
		const student = foldName(name);
		if (student === this.#student) return;
		this.#student = student;

		const owner = attempt(() => this.#storage().getItem(OWNER_KEY), null) ?? student;
		attempt(() => this.#storage().setItem(OWNER_KEY, owner), undefined);

		this.#key = attempt(() => this.#storage().getItem(aliasKey(name)), null) ?? keyOf(student, owner);
		this.#synced = this.#read();
		this.#stored = { ...this.#synced, language: this.#synced.running ?? this.#synced.language ?? "js" };
		this.#unfinished = this.#stored.unfinished;
	}

	/** Lets the name that the class shows open these drafts too, even in another class, unless it has code of its own. */
	addName(name: string): void {
		const owner = attempt(() => this.#storage().getItem(OWNER_KEY), null);
		const { js, py } = this.#read(keyOf(foldName(name), owner));
		if ((js ?? py) === undefined) attempt(() => this.#storage().setItem(aliasKey(name), this.#key), undefined);
	}

	/** Returns a new version, for code that is sent to the class. */
	newVersion(): string {
		if (this.#stored.author === undefined) this.#save({ author: crypto.getRandomValues(new Uint32Array(2)).join("") });
		return `${this.#stored.author} ${crypto.getRandomValues(new Uint32Array(1)).join("")}`;
	}

	/**
	 * Takes the code that the class has kept. The drafts are behind if its latest copy comes from elsewhere, and is not
	 * the one that they began from. They then give way. The code of the best results joins the earlier drafts.
	 */
	recover({ draft: latest, isFinished, bestDrafts }: Pick<Welcome, "draft" | "isFinished" | "bestDrafts">): void {
		this.sync();
		for (const { isPython, code } of bestDrafts) {
			const language = isPython ? "py" : "js";
			const known = [startOf("exercise", language), this.#stored[language]];
			const isListed = this.#stored.earlier?.some((other) => other.code === code) === true;
			if (!known.includes(code) && !isListed) this.#setAside(language, code);
		}
		if (latest === null) return;

		const { isPython, code, version } = latest;
		const language = isPython ? "py" : "js";
		const start = startOf("exercise", language);
		const isBehind = version !== this.#stored.base && !version.startsWith(`${this.#stored.author} `);
		if (!isBehind || code === start) return;

		// A copy without a version may be the older one, so only a finished one replaces an edited draft.
		const isEdited = this.#draft("exercise") !== startOf("exercise", this.language);
		const draft = this.#stored[language] ?? start;
		if (version === "" && !isFinished && isEdited) {
			if (draft !== code) this.#setAside(language, code);
			return;
		}

		if (language !== this.language && isEdited) this.givenWay = this.language;
		if (draft !== start && draft !== code) {
			this.#setAside(language, draft);
			this.givenWay = language;
		}

		this.#examples.delete(language);
		this.isBrowsing = false;
		this.#save({ language, running: language, [language]: code, base: version });
	}

	/** Records the code whose run begins. Without code, it records that the run has ended. */
	noteRun(task: Task, language: Language, code?: string): void {
		this.#save({ unfinished: { ...this.#stored.unfinished, [slotOf(task, language)]: code } });
		this.#unfinished = { ...this.#unfinished, [slotOf(task, language)]: undefined };
	}

	/** Whether the last run of the shown code, in an earlier visit, never ended. */
	isUnfinished(task: Task): boolean {
		return this.#unfinished?.[this.#slot(task)] === this.code(task);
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

		if (task === "exercise") Object.assign(this, { isBrowsing: false, givenWay: null });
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
		return slotOf(task, this.language);
	}

	#draft(task: Task): string {
		const draft = this.#stored[this.#slot(task)];
		return typeof draft === "string" ? draft : startOf(task, this.language);
	}

	#read(key = this.#key): Stored {
		return attempt(() => ({ ...(JSON.parse(this.#storage().getItem(key) ?? "{}") as Stored) }), {});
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

function slotOf(task: Task, language: Language): Slot {
	return task === "exercise" ? language : `challenge ${language}`;
}

function keyOf(student: string, owner: string | null): string {
	return owner === student ? STORAGE_KEY : `${STORAGE_KEY} of ${student}`;
}

function aliasKey(name: string): string {
	return `${STORAGE_KEY} key of ${foldName(name)}`;
}

export const drafts = new Drafts(() => window.localStorage);
