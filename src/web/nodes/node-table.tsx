// The table of all nodes in the "Nodes and logs" view. It appears when there are too many nodes to show a card for
// each, and lets the user choose which cards to show.
import { nodeColour } from "../common/format.ts";
import { Mersenne, TableHead } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { finderOf } from "./node-state.tsx";
import { countPeers } from "./peer-list.tsx";

/**
 * The minimum width of the node table. A wide window splits it into several tables side by side, to leave more height
 * for the logs.
 */
const MIN_PART_WIDTH_REM = 29;

interface NodeTableProps {
	readonly nodes: readonly NodeRecord[];
	readonly chosen: readonly NodeRecord[];
	readonly onToggle: (node: NodeRecord) => void;
}

export function NodeTable({ nodes, chosen, onToggle }: NodeTableProps) {
	const remPx = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
	const partCount = Math.min(3, Math.max(1, Math.floor(innerWidth / remPx / MIN_PART_WIDTH_REM)));
	const parts = Map.groupBy(nodes, (_, index) => Math.floor(index / Math.ceil(nodes.length / partCount)));
	const drawRow = (node: NodeRecord) => (
		<tr key={node.id ?? node.url} data-row={node.id} onClick={() => onToggle(node)}>
			<th scope="row" style={{ color: nodeColour(node.index) }}>
				<input type="checkbox" checked={chosen.includes(node)} aria-label={`Show the card of ${node.name}`} />
				{node.name}
				{network.conditionOf(node) === "paused" && <span class="soft"> paused</span>}
			</th>
			<StateCells node={node} />
		</tr>
	);
	return (
		<div class="node-table">
			{[...parts.values()].map((part) => (
				<table>
					<TableHead names={["Node (choose up to 4)", "Largest", "Found by", "Peers"]} />
					<tbody>{part.map(drawRow)}</tbody>
				</table>
			))}
		</div>
	);
}

function StateCells({ node }: { readonly node: NodeRecord }) {
	const condition = node.index === -1 ? "does not report to this dashboard" : network.conditionOf(node);
	if (node.index === -1 || !network.isAwake(node)) {
		return (
			<td colSpan={3} class={condition === "stopped" ? "bad" : "soft"}>
				{condition}
			</td>
		);
	}
	const state = node.state!;
	return (
		<>
			<td>
				<Mersenne exponent={state.biggest_prime} />
			</td>
			<td>{finderOf(state)}</td>
			<td>{countPeers(state)}</td>
		</>
	);
}
