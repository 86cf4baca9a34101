// The speed of the search, of this node and of the network.
import { expect, it } from "vitest";
import { SearchRate } from "../../../src/daemon/logging/search-rate.ts";

const MINUTE_MS = 60_000;

it("the rate of the node itself is that of the last minute", () => {
	const rate = new SearchRate();
	expect(rate.ownRate(0, { tests: 0, squarings: 0 })).toEqual({ tests: 0, squarings: 0 });
	for (let at = 0; at <= 10 * MINUTE_MS; at += 5_000) {
		rate.sample(at, { tests: at < 5 * MINUTE_MS ? 0 : at / 500, squarings: at });
	}
	expect(rate.ownRate(10 * MINUTE_MS, { tests: 1_200, squarings: 600_000 })).toEqual({ tests: 2, squarings: 1_000 });
});

it("the rate of the network is calculated from recent results of trusted keys", () => {
	const rate = new SearchRate();
	const now = 1_000 * MINUTE_MS;
	const batch = { tests: 60, squarings: 6_000 };
	rate.addBatch(now, { key: "trusted", at: now - 2_000, ...batch });
	rate.addBatch(now, { key: "untrusted", at: now - 1_000, ...batch });
	rate.addBatch(now, { key: "trusted", at: now - 100 * MINUTE_MS, ...batch });

	const isTrusted = (key: string): boolean => key === "trusted";
	expect(rate.othersRate(now, isTrusted)).toEqual({ tests: 1, squarings: 100 });
	expect(rate.othersRate(now + 10 * MINUTE_MS, isTrusted)).toEqual({ tests: 0, squarings: 0 });
});

it("the rate of a peer whose clock is an hour ahead is still right", () => {
	const rate = new SearchRate();
	for (let now = 0; now < 60 * MINUTE_MS; now += 5_000) {
		rate.addBatch(now, { key: "ann", at: now + 60 * MINUTE_MS, tests: 5, squarings: 5 });
	}
	expect(rate.othersRate(60 * MINUTE_MS, () => true).tests).toBe(1);
});
