// Shortens a node's message log for display (log.tsx). Healthy nodes exchange PINGs and similar
// routine messages all the time, which would bury the interesting ones, so a run of routine
// messages is collapsed into one summary row.
import type { Message } from "../../daemon/state/message-entries.ts";

const ROUTINE_TYPES = new Set(["PING", "PONG", "KEY", "PROOF", "LEASE", "HAVE", "WANT", "RESULT"]);
/** This many of the latest routine messages still get a row of their own. */
const MAX_ROUTINE_ROWS = 6;

export interface Summary {
	readonly kind: "summary";
	/** The number of messages of each type. */
	readonly counts: Map<string, number>;
	/** The time of the latest message, in Unix seconds. */
	readonly timestamp: number;
}

/**
 * Nodes introduce themselves and each other with a PRIME for 2^2 - 1 and ttl 0. A test broadcast
 * whose ttl has run out looks the same.
 */
export function isIntroduction({ type, data, ttl }: Message): boolean {
	return type === "PRIME" && data === 2 && ttl === 0;
}

export function isRoutine(message: Message): boolean {
	return ROUTINE_TYPES.has(message.type) || isIntroduction(message);
}

/**
 * Returns the rows of the shortened log, newest first. `notable` lists the messages that are not
 * routine, and reaches further back than `messages`.
 */
export function summarise(
	{ messages, notable }: Readonly<Record<"messages" | "notable", readonly Message[]>>,
	maxRows: number,
): (Message | Summary)[] {
	const rows: (Message | Summary)[] = [];
	let routineRows = 0;
	for (const [index, message] of messages.entries()) {
		const lastRow = rows.at(-1);
		if (lastRow?.kind === "summary" && isRoutine(message)) {
			lastRow.counts.set(message.type, (lastRow.counts.get(message.type) ?? 0) + 1);
			continue;
		}
		if (rows.length >= maxRows) break;
		if (isRoutine(message)) routineRows++;
		// A summary pays off only for two or more messages.
		const next = messages[index + 1];
		const startsSummary = routineRows > MAX_ROUTINE_ROWS && isRoutine(message) && next !== undefined && isRoutine(next);
		rows.push(
			startsSummary ? { kind: "summary", counts: new Map([[message.type, 1]]), timestamp: message.timestamp } : message,
		);
	}
	const olderNotable = notable.filter((message) => !messages.includes(message));
	return [...rows, ...olderNotable].slice(0, maxRows);
}
