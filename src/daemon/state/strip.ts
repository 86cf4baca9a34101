// The dashboard draws the search range as a strip of up to 120 columns, each of which shows how many of its exponents
// are factored, tested, still open, and so on. This file chooses the bounds of the columns, and builds the field
// `search.strip` of GET /state.
import type { StripState } from "../../status/node-state.ts";
import type { Column } from "../../search/knowledge/exponent-states.ts";

const COLUMNS = 120;
/** The bar chart of a range without an end extends at least 5 % beyond the highest exponent that has been worked on. */
const HEADROOM = 1.05;
/**
 * The bar chart switches to a logarithmic scale when its upper end is more than this many times the lowest unsettled
 * exponent (or LOG_SCALE_START, if higher). On a linear scale, the finished part would be tiny.
 */
const MAX_LINEAR_RATIO = 10;
/** On the logarithmic scale all exponents below this share the first column, since a search soon passes them. */
const LOG_SCALE_START = 1_024;

interface StripRange {
	readonly from: number;
	/** The end of the range, inclusive; null if there is none. */
	readonly to: number | null;
	/** The lowest exponent without a result; null if there is none. */
	readonly frontier: number | null;
	/** The highest exponent that the search has reached, leased or reserved. */
	readonly highest: number;
}

type StripBounds = Pick<StripState, "scale" | "bounds">;

export function stripBounds({ from, to, frontier, highest }: StripRange): StripBounds {
	// Round the chart's upper end, so that the columns do not shift with every new result.
	const openEnd = roundUpToTwoDigits(Math.max(HEADROOM * highest, from + COLUMNS));
	const end = to === null ? openEnd : Math.max(from + 1, to + 1);
	const isLogarithmic = end > MAX_LINEAR_RATIO * Math.max(from, frontier ?? end, LOG_SCALE_START);
	return isLogarithmic
		? { scale: "log", bounds: logarithmicBounds(from, end) }
		: { scale: "linear", bounds: linearBounds(from, end) };
}

/**
 * Builds the data for the dashboard's bar chart of the range. `leases` has an entry for each lease shown: the lowest
 * exponent of each of its blocks.
 */
export function stripState(
	{ scale, bounds }: StripBounds,
	columns: readonly Column[],
	leases: readonly (readonly number[])[],
): StripState {
	const leasesByColumn = columns.map(() => new Set<number>());
	for (const [leaseIndex, blocks] of leases.entries()) {
		for (const block of blocks) leasesByColumn[columnOf(bounds, block)]?.add(leaseIndex);
	}
	return {
		scale,
		bounds,
		open: columns.map(({ open }) => open),
		factored: columns.map(({ factored }) => factored),
		tested: columns.map(({ tested }) => tested),
		double_checked: columns.map(({ doubleChecked }) => doubleChecked),
		disputed: columns.map(({ disputed }) => disputed),
		primes: columns.map(({ primes }) => primes),
		holders: leasesByColumn.map((indices) => [...indices]),
	};
}

/**
 * Returns the index of the chart column in which a block of exponents starts: 0 if it is below the chart, and an
 * invalid index if it is beyond.
 */
function columnOf(bounds: readonly number[], block: number): number {
	const lowerBoundIndex = bounds.findLastIndex((bound) => bound <= block);
	return Math.max(0, lowerBoundIndex);
}

function linearBounds(from: number, end: number): number[] {
	const width = Math.ceil((end - from) / COLUMNS);
	const columns = Math.ceil((end - from) / width);
	return Array.from({ length: columns + 1 }, (_, index) => Math.min(end, from + index * width));
}

function logarithmicBounds(from: number, end: number): number[] {
	const start = Math.max(from, LOG_SCALE_START);
	const columns = start > from ? COLUMNS - 1 : COLUMNS;
	const bounds = Array.from({ length: columns + 1 }, (_, index) =>
		Math.round(start * (end / start) ** (index / columns)),
	);
	return start > from ? [from, ...bounds] : bounds;
}

/** Rounds up to two significant digits: 64,050 becomes 65,000. */
function roundUpToTwoDigits(value: number): number {
	const unit = 10 ** Math.max(0, Math.floor(Math.log10(value)) - 1);
	return Math.ceil(value / unit) * unit;
}
