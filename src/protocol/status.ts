// What Node.status() returns: a snapshot of a node as plain data, which later inputs do not change. Times use the same
// clock as the core's `now` argument.
import type { BaseNode } from "./base/node.ts";
import type { Claims } from "./claims.ts";
import type { LinkOpened } from "./events.ts";
import type { PeerLink } from "./links/peer-link.ts";
import type { Links } from "./links/links.ts";

export interface ProtocolStatus {
	readonly awake: boolean;
	/** The msg_id of the node's next message. */
	readonly messageId: number;
	readonly largest: { readonly exponent: number; readonly finder: number };
	readonly peers: readonly { readonly id: number; readonly lastSeenAt: number }[];
	/** The links whose peers have identified themselves. */
	readonly links: readonly LinkStatus[];
	/** Recent claims that could be neither confirmed nor refuted. */
	readonly unverified: readonly { readonly exponent: number; readonly originator: number }[];
	/** When the pause after a find ends and the search resumes; null while the node is searching or asleep. */
	readonly pauseEndsAt: number | null;
}

export interface LinkStatus
	extends Pick<LinkOpened, "direction" | "address">, Pick<PeerLink, "path" | "provedKey" | "openedAt"> {
	readonly peer: number;
	/** The user's name if the peer is a browser, otherwise empty. */
	readonly name: string;
	readonly roundTripMs: number | null;
}

export function protocolStatus(base: BaseNode, links: Links, claims: Claims): ProtocolStatus {
	const { exponent, finder } = base.primes.largest;
	return {
		awake: base.awake,
		messageId: base.messageId,
		largest: { exponent, finder },
		peers: Array.from(base.peers.values(), ({ id, lastSeenAt }) => ({ id, lastSeenAt })),
		links: [...links.values()].filter(({ peer }) => peer !== null).map(linkStatus),
		unverified: claims.unverified.map(({ data, msg_originator }) => ({ exponent: data, originator: msg_originator })),
		pauseEndsAt: base.awake && !base.primes.isSearching ? base.routines.at("generate") : null,
	};
}

function linkStatus({ peer, opened, path, provedKey, openedAt, roundTripMs }: PeerLink): LinkStatus {
	const { direction, address, name = "" } = opened;
	return {
		peer: peer!,
		direction,
		address,
		name,
		path,
		provedKey,
		openedAt,
		roundTripMs: Number.isFinite(roundTripMs) ? roundTripMs : null,
	};
}
