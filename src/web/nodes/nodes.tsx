// The view "Nodes and logs": up to four nodes side by side, each with its state, its buttons and its log. With more
// nodes, a table chooses among them.
import { useEffect } from "preact/hooks";
import { useRedraw, useWindowEvents } from "../common/ui.tsx";
import { LogView } from "../model/log-view.ts";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { ForeignCard, NodeCard } from "./cards.tsx";
import { LogFilter, SelectedRow } from "./log-tools.tsx";
import { NodeTable } from "./node-table.tsx";

const MAX_CARDS = 4;

/**
 * The filter and selection of the logs. They are kept outside the component, so that they survive a switch to another
 * view.
 */
const view = new LogView();
/** The nodes that the user has chosen, the oldest choice first; null until the user chooses. */
let choice: readonly NodeRecord[] | null = null;

function allNodes(): NodeRecord[] {
	const watched = network.nodes.toSorted((a, b) => (a.id ?? Infinity) - (b.id ?? Infinity));
	return [...watched, ...network.foreignNodes.map(({ record }) => record)];
}

function chosenNodes(): NodeRecord[] {
	const all = allNodes();
	return choice === null || all.length <= MAX_CARDS
		? all.slice(0, MAX_CARDS)
		: choice.filter((node) => all.includes(node));
}

/**
 * Shows this node's card in the "Nodes and logs" view. If the view is full, it replaces the card that was chosen first.
 */
export function showCard(node: NodeRecord): void {
	const chosen = chosenNodes();
	if (!chosen.includes(node)) choice = [...chosen, node].slice(-MAX_CARDS);
}

/** If the server is lost meanwhile, the logs do without the rules. The header reports the loss. */
async function loadRuleCheck(): Promise<void> {
	const module = await import("../model/rule-check.ts").catch(() => null);
	if (module === null) return;

	view.checkCalls ??= (lines) => module.checkCalls(lines, network.cluster?.assignment?.report?.finished);
}

export function Nodes() {
	const redraw = useRedraw();
	const [all, chosen] = [allNodes(), chosenNodes()];
	view.update(all);
	useWindowEvents(["keydown"], ({ key }) => {
		if (key !== "Escape") return;
		view.resume();
		redraw();
	});

	const isAssignment = network.cluster?.assignment != null;
	useEffect(() => {
		if (isAssignment && !network.isServerLost) void loadRuleCheck().then(redraw);
	}, [isAssignment, network.isServerLost]);

	const toggle = (node: NodeRecord): void => {
		if (chosen.includes(node)) choice = chosen.filter((other) => other !== node);
		else showCard(node);
		redraw();
	};

	const logProps = { view, redraw };
	const drawCard = (node: NodeRecord) => {
		const foreign = network.foreignNodes.find(({ record }) => record === node);
		if (foreign === undefined) return <NodeCard key={node.index} node={node} {...logProps} />;
		return <ForeignCard key={`foreign ${node.id}`} foreign={foreign} {...logProps} />;
	};

	return (
		<section class="nodes" aria-labelledby="nodes-title">
			<h1 id="nodes-title" class="sr-only">
				Nodes and logs
			</h1>
			{all.length > MAX_CARDS && <NodeTable nodes={all} chosen={chosen} onToggle={toggle} />}
			<LogFilter {...logProps} />
			<div class="cards">{all.filter((node) => chosen.includes(node)).map(drawCard)}</div>
			<SelectedRow {...logProps} />
		</section>
	);
}
