// Puts calls of the student's function into words, with labels such as "5001 Cole" for the nodes.
import { nodeLabel } from "../../common/member-names.ts";
import { defaultName } from "../../common/node-names.ts";
import type { Message } from "../../protocol/respond.ts";
import type { CallInput, CallRecord } from "./program.ts";
import { FIRST_ID } from "./trace.ts";

/** The largest simulated network has this many nodes. */
const MAX_NODES = 1_000;
/** The most nodes that a sentence lists by name. A longer list becomes a count. */
const MAX_NAMES = 5;

/** Returns a node's label. A number that is not a node id, which a function may use by mistake, is shown as it is. */
export function nameOf(id: number): string {
	return id >= FIRST_ID && id < FIRST_ID + MAX_NODES ? nodeLabel(id, defaultName(id)) : String(id);
}

export function listOf(items: readonly (string | number)[]): string {
	return items.length < 2 ? items.join() : `${items.slice(0, -1).join(", ")} and ${items.at(-1)!}`;
}

export function namesOf(ids: readonly number[]): string {
	return ids.length > MAX_NAMES ? `${ids.length} nodes` : listOf(ids.map(nameOf)) || "nobody";
}

export function describeInput({ name, node, message }: CallInput): string {
	if (message === null) return `${nameOf(node)} runs ${name}`;
	return `${nameOf(node)} gets a ${message.msg_type} from ${nameOf(message.msg_forwarder)}`;
}

/** The fields of a message as the function sees them. */
export function fieldsOf({ msg_id, msg_forwarder, msg_originator, ttl, data }: Message): string[] {
	const fields = [`msg_id ${msg_id}`, `msg_forwarder ${msg_forwarder}`, `msg_originator ${msg_originator}`];
	return [...fields, `ttl ${ttl}`, ...(data === null ? [] : [`data ${data}`])];
}

/** Describes what a call did, in words that complete "Your function ...". */
export function describeActions({ actions, refused, wrongValues, error }: CallRecord): string {
	if (error !== null) return "failed";

	const isRefused = (action: unknown): boolean => refused.some((each) => each.action === action);
	const heard = actions.filter((action) => action.do === "hear");
	const alive = new Set(heard.flatMap((action) => (isRefused(action) ? [] : action.peer)));
	const unmarked = new Set(heard.filter(isRefused).map(({ peer }) => peer));
	const wrongParts = new Set<string>();
	for (const wrong of wrongValues) {
		if (wrong.kind === "msg_id") {
			wrongParts.add(`gave the copy msg_id ${wrong.value}`);
		} else if (wrong.kind === "removed") {
			wrongParts.add(`removed the peer ${nameOf(wrong.peer)}`);
		} else if (wrong.kind === "timestamp" && alive.delete(wrong.peer)) {
			wrongParts.add(`stored ${wrong.value} for ${nameOf(wrong.peer)}`);
		}
	}
	const evicted = actions.flatMap((action) => (action.do === "evict" ? action.peer : []));
	const recipients = new Map<string, number[]>();
	const parts = alive.size > 0 ? [`marked ${namesOf([...alive])} as alive`] : [];
	if (unmarked.size > 0) parts.push(`tried to mark ${namesOf([...unmarked])} as alive`);
	for (const action of actions) {
		if (action.do === "remember") parts.push("remembered the message");
		if (action.do === "believe") parts.push(`accepted ${action.exponent} as found by ${nameOf(action.sender)}`);
		if (action.do !== "send") continue;

		const verb = isRefused(action) ? "tried to send" : "sent";
		const what = `${verb} a ${action.message.msg_type} with ttl ${action.message.ttl}`;
		recipients.set(what, [...(recipients.get(what) ?? []), ...action.to]);
	}
	for (const [what, to] of recipients) parts.push(`${what} to ${namesOf(to)}`);
	if (evicted.length > 0) parts.push(`evicted ${namesOf(evicted)}`);
	return [...parts, ...wrongParts].join("; ") || "did nothing";
}
