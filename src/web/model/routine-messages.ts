// Shortens a node's log for display. Healthy nodes exchange PINGs and similar routine messages all the time, which
// would bury the PRIMEs, so each older run of routine lines is collapsed into one summary row.
import { groupOf, isIntroduction, type Line } from "./log-lines.ts";

/** How many of the newest routine log lines are never collapsed: enough for three PINGs and their PONGs. */
const MAX_ROUTINE_ROWS = 6;
/** This many PINGs or PONGs within a second, to or from one peer, are a storm. By default one comes every 5 s. */
export const STORM_PER_SECOND = 10;

export interface Summary {
	readonly kind: "summary";
	/** The collapsed lines, newest first. */
	readonly lines: Line[];
	/** The time of the newest line, in Unix seconds. */
	readonly timestamp: number;
}

export type Row = Line | Summary;

/** Returns the rows of the shortened log, newest first. Lines for which `mustShow` is true are never collapsed. */
export function summarise(lines: readonly Line[], maxRows: number, mustShow: (line: Line) => boolean): Row[] {
	const rows: Row[] = [];
	const isRoutine = createRoutineTest();
	let routineCount = 0;
	for (const line of lines) {
		const lastRow = rows.at(-1);
		// Introductions come in bursts, which would displace the newest PINGs, so even the newest are collapsed.
		const isIntro = line.kind === "message" && isIntroduction(line);
		const isCollapsed = isRoutine(line) && (isIntro || ++routineCount > MAX_ROUTINE_ROWS) && !mustShow(line);
		if (isCollapsed && lastRow?.kind === "summary") lastRow.lines.push(line);
		else if (rows.length >= maxRows) break;
		else rows.push(isCollapsed ? { kind: "summary", lines: [line], timestamp: line.timestamp } : line);
	}

	return rows.map((row) => (row.kind === "summary" && row.lines.length === 1 ? row.lines[0]! : row));
}

/** Whether collapsed lines contain far more PINGs or PONGs than the protocol needs. */
export function isStorm({ lines }: Summary): boolean {
	const probes = lines.filter((line) => line.kind === "message").filter((line) => groupOf(line) === "ping");
	return [...Map.groupBy(probes, ({ type, from, to }) => `${type} ${from} ${to}`).values()].some((group) =>
		group.slice(STORM_PER_SECOND - 1).some(({ timestamp }, index) => group[index]!.timestamp - timestamp < 1),
	);
}

/**
 * Returns a predicate for the routine log lines, which may be collapsed. Call it on the lines from newest to oldest.
 * Printed output and protocol violations are routine if they repeat a newer line, ignoring numbers. Output caused by a
 * PRIME is never routine, nor is a message that changed something.
 */
function createRoutineTest(): (line: Line) => boolean {
	const seen = new Set<string>();
	return (line) => {
		if (line.kind === "eviction") return false;
		if (line.kind === "message") {
			if (line.decisions.some(({ decision }) => decision !== "known" && decision !== "smaller")) return false;
			return groupOf(line) !== "prime" || isIntroduction(line) || line.isCatchUp || (line.duplicate && line.ttl === 0);
		}
		if (line.kind === "output" && line.message?.msg_type === "PRIME") return false;

		const pattern = (line.kind === "output" ? line.text : line.error).replaceAll(/\d+/g, "");
		const isRepeated = seen.has(pattern);
		seen.add(pattern);
		return isRepeated;
	};
}
