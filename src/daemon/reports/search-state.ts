// Computes most of the field `search` of GET /state from the core: how far the search has come, how fast it is, who works where, and which keys are trusted.
// http/contract.ts defines the fields. Nodes divide the exponents into blocks of neighbours, each named by its lowest exponent ("cells" in the API), and
// reserve blocks by announcing a lease. Inside the core a key is represented by a small number; OWN is that of this node.
import { NO_SEARCH, type SearchState, type Standing, type StandingState } from "../../http/contract.ts";
import { CONFIRMATIONS_FOR_TRUST } from "../../search/limits.ts";
import type { SharedSearch } from "../../search/shared/shared-search.ts";
import { OWN } from "../../search/shared/trust.ts";
import type { DaemonNode } from "../create-node.ts";
import { shortKey } from "./log-lines.ts";
import type { SearchRate } from "./search-rate.ts";
import { stripBounds, stripState } from "./strip.ts";

const CACHE_MS = 1_000;
const MAX_GAPS = 5;
const MAX_LEASES = 64;
const MAX_RESERVATIONS = 256;
const MAX_KEYS = 64;
/** The order in which keys are listed. */
const STANDING_ORDER: readonly Standing[] = ["own", "forked", "wrong", "stranger", "known"];

interface SearchReportOptions extends Pick<DaemonNode, "core" | "workDone"> {
	readonly searchRate: SearchRate;
	/** The imported lists of GIMPS results. Their counts are reported as `listed`. */
	readonly lists: Pick<DaemonNode["lists"], "counts">;
	readonly key: string;
	/** Bounds of the search range, inclusive. */
	readonly from: number;
	readonly to: number | null;
	readonly now: () => number;
}

/** Returns a function that returns the state. The computation is expensive, so its result is cached for a second. */
export function createSearchReport(options: SearchReportOptions): () => SearchState {
	let state = NO_SEARCH;
	let computedAt = Number.NEGATIVE_INFINITY;
	return () => {
		const now = options.now();
		if (now - computedAt < CACHE_MS) return state;
		computedAt = now;
		state = computeState(now, options);
		return state;
	};
}

function computeState(now: number, options: SearchReportOptions): SearchState {
	const { core, searchRate, workDone, from, to } = options;
	const own = searchRate.ownRate(now, workDone());
	const others = searchRate.othersRate(now, (key) => core.shared !== null && isTrustedPeer(core.shared, key));
	return {
		...NO_SEARCH,
		...(core.shared === null ? soloState(options) : sharedState(core.shared, now, options)),
		from,
		to,
		listed: options.lists.counts,
		tests_per_second: toThreeDigits(own.tests),
		squarings_per_second: toThreeDigits(own.squarings),
		network_tests_per_second: toThreeDigits(own.tests + others.tests),
		network_squarings_per_second: toThreeDigits(own.squarings + others.squarings),
	};
}

/** A node that searches alone has no leases, and lists no key except its own. */
function soloState({ core, from, key }: SearchReportOptions): Partial<SearchState> {
	const searchedUpTo = Math.max(core.alone?.above ?? core.node.base.primes.largest.exponent, from - 1);
	const standing = [{ key: shortKey(key), pages: 0, records: 0, state: "own" } as const];
	return { mode: "alone", frontier: core.alone?.isDone === true ? null : searchedUpTo + 1, standing };
}

function sharedState(search: SharedSearch, now: number, { from, to }: SearchReportOptions): Partial<SearchState> {
	const { scheduler, journals } = search;
	const { knowledge } = search.evidence;
	const { frontier } = knowledge;

	const ownLease = { key: OWN, blocks: scheduler.own.blocks, until: scheduler.own.until };
	const otherLeases = scheduler.leases.held().sort((a, b) => a.blocks[0]! - b.blocks[0]!);
	const leases = ownLease.blocks.length === 0 ? otherLeases : [ownLease, ...otherLeases];
	const leasedBlocks = leases.flatMap((lease) => lease.blocks);
	const reservations = scheduler.reservations.list(now);
	const held = [...leasedBlocks, ...reservations.map(({ exponent }) => exponent)];
	const shownLeases = leases.slice(0, MAX_LEASES);

	// The strip is the page's bar chart: the search range divided into columns, each with the number of its exponents in each state.
	const highest = Math.max(
		frontier ?? from,
		knowledge.highest ?? from,
		...[...leasedBlocks, reservations.at(-1)?.exponent ?? from].filter((at) => to === null || at <= to),
	);
	const layout = stripBounds({ from, to, frontier, highest });
	const blocksByLease = shownLeases.map((lease) => lease.blocks);
	const strip = stripState(layout, knowledge.states.strip(layout.bounds), blocksByLease);
	return {
		mode: "shared",
		frontier,
		gaps: knowledge.gaps(MAX_GAPS).map((gap) => ({
			from: Math.max(from, gap.start),
			below: gap.end,
			is_held: held.some((exponent) => exponent >= gap.start && exponent < gap.end),
		})),
		settled: {
			factored: sum(strip.factored),
			tested: sum(strip.tested),
			double_checked: sum(strip.double_checked),
			disputed: sum(strip.disputed),
			primes: sum(strip.primes),
		},
		journals: journals.table.all().length,
		records: knowledge.size.records,
		strip,
		leases: shownLeases.map((lease) => ({
			key: shortKey(journals.table.get(lease.key).key),
			cells: lease.blocks.length,
			from: lease.blocks[0]!,
			until: Math.round(lease.until / 1_000),
		})),
		reservations: reservations.slice(0, MAX_RESERVATIONS).map(({ exponent, key, done, lastSeenAt }) => ({
			exponent,
			key: shortKey(journals.table.get(key).key),
			done,
			last_seen: Math.round(lastSeenAt / 1_000),
		})),
		keys_at_work: leases.length,
		cells_leased: new Set(leasedBlocks).size,
		cells_held: ownLease.blocks.length,
		...keyStates(search),
	};
}

/** `keys` counts the other keys that have a journal here, were rejected, or hold a lease. `standing` lists ours and those, up to MAX_KEYS. */
function keyStates(search: SharedSearch): Pick<SearchState, "standing" | "keys"> {
	const { journals, evidence, scheduler } = search;
	const publishers = journals.table.all().map(({ number }) => number);
	const keyNumbers = new Set([OWN, ...publishers, ...evidence.trust.rejectedKeys, ...scheduler.leases.active]);
	const keys = [...keyNumbers].map((number) => ({ number, standing: standingOf(search, number) }));
	keys.sort((a, b) => STANDING_ORDER.indexOf(a.standing) - STANDING_ORDER.indexOf(b.standing) || a.number - b.number);
	const count = (wanted: Standing): number => keys.filter(({ standing }) => standing === wanted).length;
	return {
		standing: keys.slice(0, MAX_KEYS).map(({ number, standing }) => keyState(search, number, standing)),
		keys: { known: count("known"), stranger: count("stranger"), wrong: count("wrong"), forked: count("forked") },
	};
}

function standingOf({ journals, evidence }: SharedSearch, keyNumber: number): Standing {
	if (keyNumber === OWN) return "own";
	if (journals.forks.has(journals.table.get(keyNumber).key)) return "forked";
	if (evidence.trust.isRejected(keyNumber)) return "wrong";
	return evidence.trust.isTrusted(keyNumber) ? "known" : "stranger";
}

function keyState({ journals, evidence }: SharedSearch, keyNumber: number, state: Standing): StandingState {
	const { key, seq } = journals.table.get(keyNumber);
	const fields = { key: shortKey(key), pages: seq, records: evidence.knowledge.table.countOf(keyNumber), state };
	if (state !== "stranger") return fields;
	return { ...fields, confirmed: evidence.trust.confirmed(keyNumber), confirmed_needed: CONFIRMATIONS_FOR_TRUST };
}

function isTrustedPeer({ journals, evidence }: SharedSearch, key: string): boolean {
	const keyNumber = journals.table.find(key)?.number;
	return keyNumber !== undefined && keyNumber !== OWN && evidence.trust.isTrusted(keyNumber);
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
export const toThreeDigits = (value: number): number => Number(value.toPrecision(3));
