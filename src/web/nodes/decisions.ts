// Puts a node's decisions (common/decision.ts) into words for its log.
import type { Message, ShownDecision } from "../../status/message-entries.ts";
import { network } from "../model/network.ts";

const FIXED_TEXTS: Readonly<Record<string, string>> = {
	checking: "being checked",
	refuted: "refuted: not prime",
	unverified: "too large to check",
	smaller: "ignored as smaller",
	known: "already the largest",
	ignored: "larger, but not accepted",
};

/** Returns "" if there are no decisions, or only those of a newer version. */
export function describeDecisions(decisions: readonly ShownDecision[], message: Message): string {
	return decisions
		.map((decision) => describeDecision(decision, message))
		.filter((text) => text !== "")
		.join(", ");
}

function describeDecision({ decision, exponent, peer, gap_below }: ShownDecision, message: Message): string {
	const name = peer === undefined ? "" : network.shortNameOf(peer);
	if (decision === "learned") return `new peer ${name}`;
	if (decision === "credited") return `credit moved to ${name}`;
	if (decision === "smaller" && gap_below !== undefined) return "smaller, fills a gap";

	// A user's function may accept another number than the message has, or credit another node than its originator.
	const other = exponent === undefined || exponent === message.data ? "" : `${exponent} `;
	if (decision !== "accepted") return other + (FIXED_TEXTS[decision ?? ""] ?? "");

	return `${other}accepted as largest${peer === undefined || peer === message.msg_originator ? "" : `, credit to ${name}`}`;
}
