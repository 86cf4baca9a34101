// The search as GET /state reports it: its position and speed, the leases, and which keys are trusted. Computed at most once a second.
// A block is a block of neighbouring exponents that one node tests, named by its lowest exponent. A lease is a node's announcement that it works on some
// blocks. The strip divides the search range into columns with the number of results in each, for the bar on the page (strip.ts).
import { NO_SEARCH, type SearchState, type Standing, type StandingState } from "../../http/contract.ts";
import type { DaemonNode } from "../create-node.ts";
import { CONFIRMATIONS_FOR_TRUST } from "../../search/limits.ts";
import type { SharedSearch } from "../../search/shared/shared-search.ts";
import { OWN } from "../../search/shared/trust.ts";
import { shortKey } from "./log-lines.ts";
import type { SearchRate } from "./search-rate.ts";
import { stripBounds, stripState } from "./strip.ts";

const EVERY_MS = 1_000;
/** How many of the lowest gaps, ranges without results, are listed. */
const GAPS_LISTED = 5;
const LEASES_LISTED = 64;
/** All keys are counted, and this many are listed, in this order. */
const KEYS_LISTED = 64;
const STANDING_ORDER: readonly Standing[] = ["own", "forked", "wrong", "stranger", "known"];

interface SearchReportOptions extends Pick<DaemonNode, "core" | "workDone"> {
	readonly searchRate: SearchRate;
	readonly lists: Pick<DaemonNode["lists"], "counts">;
	readonly key: string;
	/** Bounds of the search range, inclusive. */
	readonly from: number;
	readonly to: number | null;
	readonly now: () => number;
}

export function createSearchReport(options: SearchReportOptions): () => SearchState {
	let latest: SearchState | null = null;
	let madeAt = 0;
	return () => {
		const now = options.now();
		if (latest !== null && now - madeAt < EVERY_MS) return latest;
		madeAt = now;
		return (latest = computeState(now, options));
	};
}

function computeState(now: number, options: SearchReportOptions): SearchState {
	const { core, searchRate, workDone, from, to } = options;
	const own = searchRate.own(now, workDone());
	const others = searchRate.others(now, (key) => isTrustedPeer(core.shared, key));
	return {
		...NO_SEARCH,
		...(core.shared === null ? soloState(options) : sharedState(core.shared, options)),
		mode: core.shared === null ? "alone" : "shared",
		from,
		to,
		listed: options.lists.counts,
		tests_per_second: rounded(own.tests),
		squarings_per_second: rounded(own.squarings),
		network_tests_per_second: rounded(own.tests + others.tests),
		network_squarings_per_second: rounded(own.squarings + others.squarings),
	};
}

function sharedState(search: SharedSearch, { from, to }: SearchReportOptions): Partial<SearchState> {
	const { knowledge } = search.evidence;
	const { frontier } = knowledge;
	const held = leasesOf(search);
	const cells = held.flatMap((lease) => lease.blocks);
	const highest = Math.max(frontier ?? from, knowledge.highest ?? from, ...cells.filter((block) => to === null || block <= to));
	const bounds = stripBounds({ from, to, frontier, highest });
	const shown = held.slice(0, LEASES_LISTED);
	const shownBlocks = shown.map((lease) => lease.blocks);
	const strip = stripState(bounds, knowledge.states.strip(bounds.bounds), shownBlocks);
	return {
		frontier,
		gaps: knowledge.gaps(GAPS_LISTED).map((gap) => ({
			from: Math.max(from, gap.start),
			below: gap.end,
			is_held: cells.some((block) => block >= gap.start && block < gap.end),
		})),
		settled: {
			factored: sumOf(strip.factored),
			tested: sumOf(strip.tested),
			double_checked: sumOf(strip.double_checked),
			disputed: sumOf(strip.disputed),
			primes: sumOf(strip.primes),
		},
		journals: search.journals.table.all().length,
		records: knowledge.size.records,
		strip,
		leases: shown.map((lease) => ({
			key: shortKey(search.journals.table.get(lease.key).key),
			cells: lease.blocks.length,
			from: lease.blocks[0]!,
			until: Math.round(lease.until / 1_000),
		})),
		keys_at_work: held.length,
		cells_leased: new Set(cells).size,
		cells_held: search.scheduler.own.blocks.length,
		...standings(search),
	};
}

function soloState({ core: { alone, node }, from, key }: SearchReportOptions): Partial<SearchState> {
	const above = Math.max(alone?.above ?? node.base.primes.largest.exponent, from - 1);
	// A node that searches alone writes no log.
	const own: StandingState = { key: shortKey(key), pages: 0, records: 0, state: "own" };
	return { frontier: alone?.isDone === true ? null : above + 1, standing: [own] };
}

/** This node's lease first, then the others by their lowest exponent. */
function leasesOf({ scheduler }: SharedSearch) {
	const own = { key: OWN, blocks: scheduler.own.blocks, until: scheduler.own.until };
	const others = scheduler.leases.held().sort((one, other) => one.blocks[0]! - other.blocks[0]!);
	return own.blocks.length === 0 ? others : [own, ...others];
}

/** Whether the key belongs to another node, and is trusted: its work then counts for the speed of the network. */
function isTrustedPeer(search: SharedSearch | null, key: string): boolean {
	const number = search?.journals.table.find(key)?.number;
	return number !== undefined && number !== OWN && search!.evidence.trust.isTrusted(number);
}

function sumOf(counts: readonly number[]): number {
	return counts.reduce((sum, count) => sum + count, 0);
}

function rounded(value: number): number {
	return Number(value.toPrecision(3));
}

function standings(search: SharedSearch): Pick<SearchState, "standing" | "keys"> {
	const { journals, evidence, scheduler } = search;
	const numbers = new Set([
		OWN,
		...journals.table.all().map(({ number }) => number),
		...evidence.trust.rejectedKeys,
		...scheduler.leases.active,
	]);
	const all = [...numbers].map((number) => ({ number, state: standingOf(search, number) }));
	const count = (wanted: Standing): number => all.filter(({ state }) => state === wanted).length;
	const shown = all
		.sort((one, other) => STANDING_ORDER.indexOf(one.state) - STANDING_ORDER.indexOf(other.state) || one.number - other.number)
		.slice(0, KEYS_LISTED);
	return {
		standing: shown.map(({ number, state }) => standingState(search, number, state)),
		keys: { known: count("known"), stranger: count("stranger"), wrong: count("wrong"), forked: count("forked") },
	};
}

function standingOf({ journals, evidence: { trust } }: SharedSearch, number: number): Standing {
	if (number === OWN) return "own";
	if (journals.forks.has(journals.table.get(number).key)) return "forked";
	if (trust.isRejected(number)) return "wrong";
	return trust.isTrusted(number) ? "known" : "stranger";
}

function standingState({ journals, evidence }: SharedSearch, number: number, state: Standing): StandingState {
	const { key, seq } = journals.table.get(number);
	const all = { key: shortKey(key), pages: seq, records: evidence.knowledge.table.countOf(number), state };
	if (state !== "stranger") return all;
	return { ...all, confirmed: evidence.trust.confirmed(number), confirmed_needed: CONFIRMATIONS_FOR_TRUST };
}
