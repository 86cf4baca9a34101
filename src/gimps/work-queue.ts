// Decides which line of worktodo.txt the workers (workers.ts) run next. Certificates (checks of other users' proofs)
// come first, because they expire within days. Then come second runs that confirm a prime, tests that the user has put
// back on the list, other work in progress, and the rest in file order. A line that cannot be run is reported once and
// skipped. Only the search for a card's test scans the whole list.
import { excerpt } from "../common/printable-name.ts";
import { type Assignment, type CertAssignment, idOfLine, parseLine, Refusal } from "./assignment.ts";
import { findStartValue, ignoredListsWarning } from "./folder-checks.ts";
import { nameOf } from "./job.ts";
import type { WorkFolder } from "./work-folder.ts";
import { keyOf, matchingIndexes, type UnusableLine, Worktodo } from "./worktodo.ts";

export type WaitingLines = Iterable<Assignment> & { readonly length: number };

export class WorkQueue {
	/** The exponents whose work has been started and has a save file. */
	readonly begun = new Set<number>();
	/**
	 * The exponents of started work whose lines were removed from worktodo.txt. If such a line is restored, it takes
	 * priority over the work that replaced it.
	 */
	readonly displaced = new Set<number>();
	/** The keyOf() of each assignment that `leave` has promised to finish. It counts as begun even without a save file. */
	promised: readonly string[] = [];
	/** Whether worktodo.txt has yet to be read for the first time. */
	isUnread = true;
	readonly #folder: WorkFolder;
	readonly #log: (line: string) => void;
	#worktodo = new Worktodo("");
	readonly #whyNot: (certificate: CertAssignment) => string | undefined;
	/** The assignments that have failed and the certificates that cannot be started, each with the reason. */
	#blocked = new Map<Assignment, string>();
	#hasMistakes = false;
	#hasIgnoredLists = false;
	/** The assignments on which the engine has failed, keyed by attemptId(). */
	readonly #failures = new Map<string, { readonly exponent: number; readonly reason: string }>();
	readonly #loggedMessages = new Set<string>();

	constructor(
		folder: WorkFolder,
		log: (line: string) => void,
		whyNot: (certificate: CertAssignment) => string | undefined,
	) {
		this.#folder = folder;
		this.#whyNot = whyNot;
		this.#log = log;
	}

	/**
	 * Whether any work is being skipped: a blocked assignment, a malformed line, or a work list that is being ignored.
	 */
	get hasSkippedWork(): boolean {
		return this.#blocked.size > 0 || this.#hasMistakes || this.#hasIgnoredLists;
	}

	/** The lines of worktodo.txt that are valid but cannot be run at the moment. */
	get blocked(): UnusableLine[] {
		return Array.from(this.#blocked, ([assignment, reason]) => ({ line: this.#worktodo.lineOf(assignment), reason }));
	}

	/** The lines that `gimps-node status` lists as set aside. */
	get setAside(): UnusableLine[] {
		return this.#worktodo.setAside(this.blocked);
	}

	/** All assignments that cannot be done. */
	get unusable(): UnusableLine[] {
		return [...this.#worktodo.refused.filter(({ isWork }) => isWork), ...this.blocked];
	}

	get hasFailures(): boolean {
		return this.#failures.size > 0;
	}

	/** Whether there is no runnable line, not even one that is already running. */
	get isEmpty(): boolean {
		return this.next([]) === undefined;
	}

	/** Whether any line still asks for work on this exponent. */
	lists(exponent: number): boolean {
		return [...this.#folder.unconfirmed, ...this.#worktodo.forExponents([exponent])].some(
			(line) => line.exponent === exponent,
		);
	}

	/** Updates the queue from a freshly read worktodo.txt. */
	update(worktodo: Worktodo): void {
		if (worktodo !== this.#worktodo) this.#reportRefused(worktodo);
		this.#worktodo = worktodo;
		this.isUnread = false;
		this.#findDisplaced();
		this.#blocked = new Map();

		for (const line of worktodo.forExponents(this.#failures.values().map(({ exponent }) => exponent))) {
			const failure = this.#failures.get(this.attemptId(line));
			if (failure !== undefined) this.#blocked.set(line, failure.reason);
		}

		for (const certificate of worktodo.certificates) {
			const problem = this.#whyNot(certificate) ?? findStartValue(this.#folder.path, certificate).problem;
			if (problem === undefined) continue;
			this.#logOnce(`${nameOf(certificate)}: ${problem}`);
			this.#blocked.set(certificate, problem);
		}

		const warning = ignoredListsWarning(this.#folder.path);
		if (warning !== undefined) this.#logOnce(warning);
		this.#hasIgnoredLists = warning !== undefined;
	}

	/** Returns the most urgent runnable assignment for an exponent that is not already running. */
	next(running: readonly Assignment[], { isOnlyBegun = false } = {}): Assignment | undefined {
		const busy = new Set(running.map(({ exponent }) => exponent));
		const worktodo = this.#worktodo;
		// The candidate assignments, in order of priority. A run that confirms a prime must come before other assignments
		// for the same exponent, which would otherwise resume from its save files.
		const groups = [
			worktodo.certificates,
			this.#folder.unconfirmed,
			worktodo.forExponents(this.displaced),
			worktodo.forExponents(this.begun),
			this.promised.flatMap((key) => this.#lineOf(key) ?? []),
			isOnlyBegun ? [] : worktodo,
		];
		return groups
			.values()
			.flatMap((lines) => lines)
			.find((line) => !busy.has(line.exponent) && !this.#blocked.has(line));
	}

	/** The first waiting test of an exponent that suits, and that no earlier line asks to factor. */
	firstTest(running: readonly Assignment[], suits: (exponent: number) => boolean): Assignment | undefined {
		const seen = new Set(running.map(({ exponent }) => exponent));
		for (const line of this.#worktodo) {
			if (this.#blocked.has(line)) continue;
			if (line.type === "test" && !seen.has(line.exponent) && suits(line.exponent)) return line;
			seen.add(line.exponent);
		}
		return undefined;
	}

	/** The assignments that are ready to run but not running yet. */
	waiting(running: readonly Assignment[]): WaitingLines {
		const [worktodo, { unconfirmed }] = [this.#worktodo, this.#folder];
		const excluded = new Set(this.#blocked.keys());
		for (const assignment of running) {
			const lines = [...unconfirmed, ...worktodo.forExponents([assignment.exponent])];
			// If the file has two equal lines, only the first is running.
			const [index] = matchingIndexes(keyOf(assignment), lines);
			if (index !== undefined) excluded.add(lines[index]!);
		}
		return {
			length: unconfirmed.length + worktodo.size - excluded.size,
			[Symbol.iterator]: () =>
				[unconfirmed, worktodo]
					.values()
					.flatMap((lines) => lines)
					.filter((line) => !excluded.has(line)),
		};
	}

	/**
	 * Returns the key under which an assignment's failure is remembered. For a certificate, the key includes the size and
	 * time of its input file, so that downloading the file again allows a retry.
	 */
	attemptId(assignment: Assignment): string {
		const input = assignment.type === "Cert" ? findStartValue(this.#folder.path, assignment).fingerprint : "";
		return `${keyOf(assignment)} ${input}`;
	}

	markFailed(attemptId: string, exponent: number, reason: string): void {
		this.#failures.set(attemptId, { exponent, reason });
	}

	markTested(exponent: number): void {
		this.begun.delete(exponent);
		this.displaced.delete(exponent);
	}

	#lineOf(key: string): Assignment | undefined {
		const [, , exponent] = key.split(",");
		const lines = [...this.#worktodo.forExponents([Number(exponent)])];
		const [index] = matchingIndexes(key, lines);
		return index === undefined ? undefined : lines[index];
	}

	/**
	 * Adds an exponent to `displaced` if work on it has started, but its line in worktodo.txt is now missing or
	 * cancelled. A cancelled line stays in the file as a comment, so it is found again after a restart.
	 */
	#findDisplaced(): void {
		const dropped = this.#worktodo.dropped.map(({ line }) => parseLine(line));
		for (const exponent of this.begun) {
			const wasDropped = dropped.some((line) => !(line instanceof Refusal) && line?.exponent === exponent);
			if (wasDropped || this.#worktodo.forExponents([exponent]).length === 0) this.displaced.add(exponent);
		}
	}

	#reportRefused({ refused }: Worktodo): void {
		for (const { line, reason } of refused) {
			const hasAssignmentId = idOfLine(line) !== undefined;
			const remedy = hasAssignmentId ? '; to return it to GIMPS, run "gimps-node work --give-back EXPONENT"' : "";
			this.#logOnce(`worktodo.txt: skipped: ${excerpt(line)} (${excerpt(reason)}${remedy})`);
		}
		this.#hasMistakes = refused.some(({ isMistake }) => isMistake);
	}

	#logOnce(line: string): void {
		if (!this.#loggedMessages.has(line)) this.#log(line);
		this.#loggedMessages.add(line);
	}
}
