// Tests which nodes on the DHT connect to each other: in virtual time, with nodes that come and go,
// two in five of them behind NAT routers.
import { expect, test } from "vitest";
import { DHT_LINKS } from "../../src/protocol/limits.ts";
import { Crowd, reachedFromFirst } from "./crowd.ts";

const MINUTE_MS = 60_000;
const SEED = 7;

test(
	"300 nodes form one network with a few links each, and do so again soon after all links were cut",
	{ tags: "long" },
	() => {
		const nodes = 300;
		const crowd = new Crowd({ nodes, seed: SEED, reachableShare: 0.6, meanUptimeMs: 120 * MINUTE_MS });
		const expectConnected = (): void => {
			const graph = crowd.graph();
			const isolated = graph.filter(({ length }) => length === 0).length;
			expect(isolated, `seed ${SEED}`).toBeLessThanOrEqual(3);
			expect(reachedFromFirst(graph), `seed ${SEED}`).toBeGreaterThanOrEqual(nodes - isolated);
			expect(Math.max(...graph.map(({ length }) => length))).toBeLessThanOrEqual(DHT_LINKS.max);
		};

		for (const minutes of [15, 30, 60]) {
			crowd.clock.runUntil(minutes * MINUTE_MS);
			expectConnected();
		}

		// Nodes behind routers try reachable ones first, so few links need a relay.
		expect(crowd.relayed / (crowd.dials - crowd.failures), `seed ${SEED}`).toBeLessThan(0.02);

		const { dials } = crowd;
		crowd.cutAll();
		crowd.clock.runUntil(61 * MINUTE_MS);
		expectConnected();
		// On average a node needs fewer than two dials for each link that it must have.
		expect(crowd.dials - dials).toBeLessThan(2 * DHT_LINKS.min * nodes);
	},
);

test("nodes that are all behind routers form one network by relays", () => {
	const crowd = new Crowd({ nodes: 30, seed: SEED, reachableShare: 0, meanUptimeMs: 120 * MINUTE_MS });
	crowd.clock.runUntil(15 * MINUTE_MS);
	expect(reachedFromFirst(crowd.graph())).toBe(30);
});
