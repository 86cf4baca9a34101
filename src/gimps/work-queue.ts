// Decides which line of worktodo.txt is done next: certificates, which expire within days, then the
// second runs of primes, then work that has begun, and then the rest in the order of the file. A line
// that cannot be done is reported once, and skipped. No decision looks through the whole list.
import { excerpt } from "../common/printable-name.ts";
import type { Assignment } from "./assignment.ts";
import { findStartValue, ignoredListsWarning } from "./folder-checks.ts";
import { nameOf } from "./job.ts";
import type { WorkFolder } from "./work-folder.ts";
import { keyOf, matchingIndexes, Worktodo } from "./worktodo.ts";

export type WaitingLines = Iterable<Assignment> & { readonly length: number };

export class WorkQueue {
	/** The exponents of work that has a save. */
	readonly begun = new Set<number>();
	readonly #folder: WorkFolder;
	readonly #log: (line: string) => void;
	#worktodo = new Worktodo("");
	/** The lines that have failed, and certificates whose start value is not downloaded yet. */
	#blocked = new Set<Assignment>();
	#hasMistakes = false;
	#hasIgnoredLists = false;
	/** The exponent of each line that the engine failed to do, by its attemptId(). */
	readonly #failures = new Map<string, number>();
	readonly #loggedMessages = new Set<string>();

	constructor(folder: WorkFolder, log: (line: string) => void) {
		this.#folder = folder;
		this.#log = log;
	}

	/** Whether there is work that should be done but cannot be. */
	get hasSkippedWork(): boolean {
		return this.#blocked.size > 0 || this.#hasMistakes || this.#hasIgnoredLists;
	}

	get hasFailures(): boolean {
		return this.#failures.size > 0;
	}

	/** Whether no line can be done. Running lines count. */
	get isEmpty(): boolean {
		return this.next([]) === undefined;
	}

	/** Takes the list as it has just been read. */
	update(worktodo: Worktodo): void {
		if (worktodo !== this.#worktodo) this.#reportRefused(worktodo);
		this.#worktodo = worktodo;
		const suspects = worktodo.forExponents(this.#failures.values());
		this.#blocked = new Set(suspects.filter((line) => this.#failures.has(this.attemptId(line))));
		for (const certificate of worktodo.certificates) {
			const { problem } = findStartValue(this.#folder.path, certificate);
			if (problem === undefined) continue;
			this.#logOnce(`${nameOf(certificate)}: ${problem}`);
			this.#blocked.add(certificate);
		}
		const warning = ignoredListsWarning(this.#folder.path);
		if (warning !== undefined) this.#logOnce(warning);
		this.#hasIgnoredLists = warning !== undefined;
	}

	/** The most urgent line whose exponent none of the running lines has. */
	next(running: readonly Assignment[]): Assignment | undefined {
		const busy = new Set(running.map(({ exponent }) => exponent));
		const worktodo = this.#worktodo;
		// Another line for the exponent of an unconfirmed prime would resume from its save files, so it
		// must not come before the second run.
		const groups = [worktodo.certificates, this.#folder.unconfirmed, worktodo.forExponents(this.begun), worktodo];
		return groups
			.values()
			.flatMap((lines) => lines)
			.find((line) => !busy.has(line.exponent) && !this.#blocked.has(line));
	}

	/** The lines that can be done, and are not running. */
	waiting(running: readonly Assignment[]): WaitingLines {
		const [worktodo, { unconfirmed }] = [this.#worktodo, this.#folder];
		const excluded = new Set(this.#blocked);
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
	 * Identifies a line together with its input file, so that a failed certificate is tried again
	 * when its start value is downloaded again.
	 */
	attemptId(assignment: Assignment): string {
		const input = assignment.type === "Cert" ? findStartValue(this.#folder.path, assignment).fingerprint : "";
		return `${keyOf(assignment)} ${input}`;
	}

	markFailed(attemptId: string, exponent: number): void {
		this.#failures.set(attemptId, exponent);
	}

	#reportRefused({ refused }: Worktodo): void {
		for (const { line, reason } of refused) {
			const hasAssignmentId = /\b[\da-f]{32}\b/i.test(line);
			const remedy = hasAssignmentId ? '; "gimps-node work --give-back EXPONENT" returns it to GIMPS' : "";
			this.#logOnce(`worktodo.txt: left alone: ${excerpt(line)} (${excerpt(reason)}${remedy})`);
		}
		this.#hasMistakes = refused.some(({ isMistake }) => isMistake);
	}

	#logOnce(line: string): void {
		if (!this.#loggedMessages.has(line)) this.#log(line);
		this.#loggedMessages.add(line);
	}
}
