import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { MAX_PEERS, MAX_INDIRECT_PEERS } from "../../../src/protocol/base/limits.ts";
import { Peers } from "../../../src/protocol/base/peers.ts";

describe("the peer list", () => {
	it("returns only stale peers", async () => {
		const step = fc.record({
			id: fc.nat(8),
			elapsedMs: fc.nat(4_000),
			kind: fc.constantFrom("message-received", "message-received", "remove", "wait"),
		});
		await fc.assert(
			fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
				const peers = new Peers();
				const lastSeenAt = new Map<number, number>();

				let now = 0;
				for (const { id, elapsedMs, kind } of steps) {
					now += elapsedMs;
					if (kind === "message-received") {
						peers.markSeen(now, id, false);
						lastSeenAt.set(id, now);
					} else if (kind === "remove") {
						peers.delete(id);
						lastSeenAt.delete(id);
					}

					const stale = [...lastSeenAt].filter(([, at]) => now - at > 10_000).map(([peer]) => peer);
					expect(peers.stale(now, 10_000).map((peer) => peer.id)).toEqual(stale);
					expect(peers.size).toBe(lastSeenAt.size);
				}
			}),
		);
	});

	it("discounts time spent suspended", () => {
		const peers = new Peers();
		peers.markSeen(0, 1, false);
		peers.markSeen(9_000, 2, false);
		peers.extendDeadline(12_000, 5_000);
		expect(peers.stale(12_000, 10_000)).toEqual([]);
		expect(peers.stale(15_001, 10_000).map((peer) => peer.id)).toEqual([1]);
		expect(peers.stale(22_001, 10_000).map((peer) => peer.id)).toEqual([1, 2]);

		peers.markSeen(22_001, 2, false);
		expect(peers.stale(32_002, 10_000).map((peer) => peer.id)).toEqual([1, 2]);
	});

	it("reserves room for direct peers", () => {
		const peers = new Peers();
		for (let id = 0; id < MAX_PEERS + 5; id++) {
			expect(peers.markSeen(0, id, false) === undefined).toBe(id >= MAX_INDIRECT_PEERS);
		}

		for (let id = MAX_PEERS; id < 2 * MAX_PEERS; id++) peers.markSeen(0, id, true);
		expect(peers.size).toBe(MAX_PEERS);
		expect(peers.markSeen(1, 0, false)?.lastSeenAt).toBe(1);

		peers.clear();
		expect([...peers]).toEqual([]);
	});

	it("lists connected peers with exclusions", () => {
		const peers = new Peers();
		for (const id of [1, 2, 3]) peers.markSeen(0, id, true)!.isLinked = true;
		peers.markSeen(0, 4, false);
		expect(peers.linked({ except: [2, 9] })).toEqual([1, 3]);
		expect(peers.linked()).toEqual([1, 2, 3]);
	});
});
