// Shortens a node's log for display. Healthy nodes exchange PINGs and similar routine messages all the time, which
// would bury the PRIMEs, so each older run of routine lines is collapsed into one summary row.
import { groupOf, isIntroduction, type Line } from "./log-lines.ts";

/** How many of the newest routine log lines are never collapsed: enough for three PINGs and their PONGs. */
const MAX_ROUTINE_ROWS = 6;

export interface Summary {
	readonly kind: "summary";
	/** The collapsed lines, newest first. */
	readonly lines: Line[];
	/** The time of the newest line, in Unix seconds. */
	readonly timestamp: number;
}

export type Row = Line | Summary;

/** Returns the rows of the shortened log, newest first. Lines for which `mustShow` is true are never collapsed. */
export function summarise(
	{ lines }: { readonly lines: readonly Line[] },
	maxRows: number,
	mustShow: (line: Line) => boolean = () => false,
): Row[] {
	const rows: Row[] = [];
	const isRoutine = createRoutineTest();
	let routineCount = 0;
	for (const line of lines) {
		const lastRow = rows.at(-1);
		const isCollapsed = isRoutine(line) && ++routineCount > MAX_ROUTINE_ROWS && !mustShow(line);
		if (isCollapsed && lastRow?.kind === "summary") lastRow.lines.push(line);
		else if (rows.length >= maxRows) break;
		else rows.push(isCollapsed ? { kind: "summary", lines: [line], timestamp: line.timestamp } : line);
	}
	return rows.map((row) => (row.kind === "summary" && row.lines.length === 1 ? row.lines[0]! : row));
}

/**
 * Returns a predicate for the routine log lines, which may be collapsed. Call it on the lines from newest to oldest.
 * Printed output and protocol violations are routine if they repeat a newer line, ignoring numbers. Output caused by a
 * PRIME is never routine.
 */
function createRoutineTest(): (line: Line) => boolean {
	const seen = new Set<string>();
	return (line) => {
		if (line.kind === "message") return groupOf(line) !== "prime" || isIntroduction(line);
		if (line.kind === "output" && line.message?.msg_type === "PRIME") return false;
		const pattern = (line.kind === "output" ? line.text : line.error).replaceAll(/\d+/g, "");
		const isRepeated = seen.has(pattern);
		seen.add(pattern);
		return isRepeated;
	};
}
