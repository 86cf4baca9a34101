// A node's peers on its card: each with the age of its last message, followed by the peers that it evicted recently.
import { describeMissingPeers } from "../../daemon/state/describe/addresses.ts";
import type { ShownState } from "../../daemon/state/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { NodeId } from "./log.tsx";

/** A peer is shown as stale once it has been silent for this fraction of the eviction timeout. */
const STALE_THRESHOLD = 0.7;

export function PeerList({ node, state }: { readonly node: NodeRecord; readonly state: ShownState }) {
	const { peers, ways: links, stale_after: timeout } = state;
	const evicted = node.evictedPeers.toSorted((a, b) => a - b);
	// The ages of a stopped node's peers are those in its last report.
	const now = node.isReachable === true ? nowSeconds() : node.stateReceivedAt / 1_000;
	const drawPeer = (peer: number) => {
		const age = Math.max(0, now - peers.get(peer)!);
		const link = links.get(peer);
		const title = [link?.text, link?.key && `key ${link.key}`].filter(Boolean).join(", ");
		return (
			<li key={peer} class={age > STALE_THRESHOLD * timeout ? "stale" : ""} data-peer={peer} title={title}>
				<NodeId id={peer} /> <span class="age">{Math.floor(age)} s</span> <LinkNote state={state} peer={peer} />
			</li>
		);
	};
	return (
		<>
			<ul class="peers wrap" aria-label={`Peers of ${node.name}`} tabIndex={peers.size > 3 ? 0 : undefined}>
				{peers.size + evicted.length === 0 && <li class="soft">none</li>}
				{[...peers.keys()].toSorted((a, b) => a - b).map(drawPeer)}
				{evicted.map((peer) => (
					<li key={`gone ${peer}`} class="bad" data-gone={peer}>
						<s title={network.nameOf(peer)}>{network.shortNameOf(peer)}</s> evicted
					</li>
				))}
			</ul>
			{/* A cluster chooses its nodes' --peers, so advice about that option would not help its user. */}
			{network.cluster === null &&
				describeMissingPeers(state).map((line) => (
					<p key={line} class="bad missing-peer">
						Not connected to {line}
					</p>
				))}
		</>
	);
}

/** A node also lists finders that it knows only from a PRIME. Those are not lost links, and they expire silently. */
function LinkNote({ state, peer }: { readonly state: ShownState; readonly peer: number }) {
	if (network.isCut(state.id, peer)) return <span class="bad">link cut</span>;
	const link = state.ways.get(peer);
	if (state.linked.includes(peer)) return link?.isFar === true ? <>{link.text}</> : null;
	const heard = state.acquaintances.find((each) => each.peer === peer)?.heard ?? 0;
	if (state.peers.get(peer)! - heard < 1) return <span class="bad">link closed</span>;
	return (
		<span class="soft" title="Named by a PRIME or by --peers, but not connected. This entry will expire.">
			heard of
		</span>
	);
}
