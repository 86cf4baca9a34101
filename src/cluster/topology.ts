// Chooses the peers that each node of a cluster connects to when it starts. By default the nodes form a chain, and
// discover the others through gossip. With --links N (2 or more) they form a ring with chords, shortcuts across the
// ring, which give each node up to about N links.

/**
 * Returns the indices of a node's initial peers. Each link is listed only at its later node, so that a node dials peers
 * that were started before it.
 */
export function initialPeers(index: number, nodeCount: number, linksPerNode: number | null): number[] {
	if (index === 0) return [];
	if (linksPerNode === null) return [index - 1];

	const peers = new Set([index - 1]);
	// The last node connects to the first, closing the ring. The ring gives each node two links; the rest are chords
	// (shortcuts across the ring).
	if (index === nodeCount - 1 && linksPerNode > 1) peers.add(0);
	const chordCount = Math.min(linksPerNode - 2, Math.floor(nodeCount / 2) - 1);

	// A chord's span is the distance of its ends along the ring. Even nodes count it forwards and odd nodes backwards.
	// Spans are odd, so in a ring of even size both ends of a chord choose each other. The first span is about 5/12 of
	// the ring, which gives short paths for the 12 nodes of `npm start`.
	const firstSpan = 2 * Math.floor((nodeCount * 5) / 12 / 2) + 1;
	for (let chord = 0; chord < chordCount; chord++) {
		const span = firstSpan - 2 * chord;
		const otherEnd = (index + (index % 2 === 0 ? span : -span) + 2 * nodeCount) % nodeCount;
		if (otherEnd < index) peers.add(otherEnd);
	}

	return [...peers];
}
