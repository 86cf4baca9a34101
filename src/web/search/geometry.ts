// The geometry of the "strip" (strip.tsx), a stacked column chart that shows how much of each part of the search range
// is done. Pure functions.
import { sum } from "../../common/sum.ts";
import type { ShownStrip } from "../../status/reading.ts";
import { formatCompact, formatInt } from "../common/format.ts";

/** Rounds up to 1, 2 or 5 times a power of ten. */
function roundStep(value: number): number {
	const power = 10 ** Math.floor(Math.log10(value));
	return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= value) ?? value;
}

/** The states of an exponent, from the bottom of a column to its top. */
export const STATE_LABELS = {
	double_checked: "double-checked",
	tested: "tested once",
	factored: "factor found",
	open: "open",
	disputed: "disputed",
} as const;
type ExponentState = keyof typeof STATE_LABELS;

/**
 * The minimum height of a bar of disputed exponents, which keeps them visible however small their share of a column is.
 */
const MIN_DISPUTED_HEIGHT = 3;

/**
 * Returns an SVG path for each state, which consists of one rectangle for each column that has exponents in that state.
 */
export function stripPaths(strip: ShownStrip, width: number, height: number): Readonly<Record<ExponentState, string>> {
	const paths: Record<ExponentState, string> = { double_checked: "", tested: "", factored: "", open: "", disputed: "" };
	const states = Object.keys(STATE_LABELS) as ExponentState[];
	const columnCount = strip.bounds.length - 1;
	const columnWidth = width / columnCount;
	let shares: number[] = [];
	for (let column = 0; column < columnCount; column++) {
		// Count this column's exponents in each state. Those that gave a prime are included in "tested".
		const counts = states.map(
			(state) => (strip[state][column] ?? 0) + (state === "tested" ? (strip.primes[column] ?? 0) : 0),
		);
		// A narrow column may contain no prime exponent at all. That is not a gap in the search, so it repeats the previous
		// column.
		if (sum(counts) > 0) shares = counts.map((count) => count / sum(counts));
		let top = height;
		for (const [index, share] of shares.entries()) {
			if (share <= 0) continue;

			const state = states[index]!;
			top -= share * height;

			const barHeight = Math.max(share * height, state === "disputed" ? MIN_DISPUTED_HEIGHT : 0);
			const [x, y, w, h] = [column * columnWidth, Math.max(0, top), columnWidth, barHeight].map((value) =>
				value.toFixed(2),
			);
			paths[state] += `M${x} ${y}h${w}v${h}h-${w}z`;
		}
	}

	return paths;
}

/** Returns the x coordinate of an exponent; null if it is outside the strip. */
export function stripPosition({ bounds }: ShownStrip, exponent: number, width: number): number | null {
	const column = bounds.findIndex((bound) => bound > exponent) - 1;
	if (column < 0) return null;
	const fraction = (exponent - bounds[column]!) / (bounds[column + 1]! - bounds[column]!);
	return ((column + fraction) * width) / (bounds.length - 1);
}

/**
 * The spacing of the axis labels under the range chart. Labels written in full, such as 160,000,100, need more room.
 */
const LABEL_DISTANCE = { short: 80, long: 112 } as const;

/** Chooses the labels under the strip, each with enough digits to differ from its neighbours. */
export function stripLabels(strip: ShownStrip, width: number): { readonly x: number; readonly text: string }[] {
	const { bounds, scale } = strip;
	const [from, end] = [bounds[0]!, bounds.at(-1)!];
	const columnCount = bounds.length - 1;
	const countFor = (distance: number): number => Math.max(1, Math.floor(width / distance));
	if (scale === "log") {
		const steps = Math.min(columnCount, countFor(LABEL_DISTANCE.short));
		const columns = Array.from({ length: steps + 1 }, (_, step) => Math.round((step * columnCount) / steps));
		return columns.map((column) => ({ x: (column * width) / columnCount, text: formatCompact(bounds[column]!) }));
	}

	const stepFor = (distance: number): number => roundStep(Math.max(1, (end - from) / countFor(distance)));
	const isInMillions = end > 1e6 && stepFor(LABEL_DISTANCE.short) >= 1e4;
	const step = stepFor(isInMillions || end <= 1e6 ? LABEL_DISTANCE.short : LABEL_DISTANCE.long);
	const labels: { x: number; text: string }[] = [];
	for (let at = Math.ceil(from / step) * step; at <= end; at += step) {
		labels.push({ x: stripPosition(strip, at, width) ?? width, text: isInMillions ? `${at / 1e6}M` : formatInt(at) });
	}

	return labels;
}
