// The exercise page's network animation. It plays a Trace (the recording of a simulation) in a loop, and lets the
// student look inside a node by clicking it.
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Mersenne, prefersReducedMotion, useAnimationFrames, useDrawingSize } from "../../common/ui.tsx";
import { drawNetwork, layoutOf } from "./picture.ts";
import { FIRST_ID, type LogEntry, NODE_COUNT, type Trace, viewOfNode } from "../../../teaching/exercise/trace.ts";
import { nameOf } from "../../../teaching/exercise/words.ts";

/** Virtual time passes this many times faster than real time. */
const PLAYBACK_SPEED = 4;
/**
 * The simulation time that is shown as a still picture to users who prefer reduced motion. It is late enough for the
 * student's function to have had a visible effect.
 */
const STILL_TIME_MS = 12_000;
const MAX_LOG_ENTRIES = 60;

const nameOfNode = (node: number): string => nameOf(FIRST_ID + node);
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)}\u00a0s`;

export function Player({ trace, label }: { readonly trace: Trace | null; readonly label: string }) {
	const canvas = useRef<HTMLCanvasElement>(null);
	const [isPlaying, setPlaying] = useState(() => !prefersReducedMotion());
	const [elapsed, setElapsed] = useState(isPlaying ? 0 : STILL_TIME_MS);
	const [selected, setSelected] = useState<number | null>(null);

	// Makes the component render again when its size changes.
	const { box } = useDrawingSize();
	const durationMs = trace?.durationMs ?? 1;
	const time = elapsed % durationMs;
	useAnimationFrames(isPlaying && trace !== null, (ms) => setElapsed((current) => current + ms * PLAYBACK_SPEED));
	useLayoutEffect(() => {
		if (trace !== null) drawNetwork(canvas.current!, trace, time);
	});

	const seek = (event: { currentTarget: HTMLInputElement }): void => {
		setPlaying(false);
		setElapsed(event.currentTarget.valueAsNumber);
	};

	// Selecting a node pauses playback, because its log would otherwise scroll too fast to read.
	const select = (node: number): void => {
		setPlaying(false);
		setSelected(node === selected ? null : node);
	};

	// All nodes together are a single Tab stop, and the arrow keys move between them.
	const onArrowKey = ({ key }: KeyboardEvent): void => {
		const step = { ArrowLeft: -1, ArrowRight: 1 }[key];
		if (step === undefined) return;
		const next = ((selected ?? 0) + step + points.length) % points.length;
		select(next);
		box.current!.querySelectorAll("button")[next]!.focus();
	};

	const { points, radius } = layoutOf(
		trace?.nodeCount ?? 0,
		box.current?.clientWidth ?? 0,
		box.current?.clientHeight ?? 0,
	);
	return (
		<>
			<div ref={box} class="nodes" onKeyDown={onArrowKey}>
				<canvas ref={canvas} role="img" aria-label={label} />
				{points.map(({ x, y }, node) => (
					<button
						key={node}
						class="plain"
						style={{ left: `${x}px`, top: `${y}px`, width: `${2 * radius + 4}px`, height: `${2 * radius + 4}px` }}
						aria-label={`Look inside ${nameOfNode(node)}`}
						aria-pressed={node === selected}
						tabIndex={node === (selected ?? 0) ? 0 : -1}
						onClick={() => select(node)}
					/>
				))}
			</div>
			<div class="playback">
				<button onClick={() => setPlaying(!isPlaying)}>{isPlaying ? "Pause" : "Play"}</button>
				<input type="range" max={durationMs - 1} step="50" value={time} aria-label="Time" onInput={seek} />
				<span class="small">{seconds(time)}</span>
			</div>
			{trace === null || selected === null ? (
				<p class="small">
					Click a node to look inside. Each shows the exponent of its largest prime 2ᵖ − 1, in the finder's colour.
					{trace !== null && trace.outages.length > 0 && " Faded nodes are offline."}
				</p>
			) : (
				<NodeDetails trace={trace} node={selected} time={time} onClose={() => setSelected(null)} />
			)}
		</>
	);
}

interface NodeDetailsProps {
	readonly trace: Trace;
	readonly node: number;
	readonly time: number;
	readonly onClose: () => void;
}

function NodeDetails({ trace, node, time, onClose }: NodeDetailsProps) {
	const { peers, largest, log } = viewOfNode(trace, node, time);
	// Show how long each peer has been silent only in the exercise. The challenge, recognized by its larger network,
	// never evicts peers.
	const evicts = trace.nodeCount === NODE_COUNT;
	const peerTexts = peers.map(({ peer, silentMs }) => nameOfNode(peer) + (evicts ? ` ${seconds(silentMs)}` : ""));
	const element = useRef<HTMLElement>(null);
	useLayoutEffect(() => {
		element.current!.scrollIntoView({ block: "nearest" });
	}, [node]);

	return (
		<section ref={element} class="inside" aria-label={`Inside ${nameOfNode(node)}`}>
			<button onClick={onClose}>Close</button>
			<h2>{`${nameOfNode(node)} at ${seconds(time)}`}</h2>
			<p>
				<b>Largest prime:</b> <Mersenne exponent={largest.exponent} />
				{largest.exponent === 2 ? ", the initial value" : `, found by ${nameOfNode(largest.finder)}`}
			</p>
			<p>
				<b>{evicts ? "Peers, and how long they have been silent:" : "Peers:"}</b> {peerTexts.join(", ") || "none"}
			</p>
			<ol aria-label="Messages, newest first" tabIndex={0}>
				{log.slice(0, MAX_LOG_ENTRIES).map((entry, index) => (
					<li key={index} class={entry.kind}>
						<span class="soft">{seconds(entry.at)}</span> {describeEntry(entry)}
					</li>
				))}
				{log.length === 0 && <li class="soft">No messages yet.</li>}
			</ol>
		</section>
	);
}

function describeEntry(entry: LogEntry): string {
	if (entry.kind === "printed") return `printed: ${entry.text}`;

	const { kind, peer, message } = entry;
	const { msg_type, msg_id, msg_originator, ttl, data } = message;
	const what = msg_type === "PRIME" ? `PRIME ${data} found by ${nameOf(msg_originator)}` : msg_type;
	const event = kind === "sent" || kind === "lost" ? `sent ${what} to` : `got ${what} from`;
	return `${event} ${nameOfNode(peer)}, msg_id ${msg_id}, ttl ${ttl}${kind === "lost" || kind === "duplicate" ? ` (${kind})` : ""}`;
}
