// Says what the student's function does to the real nodes of the assignment: they forget each other, messages flood
// the network, primes don't spread, or the nodes credit different finders. How a prime spread comes from
// status/spread.ts, as on the dashboard, so the two never disagree. A symptom is named only if the nodes
// show it and the code breaks a rule that can cause it, so correct code never gets one. This file does no I/O.
import { listOf as itemsOf } from "../common/loose-json.ts";
import { plural } from "../common/plural.ts";
import type { NetworkHeadline, Symptom } from "../http/contract.ts";
import type { MergedEvent } from "../http/nodes.ts";
import type { ClusterConfig } from "../options/options.ts";
import { GENERATE_INTERVAL_MS } from "../protocol/base/limits.ts";
import type { RespondCall } from "../respond/core/custom-respond.ts";
import { RUMOUR_EXPONENT } from "../status/finds.ts";
import { describeMessageCount, type Find, messageCountOf } from "../status/merge-finds.ts";
import type { NodeState } from "../status/node-state.ts";
import type { MessageEntry } from "../status/observations.ts";
import { type Spread, spreadOf } from "../status/spread.ts";
import { effectsOf } from "./exercise/expectations.ts";
import { FAILS, FLOOD, forgettingHeadline, type Headline, NO_SPREAD, workingTitle } from "./exercise/headlines.ts";
import { type RuleId, runsNetwork, type Statuses } from "./exercise/rules.ts";
import { listOf } from "./exercise/words.ts";

/** How long a prime has to spread, and the nodes to report that. */
const SPREAD_SECONDS = 3;
/** Traffic is a flood if it is this many times the most that correct code sends. */
const FLOOD_FACTOR = 2;
const MAX_MISTAKES = 100;

/** The headline while there is nothing to say about the network. */
export const WAITING: Headline = ["The nodes run your function.", "They keep only the peers that it marks as alive."];

type Intervals = Pick<ClusterConfig, "ping-every" | "generate-every">;

/** A call that refused a larger prime or failed on it, or named the wrong finder in the node's state or in a copy. */
interface Mistake {
	readonly kind: "refused" | "failed" | "miscredited";
	readonly node: number;
	readonly exponent: number;
	readonly at: number;
}

/** The nodes that are awake, and what happened since the last of them started or was reset. Times are Unix seconds. */
interface Observation {
	readonly since: number;
	readonly now: number;
	readonly nodes: readonly NodeState[];
	readonly finds: readonly Find[];
	readonly mistakes: readonly Mistake[];
	/** Whether the checker has found one of these rules broken. */
	readonly breaks: (...rules: RuleId[]) => boolean;
}

export class Symptoms {
	readonly #intervals: Intervals;
	readonly #isReachable = new Map<number, boolean>();
	readonly #states = new Map<number, NodeState>();
	/** For each node, its first state since it started or was reset. */
	readonly #firstStates = new Map<number, NodeState>();
	#mistakes: Mistake[] = [];

	constructor(intervals: Intervals) {
		this.#intervals = intervals;
	}

	add({ node, event, value }: MergedEvent): void {
		const id = node.id!;
		if (event === "reach") {
			this.#isReachable.set(id, value["reachable"] === true);
		} else if (event === "state") {
			const [state, first] = [value["state"] as NodeState, this.#firstStates.get(id)];
			if (first === undefined || startOf(first) !== startOf(state)) this.#firstStates.set(id, state);
			this.#states.set(id, state);
		} else if (event === "message") {
			const entries = itemsOf(value["entries"]) as MessageEntry[];
			this.#mistakes = [...this.#mistakes, ...entries.flatMap((entry) => mistakeIn(entry, id) ?? [])].slice(
				-MAX_MISTAKES,
			);
		}
	}

	/** Returns the most serious symptom, or else how well the network works. `now` is in Unix seconds. */
	headline(now: number, statuses: Statuses, allFinds: readonly Find[], hasFailed: boolean): NetworkHeadline {
		const nodes = [...this.#states.values()].filter(({ id, awake }) => awake && this.#isReachable.get(id) === true);
		const since = Math.max(...nodes.map(startOf));
		const breaks = (...rules: RuleId[]): boolean => rules.some((rule) => statuses[rule] === "fails");
		const finds = allFinds.filter(({ found }) => found >= since);
		const observation = { since, now, nodes, finds, breaks, mistakes: this.#mistakes.filter(({ at }) => at >= since) };

		const candidates: readonly (readonly [Symptom, Headline | null])[] = [
			["forgetting", this.#findForgetting(observation, hasFailed)],
			["flood", runsNetwork(statuses) ? null : this.#findFlood(observation)],
			["no-spread", findNoSpread(observation)],
			["finders", breaks("accept", "copy") ? findDifferentFinders(observation) : null],
		];
		for (const [symptom, headline] of candidates) {
			if (headline !== null) return { symptom, title: headline[0], caption: hasFailed ? FAILS.join(" ") : headline[1] };
		}

		const [title, caption] = hasFailed ? FAILS : (findGossip(observation, statuses) ?? WAITING);
		return { symptom: null, title, caption };
	}

	/** By how much one of a node's counters has grown since the node started or was reset. */
	#growthOf(counter: "messages_received" | "evictions", { id, counters }: NodeState): number {
		return (counters?.[counter] ?? 0) - (this.#firstStates.get(id)!.counters?.[counter] ?? 0);
	}

	#findForgetting({ nodes, breaks }: Observation, hasFailed: boolean): Headline | null {
		const isMajority = (some: readonly NodeState[]): boolean => some.length > nodes.length / 2;
		const evicting = nodes.filter((node) => this.#growthOf("evictions", node) >= this.#isReachable.size);
		const lonely = nodes.filter(({ peers }) => Object.keys(peers).length === 0);

		if (breaks("ping", "evict", "keep") && (isMajority(evicting) || isMajority(lonely))) return forgettingHeadline();
		const mayIgnoreSender = hasFailed || breaks("alive", "duplicate");
		return mayIgnoreSender && isMajority(lonely) ? forgettingHeadline(lonely[0]!.stale_after) : null;
	}

	/**
	 * Over each link, correct code sends one copy of each broadcast at most, and a PONG for each PING. The traffic is
	 * summed since the save, so that the burst after a pause is no flood.
	 */
	#findFlood({ now, nodes, finds }: Observation): Headline | null {
		const { size } = this.#isReachable;
		const costly = finds.find((find) => messageCountOf(find) > FLOOD_FACTOR * size * Math.max(size - 1, 2));
		if (costly !== undefined) return [FLOOD, `${describeFind(costly, nodes)} took ${describeMessageCount(costly)}.`];

		const rumours = finds.filter(({ exponent }) => exponent === RUMOUR_EXPONENT).length;
		const searchMs = Math.max(1_000, this.#intervals["generate-every"] ?? GENERATE_INTERVAL_MS);
		const flooded = nodes.filter((node) => {
			const ms = 1_000 * (now - startOf(node));
			const perLink = 2 * (1 + ms / this.#intervals["ping-every"]) + size * (1 + ms / searchMs) + rumours;
			return this.#growthOf("messages_received", node) > FLOOD_FACTOR * (size - 1) * perLink;
		});
		// A single node may be flooded by a program outside the cluster.
		return flooded.length > 1 ? [FLOOD, "The nodes receive far more messages than correct code sends."] : null;
	}
}

/** Looks at all primes since the save, because nodes that have become fully connected need no forwarding. */
function findNoSpread({ since, now, nodes, finds, mistakes, breaks }: Observation): Headline | null {
	// The nodes stay in touch only if they outlast the first evictions.
	if (breaks("alive") && nodes.some(({ stale_after }) => now - since < stale_after + SPREAD_SECONDS)) return null;

	for (const find of finds.toReversed()) {
		if (find.exponent === RUMOUR_EXPONENT || now - find.found < SPREAD_SECONDS) continue;

		const { reached, lacking } = spreadAmong(nodes, find);
		const missed = nodes.flatMap(({ id }) => (id === find.finder || reached.includes(id) ? [] : id));
		// A mistake in forwarding shows even if a node has since learned of the prime on a new link.
		const isToBlame =
			breaks("forward", "ttl", "copy") || (breaks("duplicate") && missed.some((id) => lacking.includes(id)));
		if (missed.length > 0 && isToBlame) {
			return [NO_SPREAD, `${describeFind(find, nodes)} did not get to ${namesOf(missed, nodes)}.`];
		}

		// A refusal shows even if the node has since found the prime itself. A failed call may only have been too slow.
		const refusals = mistakes.filter(
			({ kind, node, exponent }) =>
				exponent === find.exponent && (kind === "refused" || (kind === "failed" && lacking.includes(node))),
		);
		const refusing = [...new Set(refusals.map(({ node }) => node))].filter((id) => id !== find.finder);
		if (refusing.length > 0 && breaks("accept", "duplicate")) {
			return [NO_SPREAD, `${namesOf(refusing, nodes)} received 2^${find.exponent} - 1, but did not accept it.`];
		}
	}
	return null;
}

/** Looks at all primes since the save, because fully connected nodes get each prime straight from its finder. */
function findDifferentFinders({ nodes, mistakes }: Observation): Headline | null {
	for (const { kind, exponent } of mistakes.toReversed()) {
		const { finders } = spreadAmong(nodes, { exponent });
		if (kind !== "miscredited" || finders.length < 2) continue;

		return ["The nodes credit different finders.", `They credit 2^${exponent} - 1 to ${namesOf(finders, nodes)}.`];
	}
	return null;
}

/** Describes the latest prime that other nodes have accepted. If the code breaks a rule, it must have reached all. */
function findGossip({ nodes, finds }: Observation, statuses: Statuses): Headline | null {
	for (const find of finds.toReversed()) {
		const { reached, agreeing, finders } = spreadAmong(nodes, find);
		const isFarEnough = reached.length >= (runsNetwork(statuses) ? 1 : nodes.length - 1);
		if (find.exponent === RUMOUR_EXPONENT || !isFarEnough || agreeing.length <= finders.length) continue;

		const caption = `${describeFind(find, nodes)} got to ${plural(reached.length, "other node")}.`;
		return [workingTitle(nodes.length, statuses), caption];
	}
	return null;
}

function spreadAmong(states: readonly NodeState[], prime: Parameters<typeof spreadOf>[0]): Spread {
	return spreadOf(
		prime,
		states.map((state) => ({ id: state.id, state })),
	);
}

function mistakeIn(entry: MessageEntry, node: number): Mistake | null {
	const { msg_originator: finder, data: exponent, timestamp: at, duplicate, call } = entry;
	if (call === undefined || exponent === null || duplicate === true) return null;

	const { actions, biggest_prime, failed } = call as RespondCall;
	const { accepted, sent } = effectsOf(actions);
	const isLarger = exponent > biggest_prime;
	if (isLarger && accepted?.exponent !== exponent) return { kind: failed ? "failed" : "refused", node, exponent, at };

	const namesOther = sent.some((copy) => copy.msg_type === "PRIME" && copy.msg_originator !== finder);
	return namesOther || (isLarger && accepted?.sender !== finder) ? { kind: "miscredited", node, exponent, at } : null;
}

function startOf({ reset, started }: NodeState): number {
	return reset ?? started;
}

function namesOf(ids: readonly number[], nodes: readonly NodeState[]): string {
	return listOf(ids.toSorted((a, b) => a - b).map((id) => nodes.find((node) => node.id === id)?.label ?? id));
}

function describeFind({ exponent, finder }: Find, nodes: readonly NodeState[]): string {
	return `${exponent === RUMOUR_EXPONENT ? "A rumour" : `2^${exponent} - 1`} from ${namesOf([finder], nodes)}`;
}
