// Parses the entries of a node's message log for the dashboard. The node may be a user's own program, so any input is
// accepted: missing fields get defaults, and nothing throws.
import * as s from "../common/lenient.ts";
import { fieldsOf, numberOf, textOf } from "../common/loose-json.ts";
import { DECISION } from "./observations.ts";

const DECISION_LIST = s.list(DECISION);

export type ShownDecision = s.Parsed<typeof DECISION>;
export type Message = ReturnType<typeof readMessage>;
/** A protocol violation by a peer. */
export type Violation = ReturnType<typeof readFault>;
export type LogLine = Message | Violation;

/** Parses an entry of the message log of the node with the id `node`. */
export function readLine(raw: unknown, node: number, boot = ""): LogLine {
	const type = fieldsOf(raw)["msg_type"];
	return typeof type === "string" ? readMessage(raw, type, node, boot) : readFault(raw);
}

/** Parses a logged message field by field. A schema would be too slow for thousands of messages per second. */
function readMessage(raw: unknown, type: string, node: number, boot: string) {
	const { msg_id, msg_originator, msg_forwarder, peer, ttl, timestamp, data, about, received, duplicate } =
		fieldsOf(raw);
	const { decisions, catch_up } = fieldsOf(raw);
	const isReceived = received === true;
	return {
		kind: "message" as const,
		type,
		msg_id: numberOf(msg_id) ?? 0,
		msg_originator: numberOf(msg_originator) ?? 0,
		from: isReceived ? (numberOf(msg_forwarder) ?? 0) : node,
		to: isReceived ? node : (numberOf(peer) ?? 0),
		ttl: numberOf(ttl) ?? 0,
		timestamp: numberOf(timestamp) ?? 0,
		data: numberOf(data),
		/** What the message is about, in words. Empty if `data` says everything. */
		about: textOf(about, 200),
		received: isReceived,
		duplicate: duplicate === true,
		decisions: decisions === undefined ? [] : s.parse(DECISION_LIST, decisions),
		isCatchUp: catch_up === true,
		/** Identifies the process that logged the message. It changes when the node restarts. */
		boot,
		raw,
	};
}

function readFault(raw: unknown) {
	const { error, hint, peer, timestamp } = fieldsOf(raw);
	return {
		kind: "fault" as const,
		error: typeof error === "string" ? error : JSON.stringify(raw),
		hint: textOf(hint, 200),
		peer: numberOf(peer),
		timestamp: numberOf(timestamp) ?? 0,
		raw,
	};
}
