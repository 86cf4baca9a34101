// Parses a node's state (GET /state) and the entries of its message log into the form in which the
// page and `gimps-node status` show them. The node may be an older version, or a user's own
// program, so any input is accepted: missing fields get defaults, and nothing throws.
import { NODE_FIELDS, NODE_STATE } from "./node-state.ts";
import { MAX_READABLE_ID, memberNames, nodeLabel } from "../../common/member-names.ts";
import * as s from "../../common/lenient.ts";
import { fieldsOf, numberOf, textOf } from "../../common/loose-json.ts";

/**
 * The page has no view for these fields. It lists them as raw values, together with fields that it
 * does not know.
 */
const RAW_FIELDS = new Set(["port", "version", "msg_id", "confirmations"]);

type ParsedState = s.Parsed<typeof NODE_STATE>;
export type ShownState = ReturnType<typeof readState>;

/** `clockOffset` seconds are added to all times, for a node whose clock is wrong. */
export function readState(raw: unknown, clockOffset = 0) {
	const fields = fieldsOf(raw);
	const { links, acquaintances, ...state } = s.parse(NODE_STATE, raw, clockOffset);
	const id = firstReported(state.id, state.port, 0);
	const isIdReported = "id" in fields || "port" in fields;
	/** When each peer was last seen. */
	const peers = new Map<number, number>();
	for (const [peer, time] of Object.entries(state.peers)) {
		if (Number.isInteger(Number(peer))) peers.set(Number(peer), time);
	}
	/** How each peer is connected, by its id. */
	const ways = new Map(
		links.filter(({ peer }) => !Number.isNaN(peer)).map((link) => [link.peer, describeLink(link)] as const),
	);
	return {
		...state,
		id,
		name: state.name || String(id),
		label:
			state.members?.find((member) => member.state === "own")?.label || nodeLabel(isIdReported ? id : null, state.name),
		search: readSearch(state.search),
		peers,
		biggest_prime_sender: firstReported(state.biggest_prime_sender, id),
		biggest_prime_digits: firstReported(
			state.biggest_prime_digits,
			Math.floor(state.biggest_prime * Math.log10(2)) + 1,
		),
		// A node that implements only the base protocol reports no links. Each of its peers then counts
		// as linked.
		linked: [...(fields["links"] === undefined ? peers : ways).keys()],
		ways,
		acquaintances: acquaintances.map(({ evicted, ...peer }) => ({
			...peer,
			// An eviction long after the last message is not shown: that node was in the peer list only
			// because other nodes had mentioned it.
			evicted: peer.heard !== null && evicted !== null && evicted - peer.heard < 2 * state.stale_after ? evicted : null,
		})),
		/**
		 * Which fields of the state and of its `search` the node really reported, such as "name" or
		 * "search.frontier". The missing ones have defaults.
		 */
		reported: new Set([
			...Object.keys(fields),
			...Object.keys(fieldsOf(fields["search"])).map((field) => `search.${field}`),
		]),
		/** The fields that the page lists as raw values. */
		further: Object.entries(fields).filter(([field]) => !(field in NODE_FIELDS) || RAW_FIELDS.has(field)),
	};
}

/** Returns the first number that is not NaN. Fields that the node did not report are NaN. */
function firstReported(...numbers: readonly number[]): number {
	return numbers.find((number) => !Number.isNaN(number))!;
}

function describeLink({ direction, way, round_trip: ms, key, name, since }: ParsedState["links"][number]) {
	return {
		since,
		isDialled: direction === "dialled",
		/** Whether the link was made through the DHT, over the internet. */
		isFar: way !== "tcp",
		/** The transport and the round-trip time, for example "relayed, 38 ms". */
		text: ms === null ? way : `${way}, ${Math.ceil(ms)} ms`,
		/** The peer's key. Empty if it has not proved one. */
		key: key ?? "",
		/** The name of the user if the peer is a browser, otherwise empty. */
		name,
	};
}

export type ShownSearch = ReturnType<typeof readSearch>;
export type ShownStrip = NonNullable<ShownSearch["strip"]>;
export type ShownTest = ShownSearch["testing"][number];

function readSearch({ testing, listed, strip, ...search }: ParsedState["search"]) {
	const bounds = strip?.bounds ?? [];
	const isAscending = bounds.every((bound, index) => index === 0 || bound > bounds[index - 1]!);
	return {
		...search,
		isShared: search.mode === "shared",
		testing: testing.map(({ done, stage_done = Number.NaN, to_go, ...test }) => {
			// Older nodes report only the progress of the current stage.
			const progress = firstReported(done, test.iterations === 0 ? 0 : test.iteration / test.iterations);
			const shares = { done: asShare(progress), stage_done: asShare(firstReported(stage_done, progress)) };
			return { ...test, ...shares, to_go: Math.max(0, firstReported(to_go, test.eta)) };
		}),
		/** For example "33,012 exponents with a factor, ...". Null if the node has imported no list. */
		listed: listed === null ? null : describeImportedLists(listed),
		/**
		 * Null if the bounds of its columns are missing or not ascending, since it cannot be drawn
		 * then.
		 */
		strip: bounds.length > 1 && isAscending ? strip : null,
	};
}

function describeImportedLists({ factors, tests, bounds }: NonNullable<ParsedState["search"]["listed"]>): string {
	const [factored, tested, tried] = [factors, tests, bounds].map((count) => count.toLocaleString("en"));
	return `${factored} exponents with a factor, ${tested} tested by others, ${tried} factored by others`;
}

/** A shorter test ends before a user has read about it. */
const LONG_TEST_SECONDS = 15;

/**
 * The running tests that are long enough to be shown. `to_go` seconds remain for the share 1 -
 * done, which gives the total duration.
 */
export function longTests({ search: { testing } }: ShownState): ShownTest[] {
	return testing.filter(({ done, to_go }) => to_go >= LONG_TEST_SECONDS * (1 - done) && to_go > 0);
}

/**
 * Rounds down, so that 100 % means done. With two decimals, even a test of months moves several
 * times an hour.
 */
export function formatShare(share: number): string {
	return `${(Math.floor(10_000 * asShare(share) + 1e-6) / 100).toFixed(2)} %`;
}

/** Returns the current stage and its progress, as in "PRP 12.34 %". */
export function describeStage({ stage, step, stage_done, program = "" }: ShownTest): string {
	if (step === "waiting") return step;
	return `${step ?? stage} ${formatShare(stage_done)}${program === "" ? "" : ` on ${program}`}`;
}

/**
 * The reservations that `reporter` knows, without the tests that are running in one of `states`.
 * `holder` is a node's label if one is known.
 */
export function otherReservations(reporter: ShownState, states: readonly ShownState[]) {
	const nameOf = memberNames(reporter.members);
	return reporter.search.reservations.flatMap((reservation) => {
		const { key, exponent } = reservation;
		const node = states.find((state) => key !== "" && state.key.startsWith(key));
		if (node?.search.testing.some((test) => test.exponent === exponent) === true) return [];
		const isConnected = key !== "" && [...reporter.ways.values()].some((link) => link.key.startsWith(key));
		const label = (node ?? reporter.members?.find((member) => member.key === key))?.label;
		return { ...reservation, isConnected, holder: label || nameOf(key) };
	});
}

/** The node of the shared search with the most results. */
export function bestInformed(states: readonly ShownState[]): ShownState | undefined {
	const inSharedSearch = states.filter(({ reported, search }) => reported.has("search.settled") && search.isShared);
	return inSharedSearch.toSorted((a, b) => b.search.records - a.search.records)[0];
}

/** What to call a connected peer; undefined if its id says as much. */
export function nameOfPeer({ members = [], ways }: ShownState, peer: number): string | undefined {
	const key = ways.get(peer)?.key.slice(0, 8);
	const member = members.find((each) => each.key === key);
	if (member === undefined || (member.name === "" && peer <= MAX_READABLE_ID)) return undefined;
	return memberNames(members)(member.key);
}

const asShare = (value: number): number => Math.min(1, Math.max(0, value));

/** Returns the verb for what a node does with an exponent, as in "tests 2^521 - 1". */
export function stageVerb({ stage, purpose }: ShownTest): string {
	if (stage === "TF" || stage === "P-1" || stage === "P-1 stage 2") return "searches for a factor of";
	if (stage === "confirmation") return "confirms";
	return purpose === "search" ? "tests" : "checks";
}

export type Message = ReturnType<typeof readMessage>;
/** A protocol violation by a peer. */
export type Violation = ReturnType<typeof readFault>;
export type LogLine = Message | Violation;

/** Parses an entry of the message log of the node with the id `node`. */
export function readLine(raw: unknown, node: number): LogLine {
	const type = fieldsOf(raw)["msg_type"];
	return typeof type === "string" ? readMessage(raw, type, node) : readFault(raw);
}

/**
 * Reads each field separately instead of using a schema, which would be too slow for thousands
 * of messages per second.
 */
function readMessage(raw: unknown, type: string, node: number) {
	const { msg_id, msg_originator, msg_forwarder, peer, ttl, timestamp, data, about, received, duplicate } =
		fieldsOf(raw);
	const isReceived = received === true;
	return {
		kind: "message" as const,
		type,
		msg_id: numberOf(msg_id) ?? 0,
		msg_originator: numberOf(msg_originator) ?? 0,
		from: isReceived ? (numberOf(msg_forwarder) ?? 0) : node,
		to: isReceived ? node : (numberOf(peer) ?? 0),
		ttl: numberOf(ttl) ?? 0,
		timestamp: numberOf(timestamp) ?? 0,
		data: numberOf(data),
		/** What the message is about, in words. Empty if `data` says everything. */
		about: textOf(about, 200),
		received: isReceived,
		duplicate: duplicate === true,
		raw,
	};
}

function readFault(raw: unknown) {
	const { error, peer, timestamp } = fieldsOf(raw);
	return {
		kind: "fault" as const,
		error: typeof error === "string" ? error : JSON.stringify(raw),
		peer: numberOf(peer),
		timestamp: numberOf(timestamp) ?? 0,
		raw,
	};
}
