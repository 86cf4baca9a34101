// The judge's checks in virtual time, against simulated nodes: a correct node passes every trial that needs no search, and each planted mistake fails exactly
// the checks for it, with the messages that prove it.
import { expect, test } from "vitest";
import { type CheckId, TRIALS } from "../../../src/lab/judge/checks.ts";
import { answering } from "../../../src/lab/judge/levels/messages.ts";
import * as peers from "../../../src/lab/judge/levels/peers.ts";
import { catchingUp, gossiping, handingOver } from "../../../src/lab/judge/levels/primes.ts";
import { judgeFunction } from "../../../src/lab/judge/simulated.ts";
import type { Action, Message, Respond, State } from "../../../src/protocol/respond.ts";
import right from "./solutions/respond.ts";

const RUNS = { answering, ...peers, gossiping, handingOver, catchingUp };

/** Returns the checks that did not pass, by their outcome. */
async function failures(respond: Respond | undefined): Promise<Record<"failed" | "not reached", CheckId[]>> {
	const outcomes = await judgeFunction(respond, Object.values(RUNS));
	const ids = (Object.keys(RUNS) as (keyof typeof RUNS)[]).flatMap((name) => Object.keys(TRIALS[name]) as CheckId[]);
	for (const { outcome } of outcomes.values()) if (outcome.is === "failed") expect(outcome.conversation.length).toBeGreaterThan(0);
	const by = (is: string): CheckId[] => ids.filter((id) => (outcomes.get(id)?.outcome.is ?? "not reached") === is).toSorted();
	return { failed: by("failed"), "not reached": by("not reached") };
}

test.each([
	["the built-in respond function", undefined],
	["a correct function", right],
])("%s passes", async (_, respond) => {
	expect(await failures(respond)).toEqual({ failed: [], "not reached": [] });
});

/** Returns the correct function with some of its actions replaced. */
function planted(change: (action: Action, state: State, message: Message) => readonly Action[]): Respond {
	return (state, message) => right(state, message).flatMap((action) => change(action, state, message));
}

const forwarded = (change: (message: Message, state: State) => Message): Respond =>
	planted((action, state, { msg_type }) =>
		action.do === "send" && msg_type === "PRIME" ? [{ ...action, message: change(action.message, state) }] : [action],
	);

/** Recognises duplicates by their msg_id alone. */
function forgetsOriginator(): Respond {
	const seen = new Set<string>();
	return (state, message) => {
		const name = `${state.id} ${message.msg_id}`;
		const hasSeen = (): boolean => message.msg_originator === state.id || seen.has(name);
		const actions = right({ ...state, hasSeen }, message);
		seen.add(name);
		return actions;
	};
}

const MISTAKES: readonly (readonly [name: string, respond: Respond, breaks: readonly CheckId[]])[] = [
	[
		"it answers no PING",
		planted((action) => (action.do === "send" && action.message.msg_type === "PONG" ? [] : [action])),
		["closed-link", "evicted-returns", "itself-configured", "pong", "pong-each", "restart-pong"],
	],
	[
		"it does not record who is alive",
		planted((action) => (action.do === "hear" ? [] : [action])),
		["catch-up", "duplicate-counts", "learns", "learns-address", "not-too-soon"],
	],
	["it gives copies a new msg_id", forwarded((message, { msg_id }) => ({ ...message, msg_id })), ["forward-id", "forward-large-id"]],
	["it does not lower the ttl", forwarded((message) => ({ ...message, ttl: message.ttl + 1 })), ["forward-ttl", "ttl-one"]],
	[
		"it sends copies back",
		planted((action, { peers: all }, { msg_type }) => (action.do === "send" && msg_type === "PRIME" ? [{ ...action, to: all }] : [action])),
		["not-back", "not-to-originator"],
	],
	[
		"it credits the forwarder",
		planted((action, _, { msg_forwarder: sender }) => (action.do === "believe" ? [{ ...action, sender }] : [action])),
		["credit", "hand-over-known"],
	],
	[
		"it does not recognise duplicates",
		(state, message) => right({ ...state, hasSeen: () => false }, message),
		["once", "once-from-others", "own-back", "ping-once"],
	],
	["it identifies messages by their msg_id alone", forgetsOriginator(), ["learns-address", "restart-gossip", "restart-pong", "same-id"]],
];

test.each(MISTAKES)("%s", async (_, respond, breaks) => {
	expect((await failures(respond)).failed).toEqual(breaks);
});
