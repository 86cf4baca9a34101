// The playback state of the gossip view. A broadcast usually takes only milliseconds, so the view replays it in slow
// motion. The position of the replay runs from 0 (the message is sent) to 1 (the last copy has arrived).
import { useRef, useState } from "preact/hooks";
import { findKey } from "../../status/finds.ts";
import { prefersReducedMotion, useAnimationFrames } from "../common/ui.tsx";
import { network } from "../model/network.ts";
import type { Broadcast } from "./broadcast.ts";

const REPLAY_MS = 3_400;
/** Positions that are closer than this count as equal. */
const EPSILON = 1e-6;

export type Replay = ReturnType<typeof useReplay>;

/**
 * A hook that holds the position of a replay (0 to 1) and its controls. Each new broadcast starts playing as soon as
 * none of its messages is in transit, or immediately if the cluster is paused.
 */
export function useReplay(broadcast: Broadcast | null) {
	const [position, setPosition] = useState(0);
	const [isPlaying, setPlaying] = useState(true);
	const playFrom = (start: number): void => {
		setPosition(start);
		setPlaying(true);
	};
	const moveTo = (target: number): void => {
		setPlaying(false);
		setPosition(target);
	};

	// Restart the replay for a new broadcast during rendering, not in an effect. Preact then re-renders immediately, so
	// the new broadcast is never shown at the old position.
	const lastRendered = useRef(broadcast);
	const previous = lastRendered.current;
	lastRendered.current = broadcast;
	if (broadcast !== null) {
		if (previous === null || findKey(previous.find) !== findKey(broadcast.find)) {
			playFrom(0);
		}
		// If more transmissions were reported after the replay had ended, play just the new part.
		else if (position === 1 && broadcast.transmissions.length > previous.transmissions.length) {
			playFrom(broadcast.transmissions.findLast(({ arrivedMs }) => arrivedMs <= previous.durationMs)?.end ?? 0);
		}
	}

	const isReady = broadcast !== null && (broadcast.isComplete || network.pausedUntil === Infinity);
	const advance = (ms: number) =>
		setPosition((current) => (prefersReducedMotion() ? 1 : Math.min(1, current + ms / REPLAY_MS)));
	useAnimationFrames(isPlaying && isReady && position < 1, advance);
	/** The replay positions at which the step buttons stop: wherever a node first receives the message, and the end. */
	const stops = (): number[] => [...(broadcast?.firstCopies.values() ?? [])].map((copy) => copy?.end ?? 0).concat(1);
	return {
		position,
		moveTo,
		restart: (): void => playFrom(0),
		stepForward: (): void => moveTo(stops().find((stop) => stop > position + EPSILON) ?? position),
		stepBack: (): void => moveTo(stops().findLast((stop) => stop < position - EPSILON) ?? position),
	};
}
