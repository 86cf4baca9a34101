// What all logs of the Nodes view have in common: one filter, one pause, and the selected row.
import type { Message } from "../../status/message-entries.ts";
import { groupOf, isCopyOf, type Line, type LineGroup } from "./log-lines.ts";
import type { NodeRecord } from "./node-record.ts";
import { type Row, summarise } from "./routine-messages.ts";
import type { checkCalls, CheckedCall } from "./rule-check.ts";

/**
 * The most rows that a live log renders: a little more than fits on a large screen. Scrolling pauses the log, which
 * then renders all its rows.
 */
const MAX_LIVE_ROWS = 50;

export class LogView {
	readonly hiddenGroups = new Set<LineGroup>(["extension"]);
	isPaused = false;
	/** Null until the page has loaded rule-check.ts. */
	checkCalls: typeof checkCalls | null = null;
	selection: { readonly node: NodeRecord; readonly line: Line } | null = null;
	/** Each node's lines when the view was last drawn, so that a pause freezes exactly what the user saw. */
	readonly #drawn = new WeakMap<NodeRecord, readonly Line[]>();
	/**
	 * The lines that the user has selected or expanded. They are not collapsed into summary rows until the logs resume.
	 */
	readonly #expanded = new Set<Line>();
	/** The results of checkCalls() for each snapshot in #drawn. */
	readonly #calls = new WeakMap<readonly Line[], ReadonlyMap<Line, CheckedCall>>();

	/**
	 * Takes a snapshot of each node's log, or keeps the previous one during a pause. Call it with all nodes before each
	 * render.
	 */
	update(nodes: readonly NodeRecord[]): void {
		for (const node of nodes) {
			const drawn = this.isPaused ? this.#drawn.get(node) : undefined;
			if (drawn === undefined) {
				this.#drawn.set(node, node.lines);
			} else {
				// Even while paused, add copies of the selected message that the node reports late.
				const late = node.entries.filter((line) => this.isSelectedMessage(line) && !drawn.includes(line));
				if (late.length > 0) this.#drawn.set(node, [...late, ...drawn]);
			}
		}
	}

	/** The node's lines that pass the filter, newest first. */
	linesOf(node: NodeRecord): Line[] {
		return this.allLinesOf(node).filter((line) => !this.hiddenGroups.has(groupOf(line)));
	}

	allLinesOf(node: NodeRecord): readonly Line[] {
		return this.#drawn.get(node) ?? [];
	}

	/** In the assignment, what the student's code did with each message in the node's log. Otherwise empty. */
	callsOf(node: NodeRecord): ReadonlyMap<Line, CheckedCall> {
		if (this.checkCalls === null) return new Map();
		const lines = this.allLinesOf(node);
		if (!this.#calls.has(lines)) this.#calls.set(lines, this.checkCalls(lines));
		return this.#calls.get(lines)!;
	}

	/** For each rule that the student's code has broken, the newest line that shows it. */
	newestMistakesOf(node: NodeRecord): ReadonlySet<Line> {
		const byRule = new Map<string, Line>();
		for (const [line, { mistake }] of this.callsOf(node)) {
			if (mistake !== undefined) byRule.set(mistake.rule, line);
		}
		return new Set(byRule.values());
	}

	/**
	 * Returns the rows of a node's log. Routine lines such as PINGs are collapsed to make room for PRIMEs, so nothing is
	 * collapsed if no PRIME is shown.
	 */
	rowsOf(node: NodeRecord): Row[] {
		const lines = this.linesOf(node);
		const hasPrimes = lines.some((line) => groupOf(line) === "prime");
		const mistakes = this.newestMistakesOf(node);
		const mustShow = (line: Line): boolean =>
			!hasPrimes || mistakes.has(line) || this.#expanded.has(line) || this.isSelectedMessage(line);
		return summarise(lines, this.isPaused ? Infinity : MAX_LIVE_ROWS, mustShow);
	}

	/** Whether the line is a copy of the selected message, or of the message that caused the selected output. */
	isSelectedMessage(line: Line): line is Message {
		const selected = this.selection?.line;
		if (selected === undefined || selected.kind === "fault" || selected.kind === "eviction") return false;
		const message = selected.kind === "output" ? selected.message : selected;
		return message !== null && isCopyOf(message, line);
	}

	/** Selects a row and pauses the logs. Selecting a summary expands it, and selects its newest line. */
	select(node: NodeRecord, row: Row): void {
		const lines = row.kind === "summary" ? row.lines : [row];
		for (const line of lines) this.#expanded.add(line);
		this.selection = { node, line: lines[0]! };
		this.isPaused = true;
	}

	resume(): void {
		this.isPaused = false;
		this.selection = null;
		this.#expanded.clear();
	}
}
