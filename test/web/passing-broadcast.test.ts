// What a visitor's page shows as a broadcast, and which messages only greet or introduce nodes.
import { expect, test } from "vitest";
import { BroadcastTracker } from "../../src/web/join/passing-broadcast.ts";

/** Returns, for each PRIME from the neighbour 2, whether it counts as a new broadcast. */
function shown(...primes: readonly (readonly [exponent: number, ttl: number])[]): boolean[] {
	const broadcasts = new BroadcastTracker();
	return primes.map(([data, ttl], msg_id) => {
		const before = broadcasts.latest;
		broadcasts.onReceived({ msg_type: "PRIME", msg_id, msg_forwarder: 2, msg_originator: 3, ttl, data }, false);
		return broadcasts.latest !== before;
	});
}

test("an introduction is never a rumour, however often it comes", () => {
	expect(shown([2, 0], [2, 0], [2, 1])).toEqual([false, false, true]);
});

test("a prime is shown unless it is a greeting or a repetition", () => {
	expect(shown([2_203, 0], [2_203, 0], [127, 0], [2_281, 0], [607, 1])).toEqual([false, false, false, true, true]);
});
