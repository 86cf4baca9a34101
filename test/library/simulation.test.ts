// The entry point `gimps-node/simulation`: what broadcast() counts, and bad arguments.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { createNetwork } from "../../src/library/simulation.ts";
import type { Respond } from "../../src/protocol/respond.ts";
import { CLEAR_MESSAGE, mostly, someOf } from "./arbitrary-values.ts";

it.each([0, 20, 500, 1_500])("a broadcast on a ring with delays up to %i ms is counted to its end", (maxDelayMs) => {
	const network = createNetwork({ nodes: 60, links: 2, maxDelayMs });
	const { reached, messages, duplicates } = network.broadcast(0);
	expect(reached).toBe(60);
	expect(messages - duplicates).toBe(59);

	const neighbours = network.neighbours(0).length;
	expect(network.broadcast(0, { ttl: 0 })).toMatchObject({
		reached: neighbours + 1,
		messages: neighbours,
		duplicates: 0,
	});
});

it("a copy that waited behind a cut does not count for the next broadcast", () => {
	const network = createNetwork({ nodes: 10, links: 2 });
	for (const neighbour of [1, 9]) network.cut(0, neighbour);
	expect(network.broadcast(0).reached).toBe(1);
	for (const neighbour of [1, 9]) network.mend(0, neighbour);
	expect(network.broadcast(0, { ttl: 0 })).toMatchObject({ reached: 3, messages: 2, duplicates: 0 });
});

/** Forwards every PRIME, without looking at its ttl or at duplicates. */
const forwardForever: Respond = ({ id, peers }, message) => {
	const to = message.msg_type === "PRIME" ? peers.filter((peer) => peer !== message.msg_forwarder) : [];
	return [
		{ do: "hear", peer: message.msg_forwarder },
		...to.map((peer) => ({ do: "send", to: [peer], message: { ...message, msg_forwarder: id } }) as const),
	];
};

it("broadcast() returns even if the copies circle forever", () => {
	const network = createNetwork({ nodes: 4, links: 2, maxDelayMs: 200, respond: forwardForever });
	expect(network.broadcast(0)).toMatchObject({ reached: 4, duplicates: expect.toSatisfy((count) => count > 64) });
});

it("a mistake of respond is reported, and the network works afterwards", () => {
	let isBroken = false;
	const respond: Respond = (...args) => (isBroken ? [{ do: "forward" } as never] : forwardForever(...args));
	const network = createNetwork({ nodes: 2, respond });
	isBroken = true;
	expect(() => network.broadcast(0)).toThrow(/^respond failed at node 1: .*no such action/);

	isBroken = false;
	expect(network.broadcast(0).reached).toBe(2);
});

it("any call is refused clearly or carried out, and the next broadcast reaches all nodes", async () => {
	const options = someOf({ nodes: fc.nat(5), links: fc.nat(4), seed: fc.integer(), maxDelayMs: fc.nat(100) });
	const node = mostly(fc.nat(3));
	const unlessRefused = <Result>(call: () => Result): Result | undefined => {
		try {
			return call();
		} catch (error) {
			expect(error).toMatchObject({ name: "RangeError", message: expect.stringMatching(CLEAR_MESSAGE) });
			return undefined;
		}
	};
	const property = fc.property(options, node, node, someOf({ ttl: fc.nat(70) }), (given, a, b, limits) => {
		const network = unlessRefused(() => createNetwork(given));
		if (network === undefined) return;

		unlessRefused(() => network.neighbours(a));
		unlessRefused(() => network.cut(a, b));
		unlessRefused(() => network.advance(b));
		unlessRefused(() => network.mend(a, b));
		unlessRefused(() => network.broadcast(a, limits));
		expect(network.broadcast(0).reached).toBe(Number(given["nodes"]));
	});
	await fc.assert(property, { numRuns: 200 });
});
