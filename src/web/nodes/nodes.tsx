// The view "Nodes and logs": a table of all nodes, and a card with the details of the selected one:
// its state, its buttons and its message log. A "foreign" node does not report to this dashboard (a
// student's program, for example), so its card shows what the other nodes report about it.
import type { ComponentChild, ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import { sum } from "../../common/sum.ts";
import { formatClock, formatDate, formatInt, nodeColour, secondsUntil, timeSince } from "../common/format.ts";
import { Mersenne, TableHead, useRedraw } from "../common/ui.tsx";
import { type ForeignNode, network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { describeViolation, Log } from "./log.tsx";
import { NodeButtons } from "./node-buttons.tsx";
import { MoreFields, StateSummary } from "./node-state.tsx";

export function Nodes() {
	const redraw = useRedraw();
	const { selectedId, nodes, foreignNodes } = network;
	const columns = useRef<HTMLDivElement>(null);
	// Leaving the view clears the selection.
	useEffect(() => () => void (network.selectedId = null), []);
	// On a phone the card is below the table.
	useEffect(() => {
		if (selectedId !== null) columns.current?.querySelector(".card")?.scrollIntoView({ block: "nearest" });
	}, [selectedId]);
	const selectedForeign = foreignNodes.find(({ id }) => id === selectedId);
	const selectedNode = nodes.find(({ id }) => id === selectedId) ?? nodes[0];
	const row = (id: number | null, name: string, index: number, cells: readonly ComponentChild[]) => {
		const isSelected = id === (selectedForeign ?? selectedNode)?.id;
		const select = (): void => {
			network.selectedId = id;
			redraw();
		};
		return (
			<tr key={id ?? name} class={isSelected ? "selected" : ""} data-row={id} onClick={select}>
				<th scope="row">
					<button class="plain" aria-pressed={isSelected} style={{ color: nodeColour(index) }}>
						{name}
					</button>
				</th>
				{cells.map((cell) => (
					<td>{cell}</td>
				))}
			</tr>
		);
	};
	return (
		<section class="nodes" aria-labelledby="nodes-title">
			<h1 id="nodes-title">Nodes and logs</h1>
			<div class="columns" ref={columns}>
				<table>
					<TableHead names={["Node", "State", "Largest", "Peers"]} />
					<tbody>
						{nodes.map((node) => {
							const { state, name, id, index } = node;
							const largest = state && <Mersenne exponent={state.biggest_prime} />;
							return row(id, name, index, [describeCondition(node), largest, state?.peers.size]);
						})}
						{foreignNodes.map(({ id, linked }) =>
							row(id, network.nameOf(id), -1, [linked.length > 0 ? "alive, foreign" : "gone", "", linked.length]),
						)}
					</tbody>
				</table>
				{selectedForeign && <ForeignCard key={`foreign ${selectedId}`} foreign={selectedForeign} />}
				{!selectedForeign && selectedNode && <NodeCard key={selectedNode.index} node={selectedNode} />}
			</div>
		</section>
	);
}

/**
 * The last lines that the node's process wrote to stderr before it exited; "" if the cluster
 * reports nothing.
 */
function lastOutputOf(node: NodeRecord): string {
	return network.processOf(node)?.last_words.trim() ?? "";
}

function describeCondition(node: NodeRecord): string {
	const lastLine = lastOutputOf(node).split("\n").at(-1);
	if (lastLine) return `exited: ${lastLine.slice(0, 80)}`;
	const condition = network.conditionOf(node).replace("unknown", "no contact yet");
	const resetAt = node.state?.reset ?? null;
	return resetAt === null ? condition : `${condition}, reset ${formatDate(resetAt)}`;
}

interface CardProps {
	readonly id: string;
	readonly title: string;
	readonly subtitle: string;
	readonly colour?: string;
	readonly status: string;
	readonly isStopped?: boolean;
	readonly children: ComponentChildren;
}

function Card({ id, title, subtitle, colour, status, isStopped, children }: CardProps) {
	return (
		<article id={id} class={isStopped ? "card stopped" : "card"} aria-labelledby={`${id}-title`}>
			<header>
				<h2 id={`${id}-title`} title={title} style={{ color: colour }}>
					{title}
				</h2>
				<span class="soft">{subtitle}</span>
				<span class="condition soft">{status}</span>
			</header>
			{children}
		</article>
	);
}

function NodeCard({ node }: { readonly node: NodeRecord }) {
	const { index, id, name, state } = node;
	const isStopped = network.conditionOf(node) === "stopped";
	const lastOutput = lastOutputOf(node);
	const subtitle = id === null || String(id) === name ? "" : String(id);
	return (
		<Card
			id={`node-${index}`}
			title={name}
			colour={nodeColour(index)}
			status={describeCondition(node)}
			{...{ subtitle, isStopped }}
		>
			<p class="absence small" role="status">
				{(isStopped || network.conditionOf(node) === "starting") && explainAbsence(node)}
			</p>
			{lastOutput !== "" && (
				<pre class="last-output" aria-label={`Last output from ${name}`}>
					{lastOutput}
				</pre>
			)}
			{state !== null && <StateSummary node={node} state={state} />}
			<NodeButtons node={node} />
			<Log node={node} />
			{state !== null && <MoreFields state={state} />}
		</Card>
	);
}

/** Explains why a node does not respond, and what will happen next. */
function explainAbsence(node: NodeRecord): string {
	const { reason } = node;
	const process = network.processOf(node);
	// The internal address of the node is of no use to the reader.
	if (process === undefined) {
		return `Not responding${reason === "" ? "" : `: ${reason.replaceAll(/ ?\b127\.0\.0\.1:\d+/g, "")}`}.`;
	}
	// node.pid is the process that responded last.
	if (process.pid !== null) return process.pid === node.pid ? `Hanging: ${reason}.` : "Starting.";
	if (process.ended_at === null) return "Not started yet.";
	if (process.starts_at === null) return "Stopped. It will not be restarted automatically.";
	return `Exited. It will be restarted in ${secondsUntil(process.starts_at)} s.`;
}

function ForeignCard({ foreign }: { readonly foreign: ForeignNode }) {
	const { id, record, linked, lastSeen, evictedBy, received, sent, found, violations } = foreign;
	const links = network.namesOf(linked, 9) || "nobody";
	const facts: Readonly<Record<string, ComponentChild>> = {
		"Last message": lastSeen === 0 ? "none yet" : `${timeSince(lastSeen)} ago`,
		"Connected to": evictedBy.length === 0 ? links : `${links}; evicted by ${network.namesOf(evictedBy, 9)}`,
		Messages: `${formatInt(received)} from it, ${formatInt(sent)} to it`,
		Found:
			found.length === 0
				? "nothing yet"
				: found.map((exponent, index) => [index > 0 && ", ", <Mersenne exponent={exponent} />]),
		Violations: violations.length === 0 ? "none" : formatInt(sum(violations.map(({ count }) => count))),
	};
	return (
		<Card
			id={`foreign-${id}`}
			title={String(id)}
			subtitle="as reported by other nodes"
			status={linked.length > 0 ? "alive" : "gone"}
		>
			<dl class="facts">{Object.entries(facts).map(([name, fact]) => [<dt>{name}</dt>, <dd>{fact}</dd>])}</dl>
			{violations.length > 0 && (
				<ul
					class="violations"
					aria-label={`Protocol violations by ${id}`}
					tabIndex={violations.length > 3 ? 0 : undefined}
				>
					{violations.map(({ error, count, last, reportedBy }) => (
						<li key={error} title={`${error}; reported by ${network.namesOf(reportedBy, 9)}`}>
							{describeViolation(error)}{" "}
							<span class="soft">{`${count === 1 ? "" : `${formatInt(count)} times, last `}at ${formatClock(last)}`}</span>
						</li>
					))}
				</ul>
			)}
			<Log node={record} />
		</Card>
	);
}
