// Compares a rumour with the one before it, for the gossip view. The user tries to stop rumours by
// cutting links, and after each cut the view starts another one at the same node. The functions here find out what the
// cut changed, so that the captions and pictures can point to it.
import { useRef } from "preact/hooks";
import { findKey } from "../../status/finds.ts";
import { network, type ShownLink } from "../model/network.ts";
import { type Broadcast, broadcastOf, type Transmission } from "./broadcast.ts";
import { reachableNodes } from "./reachability.ts";

/**
 * Why a rumour was started: the user clicked a node, cut or restored a link, or the nodes opened a new one. The
 * automatic first rumour counts as a click.
 */
export type Cause =
	| { readonly kind: "click"; readonly link: null }
	| { readonly kind: "cut" | "restored link" | "new link"; readonly link: ShownLink };

export type RumourContext = Cause & {
	/**
	 * For a rumour that was started by cutting a link, the same node's previous rumour to compare it with; otherwise
	 * null.
	 */
	readonly previous: Broadcast | null;
	/** All links at the time when the view switched to this rumour, normally when it started. */
	readonly links: readonly ShownLink[];
};

export const CLICK: Cause = { kind: "click", link: null };

/**
 * Returns the context of the displayed broadcast. `causes` covers the rumours that this page started, by findKey(); all
 * others count as clicks.
 */
export function useRumourContext(
	broadcast: Broadcast | null,
	causes: Map<string, Cause>,
	links: ShownLink[],
	isConnected: boolean,
) {
	const key = broadcast === null ? "" : findKey(broadcast.find);
	const wasConnected = useRef(false);
	const snapshot = useRef({ key, links });
	// Remember the links as they were when this rumour first appeared. Keep updating them until the network looks
	// connected, because a newly opened page receives the latest rumour before the links.
	if (snapshot.current.key !== key || !wasConnected.current) snapshot.current = { key, links };
	wasConnected.current ||= isConnected;

	const cause = causes.get(key) ?? CLICK;
	return {
		...cause,
		previous: cause.kind === "cut" ? previousRumour(broadcast!) : null,
		links: snapshot.current.links,
	};
}

function previousRumour({ find }: Broadcast): Broadcast | null {
	const previous = network.rumours.findLast(({ finder, found }) => finder === find.finder && found < find.found);
	return previous === undefined ? null : broadcastOf(previous, network, Date.now() / 1_000);
}

/**
 * Returns the links that are new since the network was first seen connected with a rumour. Omits cut
 * links, and links to nodes that joined later.
 */
export function useNewLinks(links: readonly ShownLink[], isConnected: boolean): readonly ShownLink[] {
	const initial = useRef<{ readonly keys: ReadonlySet<string>; readonly nodes: ReadonlySet<number | null> } | null>(
		null,
	);
	if (isConnected && network.rumours.length > 0) {
		initial.current ??= { keys: new Set(links.map(({ key }) => key)), nodes: network.watchedIds };
	}
	if (initial.current === null) return [];
	const { keys, nodes } = initial.current;
	return links.filter(({ key, a, b, isCut }) => !isCut && !keys.has(key) && nodes.has(a) && nodes.has(b));
}

/** Finds a new link between a node that this rumour could reach and one that was cut off from it. */
export function findBridge(
	newLinks: readonly ShownLink[],
	{ links }: RumourContext,
	{ find }: Broadcast,
): ShownLink | undefined {
	const intactLinks = links.filter(({ isCut }) => !isCut);
	const reached = reachableNodes(intactLinks, find.finder);
	return newLinks.find(({ a, b }) => reached.has(a) !== reached.has(b));
}

/** Returns the transmission over this link that gave a node its first copy; null if there is none. */
export function firstCopyOver({ firstCopies }: Broadcast, { key }: ShownLink): Transmission | null {
	return [...firstCopies.values()].find((copy) => copy?.link === key) ?? null;
}

/**
 * Finds the transmission that made up for a cut: a first copy over a new link, or over one that used to carry only
 * duplicates. Example: C got the previous rumour from A, and a duplicate from B. The user cuts A-C. Now B's copy comes
 * first, and is the fallback.
 */
export function findFallback(
	broadcast: Broadcast | null,
	{ kind, link, previous }: RumourContext,
): Transmission | null {
	if (broadcast === null || kind === "click") return null;
	if (kind === "new link") return firstCopyOver(broadcast, link);
	if (previous === null) return null;

	const overCutLink = firstCopyOver(previous, link);
	const replacement = overCutLink === null ? null : (broadcast.firstCopies.get(overCutLink.to) ?? null);
	const earlierCopies = previous.transmissions.filter((transmission) => transmission.link === replacement?.link);
	return earlierCopies.length > 0 && earlierCopies.every(({ outcome }) => outcome === "duplicate") ? replacement : null;
}
