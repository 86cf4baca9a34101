// The lines of a node's log on the dashboard: messages, violations, evictions, and the output of the user's code.
import type { LogLine, Message } from "../../status/message-entries.ts";
import type { RespondState } from "../../status/observations.ts";
import { type MessageGroup, presentationOf } from "./message-types.ts";

export type OutputLine = RespondState["output"][number] & { readonly kind: "output" };
export type Eviction = { readonly kind: "eviction"; readonly peer: number; readonly timestamp: number };
export type Line = LogLine | OutputLine | Eviction;
export type LineGroup = MessageGroup | "fault" | "output" | "eviction";

export function groupOf(line: Line): LineGroup {
	return line.kind === "message" ? presentationOf(line.type).group : line.kind;
}

/** Whether a log line is a copy of the message: it has the same originator and msg_id. */
export function isCopyOf(message: Pick<Message, "msg_originator" | "msg_id">, line: Line): line is Message {
	return line.kind === "message" && line.msg_id === message.msg_id && line.msg_originator === message.msg_originator;
}

/** Whether a message is a PRIME for 2^2 - 1 with ttl 0, by which nodes introduce themselves and each other. */
export function isIntroduction({ type, data, ttl }: Message): boolean {
	return type === "PRIME" && data === 2 && ttl === 0;
}

/** Whether the user's code was handling this copy of a message when it produced the output. */
export function isCausedBy({ message }: Pick<OutputLine, "message">, line: Line): boolean {
	if (message === null || !isCopyOf(message, line)) return false;
	return line.received && line.from === message.msg_forwarder && line.ttl === message.ttl;
}

/** Places evictions among a node's lines by their times. `lines` and the result are ordered newest first. */
export function withEvictions(lines: readonly Line[], evictions: readonly Eviction[]): readonly Line[] {
	const merged = [...lines];
	for (const eviction of evictions) {
		const index = merged.findIndex(({ timestamp }) => timestamp <= eviction.timestamp);
		merged.splice(index === -1 ? merged.length : index, 0, eviction);
	}
	return merged;
}

/**
 * Merges the output of the user's code into a node's log. Each output line goes right after the message that was being
 * handled, and so before the replies to it; other output is placed by its time. `lines` and the result are ordered
 * newest first, and `output` oldest first.
 */
export function withOutput(lines: readonly LogLine[], output: RespondState["output"]): readonly Line[] {
	if (output.length === 0) return lines;
	const byPosition = Map.groupBy(output.toReversed(), ({ message, timestamp }) => {
		// Find the log line of the message that caused this output. If it arrived twice, take the line that is closest in
		// time.
		const distanceTo = (line: LogLine): number => Math.abs(line.timestamp - timestamp);
		const [handled] = lines
			.filter((line) => isCausedBy({ message }, line))
			.toSorted((a, b) => distanceTo(a) - distanceTo(b));
		return handled === undefined ? lines.findIndex((line) => line.timestamp <= timestamp) : lines.indexOf(handled);
	});
	const outputAt = (index: number): Line[] =>
		(byPosition.get(index) ?? []).map((line) => ({ ...line, kind: "output" }));
	return [...lines.flatMap((line, index) => [...outputAt(index), line]), ...outputAt(-1)];
}
