// The two charts at the bottom of the view "Search": when primes were found, and the speed of each node over time. All
// times are Unix seconds.
import type { ComponentChild } from "preact";
import { sum } from "../../common/sum.ts";
import { formatCompact, formatDate, formatInt, nodeColour, nowSeconds, plural } from "../common/format.ts";
import { useDrawingSize } from "../common/ui.tsx";
import { UNKNOWN_TIME } from "../../status/merge-finds.ts";
import { network } from "../model/network.ts";
import { roundStep, timeAxis } from "./geometry.ts";

/** The chart's dimensions in SVG units. `baseline` is the y coordinate of the time axis. */
const CHART = { height: 170, marginLeft: 46, marginRight: 30, baseline: 146 } as const;
const EXPONENT_LABEL_WIDTH = 58;

/** Converts a time to an x coordinate. */
type TimeScale = (at: number) => number;

interface TimeChartProps {
	readonly caption: ComponentChild;
	readonly ariaLabel: string;
	/** The time of the earliest data, if there is any. The chart ends at the present. */
	readonly start: number | undefined;
	readonly drawData: (x: TimeScale) => ComponentChild;
}

/** The frame of both charts: the caption and the time axis. */
function TimeChart({ caption, ariaLabel, start, drawData }: TimeChartProps) {
	const { box, width, svgSize } = useDrawingSize();
	const plotWidth = width - CHART.marginLeft - CHART.marginRight;
	const { from, to, ticks } = timeAxis(start ?? nowSeconds(), nowSeconds(), plotWidth);
	const x: TimeScale = (at) => CHART.marginLeft + (plotWidth * (at - from)) / (to - from);
	const axis = ticks.map(({ at, text }) => (
		<g key={at} class="tick">
			<path d={`M${x(at)} 0V${CHART.baseline}`} />
			<text x={x(at)} y={CHART.baseline + 16} text-anchor="middle">
				{text}
			</text>
		</g>
	));
	return (
		<figure>
			<figcaption>{caption}</figcaption>
			<div ref={box}>
				<svg {...svgSize(CHART.height)} role="img" aria-label={`${ariaLabel} since ${formatDate(from)}`}>
					{width > 0 && [axis, drawData(x)]}
				</svg>
			</div>
		</figure>
	);
}

/** A chart with a dot for each of the latest primes, in one row for each finder. */
export function PrimesChart() {
	const { nodes } = network;
	const finds = network.finds.filter(({ found }) => found !== UNKNOWN_TIME);
	const finders = [...new Set(finds.map(({ finder }) => finder))].toSorted((a, b) => a - b);
	const drawData = (x: TimeScale) =>
		finds.map(({ exponent, found, finder }) => {
			const y = 12 + ((CHART.baseline - 18) * (finders.indexOf(finder) + 0.5)) / finders.length;
			// The label is omitted if it would cover the previous dot in this row.
			const previous = finds.findLast((other) => other.finder === finder && other.found < found);
			const hasLabel = x(found) - (previous === undefined ? 0 : x(previous.found)) > EXPONENT_LABEL_WIDTH;
			return (
				<g key={exponent}>
					<circle cx={x(found)} cy={y} r="5" fill={nodeColour(nodes.findIndex(({ id }) => id === finder))}>
						<title>{`2^${formatInt(exponent)} \u2212 1, ${network.nameOf(finder)}, ${formatDate(found)}`}</title>
					</circle>
					<text x={x(found) - 9} y={y + 4} text-anchor="end">
						{hasLabel && formatInt(exponent)}
					</text>
				</g>
			);
		});
	return (
		<TimeChart
			caption="Primes found"
			ariaLabel={plural(finds.length, "prime")}
			start={finds[0]?.found}
			drawData={drawData}
		/>
	);
}

/**
 * A chart of speed over time, with a line for each node and, if there are several, one for their total. The server's
 * samples go back to before the dashboard was opened.
 */
export function SpeedChart() {
	const { speeds, nodes } = network;
	const totals = speeds.map(({ squarings }) => sum(squarings));
	const speedsOf = (nodeIndex: number) => speeds.map(({ squarings }) => squarings[nodeIndex]);
	const max = Math.max(1, ...totals);
	const step = roundStep(max / 3);
	const stepCount = Math.ceil(max / step);
	const y = (value: number): number => CHART.baseline - ((CHART.baseline - 10) * value) / (stepCount * step);

	const drawData = (x: TimeScale) => {
		/** Builds an SVG path from one value per sample. Missing values leave gaps in the line. */
		const pathOf = (values: readonly (number | null | undefined)[]): string => {
			const segments = values.map((value, index) =>
				value == null
					? ""
					: `${values[index - 1] == null ? "M" : "L"}${x(speeds[index]!.at).toFixed(1)} ${y(value).toFixed(1)}`,
			);
			return segments.join("");
		};
		return (
			<>
				{Array.from({ length: stepCount + 1 }, (_, index) => (
					<text key={index} x={CHART.marginLeft - 8} y={y(index * step) + 4} text-anchor="end">
						{formatCompact(index * step)}
					</text>
				))}
				{nodes.length > 1 && <path class="line total" d={pathOf(totals)} />}
				{nodes.map(({ index }) => (
					<path key={index} class="line" d={pathOf(speedsOf(index))} style={{ stroke: nodeColour(index) }} />
				))}
			</>
		);
	};

	// A sample of 0 may date from before the nodes began to search.
	const latest = totals.at(-1) ?? 0;
	const caption = [
		"Speed ",
		<span class="soft">{`in squarings per second${latest > 0 ? `; ${formatCompact(latest)} in total` : ""}`}</span>,
	];
	return (
		<TimeChart
			caption={caption}
			ariaLabel="Squarings per second for each node"
			start={speeds[0]?.at}
			drawData={drawData}
		/>
	);
}
