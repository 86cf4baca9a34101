// The gossip view. It replays how one message spread through the network: the announcement of a prime, or a rumour (a test broadcast).
//
// Rumours are a game. The view starts one as soon as all nodes are connected, and the user tries to stop it by cutting links. After each cut the view starts
// another rumour at the same node, and the captions compare the two. This file holds the controls; broadcast.ts reconstructs the spread, ring.tsx and
// space-time.tsx draw it, and captions.tsx describes it.
import type { ComponentChildren } from "preact";
import { useEffect, useRef, useState } from "preact/hooks";
import { findKey, RUMOUR } from "../../http/finds.ts";
import { hasNumbers } from "../../http/schema.ts";
import { formatDate } from "../common/format.ts";
import { Mersenne, useRedraw } from "../common/ui.tsx";
import { type SendCommand, useCommands } from "../model/commands.ts";
import { network, type ShownLink } from "../model/network.ts";
import { type Broadcast, type BroadcastProps, broadcastOf, type ShownNode } from "./broadcast.ts";
import { captionOf, Explanation, peerNotice } from "./captions.tsx";
import { reachableNodes } from "./reachability.ts";
import { type Replay, useReplay } from "./replay.ts";
import { type NodeAction, Ring } from "./ring.tsx";
import { type Cause, CLICK, findBridge, findFallback, useNewLinks, useRumourContext } from "./rumour-context.ts";
import { SpaceTimeDiagram } from "./space-time.tsx";

/** The wait between a cut and the next rumour, so that the cut has reached every node. */
const CUT_DELAY_MS = 150;

/** Children replace the controls for a real cluster. */
export function Gossip({ children }: { readonly children?: ComponentChildren }) {
	const [isStopMode, setStopMode] = useState(false);
	const redraw = useRedraw();
	const { send, error, setError } = useCommands();
	const { cluster, finds, links } = network;
	const latestRumour = network.rumours.at(-1);
	const find = finds.find((prime) => findKey(prime) === network.replayedKey) ?? latestRumour;
	const broadcast = find === undefined ? null : broadcastOf(find, network, Date.now() / 1_000);
	const replay = useReplay(broadcast);
	const hasEnded = broadcast?.isComplete === true && replay.position >= 1;
	const nodes = describeNodes(broadcast);
	const running = nodes.filter(({ absence }) => absence === "");
	const isConnected = !nodes.some(({ absence }) => absence === "starting") && areConnected(running, links);
	/** Why this page started each of its rumours, by findKey(). */
	const causes = useRef(new Map<string, Cause>()).current;
	const context = useRumourContext(broadcast, causes, links, isConnected);
	const newLinks = useNewLinks(links, isConnected);

	const select = (key: string | null): void => {
		network.replayedKey = key;
		redraw();
	};
	const startRumour = async (node: number, cause: Cause): Promise<void> => {
		network.starter = node;
		select(null);
		const response = await send(`${node}/rumour`);
		if (!hasNumbers(response, "msg_originator", "msg_id")) return;
		causes.set(findKey({ exponent: RUMOUR, finder: response.msg_originator, msg_id: response.msg_id }), cause);
		redraw();
	};
	/** Starts a rumour at the same node as the last one, so that the two can be compared. */
	const repeatRumour = (cause: Cause): void => {
		const node = running.find(({ id }) => id === (network.starter ?? latestRumour?.finder)) ?? running[0];
		if (node !== undefined) void startRumour(node.id, cause);
	};
	// The view starts a rumour without being asked in two cases: at the beginning, and when nodes that were cut off have reconnected.
	useWhenTrue(cluster !== null && find === undefined && isConnected, () => repeatRumour(CLICK));
	const bridge = hasEnded && broadcast.isRumour ? findBridge(newLinks, context, broadcast) : undefined;
	useWhenTrue(bridge !== undefined, () => repeatRumour({ kind: "new link", link: bridge! }));

	const actionOf = ({ id, name, absence }: ShownNode): NodeAction => {
		const command = (label: string, path: string): NodeAction => ({ label, run: () => void send(path) });
		if (network.foreignNodes.some((foreign) => foreign.id === id))
			return { label: "not controlled by this page", run: () => setError(`${name} is someone else's node: this page cannot control it.`) };
		if (absence === "stopped") return command("start it again", `cluster/start/${id}`);
		if (absence === "asleep") return command("wake it up", `${id}/wake_up`);
		if (isStopMode) return cluster === null ? command("put it to sleep", `${id}/sleep`) : command("stop it", `cluster/kill/${id}`);
		const run = () => (absence === "starting" ? setError("This node has not joined yet.") : void startRumour(id, CLICK));
		return { label: "start a rumour here", run };
	};
	const toggleLink = async (link: ShownLink): Promise<void> => {
		const { a, b, isCut } = link;
		network.hasUserCut ||= !isCut;
		const response = await send(`cluster/${isCut ? "mend" : "cut"}/${a}/${b}`);
		if (response !== null) setTimeout(() => repeatRumour({ kind: isCut ? "restored link" : "cut", link }), CUT_DELAY_MS);
	};

	const props: BroadcastProps = { broadcast, position: replay.position, nodes, fallback: findFallback(broadcast, context) };
	const { headline, ...explanation } = captionOf({ ...props, context });
	return (
		<section class={`gossip ${broadcast?.isRumour === false ? "prime" : "rumour"}`} aria-labelledby="headline">
			<p class="intro">
				{nodes.length > 1 ? `${nodes.length} computers` : "Computers"} search together for Mersenne primes, the largest known primes. No
				server is in charge: a node that finds one tells a few neighbours, and they tell theirs. This is called <dfn>gossip</dfn>.
			</p>
			<div class="summary-bar">
				<h1 id="headline">{headline}</h1>
				<p class={`caption${props.fallback !== null && hasEnded ? " fallback" : ""}`}>
					<Explanation {...explanation} />
				</p>
				<p class="sr-only" role="status">
					{hasEnded && [headline, ": ", <Explanation {...explanation} />]}
				</p>
			</div>
			<div class="stage">
				<Ring {...props} links={links} actionOf={actionOf} onLinkClick={cluster === null ? null : (link) => void toggleLink(link)} />
				<SpaceTimeDiagram {...props} />
			</div>
			<div class="player wrap soft">
				<ReplayControls replay={replay} isDisabled={broadcast === null} />
				{cluster !== null && broadcast?.isRumour === true && (
					<p class="score">
						Links: <b>{cluster.cut.length}</b> cut <b>{newLinks.length}</b> new
					</p>
				)}
				<span class="gap" />
				<PrimeControls broadcast={broadcast} running={running} onSelect={select} />
			</div>
			<div class="tools wrap soft">{children ?? <ClusterControls isStopMode={isStopMode} setStopMode={setStopMode} send={send} />}</div>
			<p class="aside small" role="status">
				{error ?? peerNotice()}
			</p>
		</section>
	);
}

function ReplayControls({ replay, isDisabled }: { readonly replay: Replay; readonly isDisabled: boolean }) {
	const button = (text: string, onClick: () => void, label?: string) => (
		<button disabled={isDisabled} onClick={onClick} aria-label={label}>
			{text}
		</button>
	);
	return (
		<>
			{button("Replay", replay.restart)}
			<input
				type="range"
				class="time"
				aria-label="Time"
				max="1000"
				disabled={isDisabled}
				value={Math.round(1_000 * replay.position)}
				onInput={({ currentTarget }) => replay.moveTo(Number(currentTarget.value) / 1_000)}
			/>
			{button("\u2190", replay.stepBack, "Back to the previous node that received it")}
			{button("\u2192", replay.stepForward, "On to the next node that receives it")}
		</>
	);
}

interface PrimeControlsProps {
	readonly broadcast: Broadcast | null;
	readonly running: readonly ShownNode[];
	/** Called with the key of the prime to replay, or with null to return to the latest rumour. */
	readonly onSelect: (key: string | null) => void;
}

/** While a rumour is shown, a button that switches to a recent prime. While a prime is shown, buttons to browse the others. */
function PrimeControls({ broadcast, running, onSelect }: PrimeControlsProps) {
	const { finds } = network;
	if (broadcast === null || broadcast.isRumour) {
		// Prefers a prime that all running nodes have confirmed.
		const prime = finds.findLast(({ agreed }) => running.every(({ id }) => id in agreed)) ?? finds.at(-1);
		if (prime === undefined) return null;
		return (
			<button onClick={() => onSelect(findKey(prime))}>
				How <Mersenne exponent={prime.exponent} /> spread
			</button>
		);
	}
	const index = finds.indexOf(broadcast.find);
	const older = finds[index - 1];
	const newer = finds[index + 1];
	return (
		<>
			<span>{`found ${formatDate(broadcast.find.found)}`}</span>
			<button disabled={older === undefined} onClick={() => onSelect(findKey(older!))}>
				Older
			</button>
			{newer !== undefined && <button onClick={() => onSelect(findKey(newer))}>Newer</button>}
			<button onClick={() => onSelect(null)}>Back to rumours</button>
		</>
	);
}

interface ClusterControlsProps {
	/** Whether a click on a node stops it, instead of starting a rumour there. */
	readonly isStopMode: boolean;
	readonly setStopMode: (isStopMode: boolean) => void;
	readonly send: SendCommand;
}

function ClusterControls({ isStopMode, setStopMode, send }: ClusterControlsProps) {
	const { cluster } = network;
	const modeButton = (mode: boolean, text: string) => (
		<button aria-pressed={mode === isStopMode} onClick={() => setStopMode(mode)}>
			{text}
		</button>
	);
	return (
		<>
			<div class="wrap" role="group" aria-label="Clicking a node">
				<span>Clicking a node</span>
				{modeButton(false, "starts a rumour")}
				{modeButton(true, cluster === null ? "puts it to sleep" : "stops it")}
			</div>
			{cluster !== null && (
				<>
					<div class="wrap" role="group" aria-label="Message delivery">
						<button aria-pressed={cluster.is_paused} onClick={() => void send(`cluster/${cluster.is_paused ? "resume" : "pause"}`)}>
							{cluster.is_paused ? "Resume" : "Hold all messages"}
						</button>
						{cluster.is_paused && <button onClick={() => void send("cluster/step")}>Deliver held messages</button>}
					</div>
					<button onClick={() => void send("cluster/add")}>Add a node</button>
				</>
			)}
		</>
	);
}

/** Lists all nodes, always in the same order, with their part in this broadcast. */
function describeNodes(broadcast: Broadcast | null): ShownNode[] {
	const { agreed = {}, exponent = 0, found: sentAt = Infinity } = broadcast?.find ?? {};
	const watched = network.nodes.map((node): ShownNode => {
		const { state, name, index } = node;
		// A node that has not reported its id yet gets a negative one.
		const id = node.id ?? -1 - index;
		// It confirmed this prime, but its largest prime is smaller now.
		const wasReset = id in agreed && state !== null && state.biggest_prime < exponent;
		let absence: string = network.conditionOf(node);
		if (absence === "unknown") absence = "starting";
		if (absence === "awake") absence = wasReset ? "reset since" : "";
		return { id, name, absence, hasConfirmed: id in agreed && !wasReset, wasPresent: (state?.started ?? 0) <= sentAt };
	});
	const foreign = network.foreignNodes.map(({ id, linked, joinedAt }): ShownNode => {
		const absence = linked.length === 0 ? "gone" : "";
		return { id, name: network.nameOf(id), absence, hasConfirmed: null, wasPresent: joinedAt <= sentAt };
	});
	return [...watched, ...foreign];
}

/** Whether there are at least two nodes, and all are connected, directly or through others. */
function areConnected(nodes: readonly ShownNode[], links: readonly ShownLink[]): boolean {
	if (nodes.length < 2) return false;
	const reached = reachableNodes(links, nodes[0]!.id);
	return nodes.every(({ id }) => reached.has(id));
}

/** Runs the effect each time the condition becomes true. */
function useWhenTrue(condition: boolean, effect: () => void): void {
	useEffect(() => {
		if (condition) effect();
	}, [condition]);
}
