// Connects the HTTP API to a daemon. createView() reads the node's state and counters from its components, and createControl() turns commands such as
// POST /sleep into inputs of the core. http/contract.ts defines both interfaces and their fields.
// In the core, `node.base` is the base protocol; the search is either `shared` with other nodes or `alone`, and the other of the two is null.
import type { NodeConfig } from "../../config/options.ts";
import type { LinkState, NodeControl, NodeState, NodeView, TestingState } from "../../http/contract.ts";
import type { Core } from "../../node/core.ts";
import type { PeerLink } from "../../protocol/links/peer-link.ts";
import type { DaemonNode } from "../create-node.ts";
import { unixSeconds } from "../system-clock.ts";
import { createSearchReport, toThreeDigits } from "./search-state.ts";

type Identity = Pick<NodeState, "name" | "id" | "port" | "key" | "version">;

export function createView(config: NodeConfig, daemon: DaemonNode, identity: Identity, linesLost: () => number): NodeView {
	const { core, tests, transport, engines, clock, workDone } = daemon;
	const { messageLog, searchRate } = daemon.recorder;
	const { node } = core;
	const { workers, from, to } = config;
	const startedAt = clock.now();
	/** After each find the base protocol pauses before it searches again. */
	const isPausing = (): boolean => workers > 0 && node.base.awake && !node.base.primes.isSearching;
	/** A check repeats a test of another node. To the engine it is an ordinary test of the search, so we have to ask the core. */
	const isCheck = ({ exponent, purpose }: TestingState): boolean => purpose === "search" && core.shared?.tests.isCheck(exponent) === true;
	const checksDone = (): number => core.shared?.tests.checksDone ?? 0;
	const readSearch = createSearchReport({ ...daemon, searchRate, key: identity.key, from, to, now: clock.now });
	return {
		state: () => ({
			...identity,
			peers: Object.fromEntries([...node.base.peers.values()].map((peer) => [peer.id, unixSeconds(peer.lastSeenAt)])),
			biggest_prime: node.base.primes.largest.exponent,
			biggest_prime_sender: node.base.primes.largest.finder,
			msg_id: node.base.messageId,
			awake: node.base.awake,
			biggest_prime_digits: mersenneDigits(node.base.primes.largest.exponent),
			started: unixSeconds(startedAt),
			reset: messageLog.resetAt, // The time of the last POST /reset.
			links: [...node.links.values()].filter((link) => link.peer !== null).map(linkState),
			search: {
				...readSearch(),
				workers,
				above: searchedAbove(core),
				// When the pause ends.
				next_look: isPausing() ? unixSeconds(node.base.routines.at("generate")) : null,
				testing: tests.running().map((test) => (isCheck(test) ? { ...test, purpose: "check" } : test)),
				tests_done: tests.testsDone,
				squarings_done: workDone().squarings,
				checks_done: checksDone(),
				share_done_twice: tests.testsDone === 0 ? 0 : toThreeDigits(checksDone() / tests.testsDone),
			},
			unverified: node.claims.unverified.map(({ data: exponent, msg_originator: originator }) => ({ exponent, originator })),
			discoveries: messageLog.acceptedPrimes,
			confirmations: messageLog.confirmedPrimes,
			stale_after: config["stale-after"] / 1_000,
			acquaintances: messageLog.peers.list, // Statistics about present and former peers.
		}),
		finds: (after) => messageLog.finds(after),
		messageLog: () => messageLog.entries,
		lastEntryId: () => messageLog.lastEntryId,
		counters: () => {
			const { bytesReceived, bytesSent, relayed } = transport.stats();
			return {
				...messageLog.counts,
				log_lines_dropped: { ...messageLog.counts.log_lines_dropped, unread: linesLost() },
				bytes_received: bytesReceived,
				bytes_sent: bytesSent,
				pairs_relayed: relayed.pairs,
				bytes_relayed: relayed.bytes,
				checks_done: checksDone(),
				tests_done: tests.testsDone,
				squarings: workDone().squarings,
				compute_seconds: engines.reduce((sum, engine) => sum + engine.cpuSeconds(), 0),
			};
		},
		onEntry: (listener) => messageLog.onEntry(listener),
	};
}

function linkState(link: PeerLink): LinkState {
	return {
		peer: link.peer!,
		direction: link.opened.direction,
		way: link.path,
		address: link.opened.address,
		key: link.provedKey,
		round_trip: Number.isFinite(link.roundTripMs) ? link.roundTripMs : null,
		since: unixSeconds(link.openedAt),
		name: link.opened.name ?? "",
	};
}

/** The search looks for the next Mersenne exponent above this one; null while it is not running, as in a pause or after its end. */
export function searchedAbove({ alone, shared }: Core): number | null {
	if (alone !== null) return alone.above;
	const frontier = shared?.isSearching === true ? shared.evidence.knowledge.frontier : null;
	return frontier === null ? null : frontier - 1;
}

/** The number of decimal digits of 2^exponent - 1. */
export function mersenneDigits(exponent: number): number {
	return Math.floor(exponent * Math.LOG10E * Math.LN2) + 1;
}

export function createControl({ core, driver }: DaemonNode): NodeControl {
	return {
		rumour: (hops) => {
			// A "rumour" is a test broadcast. If the core sends it, it uses up this message id.
			const { messageId } = core.node.base;
			driver.feed({ type: "rumour", ...(hops === null ? {} : { ttl: hops - 1 }) });
			return core.node.base.messageId === messageId ? null : messageId;
		},
		sleep: () => driver.feed({ type: "sleep" }),
		wakeUp: () => driver.feed({ type: "wake-up" }),
		reset: () => driver.feed({ type: "reset" }),
	};
}
