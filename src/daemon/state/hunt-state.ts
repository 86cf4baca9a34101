// Computes the `hunt` field of GET /state: the summary of pauses, long tests, recent results, primes and warnings that
// `status` and the dashboard show to a node's owner.
import type { NodeConfig } from "../../options/options.ts";
import type { HuntState, NodeState } from "../../status/node-state.ts";
import type { Sources } from "./sources.ts";
import type { RecentEvents } from "../logging/recent-events.ts";
import { hoursPerDay } from "../../options/hours.ts";
import { distantWork } from "../club/member-list.ts";
import { warningsOf } from "./warnings.ts";

const MAX_UNSTABLE_PEERS = 5;
const LONG_TEST_SECONDS = 600;

export function huntState(
	config: NodeConfig,
	node: Sources & { readonly recent: RecentEvents },
	state: NodeState,
	paused: string | null,
	clubWarnings: readonly string[],
): Omit<HuntState, "claims" | "claims_omitted"> {
	const { clock, core, driver, lists, ownResults, recent } = node;
	const { frontier, from, mode, standing, testing } = state.search;
	const candidates = [...state.discoveries, ...state.confirmations, ...ownResults.latest].map(
		({ exponent }) => exponent,
	);
	const isVerifiedPrime = (exponent: number): boolean => {
		const status = exponent < from ? null : core.exponentStatus(clock.now(), exponent);
		return status?.state === "prime" && status.isInRange && status.isVerifiedHere;
	};
	const isLong = (exponent: number): boolean => node.secondsPerTest(exponent) > LONG_TEST_SECONDS;
	// Check the exponents of the running tests as well as the next one in the range, because a node finishes its tests
	// even after its range has changed.
	const hasLongTests = mode === "shared" && [frontier ?? from, ...testing.map(({ exponent }) => exponent)].some(isLong);
	const wasApart = recent.latest("range-apart") !== undefined;
	const shared = hasLongTests || wasApart ? core.sharedStatus(clock.now()) : null;
	const begun = shared?.begun.filter(({ exponent }) => isLong(exponent)) ?? [];
	const listed = begun.filter(({ exponent, reason }) => reason === "own-block" && lists.isListedComposite(exponent));
	const { join, peers } = config;
	const expectsPeers = join !== null || peers.length > 0 || standing.length > 1;
	return {
		has_long_tests: hasLongTests,
		paused,
		hours_per_day: hoursPerDay(config.hours),
		is_leaving: core.isLeaving,
		begun: begun.map(({ exponent, reason, done }) => ({
			exponent,
			is_check: reason !== "own-block" && reason !== "confirmation",
			done,
		})),
		results: ownResults.latest,
		primes: [...new Set(candidates)].filter(isVerifiedPrime),
		unreported: node.clubResults.unreported,
		warnings: [
			...peerWarnings(node, state),
			...warningsOf({
				now: performance.now(),
				recent,
				isIsolated: expectsPeers && state.awake && state.links.length === 0,
				addresses: state.addresses ?? [],
				join,
				dhtBootstrap: config["dht-bootstrap"],
				isStorageFailing: driver.isStorageFailing,
				hasGivenUp: core.hasGivenUp,
				paused,
				testing,
				distantWork: shared !== null && wasApart ? distantWork(shared, config) : null,
				ofClub: clubWarnings,
				ofPrograms: node.programs?.warnings() ?? [],
				proofsOverLimit: node.proofs.overLimit,
				listedTests: listed.map(({ exponent }) => exponent),
			}),
		],
	};
}

/** Returns warnings about cloned data folders and unstable connections. */
function peerWarnings({ clock, clones, labels, unstableLinks }: Sources, { links }: NodeState): string[] {
	const unstable = [...new Set(links.map(({ peer }) => peer))].flatMap((peer) => {
		const problem = unstableLinks.problemOf(clock.now(), peer);
		return problem === undefined ? [] : `The connection to ${labels.ofId(peer)} is unstable: ${problem}.`;
	});
	return [...clones.warnings(), ...unstable.slice(0, MAX_UNSTABLE_PEERS)];
}
