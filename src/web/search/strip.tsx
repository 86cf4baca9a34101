// The "strip" of the view "Search": a stacked column chart of the search range. Each column covers an interval of
// exponents, and shows what fraction of them is open, factored, tested and so on. Dots above it mark primes, and a
// vertical line marks the frontier, the lowest open exponent. The lane below it shows which node works where, according
// to the leases by which nodes reserve exponents.
import type { ShownSearch, ShownState, ShownStrip } from "../../status/reading.ts";
import { formatInt, nodeColour, plural, truncate } from "../common/format.ts";
import { useDrawingSize } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { STATE_LABELS, stripLabels, stripPaths, stripPosition } from "./geometry.ts";

// The strip's vertical layout in SVG units, from top to bottom.
const COLUMN_TOP = 12;
const COLUMN_HEIGHT = 40;
const LANE_TOP = COLUMN_TOP + COLUMN_HEIGHT + 3;
const LANE_HEIGHT = 8;
const AXIS_TOP = LANE_TOP + LANE_HEIGHT;
const AXIS_HEIGHT = 16;
/** A label this close to an edge is aligned with its start or end, so that it is not cut off. */
const EDGE_WIDTH = 36;

/**
 * Draws the progress across the search range as a stacked column chart. `strip` is the chart's data, as the node
 * `reporter` reports it.
 */
export function Strip({ reporter, strip }: { readonly reporter: ShownState; readonly strip: ShownStrip }) {
	const { search } = reporter;
	const { box, width, svgSize } = useDrawingSize();
	const { bounds } = strip;
	const range = `${formatInt(bounds[0]!)} to ${formatInt(bounds.at(-1)! - 1)}`;
	const columnCount = bounds.length - 1;
	const columnWidth = width / columnCount;
	const frontierX = search.frontier === null ? null : stripPosition(strip, search.frontier, width);

	const { nodes, earlierStates } = network;
	const ownNodes = [
		...nodes,
		...earlierStates.map((state, index) => ({ state, name: state.label, index: nodes.length + index })),
	];

	/**
	 * For each lease (a reservation of exponents), the node that holds it; undefined if that node does not report to this
	 * dashboard. A lease identifies its holder by a prefix of its public key.
	 */
	const holders = search.leases.map(({ key }) =>
		ownNodes.find(({ state }) => key !== "" && state?.key.startsWith(key) === true),
	);

	// strip.holders lists the leases in each column, as indexes of search.leases.
	const visibleHolders = [...new Set(strip.holders.flat())].map((lease) => holders[lease]);
	const workingNodes = ownNodes.filter((node) => visibleHolders.includes(node));
	const otherCount = visibleHolders.filter((node) => node === undefined).length;

	const legendItem = (shape: string, colour: string, text: string) => (
		<li>
			<span class={`swatch ${shape}`} style={{ background: colour }} />
			{text}
		</li>
	);

	return (
		<figure class="strip">
			<div ref={box}>
				<svg {...svgSize(AXIS_TOP + AXIS_HEIGHT)} aria-hidden="true">
					{Object.entries(stripPaths(strip, width, COLUMN_HEIGHT)).map(([state, d]) => (
						<path key={state} fill={`var(--${state})`} transform={`translate(0 ${COLUMN_TOP})`} d={d} />
					))}
					{strip.primes.map(
						(count, column) =>
							count > 0 && <circle class="prime-mark" cx={(column + 0.5) * columnWidth} cy="5" r="3" />,
					)}
					{strip.holders.map((leases, column) =>
						leases.map((lease, row) => (
							<rect
								x={column * columnWidth}
								y={LANE_TOP + (row * LANE_HEIGHT) / leases.length}
								width={Math.max(1.5, columnWidth)}
								height={LANE_HEIGHT / leases.length}
								fill={nodeColour(holders[lease]?.index ?? -1)}
							/>
						)),
					)}
					{frontierX !== null && (
						<path class="frontier" d={`M${frontierX.toFixed(1)} ${COLUMN_TOP - 2}V${AXIS_TOP + 1}`} />
					)}
					{stripLabels(strip, width).map(({ x, text }) => (
						<text
							x={x}
							y={AXIS_TOP + AXIS_HEIGHT / 2 + 2}
							text-anchor={x < EDGE_WIDTH ? "start" : x > width - EDGE_WIDTH ? "end" : "middle"}
						>
							{text}
						</text>
					))}
				</svg>
			</div>
			<ul class="legend wrap small" aria-label="Legend">
				{Object.entries(STATE_LABELS).map(([state, label]) => legendItem("", `var(--${state})`, label))}
				{legendItem("dot", "var(--ink)", "prime")}
				{search.frontier !== null && legendItem("bar", "var(--ink)", `lowest open: ${formatInt(search.frontier)}`)}
				{workingNodes.map((node) => legendItem("lane", nodeColour(node.index), `taken by ${truncate(node.name, 24)}`))}
				{otherCount > 0 && legendItem("lane", nodeColour(-1), `taken by ${plural(otherCount, "other")}`)}
			</ul>
			<p class="sr-only">{`Exponents from ${range}: ${describeStrip(search, holders)}`}</p>
		</figure>
	);
}

/** The content of the strip as text, for screen readers. */
function describeStrip(search: ShownSearch, holders: readonly (Pick<NodeRecord, "name"> | undefined)[]): string {
	const leases = search.leases.map(({ key, cells: blocks, from }, index) => {
		const holder = holders[index]?.name ?? `key ${key}`;
		return `${holder} has taken ${plural(blocks, "block")} from ${formatInt(from)}`;
	});
	const frontier = search.frontier === null ? "All are done." : `All below ${formatInt(search.frontier)} are done.`;
	return `${frontier} ${leases.join("; ")}`;
}
