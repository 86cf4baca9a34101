// A node's peers on its card: each with the age of its last message, followed by the peers that it evicted recently.
import { describeMissingPeers } from "../../status/describe/addresses.ts";
import type { ShownState } from "../../status/reading.ts";
import { nowSeconds } from "../common/format.ts";
import { network } from "../model/network.ts";
import type { NodeRecord } from "../model/node-record.ts";
import { NodeId } from "./log.tsx";

/** A peer is shown as stale once it has been silent for this fraction of the eviction timeout. */
const STALE_THRESHOLD = 0.7;

export function PeerList({ node, state }: { readonly node: NodeRecord; readonly state: ShownState }) {
	const { peers, ways: links, stale_after: timeout } = state;
	const evicted = node.evictedPeers.toSorted((a, b) => a - b);

	// Without the server, freeze the peers' ages at the time of the last report.
	const now = network.isServerLost ? node.stateReceivedAt / 1_000 : nowSeconds();
	const ids = [...peers.keys()].filter((peer) => network.presentIdOf(peer) === peer).toSorted((a, b) => a - b);
	const { direct = [], indirect = [] } = Object.groupBy(ids, (peer) => (isDirect(state, peer) ? "direct" : "indirect"));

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
			<dt>Peers</dt>
			<dd>
				<ul class="peers wrap" aria-label={`Peers of ${node.name}`} tabIndex={direct.length > 3 ? 0 : undefined}>
					{direct.length + evicted.length === 0 && <li class="soft">none</li>}
					{direct.map(drawPeer)}
					{evicted.map((peer) => (
						<li key={`gone ${peer}`} class={isRoutineEviction(state, peer) ? "soft" : "bad"} data-gone={peer}>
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
			</dd>
			{indirect.length > 0 && (
				<>
					<dt title="Peers that a PRIME or --peers has named, but that are not connected. They expire unless they connect.">
						Heard of
					</dt>
					<dd>
						<ul class="peers wrap" tabIndex={indirect.length > 3 ? 0 : undefined}>
							{indirect.map(drawPeer)}
						</ul>
					</dd>
				</>
			)}
		</>
	);
}

/** Whether a peer expired only because the two nodes no longer needed their link, and it is still connected to others. */
function isRoutineEviction({ id }: ShownState, peer: number): boolean {
	if (network.cluster?.assignment != null || network.isCut(id, peer)) return false;
	return network.states.some((other) => other.id === peer && other.awake && other.linked.length > 0);
}

/** How many peers the card lists under "Peers", apart from the evicted ones. */
export function countPeers(state: ShownState): number {
	return [...state.peers.keys()].filter((peer) => isDirect(state, peer)).length;
}

/**
 * Whether the node knows this peer first-hand: it is connected, or its last-seen time comes from a message that it sent
 * directly. Otherwise the node has only heard of it through other nodes.
 */
function isDirect({ linked, peers, acquaintances }: ShownState, peer: number): boolean {
	const heard = acquaintances.find((each) => each.peer === peer)?.heard ?? 0;
	return linked.includes(peer) || peers.get(peer)! - heard < 1;
}

function LinkNote({ state, peer }: { readonly state: ShownState; readonly peer: number }) {
	if (network.isCut(state.id, peer)) return <span class="bad">link cut</span>;
	const link = state.ways.get(peer);
	if (state.linked.includes(peer)) return link?.isFar === true ? <>{link.text}</> : null;
	return isDirect(state, peer) ? <span class="soft">link closed</span> : null;
}
