// The buttons below the pictures of the gossip view (gossip.tsx), which replays how a broadcast spread: a prime, or a
// rumour. They move within the replay, choose the broadcast, and control the cluster of nodes.
import { findKey } from "../../status/finds.ts";
import { UNKNOWN_TIME } from "../../status/merge-finds.ts";
import { formatDate } from "../common/format.ts";
import type { SendCommand } from "../model/commands.ts";
import { network, NEWEST_PRIME } from "../model/network.ts";
import type { Broadcast } from "./broadcast.ts";
import type { Replay } from "./replay.ts";

const SLIDER_STEPS = 1_000;

export function ReplayControls({ replay, isDisabled }: { readonly replay: Replay; readonly isDisabled: boolean }) {
	const step = Math.round(SLIDER_STEPS * replay.position);
	const onSlide = (event: { currentTarget: HTMLInputElement }) =>
		replay.moveTo(event.currentTarget.valueAsNumber / SLIDER_STEPS);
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
				max={SLIDER_STEPS}
				disabled={isDisabled}
				value={step}
				onInput={onSlide}
			/>
			{button("\u2190", replay.stepBack, "Back to the previous node that received it")}
			{button("\u2192", replay.stepForward, "Forward to the next node that receives it")}
		</>
	);
}

interface PrimeControlsProps {
	readonly broadcast: Broadcast | null;
	/** Called with the key of the prime to replay, or with NEWEST_PRIME. */
	readonly onSelect: (key: string) => void;
}

/**
 * While a rumour is shown, a button that returns to the primes. While a prime is shown, buttons to browse the others.
 */
export function PrimeControls({ broadcast, onSelect }: PrimeControlsProps) {
	const { finds: primes } = network;
	if (broadcast === null || broadcast.isRumour) {
		return primes.length === 0 ? null : <button onClick={() => onSelect(NEWEST_PRIME)}>Back to the primes</button>;
	}

	const index = primes.findIndex(({ exponent }) => exponent === broadcast.find.exponent);
	const older = primes[index - 1];
	const newer = primes[index + 1];
	return (
		<>
			<span>{`found ${broadcast.find.found === UNKNOWN_TIME ? "in an earlier run" : formatDate(broadcast.find.found)}`}</span>
			<button disabled={older === undefined} onClick={() => onSelect(findKey(older!))}>
				Older
			</button>
			<button disabled={newer === undefined} onClick={() => onSelect(findKey(newer!))}>
				Newer
			</button>
			{network.replayedKey !== NEWEST_PRIME && (
				<button onClick={() => onSelect(NEWEST_PRIME)}>Follow the search</button>
			)}
		</>
	);
}

interface ClusterControlsProps {
	/**
	 * Whether a click on a node stops it (or, outside a cluster, puts it to sleep), instead of starting a rumour there.
	 */
	readonly isStopMode: boolean;
	readonly setStopMode: (isStopMode: boolean) => void;
	readonly send: SendCommand;
}

export function ClusterControls({ isStopMode, setStopMode, send }: ClusterControlsProps) {
	const { cluster } = network;
	const modeButton = (mode: boolean, text: string) => (
		<button aria-pressed={mode === isStopMode} onClick={() => setStopMode(mode)}>
			{text}
		</button>
	);
	return (
		<>
			<div class="wrap" role="group" aria-label="Click a node to">
				<span>Click a node to</span>
				{modeButton(false, "start a rumour")}
				{modeButton(true, cluster === null ? "put the node to sleep" : "kill the node")}
			</div>
			{cluster !== null && (
				<>
					<div class="wrap" role="group" aria-label="Message delivery">
						<button
							aria-pressed={cluster.is_paused}
							onClick={() => void send(`cluster/${cluster.is_paused ? "resume" : "pause"}`)}
						>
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
