// The judge's checks in virtual time, against simulated nodes: a correct node passes every trial
// that needs no search, and each mutation of it fails exactly the checks that cover the mistake,
// with the messages that prove it.
import { expect, test } from "vitest";
import { type CheckId, TRIALS } from "../../../src/teaching/judge/checks.ts";
import { answering } from "../../../src/teaching/judge/levels/messages.ts";
import * as peers from "../../../src/teaching/judge/levels/peers.ts";
import { catchingUp, gossiping, handingOver } from "../../../src/teaching/judge/levels/primes.ts";
import { RESPONSE_MS, type Scenario, Trial } from "../../../src/teaching/judge/trial.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { judgeFunction, type Lag } from "./simulated.ts";
import type { Action, Message, Respond, State } from "../../../src/protocol/respond.ts";
import solution from "./solutions/respond.ts";

const TRIAL_RUNS = { answering, ...peers, gossiping, handingOver, catchingUp };

/** Returns the checks that did not pass, by their outcome. */
async function failures(respond: Respond | undefined, lag?: Lag): Promise<Record<"failed" | "not reached", CheckId[]>> {
	const outcomes = await judgeFunction(respond, Object.values(TRIAL_RUNS), lag);
	const ids = (Object.keys(TRIAL_RUNS) as (keyof typeof TRIAL_RUNS)[]).flatMap(
		(name) => Object.keys(TRIALS[name]) as CheckId[],
	);
	for (const { outcome } of outcomes.values()) {
		if (outcome.is === "failed") expect(outcome.conversation.length).toBeGreaterThan(0);
	}
	const withOutcome = (is: string): CheckId[] =>
		ids.filter((id) => (outcomes.get(id)?.outcome.is ?? "not reached") === is).toSorted();
	return { failed: withOutcome("failed"), "not reached": withOutcome("not reached") };
}

test.each([
	["the built-in respond function", undefined],
	["a correct function", solution],
])("%s passes", async (_, respond) => {
	expect(await failures(respond)).toEqual({ failed: [], "not reached": [] });
});

const MAX_LAG_MS = RESPONSE_MS - 200;

test.each([MAX_LAG_MS / 2, MAX_LAG_MS])("a correct node that reads everything %i ms late passes", async (ms) => {
	expect(await failures(undefined, () => ms)).toEqual({ failed: [], "not reached": [] });
});

test.each([0, 1, 2, 3, 4, 5, 6])("a correct node that is slow at times passes (%i)", { tags: "long" }, async (seed) => {
	const random = new SeededRandom(seed);
	const inBursts: Lag = (now) => MAX_LAG_MS - ((now + seed * 400) % MAX_LAG_MS);
	const rarely: Lag = () => (random.next() < 0.2 ? MAX_LAG_MS : 0);
	for (const lag of [inBursts, rarely]) {
		expect(await failures(undefined, lag)).toEqual({ failed: [], "not reached": [] });
	}
});

test("a slow node that answers PONGs and duplicates still fails", async () => {
	const answersAll: Respond = (state, message) =>
		solution(
			{ ...state, hasSeen: () => false },
			message.msg_type === "PONG" ? { ...message, msg_type: "PING" } : message,
		);
	const { failed } = await failures(answersAll, () => MAX_LAG_MS);
	expect(failed).toEqual(expect.arrayContaining(["pong-nothing", "ping-once"]));
});

/** Returns the correct function with some of its actions replaced. */
function mutate(change: (action: Action, state: State, message: Message) => readonly Action[]): Respond {
	return (state, message) => solution(state, message).flatMap((action) => change(action, state, message));
}

/** Returns the correct function with a change to each PRIME that it forwards. */
const mutateForwarded = (change: (message: Message, state: State) => Message): Respond =>
	mutate((action, state, { msg_type }) =>
		action.do === "send" && msg_type === "PRIME" ? [{ ...action, message: change(action.message, state) }] : [action],
	);

/** Recognises duplicates by their msg_id alone. */
function forgetsOriginator(): Respond {
	const seen = new Set<string>();
	return (state, message) => {
		const name = `${state.id} ${message.msg_id}`;
		const hasSeen = (): boolean => message.msg_originator === state.id || seen.has(name);
		const actions = solution({ ...state, hasSeen }, message);
		seen.add(name);
		return actions;
	};
}

const MISTAKES: readonly (readonly [name: string, respond: Respond, breaks: readonly CheckId[]])[] = [
	[
		"it answers no PING",
		mutate((action) => (action.do === "send" && action.message.msg_type === "PONG" ? [] : [action])),
		["closed-link", "evicted-returns", "itself-configured", "pong", "pong-each", "restart-pong"],
	],
	[
		"it does not record who is alive",
		mutate((action) => (action.do === "hear" ? [] : [action])),
		["catch-up", "duplicate-counts", "learns", "learns-address", "not-too-soon"],
	],
	[
		"it gives copies a new msg_id",
		mutateForwarded((message, { msg_id }) => ({ ...message, msg_id })),
		["forward-id", "forward-large-id"],
	],
	[
		"it does not lower the ttl",
		mutateForwarded((message) => ({ ...message, ttl: message.ttl + 1 })),
		["forward-ttl", "ttl-one"],
	],
	[
		"it sends copies back",
		mutate((action, { peers: all }, { msg_type }) =>
			action.do === "send" && msg_type === "PRIME" ? [{ ...action, to: all }] : [action],
		),
		["not-back", "not-to-originator"],
	],
	[
		"it credits the forwarder",
		mutate((action, _, { msg_forwarder: sender }) => (action.do === "believe" ? [{ ...action, sender }] : [action])),
		["credit", "hand-over-known"],
	],
	[
		"it does not recognise duplicates",
		(state, message) => solution({ ...state, hasSeen: () => false }, message),
		["once", "once-from-others", "own-back", "ping-once"],
	],
	[
		"it identifies messages by their msg_id alone",
		forgetsOriginator(),
		["learns-address", "restart-gossip", "restart-pong", "same-id"],
	],
];

test.each(MISTAKES)("%s", async (_, respond, breaks) => {
	expect((await failures(respond)).failed).toEqual(breaks);
});

test("a peer that has dialled twice keeps its later link alive, like a real one", async () => {
	let gapsMs: number[] = [];
	const observed: Scenario = async (trial) => {
		await peers.linking(trial);
		const peer = trial.peers.find(({ links }) => links[0]?.answersPings === false)!;
		const pings = peer.entries.filter(
			({ by, link, text }) => by === "judge" && link === peer.link.number && text.includes("PING"),
		);
		gapsMs = pings.slice(1).map(({ at }, index) => at - pings[index]!.at);
	};
	await judgeFunction(undefined, [observed]);
	expect(gapsMs).not.toEqual([]);
	expect(Math.max(...gapsMs)).toBeLessThan(5_000);
});

test.each([
	[0, "failed"],
	[20_000, "not reached"],
])("after the judge was suspended for %i ms, a missing answer counts as %s", async (lateMs, is) => {
	let now = 0;
	const outcomes: object[] = [];
	const clock = {
		now: () => now,
		sleep: async (ms: number) => {
			now += ms + lateMs;
		},
		pollIntervalMs: 50,
	};
	const trial = new Trial({ periods: {}, onOutcome: (_, outcome) => outcomes.push(outcome) } as never, clock as never);
	trial.processes.push({ ending: null } as never);
	await trial.checkEventually("pong", () => false, RESPONSE_MS, "no PONG");
	expect(outcomes).toMatchObject([{ is }]);
});
