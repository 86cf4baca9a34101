// Says what the student's function does to the real nodes of the assignment: they forget each other, duplicates flood
// the network, primes don't spread, or the nodes credit different finders. A symptom is named only if the nodes show it
// and the function has caused it (node-conduct.ts), so correct code never gets one. This file does no I/O.
import { listOf } from "../common/loose-json.ts";
import { sum } from "../common/sum.ts";
import type { NetworkHeadline, Symptom } from "../http/contract.ts";
import type { MergedEvent } from "../http/nodes.ts";
import type { RespondCall } from "../respond/core/custom-respond.ts";
import { TEST_BROADCAST_EXPONENT } from "../status/finds.ts";
import type { NodeState } from "../status/node-state.ts";
import type { LogEntry } from "../status/observations.ts";
import {
	findersHeadline,
	floodHeadline,
	forgettingHeadline,
	type Headline,
	noSpreadHeadline,
	type Spread,
	workingHeadline,
} from "./exercise/headlines.ts";
import { NodeConduct, type PrimeConduct } from "./node-conduct.ts";

/** How long after its announcement a prime is judged. The nodes report at most once a second. */
const SPREAD_SECONDS = 3;
/**
 * A prime floods the network if it takes this many times the messages of one copy over each link in each direction,
 * which is about the most that correct code sends.
 */
const FLOOD_FACTOR = 2;
/** Smaller networks get the limit of one with this many nodes. */
const MIN_FLOOD_NODES = 4;

/** The headline while there is nothing to say about the network. */
export const WAITING: Headline = ["The nodes run your function.", "They keep only the peers that it marks as alive."];

interface ObservedNode {
	readonly state: NodeState;
	readonly conduct: NodeConduct;
}

interface PrimeSpread extends Spread {
	readonly exponent: number;
	/** Whether the function has failed to accept or forward the prime on any node. */
	readonly isWithheld: boolean;
}

export class Symptoms {
	readonly #nodes = new Map<number, ObservedNode>();
	/** For each node, the log entries that wait for its next state, which tells whether it was reset before them. */
	readonly #pending = new Map<number, LogEntry[]>();
	readonly #unreachable = new Set<number>();

	/** `isFinished` says whether the checker has found that the function passes all required rules. */
	add({ node, event, value }: MergedEvent, isFinished: boolean): void {
		const id = node.id!;
		if (event === "reach" && value["reachable"] === true) {
			this.#unreachable.delete(id);
		} else if (event === "reach") {
			this.#unreachable.add(id);
		} else if (event === "state") {
			this.#addState(id, value["state"] as NodeState, isFinished);
		} else if (event === "message") {
			this.#pending.set(id, [...(this.#pending.get(id) ?? []), ...(listOf(value["entries"]) as LogEntry[])]);
		}
	}

	#addState(id: number, state: NodeState, isFinished: boolean): void {
		const since = state.reset ?? state.started;
		const earlier = this.#nodes.get(id)?.conduct;
		const conduct = earlier?.since === since ? earlier : new NodeConduct(id, since);
		this.#nodes.set(id, { state, conduct });

		for (const entry of this.#pending.get(id) ?? []) {
			if ("error" in entry || entry.timestamp < since) continue;

			const call = entry.call as RespondCall | undefined;
			// A finished function fails only if it tests primes, and runs out of time. The error says so.
			const isExcused = isFinished && call?.failed === true;
			if (entry.received !== true) conduct.addSent(entry);
			else if (call !== undefined && !isExcused) conduct.addReceived(entry, call);
		}
		this.#pending.delete(id);
	}

	/** Returns the most serious symptom, or else how well the network works. `now` is in Unix seconds. */
	headline(now: number, isFinished: boolean): NetworkHeadline {
		const nodes = [...this.#nodes].flatMap(([id, node]) =>
			node.state.awake && !this.#unreachable.has(id) ? node : [],
		);
		const spreads = spreadsOf(nodes, now);
		const candidates: readonly (readonly [Symptom, Headline | null])[] = [
			["flood", findFlood(nodes, now)],
			["forgetting", findForgetting(nodes)],
			["no-spread", findNoSpread(nodes, spreads)],
			["finders", findDifferentFinders(nodes)],
		];
		for (const [symptom, headline] of candidates) {
			if (headline !== null) return { symptom, title: headline[0], caption: headline[1] };
		}

		const [spread] = spreads;
		const isGossiping = spread !== undefined && spread.reached > 0;
		const [title, caption] = isGossiping ? workingHeadline(nodes.length, isFinished, spread) : WAITING;
		return { symptom: null, title, caption };
	}
}

/** Groups what the nodes did by prime. */
function byPrime(nodes: readonly ObservedNode[]): PrimeConduct[][] {
	const groups = Map.groupBy(
		nodes.flatMap(({ conduct }) => [...conduct.primes]),
		([key]) => key,
	);
	return [...groups.values()].map((group) => group.map(([, prime]) => prime));
}

/** How far each prime has spread that has had the time to, the largest first. */
function spreadsOf(nodes: readonly ObservedNode[], now: number): PrimeSpread[] {
	const isDue = ({ exponent, announcedAt }: PrimeConduct): boolean =>
		exponent !== TEST_BROADCAST_EXPONENT && announcedAt !== null && now - announcedAt > SPREAD_SECONDS;

	const spreads = byPrime(nodes).flatMap((group) => {
		const finder = group.find(isDue);
		if (finder === undefined) return [];

		// If a node has withheld the prime, the others may still get it later, by finding it too or from a repetition.
		const isWithheld = group.some((prime) => prime.isWithheld);
		const isReached = (prime: PrimeConduct): boolean =>
			isWithheld ? prime.isReachedByGossip && prime.announcedAt === null : prime.isReached;

		return {
			exponent: finder.exponent,
			reached: group.filter((prime) => prime !== finder && isReached(prime)).length,
			messages: sum(group.map(({ copies }) => copies)),
			isWithheld,
		};
	});
	return spreads.toSorted((a, b) => b.exponent - a.exponent);
}

function findFlood(nodes: readonly ObservedNode[], now: number): Headline | null {
	const conducts = nodes.map(({ conduct }) => conduct);
	const size = Math.max(MIN_FLOOD_NODES, nodes.length);
	const limit = FLOOD_FACTOR * size * (size - 1);
	const isFlood = (group: readonly PrimeConduct[]): boolean =>
		group.some(({ isRepeated }) => isRepeated) && sum(group.map(({ copies }) => copies)) > limit;
	if (!byPrime(nodes).some(isFlood) && sum(conducts.map(({ answeredPongs }) => answeredPongs)) <= limit) return null;

	const seconds = now - Math.min(...conducts.map(({ since }) => since));
	return floodHeadline(sum(conducts.map(({ sent }) => sent)), seconds, sum(conducts.map(({ delivered }) => delivered)));
}

function findForgetting(nodes: readonly ObservedNode[]): Headline | null {
	const lonely = nodes.filter(({ state }) => Object.keys(state.peers).length === 0);
	if (lonely.length <= nodes.length / 2 || !nodes.some(({ conduct }) => conduct.hasIgnoredSender)) return null;

	const marksAnyPeer = nodes.some(({ conduct }) => conduct.hasMarkedSender);
	return forgettingHeadline(lonely[0]!.state.stale_after, marksAnyPeer);
}

/**
 * Looks at all primes since the save. The nodes also repeat their largest prime, through which they become fully
 * connected in the end, and then need no forwarding.
 */
function findNoSpread(nodes: readonly ObservedNode[], spreads: readonly PrimeSpread[]): Headline | null {
	const others = nodes.length - 1;
	const stuck = spreads.find(({ isWithheld, reached }) => isWithheld && reached < others);
	const staysInTouch = nodes.some(({ conduct }) => conduct.hasMarkedSender);
	return stuck !== undefined && staysInTouch ? noSpreadHeadline(stuck.reached, others, stuck.exponent) : null;
}

/**
 * Looks at all primes since the save, because the mistake shows only in a forwarded prime. Once the nodes are fully
 * connected, they get each prime from its finder.
 */
function findDifferentFinders(nodes: readonly ObservedNode[]): Headline | null {
	const miscredited = byPrime(nodes).flatMap(
		(group) => group.find(({ isMiscredited }) => isMiscredited)?.exponent ?? [],
	);
	const discoveries = nodes.flatMap(({ state }) => state.discoveries);
	const labelOf = (id: number): string => nodes.find(({ state }) => state.id === id)?.state.label ?? String(id);

	for (const exponent of miscredited.toSorted((a, b) => b - a)) {
		const finders = new Set(discoveries.flatMap((each) => (each.exponent === exponent ? each.finder : [])));
		if (finders.size > 1) return findersHeadline(exponent, [...finders].toSorted((a, b) => a - b).map(labelOf));
	}
	return null;
}
