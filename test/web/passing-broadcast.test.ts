// What a visitor's page shows as a broadcast, and which messages only introduce nodes to each
// other.
import { expect, test } from "vitest";
import { BroadcastTracker } from "../../src/web/join/passing-broadcast.ts";

const LATER = 60_000;

/** Node 2 has been a neighbour since time 0. */
function visitor() {
	const broadcasts = new BroadcastTracker();
	let id = 0;
	const prime = (originator: number, exponent: number, ttl: number) =>
		({ msg_type: "PRIME", msg_id: ++id, msg_forwarder: 2, msg_originator: originator, ttl, data: exponent }) as const;

	/** Returns whether the message counts as a new broadcast. */
	const receive = (originator: number, exponent: number, ttl: number, now = LATER): boolean => {
		const before = broadcasts.latest;
		broadcasts.onReceived(prime(originator, exponent, ttl), false, [2_203], now);
		return broadcasts.latest !== before;
	};

	broadcasts.onReceived({ ...prime(2, 2, 0), msg_type: "PONG", data: null }, false, [], 0);
	return { broadcasts, receive };
}

test("the introduction of a node is not a rumour, but its next PRIME for 2^2 - 1 is", () => {
	const { broadcasts, receive } = visitor();
	expect(receive(3, 2, 0)).toBe(false);
	expect(receive(3, 2, 0)).toBe(true);
	expect(broadcasts.latest).toMatchObject({ exponent: 2, originator: 3, from: 2 });
	expect(receive(4, 2, 1)).toBe(true);
});

test("a prime is shown unless it is known, or belongs to the initial exchange with a new neighbour", () => {
	const { receive } = visitor();
	expect(receive(3, 4_423, 0, 100)).toBe(false);
	expect(receive(3, 2_203, 0)).toBe(false);
	expect(receive(3, 2_281, 0)).toBe(true);
});
