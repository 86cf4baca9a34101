// Computes the field `hunt` of GET /state. A warning follows from the node's present state, so it
// disappears with its cause. Events supply the words for that cause.
import type { NodeConfig } from "../../config/options.ts";
import type { HuntState, NodeState } from "../../http/contract.ts";
import type { DaemonNode } from "../create-node.ts";
import { distantWork } from "./members.ts";

const LONG_TEST_SECONDS = 600;
/** A failed test is tried again within this time, so a lasting problem stays visible. */
const FAILURE_SHOWN_MS = 3_600_000;

export function huntState(config: NodeConfig, node: DaemonNode, state: NodeState, paused: string | null): HuntState {
	const { clock, core, ownResults } = node;
	const { frontier, from, mode } = state.search;
	const candidates = [...state.discoveries, ...state.confirmations, ...ownResults.latest].map(
		({ exponent }) => exponent,
	);
	const isVerifiedPrime = (exponent: number): boolean => {
		const status = exponent < from ? null : core.exponentStatus(clock.now(), exponent);
		return status?.state === "prime" && status.isInRange && status.isVerifiedHere;
	};
	return {
		has_long_tests: mode === "shared" && node.secondsPerTest(frontier ?? from) > LONG_TEST_SECONDS,
		paused,
		is_leaving: core.isLeaving,
		results: ownResults.latest,
		primes: [...new Set(candidates)].filter(isVerifiedPrime),
		warnings: [...networkWarnings(config, node, state), ...workWarnings(node, state)],
	};
}

function networkWarnings({ join, peers }: NodeConfig, { recorder }: DaemonNode, state: NodeState): string[] {
	const expectsPeers = join !== null || peers.length > 0 || state.search.standing.length > 1;
	if (!expectsPeers || !state.awake || state.links.length > 0) return [];
	const failure = recorder.latest("peer-missed", "dial-failed")?.fields;
	const closed = recorder.latest("link-closed")?.fields;
	let cause = "waiting for one";
	if (recorder.latest("table-missed", "table-reached")?.name === "table-missed") {
		cause = "the DHT does not answer; check the internet connection";
	} else if (failure !== undefined) {
		cause = `could not reach ${failure.address} (${failure.reason})`;
	} else if (closed !== undefined) {
		cause = `the last connection ended (${closed.reason})`;
	} else if (join !== null) {
		cause = `looking for others in the network "${join}"`;
	}
	return [`No peer is connected: ${cause}. New results stay on this machine meanwhile.`];
}

function workWarnings({ clock, core, driver, lists, recorder }: DaemonNode, { search }: NodeState): string[] {
	const warnings: string[] = [];
	if (driver.isStorageFailing) {
		warnings.push(`Results cannot be stored: ${recorder.latest("keeping-failed")?.fields.reason ?? "see the log"}`);
	}
	if (core.hasGivenUp)
		warnings.push("The search has stopped after several wrong results: check this machine with gimps-node torture.");
	const shared = recorder.latest("range-apart") === undefined ? null : core.sharedStatus(clock.now());
	const distant = shared === null ? null : distantWork(shared, search);
	if (distant !== null) warnings.push(`The other nodes search far away, near ${distant}: check --from and --to.`);
	const failure = recorder.latest("search-failed");
	if (failure !== undefined && clock.now() - failure.at < FAILURE_SHOWN_MS) {
		warnings.push(`A test failed within the last hour: ${failure.fields.err.message}`);
	}
	for (const { exponent, purpose, to_go } of search.testing) {
		if (purpose === "search" && to_go > LONG_TEST_SECONDS && lists.isListedComposite(exponent)) {
			warnings.push(`An imported list has a result for M${exponent}: gimps-node drop ${exponent} ends its test.`);
		}
	}
	return warnings;
}
