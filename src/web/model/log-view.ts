// What all logs of the Nodes view have in common: one filter, one pause, and the selected row.
import type { Message } from "../../status/message-entries.ts";
import { groupOf, isCopyOf, type Line, type LineGroup } from "./log-lines.ts";
import type { NodeRecord } from "./node-record.ts";
import { type Row, summarise } from "./routine-messages.ts";

/**
 * The most rows that a live log renders: a little more than fits on a large screen. Scrolling pauses the log, which
 * then renders all its rows.
 */
const MAX_LIVE_ROWS = 50;

export class LogView {
	readonly hiddenGroups = new Set<LineGroup>(["extension"]);
	isPaused = false;
	selection: { readonly node: NodeRecord; readonly line: Line } | null = null;
	/** Each node's lines when the view was last drawn, so that a pause freezes exactly what the user saw. */
	readonly #drawn = new WeakMap<NodeRecord, readonly Line[]>();
	/**
	 * The lines that the user has selected or expanded. They are not collapsed into summary rows until the logs resume.
	 */
	readonly #expanded = new Set<Line>();

	/**
	 * Takes a snapshot of each node's log, or keeps the previous one during a pause. Call it with all nodes before each
	 * render.
	 */
	update(nodes: readonly NodeRecord[]): void {
		for (const node of nodes) {
			const drawn = this.isPaused ? this.#drawn.get(node) : undefined;
			if (drawn === undefined) this.#drawn.set(node, node.lines);
			else {
				// Even while paused, add copies of the selected message that the node reports late.
				const late = node.entries.filter((line) => this.isSelectedMessage(line) && !drawn.includes(line));
				if (late.length > 0) this.#drawn.set(node, [...late, ...drawn]);
			}
		}
	}

	/** The node's lines that pass the filter, newest first. */
	linesOf(node: NodeRecord): Line[] {
		return (this.#drawn.get(node) ?? []).filter((line) => !this.hiddenGroups.has(groupOf(line)));
	}

	/**
	 * Returns the rows of a node's log. Routine lines such as PINGs are collapsed to make room for PRIMEs, so nothing is
	 * collapsed if no PRIME is shown.
	 */
	rowsOf(node: NodeRecord): Row[] {
		const lines = this.linesOf(node);
		const hasPrimes = lines.some((line) => groupOf(line) === "prime");
		const mustShow = (line: Line): boolean => !hasPrimes || this.#expanded.has(line) || this.isSelectedMessage(line);
		return summarise({ lines }, this.isPaused ? Infinity : MAX_LIVE_ROWS, mustShow);
	}

	/** Whether the line is a copy of the selected message, or of the message that caused the selected output. */
	isSelectedMessage(line: Line): line is Message {
		const selected = this.selection?.line;
		if (selected === undefined || selected.kind === "fault") return false;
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
