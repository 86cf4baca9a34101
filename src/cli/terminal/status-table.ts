// Lays out the states of nodes for `gimps-node status`. Values that a node does not report, because
// it is an older release or another program, are shown as "?".
import stringWidth from "string-width";
import { sanitize } from "../../common/printable-name.ts";
import { MAX_READABLE_ID } from "../../common/member-names.ts";
import { formatTime } from "../../state/describe/overview-parts.ts";
import { isClubMember } from "../../state/describe/overview.ts";
import {
	bestInformed,
	describeStage,
	formatShare,
	longTests,
	nameOfPeer,
	otherReservations,
	readState,
	type ShownSearch,
	type ShownState,
} from "../../state/reading.ts";
import { duration } from "./format.ts";
import { briefOverviewLines, clubLines, overviewLines, primeLines } from "./overview-lines.ts";
import { pad, truncate } from "./screen.ts";

/**
 * "largest" is the node's largest prime, "frontier" the lowest unresolved exponent, and "twice" the
 * share of the node's tests that checked a result.
 */
const COLUMNS = [
	"node",
	"name",
	"state",
	"largest",
	"frontier",
	"testing",
	"done",
	"to go",
	"tests/s",
	"twice",
	"peers",
	"keys",
];
/**
 * If the table is wider than the terminal, these columns are left out one by one, in this order.
 */
const OPTIONAL_COLUMNS = ["twice", "keys", "tests/s", "frontier", "to go", "peers"];
const GAP = "  ";
const MAX_NAME_WIDTH = 24;
const UNKNOWN = "?";

/**
 * Returns the overview for a member of a club. Otherwise returns a row for each node, followed by
 * the progress of the whole search. reports: the nodes' answers, not yet validated.
 */
export function statusTable(reports: readonly unknown[], maxWidth: number): string {
	const states = reports.map((state) => readState(state));
	return statusLines(states, maxWidth)
		.map((line) => `${line.trimEnd()}\n`)
		.join("");
}

function statusLines(states: readonly ShownState[], maxWidth: number): string[] {
	const single = states.length === 1 ? states[0] : undefined;
	if (single !== undefined && isClubMember(single)) return overviewLines(single);
	const best = bestInformed(states);
	const primes = best === undefined ? [] : primeLines(best);
	const nodes = nodeLines(states, maxWidth);
	// Several nodes of a club that share a data folder.
	if (best?.club?.is_private === true) return [...primes, ...clubLines(best), "", ...nodes, ...testLines(states)];
	return [
		...primes,
		...nodes,
		...searchSummary(states),
		...testLines(states),
		...reservationLines(states),
		...linkLines(states),
		...(single === undefined ? [] : briefOverviewLines(single)),
	];
}

function nodeLines(states: readonly ShownState[], maxWidth: number): string[] {
	const rows = [COLUMNS, ...states.map(rowOf)].map((row) => row.map(sanitize));
	const widths = COLUMNS.map((_, column) => Math.max(...rows.map((row) => stringWidth(row[column]!))));
	const shown = columnsThatFit(widths, maxWidth);
	return rows.map((row) => shown.map((column) => pad(row[column]!, widths[column]!)).join(GAP));
}

function columnsThatFit(widths: readonly number[], maxWidth: number): number[] {
	let shown = COLUMNS.map((_, column) => column);
	const width = (): number => shown.reduce((sum, column) => sum + widths[column]! + GAP.length, -GAP.length);
	for (const name of OPTIONAL_COLUMNS) {
		if (width() > maxWidth) shown = shown.filter((column) => COLUMNS[column] !== name);
	}
	return shown;
}

function nodeName({ id, name }: ShownState): string {
	return id > MAX_READABLE_ID ? sanitize(name) : `node ${id}`;
}

function conditionOf({ awake, hunt }: ShownState): string {
	if (!awake) return "asleep";
	if (hunt?.paused != null) return "paused";
	return hunt?.is_leaving === true ? "leaving" : "awake";
}

function rowOf(state: ShownState): string[] {
	const { search, reported } = state;
	const ifReported = (field: string, text: string | number | null): string =>
		reported.has(field) ? String(text) : UNKNOWN;
	return [
		String(state.id),
		truncate(sanitize(state.name), MAX_NAME_WIDTH),
		ifReported("awake", conditionOf(state)),
		ifReported("biggest_prime", `M${state.biggest_prime}`),
		ifReported("search.frontier", search.frontier ?? "all done"),
		...testCells(state),
		ifReported("search.tests_per_second", search.tests_per_second),
		ifReported("search.share_done_twice", `${(100 * search.share_done_twice).toFixed(0)} %`),
		ifReported("peers", state.peers.size),
		ifReported("search.keys", keysOf(search)),
	];
}

/**
 * Returns three cells: the first test and the number of others, its progress, and its remaining
 * time.
 */
function testCells({
	reported,
	search: { testing, workers },
	awake,
	hunt,
}: ShownState): [test: string, done: string, toGo: string] {
	if (!reported.has("search.testing")) return [UNKNOWN, "", ""];
	const [first, ...more] = testing;
	if (first === undefined) return [workers === 0 || !awake ? "nothing" : "nothing now", "", ""];
	const { exponent, purpose, to_go: toGo } = first;
	const test = purpose === "search" ? `M${exponent}` : `M${exponent} (${purpose})`;
	return [
		more.length === 0 ? test : `${test} +${more.length}`,
		describeStage(first),
		hunt?.paused == null ? duration(toGo) : "",
	];
}

function keysOf({ keys, standing }: ShownSearch): string {
	// A key is trusted ("known") once enough of the results that it signed are confirmed. "(2 of 3)"
	// is the progress of the best untrusted key ("stranger").
	const bestConfirmed = Math.max(0, ...standing.map(({ confirmed = 0 }) => confirmed));
	const needed = standing.find(({ state }) => state === "stranger")?.confirmed_needed;
	const parts = [
		keys.known > 0 ? `${keys.known} trusted` : "",
		keys.stranger > 0
			? `${keys.stranger} untrusted${needed === undefined ? "" : ` (${bestConfirmed} of ${needed})`}`
			: "",
		keys.wrong > 0 ? `${keys.wrong} rejected` : "",
		keys.forked > 0 ? `${keys.forked} forked` : "",
	];
	return parts.filter((part) => part !== "").join(", ") || "none";
}

/** Lists the long tests for which the table has no room, and the checks of proofs. */
function testLines(states: readonly ShownState[]): string[] {
	const running = states.flatMap((state) => {
		const tests = state.hunt?.paused == null ? longTests(state).slice(0, state.search.workers) : [];
		return tests.length < 2
			? []
			: tests.map(
					(test) => `M${test.exponent} ${describeStage(test)}, ${duration(test.to_go)} to go, on ${nodeName(state)}`,
				);
	});
	const proofs = states.flatMap((state) =>
		(state.hunt?.paused == null ? state.search.proof_checks : []).map(
			({ exponent, done, to_go: toGo }) =>
				`M${exponent} ${formatShare(done)} checked, ${duration(toGo)} to go, on ${nodeName(state)}`,
		),
	);
	return [...titled("tests", running), ...titled("proofs", proofs)];
}

/** Lists the exponents that other machines have reserved. */
function reservationLines(states: readonly ShownState[]): string[] {
	const reporter = bestInformed(states);
	if (reporter === undefined) return [];
	const lines = otherReservations(reporter, states).map(({ exponent, done, holder, isConnected, ...times }) => {
		const silence = duration(Math.max(0, Date.now() / 1_000 - times.last_seen));
		const expiry = times.expires === null ? "" : `, expires ${formatTime(times.expires)}`;
		return `M${exponent} ${formatShare(done)}, by ${holder}, ${isConnected ? "connected" : `last seen ${silence} ago`}${expiry}`;
	});
	const omitted = reporter.search.reservation_count - reporter.search.reservations.length;
	return titled("reserved", omitted > 0 ? [...lines, `and ${omitted} more`] : lines);
}

function titled(title: string, lines: readonly string[]): string[] {
	return lines.map((line, index) => sanitize(pad(index === 0 ? title : "", 9) + line));
}

/**
 * If the table has a single node, returns a line for each of its links (`ways`), which says how the
 * peer is reached.
 */
function linkLines([state, ...others]: readonly ShownState[]): string[] {
	if (state === undefined || others.length > 0 || state.ways.size === 0) return [];
	const shown = [...state.ways].map(([peer, { text, key }]) => {
		const name = nameOfPeer(state, peer);
		if (name !== undefined) return `         ${name}: ${text}`;
		return `         ${peer}: ${text}${key === "" ? "" : `, key ${key}`}`;
	});
	return ["links", ...shown].map(sanitize);
}

/** Returns the progress of the whole search. */
function searchSummary(states: readonly ShownState[]): string[] {
	const best = bestInformed(states);
	if (best === undefined) return [];
	const { gaps, from, to, settled, listed, verified_here, on_others_word } = best.search;
	const basis = `         ${verified_here} verified by that node, ${on_others_word} on other nodes' word`;
	const shown = gaps.map((gap) => `${gap.from} to ${gap.below - 1}${gap.is_held ? " (being tested)" : ""}`);
	const { factored, tested, double_checked: twice, primes, disputed } = settled;
	return [
		"",
		`range    from ${from} ${to === null ? "upwards" : `to ${to}`}, according to ${nodeName(best)}`,
		`done     ${factored} factored, ${tested} tested once, ${twice} double-checked, ${primes} prime, ${disputed} disputed`,
		...(best.reported.has("search.verified_here") ? [basis] : []),
		// Long tests are chosen at random from a wide window, so the spaces between them mean nothing.
		...(best.hunt?.has_long_tests === true || best.search.reservations.length > 0
			? []
			: [`gaps     ${shown.join(", ") || "none"}`]),
		...(listed === null ? [] : [`lists    ${listed}`]),
	];
}
