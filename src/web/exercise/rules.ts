// The rules that the visitor's function has to follow, as the exercise lists them. Each rule groups some checks of the judge, the project's conformance
// tester (src/lab/judge/checks.ts). This file turns the outcomes of those checks into a verdict for each rule, and into a grade for a class.
import { type CheckId, CHECKS } from "../../lab/judge/checks.ts";
import type { Entry } from "../../lab/judge/conversation.ts";
import type { SimulatedOutcome } from "../../lab/judge/simulated.ts";

interface Rule {
	readonly text: string;
	/** The first check that fails provides the explanation. */
	readonly checks: readonly CheckId[];
	/** Indexes of the rules that have to hold before this one can be checked. */
	readonly needs?: readonly number[];
}

const PONG_RULE = 1;
const FORWARD_RULE = 4;

export const RULES: readonly Rule[] = [
	{ text: "A peer that sends anything stays on the list.", checks: ["duplicate-counts", "not-too-soon"] },
	{
		text: "A PING is answered with a PONG.",
		checks: ["pong", "pong-fields", "pong-each", "closed-link", "evicted-returns", "itself-configured"],
	},
	{
		text: "A larger prime is accepted, and its finder is credited.",
		checks: ["hands-over", "credit", "hand-over-original", "hand-over-originator"],
	},
	{ text: "The finder of a prime becomes a peer.", checks: ["learns", "learned-pinged", "learns-address"] },
	{ text: "A PRIME is forwarded to the other peers.", checks: ["forwards", "forward-smaller"] },
	{
		text: "The copy has ttl \u2212 1. With ttl 0 there is no copy.",
		checks: ["forward-ttl", "ttl-one", "ttl-zero"],
		needs: [FORWARD_RULE],
	},
	{
		text: "In the copy only ttl and msg_forwarder change.",
		checks: ["forward-id", "forward-originator", "forward-forwarder", "forward-address", "forward-fields", "forward-large-id"],
		needs: [FORWARD_RULE],
	},
	{ text: "No copy goes back to its sender, or to the finder.", checks: ["not-back", "not-to-originator"], needs: [FORWARD_RULE] },
	{
		text: "A duplicate message is ignored.",
		checks: ["once", "once-from-others", "ping-once", "own-back", "same-id", "restart-pong", "restart-gossip"],
		needs: [PONG_RULE, FORWARD_RULE],
	},
];

export interface Verdict {
	/** "waits" means that the rule could not be checked yet, usually because it needs another rule. */
	readonly status: "holds" | "fails" | "waits";
	/** Why it fails; "" if it does not. */
	readonly reason: string;
	/** The first messages of the failed check. */
	readonly messages: readonly ShownMessage[];
}

interface ShownMessage {
	readonly from: string;
	readonly to: string;
	readonly type: string;
	readonly fields: readonly (readonly [name: string, value: string])[];
}

type Outcomes = ReadonlyMap<CheckId, SimulatedOutcome>;

export const NOT_CHECKED: Verdict = { status: "waits", reason: "", messages: [] };
const MAX_SHOWN_MESSAGES = 4;
/** These are always shown for a PRIME. Apart from that, a field is shown only if the reason for the failure mentions it. */
const PRIME_FIELDS = ["data", "ttl", "msg_originator"];
const FIELDS = [...PRIME_FIELDS, "msg_id", "msg_forwarder"];

export function verdictsOf(outcomes: Outcomes): Verdict[] {
	const verdicts: Verdict[] = [];
	for (const { checks, needs = [] } of RULES) {
		const results = checks.map((id) => outcomes.get(id));
		const failed = results.find((result) => result?.outcome.is === "failed");
		if (needs.some((index) => verdicts[index]!.status !== "holds")) verdicts.push(NOT_CHECKED);
		else if (failed?.outcome.is === "failed") verdicts.push(explainFailure(failed.outcome.reason, failed.outcome.conversation, failed.id));
		else verdicts.push(results.every((result) => result?.outcome.is === "passed") ? { ...NOT_CHECKED, status: "holds" } : NOT_CHECKED);
	}
	return verdicts;
}

/** The judge's ids have five digits. The page calls the node under test "you", and the peers nodeId + 1, nodeId + 2 and so on A, B and so on. */
function explainFailure(reason: string, conversation: readonly Entry[], nodeId: number): Verdict {
	const nameOf = (id: number): string => (id === nodeId ? "you" : ("ABCDEFGHIJKLMNOPQRSTUVWXYZ"[id - nodeId - 1] ?? String(id)));
	const replaceIds = (text: string): string => text.replaceAll(/\b(?:peer )?(\d{5})\b/g, (_, id: string) => nameOf(Number(id)));
	// An entry of the kind "says" is a message. PRIMEs for the exponent 2 are left out: they only introduce nodes to each other.
	const entries = conversation.filter(({ what, text }) => what === "says" && !text.includes('"data":2}')).slice(0, MAX_SHOWN_MESSAGES);
	const messages = entries.map(({ by, peer, text }): ShownMessage => {
		const message = JSON.parse(text) as Readonly<Record<string, unknown>>;
		const type = String(message["msg_type"]);
		const names = FIELDS.filter((name) => reason.includes(name) || (type === "PRIME" && PRIME_FIELDS.includes(name)));
		const [from, to] = by === "node" ? ["you", nameOf(peer)] : [nameOf(peer), "you"];
		return { from, to, type, fields: names.map((name) => [name, replaceIds(String(message[name]))]) };
	});
	return { status: "fails", reason: replaceIds(reason), messages };
}

/** How far a function gets in the levels of `gimps-node judge`, by which a class compares all programs. */
export interface Grade {
	/** The highest level up to which it passes all checks that were run; 0 if it fails one of level 1. */
	readonly level: number;
	/** The sentence of the lowest check that it does not pass; "" if it passes all. */
	readonly next: string;
}

export function gradeOf(outcomes: Outcomes): Grade {
	const notPassed = [...outcomes].flatMap(([id, { outcome }]) => (outcome.is === "passed" ? [] : CHECKS[id]));
	const [first] = notPassed.toSorted((a, b) => a.level - b.level);
	if (first !== undefined) return { level: first.level - 1, next: first.sentence };
	return { level: Math.max(...Object.values(CHECKS).map(({ level }) => level)), next: "" };
}
