// The warnings of `gimps-node status` and of the page. Where the node's state shows a problem, the
// warning follows from that state and disappears with it, and events only supply the cause. Other
// failures are shown for an hour.
import type { TestingState } from "../../logging/observations.ts";
import type { HuntState } from "../node-state.ts";
import { EXPORT_HINT } from "../../compute/proofs/prune-proofs.ts";
import type { RecentEvents } from "../../logging/recent-events.ts";

/** A failed test is tried again within this time, so a lasting problem stays visible. */
const FAILURE_SHOWN_MS = 3_600_000;
/** Some steps of a long test report nothing for minutes. */
const STALLED_AFTER_SECONDS = 1_800;
const DIAL_ERRORS: ReadonlyMap<string, string> = new Map([
	["ECONNREFUSED", "the connection was refused; is a node running there?"],
	["EHOSTUNREACH", "that machine is unreachable"],
	["ENETUNREACH", "this machine has no route to its network"],
	["ENOTFOUND", "there is no machine of that name"],
	["EAI_AGAIN", "its name could not be looked up"],
]);

export interface Observations {
	/** A time of performance.now(). */
	readonly now: number;
	readonly recent: RecentEvents;
	/** Whether the node should have peers, and has none. */
	readonly isIsolated: boolean;
	readonly join: string | null;
	/** The addresses in --dht-bootstrap; null for the public DHT. */
	readonly dhtBootstrap: readonly string[] | null;
	readonly isStorageFailing: boolean;
	readonly hasGivenUp: boolean;
	readonly paused: HuntState["paused"];
	readonly testing: readonly Pick<TestingState, "program">[];
	/** An exponent of the other nodes, if they all work far from this node's range. */
	readonly distantWork: number | null;
	/** The warnings about members with another range. They say more than `distantWork`. */
	readonly ofClub: readonly string[];
	/** The begun first tests for which an imported list has a result. */
	readonly listedTests: readonly number[];
	/** The warnings about --program. */
	readonly ofPrograms: readonly string[];
	readonly proofsOverLimit: number;
}

export function warningsOf(observed: Observations): string[] {
	const { recent, distantWork } = observed;
	const warnings: string[] = [];
	if (observed.isIsolated) {
		warnings.push(`No peer is connected: ${whyIsolated(observed)}. New results stay on this machine meanwhile.`);
	}
	if (observed.isStorageFailing) {
		warnings.push(`Results cannot be stored: ${recent.latest("keeping-failed")?.fields.reason ?? "see the log"}`);
	}
	if (observed.hasGivenUp) {
		warnings.push("The search has stopped after several wrong results: check this machine with gimps-node torture.");
	}
	if (isStalled(observed)) {
		warnings.push("Nothing was computed for over half an hour: if other programs use all cores, lower --nice.");
	}
	warnings.push(...observed.ofClub);
	if (distantWork !== null && observed.ofClub.length === 0) {
		warnings.push(`The other nodes search far away, near ${distantWork}: check --from and --to.`);
	}
	for (const exponent of observed.listedTests) {
		warnings.push(`An imported list has a result for M${exponent}: gimps-node drop ${exponent} ends its test.`);
	}
	if (observed.proofsOverLimit > 0) {
		warnings.push(
			`When the last proof was stored, unchecked and unexported ones exceeded --proof-disk: ${EXPORT_HINT}.`,
		);
	}
	return [...warnings, ...observed.ofPrograms, ...recentFailures(observed)];
}

function whyIsolated({ join, dhtBootstrap, recent }: Observations): string {
	if (recent.latest("table-missed", "table-reached")?.name === "table-missed") {
		if (dhtBootstrap === null) return "the DHT does not answer; check the internet connection";
		return `the DHT does not answer; check that gimps-node dht runs at ${dhtBootstrap.join(" or ")}`;
	}
	// A failure from before the last connection is not the cause.
	const event = recent.latest("peer-missed", "dial-failed", "outsider-refused", "link-closed");
	if (event === undefined) return join === null ? "waiting for one" : `looking for others in the network "${join}"`;
	const { reason } = event.fields;
	if (event.name === "link-closed") return `the last connection ended (${reason})`;
	if (event.name === "outsider-refused") return `refused ${event.fields.host} (${reason})`;
	return `could not reach ${event.fields.address} (${DIAL_ERRORS.get(reason) ?? reason})`;
}

function isStalled({ now, paused, recent, testing }: Observations): boolean {
	// The processor time of an outside program is not measured.
	if (paused !== null || testing.length === 0 || testing.some(({ program }) => program !== undefined)) return false;
	const { seconds_idle: idleSeconds = 0, tests_running: running = 0 } = recent.latest("searching")?.fields ?? {};
	const resumedAt = recent.latest("resumed")?.at ?? Number.NEGATIVE_INFINITY;
	return running > 0 && Math.min(idleSeconds, (now - resumedAt) / 1_000) > STALLED_AFTER_SECONDS;
}

function recentFailures({ now, recent }: Observations): string[] {
	const ifRecent = <Fields>(event: { readonly at: number; readonly fields: Fields } | undefined): Fields | undefined =>
		event !== undefined && now - event.at < FAILURE_SHOWN_MS ? event.fields : undefined;
	const causes = {
		"A test failed": ifRecent(recent.latest("search-failed"))?.err.message,
		"A save failed": ifRecent(recent.engineWarning("save-failed"))?.engine,
		"A proof could not be stored or checked": ifRecent(recent.latest("proof-failed"))?.reason,
	};
	return Object.entries(causes).flatMap(([what, cause]) =>
		cause === undefined ? [] : `${what} within the last hour: ${cause}`,
	);
}
