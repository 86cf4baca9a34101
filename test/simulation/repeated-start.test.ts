// A cluster that is started again with its stored peers gets the same links as the first time.
import { expect, it } from "vitest";
import { initialPeers } from "../../src/cluster/topology.ts";
import type { StoredPeer } from "../../src/protocol/events.ts";
import { Clock } from "../../src/simulation/clock.ts";
import { Connections } from "../../src/simulation/connections.ts";
import { SimulatedNode } from "../../src/simulation/network.ts";
import { SeededRandom } from "../../src/simulation/random.ts";
import { SEED } from "../helpers/seed.ts";

function expectSameLinks(size: number, links: number): void {
	const [clock, random] = [new Clock(), new SeededRandom(SEED)];
	const connections = new Connections(clock, random, /* loopback */ true);
	const topology = Array.from({ length: size }, (_, index) => initialPeers(index, size, links));
	const expected = topology.flatMap((peers, index) => peers.map((peer) => `${5_001 + peer}-${5_001 + index}`));

	const stored = new Map<number, StoredPeer[]>();
	for (let run = 1; run <= 3; run++) {
		const order = [...topology.keys()].map((index) => ({ index, turn: random.next() }));
		const nodes = order
			.toSorted((a, b) => a.turn - b.turn)
			.map(({ index }) => {
				const peers = topology[index]!.map((peer) => `127.0.0.1:${5_001 + peer}`);
				const options = { id: 5_001 + index, peers, links: peers.length, primeTtl: 2, firstMessageId: run * 1e6 };
				const node = new SimulatedNode(options, { clock, random, connections, onMessage: () => {} });
				node.start(stored.get(node.port));
				clock.runUntil(clock.now + random.between(0, 10_000 / size));
				return node;
			});
		const linksAfter = (ms: number): Set<string> => {
			clock.runUntil(clock.now + ms);
			return new Set(
				nodes.flatMap(({ port, links: own }) => own.flatMap(({ peer }) => (port < peer! ? `${port}-${peer}` : []))),
			);
		};

		// A node briefly connects to each remembered peer to see whether it is back, so only lasting links count.
		const lasting = linksAfter(23_000).intersection(linksAfter(2_000));
		const differences = [...lasting.symmetricDifference(new Set(expected))];
		// The first node has no --peers, so it keeps one link that it dials if it is ever alone.
		expect(differences.join(), `run ${run}`).toMatch(/^(5001-\d+)?$/);

		for (const node of nodes) stored.set(node.port, node.peersToStore);
		for (const node of nodes) node.stop();
		clock.runUntil(clock.now + 1_000);
	}
}

it("a ring keeps its links", () => expectSameLinks(6, 2));
it("the cluster of npm start keeps its links", () => expectSameLinks(12, 3));
it("120 nodes keep their links", { tags: "long" }, () => expectSameLinks(120, 3));
