/** @module-tag rounds */
// Whole nodes that share an id, and a third node that they both connect to. test/protocol/links/id-conflicts.test.ts
// tests each end on its own.
import { expect, it } from "vitest";
import { FIRST_MESSAGE_TIMEOUT_MS } from "../../src/protocol/limits.ts";
import { Clock } from "../../src/simulation/clock.ts";
import { SeededRandom } from "../../src/simulation/random.ts";
import { Connections } from "./connections.ts";
import { seedsOf } from "./seeds.ts";
import { SimulatedDaemon } from "./simulated-daemon.ts";

const TWINS_ID = 7;
/** Long enough for several redials at the longest delay. */
const SETTLE_MS = 120_000;
const seeds = seedsOf(1, 5, 50);

const addressOf = (port: number): string => `127.0.0.1:${port}`;

function createNetwork(seed: number, search: "shared" | "alone" = "shared") {
	const [clock, random] = [new Clock(), new SeededRandom(seed)];
	const connections = new Connections(clock, random, /* loopback */ true);
	const start = (port: number, id: number, peers: readonly string[] = []) => {
		const options = { id: port, peers, advertise: null, largestTestable: 0, workers: 0, search };
		const daemon = new SimulatedDaemon(options, { clock, random, connections });
		// The constructor takes its port from the id.
		daemon.options = { ...options, id, advertise: addressOf(port) };

		const node = {
			port,
			warnings: 0,
			timeouts: 0,
			stop: () => daemon.stop(),
			addresses: () => daemon.core.addresses(clock.now).filter(({ source }) => source === "configured"),
		};
		daemon.onOutput = (output) => {
			if (output.type === "event" && output.event === "duplicate-id") node.warnings++;
			if (output.type === "close-link" && output.reason === "silent") node.timeouts++;
		};
		daemon.up();
		return node;
	};
	const settle = (ms = SETTLE_MS): void => clock.runUntil(clock.now + ms);
	return { start, settle };
}

it.for((["shared", "alone"] as const).flatMap((search) => seeds.map((seed) => ({ search, seed }))))(
	"both ends warn once about a taken id, and connect when it is free (search $search, seed $seed)",
	({ search, seed }) => {
		const { start, settle } = createNetwork(seed, search);
		const hub = start(5_001, 5_001);
		const first = start(5_002, TWINS_ID, [addressOf(hub.port)]);
		settle();

		const second = start(5_003, TWINS_ID, [addressOf(hub.port)]);
		settle();
		expect(second.addresses()).toMatchObject([{ state: "failed", failure: { cause: "duplicate-id" } }]);
		expect([hub, first, second].map(({ warnings }) => warnings)).toEqual([1, 0, 1]);

		first.stop();
		settle();
		expect(second.addresses()).toMatchObject([{ state: "connected" }]);
	},
);

it.for(seeds)("of two configured peers with one id, the rejected one connects with a new id (seed %i)", (seed) => {
	const { start, settle } = createNetwork(seed);
	const twins = [start(5_002, TWINS_ID), start(5_003, TWINS_ID)];
	const hub = start(5_001, 5_001, [addressOf(5_002), addressOf(5_003)]);
	settle();
	expect(hub.warnings).toBe(1);
	expect(twins.map(({ warnings }) => warnings).toSorted((a, b) => a - b)).toEqual([0, 1]);

	const rejected = twins.find(({ warnings }) => warnings > 0)!;
	const rejectedAddress = () => hub.addresses().find(({ address }) => address === addressOf(rejected.port));
	expect(rejectedAddress()).toMatchObject({ state: "failed", failure: { cause: "duplicate-id" } });

	rejected.stop();
	start(rejected.port, TWINS_ID + 1);
	settle();
	expect(rejectedAddress()).toMatchObject({ state: "connected", id: TWINS_ID + 1 });
});

it.for(seeds)("two addresses of one node are not taken for a duplicate id (seed %i)", (seed) => {
	const BOTH_CONNECTED = [{ state: "connected" }, { state: "connected" }];

	// Either end may close the second link, but only a timeout at the dialling end makes that node judge the address.
	for (let round = 0, hasJudged = false; !hasJudged; round++) {
		expect(round, "rounds without a timeout at the dialling end").toBeLessThan(50);

		const { start, settle } = createNetwork(50 * seed + round);
		const peer = start(5_002, 5_002);
		const node = start(5_001, 5_001, [addressOf(peer.port), `localhost:${peer.port}`]);

		// Look right after the timeout, because a redial could clear a wrong diagnosis.
		settle(FIRST_MESSAGE_TIMEOUT_MS + 2_000);
		hasJudged = node.timeouts > 0;
		expect(node.addresses()).toMatchObject(BOTH_CONNECTED);

		settle();
		expect(node.addresses()).toMatchObject(BOTH_CONNECTED);
		expect([node.warnings, peer.warnings]).toEqual([0, 0]);
	}
});
