// The view "Nodes and logs": a table of all nodes, and a card with the details of the selected one: its state, its buttons and its message log.
// A "foreign" node does not report to this page (a student's program, for example), so its card shows what the other nodes report about it.
import type { ComponentChild, ComponentChildren } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { Standing } from "../../http/contract.ts";
import { longTest, type ShownState } from "../../http/reading.ts";
import { NodeButtons } from "./node-buttons.tsx";
import { useClipboard } from "../common/clipboard.ts";
import { describeViolation, Log } from "./log.tsx";
import { type ForeignNode, network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { Mersenne, TableHead, useRedraw } from "../common/ui.tsx";
import { dayAndTime, duration, formatClock, grouped, nodeColour, nowSeconds, plural, shortened, sum, timeSince } from "../common/format.ts";

const MAX_FIELD_LENGTH = 400;
const SHOWN_KEY_LENGTH = 8;
/** How far a node trusts a key, by the name that its state uses. */
const TRUST_LABELS: Readonly<Record<Standing, string>> = {
	own: "own",
	known: "trusted",
	stranger: "untrusted",
	wrong: "rejected",
	forked: "rejected for a fork",
};
/** A peer is shown as stale once it has been silent for this fraction of the eviction timeout. */
const STALE_THRESHOLD = 0.7;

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
							return row(id, name, index, [
								describeCondition(node),
								state && <Mersenne exponent={state.biggest_prime} />,
								state?.peers.size,
							]);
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

/** What the node's process wrote before it exited; "" if the cluster reports nothing. */
function lastOutputOf(node: NodeRecord): string {
	return network.processOf(node)?.last_words.trim() ?? "";
}

function describeCondition(node: NodeRecord): string {
	const lastLine = lastOutputOf(node).split("\n").at(-1);
	if (lastLine) return `exited: ${lastLine.slice(0, 80)}`;
	const condition = network.conditionOf(node).replace("unknown", "no contact yet");
	const resetAt = node.state?.reset ?? null;
	return resetAt === null ? condition : `${condition}, reset ${dayAndTime(resetAt)}`;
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
		<Card id={`node-${index}`} title={name} colour={nodeColour(index)} status={describeCondition(node)} {...{ subtitle, isStopped }}>
			<p class="absence small" role="status">
				{(isStopped || network.conditionOf(node) === "starting") && explainAbsence(node)}
			</p>
			{lastOutput !== "" && (
				<pre class="last-output" aria-label={`Last output of ${name}`}>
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
	if (process === undefined) return `Not responding${reason === "" ? "" : `: ${reason.replaceAll(/ ?\b127\.0\.0\.1:\d+/g, "")}`}.`;
	// node.pid is the process that responded last.
	if (process.pid !== null) return process.pid === node.pid ? `Hanging: ${reason}.` : "Starting.";
	if (process.starts_at === null) return "Killed. It stays away until it is started.";
	return `Exited. It will be restarted in ${secondsUntil(process.starts_at)} s.`;
}

function secondsUntil(unixSeconds: number): number {
	return Math.max(0, Math.ceil(unixSeconds - nowSeconds()));
}

/** The node's largest prime, its tests, its peers, and the claims that it has not verified. */
function StateSummary({ node, state }: { readonly node: NodeRecord; readonly state: ShownState }) {
	const finder = state.biggest_prime_sender === state.id ? "this node" : network.nameOf(state.biggest_prime_sender);
	const maxTests = Math.max(1, state.search.workers);
	// Short tests change too fast to be read.
	const tests = longTest(state) === undefined ? [] : state.search.testing.slice(0, maxTests);
	const claims = state.unverified.map(({ exponent, originator }) => `${grouped(exponent)} (by ${network.nameOf(originator)})`);
	return (
		<dl class="facts">
			<dt>Largest</dt>
			<dd>
				<Mersenne exponent={state.biggest_prime} />{" "}
				<span class="soft">{`${plural(state.biggest_prime_digits, "digit")}, found by ${finder}`}</span>
			</dd>
			<dt>Tests</dt>
			<dd style={{ minHeight: `${1.5 * maxTests}em` }}>
				{tests.length === 0 && <span class="soft">{idleReason(state)}</span>}
				{tests.map((test) => (
					<div key={`${test.purpose} ${test.exponent}`} class="test wrap">
						<Mersenne exponent={test.exponent} />
						<span class="soft">{`${test.stage}, ${Math.floor(100 * test.done)} %, ${duration(test.to_go)} to go`}</span>
						<progress value={test.done} aria-label={`Test of exponent ${test.exponent}`} />
					</div>
				))}
			</dd>
			<dt>Peers</dt>
			<dd>{peerList(node, state)}</dd>
			{claims.length > 0 && [<dt>Claims</dt>, <dd>not verified here: {claims.join(", ")}</dd>]}
		</dl>
	);
}

/** Lists each peer with the age of its last message, and then the peers that were evicted recently. */
function peerList({ name, evictedPeers }: NodeRecord, { peers, ways: links, stale_after: timeout }: ShownState) {
	const current = [...peers.keys()].toSorted((a, b) => a - b);
	const evicted = evictedPeers.toSorted((a, b) => a - b);
	return (
		<ul class="peers wrap" aria-label={`Peers of ${name}`}>
			{current.length + evicted.length === 0 && <li class="soft">none yet</li>}
			{current.map((peer) => {
				const age = Math.max(0, nowSeconds() - peers.get(peer)!);
				const link = links.get(peer);
				const title = [String(peer), link?.text, link?.key && `key ${link.key}`].filter(Boolean).join(", ");
				return (
					<li key={peer} class={age > STALE_THRESHOLD * timeout ? "stale" : ""} data-peer={peer} title={title}>
						{network.nameOf(peer)} {link?.isFar && link.text} <span class="age">{Math.floor(age)} s</span>
					</li>
				);
			})}
			{evicted.map((peer) => (
				<li key={`gone ${peer}`} class="soft" data-gone={peer}>
					<s>{network.nameOf(peer)}</s> evicted
				</li>
			))}
		</ul>
	);
}

/** Says what a node is doing while it runs no long test. */
export function idleReason({ awake, key, search }: ShownState): string {
	if (!awake) return "asleep";
	// Only other implementations have no key, and they do not report their tests.
	if (key === "") return "not reported";
	if (search.workers === 0) return "not searching";
	if (search.next_look !== null) return `paused for another ${secondsUntil(search.next_look)} s`;
	if (search.above === null) return "nothing left to test";
	return search.isShared ? "short tests" : `small exponents above ${grouped(search.above)}`;
}

/** A collapsed section: the node's key, its trust in other keys, and the fields of its state that are not shown elsewhere. */
function MoreFields({ state }: { readonly state: ShownState }) {
	const { isCopied, copy } = useClipboard();
	const { standing, isShared, tests_done, checks_done, squarings_done, workers } = state.search;
	const fields = [...state.further];
	if (state.started > 0) fields.push(["started", `${formatClock(state.started)}, ${timeSince(state.started)} ago`]);
	fields.push(...Object.entries({ tests_done, squarings_done, workers }));
	const otherKeys = standing.filter((key) => key.state !== "own");
	const checkPercent = tests_done === 0 ? 0 : (100 * checks_done) / tests_done;
	return (
		<details class="small">
			<summary>More fields</summary>
			{state.key !== "" && (
				<p class="own-key">
					key <code title={state.key}>{state.key.slice(0, SHOWN_KEY_LENGTH)}</code>{" "}
					<button onClick={() => copy(state.key)} aria-label={`Copy key of ${state.name}`}>
						{isCopied ? "Copied" : "Copy key"}
					</button>
				</p>
			)}
			{isShared && (
				<ul class="keys" aria-label={`Keys known to ${state.name}`} tabIndex={otherKeys.length > 4 ? 0 : undefined}>
					{otherKeys.map((key) => (
						<li key={key.key} class={key.state}>
							<code>{key.key}</code> {TRUST_LABELS[key.state]}
							{key.state === "stranger" && `, ${key.confirmed} of ${key.confirmed_needed} results confirmed`}
							{key.pages === 1 ? ", 1 batch" : `, ${grouped(key.pages)} batches`}
						</li>
					))}
				</ul>
			)}
			{isShared && <p>{`${checkPercent.toFixed(checkPercent < 10 ? 1 : 0)} % of its tests checked other nodes' results.`}</p>}
			<dl>
				{fields.map(([name, value]) => (
					<div key={name}>
						<dt>{name.slice(0, 60)}</dt>
						<dd>{shortened(typeof value === "string" ? value : JSON.stringify(value), MAX_FIELD_LENGTH)}</dd>
					</div>
				))}
			</dl>
		</details>
	);
}

function ForeignCard({ foreign }: { readonly foreign: ForeignNode }) {
	const { id, record, linked, lastSeen, evictedBy, received, sent, found, violations } = foreign;
	const links = network.namesOf(linked, 9) || "nobody";
	const facts: Readonly<Record<string, ComponentChild>> = {
		"Last message": lastSeen === 0 ? "none yet" : `${timeSince(lastSeen)} ago`,
		"Connected to": evictedBy.length === 0 ? links : `${links}; evicted by ${network.namesOf(evictedBy, 9)}`,
		Messages: `${grouped(received)} from it, ${grouped(sent)} to it`,
		Found: found.length === 0 ? "nothing yet" : found.map((exponent) => <Mersenne key={exponent} exponent={exponent} />),
		Violations: violations.length === 0 ? "none" : grouped(sum(violations.map(({ count }) => count))),
	};
	return (
		<Card id={`foreign-${id}`} title={String(id)} subtitle="as other nodes report it" status={linked.length > 0 ? "alive" : "gone"}>
			<dl class="facts">{Object.entries(facts).map(([name, fact]) => [<dt>{name}</dt>, <dd>{fact}</dd>])}</dl>
			{violations.length > 0 && (
				<ul class="violations" aria-label={`Protocol violations by ${id}`} tabIndex={violations.length > 3 ? 0 : undefined}>
					{violations.map(({ error, count, last, reportedBy }) => (
						<li key={error} title={`${error}; reported by ${network.namesOf(reportedBy, 9)}`}>
							{describeViolation(error)}{" "}
							<span class="soft">{`${count === 1 ? "" : `${grouped(count)} times, last `}at ${formatClock(last)}`}</span>
						</li>
					))}
				</ul>
			)}
			<Log node={record} />
		</Card>
	);
}
