// The search range as a strip of columns, each with the numbers of its exponents by their result: the field "strip" of GET /state, which the page draws.
import type { StripState } from "../../http/contract.ts";
import type { Column } from "../../search/knowledge/exponent-states.ts";

const COLUMNS = 120;
/** The strip ends this much above the highest exponent of which something is known. */
const ROOM_ABOVE = 1.05;
/** If the highest exponent is more than this many times the frontier, the columns are logarithmic, since equal ones would hide the frontier. */
const LOGARITHMIC_RATIO = 10;
/** On the logarithmic scale one column holds all exponents below this one: a search soon passes them. */
const LOGARITHMIC_FROM = 1_024;
/** Significant digits of the upper bound, so that it grows in steps. */
const DIGITS = 2;

interface StripRange {
	readonly from: number;
	/** Inclusive; null if there is no end. */
	readonly to: number | null;
	/** The lowest exponent without a result. */
	readonly frontier: number | null;
	/** The highest exponent of which something is known. */
	readonly highest: number;
}

/** Bounds of the columns. They change rarely, so that the picture does not move all the time. */
type StripBounds = Pick<StripState, "scale" | "bounds">;

export function stripBounds({ from, to, frontier, highest }: StripRange): StripBounds {
	const top = roundedUp(Math.max(ROOM_ABOVE * highest, from + COLUMNS));
	const end = to === null ? top : Math.max(from + 1, Math.min(top, to + 1));
	const least = Math.max(from, frontier ?? end, LOGARITHMIC_FROM);
	return end > LOGARITHMIC_RATIO * least
		? { scale: "log", bounds: byLogarithm(from, end) }
		: { scale: "linear", bounds: evenly(from, end) };
}

/** leases: for each, the first exponents of its blocks. */
export function stripState({ scale, bounds }: StripBounds, columns: readonly Column[], leases: readonly (readonly number[])[]): StripState {
	const held = columns.map(() => new Set<number>());
	for (const [place, cells] of leases.entries()) for (const block of cells) held[columnOf(bounds, block)]?.add(place);
	return {
		scale,
		bounds,
		open: columns.map(({ open }) => open),
		factored: columns.map(({ factored }) => factored),
		tested: columns.map(({ tested }) => tested),
		double_checked: columns.map(({ doubleChecked }) => doubleChecked),
		disputed: columns.map(({ disputed }) => disputed),
		primes: columns.map(({ primes }) => primes),
		holders: held.map((places) => [...places]),
	};
}

/** A block may begin below the range that it reaches into: it belongs to the first column then. */
function columnOf(bounds: readonly number[], block: number): number {
	const above = bounds.findIndex((bound) => bound > block);
	return above === -1 ? bounds.length : Math.max(0, above - 1);
}

function evenly(from: number, end: number): number[] {
	const width = Math.ceil((end - from) / COLUMNS);
	const columns = Math.ceil((end - from) / width);
	return Array.from({ length: columns + 1 }, (_, index) => Math.min(end, from + index * width));
}

function byLogarithm(from: number, end: number): number[] {
	const low = Math.max(from, LOGARITHMIC_FROM);
	const columns = low > from ? COLUMNS - 1 : COLUMNS;
	const bounds = Array.from({ length: columns + 1 }, (_, index) => Math.round(low * (end / low) ** (index / columns)));
	return low > from ? [from, ...bounds] : bounds;
}

function roundedUp(value: number): number {
	const unit = 10 ** Math.max(0, Math.floor(Math.log10(value)) + 1 - DIGITS);
	return Math.ceil(value / unit) * unit;
}
