// Which offers a node keeps if there are more than MAX_OFFERS. Keys cost nothing, so a flood must displace only itself.
import { MAX_OFFERS, type Offer } from "./proof-offers.ts";

/** Sorts offers, given oldest first: each key's newest, then its second newest, and so on. Trusted keys come first. */
export function byPriority<Each extends Pick<Offer, "journal">>(offers: readonly Each[]): Each[] {
	const ranked = [...Map.groupBy(offers, ({ journal }) => journal)].flatMap(([{ trust }, ofKey]) =>
		ofKey.map((offer, index) => ({ offer, rank: ofKey.length - index + (trust === "trusted" ? 0 : offers.length) })),
	);
	return ranked.sort((a, b) => a.rank - b.rank).map(({ offer }) => offer);
}

/** Preferably an offer that needs no check, otherwise the oldest of the key with the most offers, untrusted keys first. */
export function toEvict(offers: readonly Offer[]): Offer {
	const rankOf = (ofKey: Offer[]): number => ofKey.length + (ofKey[0]!.journal.trust === "trusted" ? 0 : MAX_OFFERS);
	const mostFirst = [...Map.groupBy(offers, ({ journal }) => journal).values()].sort((a, b) => rankOf(b) - rankOf(a));
	return offers.find(({ state }) => state.is === "needless") ?? mostFirst[0]![0]!;
}
