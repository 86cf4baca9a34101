// Tests which partner is asked for batches.
import { expect, it } from "vitest";
import { WANT_TIMEOUT_MS } from "../../../src/search/limits.ts";
import { JournalsUnderTest, messagesIn } from "./journals-under-test.ts";

it("a partner that announces batches and does not deliver them is afterwards asked only for batches that nobody else has", () => {
	const node = new JournalsUnderTest();
	const [silent, other] = [node.connect(1), node.connect(2)];
	/** Advances the clock, and returns the partner and the key of each request. */
	const requestsWithin = (ms: number): (readonly [number, string])[] =>
		messagesIn(node.advance(ms), "WANT").flatMap(({ to, data }) => data.map(([key]) => [to[0]!.peer, key] as const));
	node.announce(silent, ["A"]);
	node.announce(other, ["A"]);
	expect(requestsWithin(WANT_TIMEOUT_MS)).toEqual([[1, "A"]]);
	expect(requestsWithin(1_000)).toEqual([[2, "A"]]);
	node.announce(silent, ["B", "C"]);
	expect(requestsWithin(1_000)).toEqual([
		[1, "B"],
		[1, "C"],
	]);
	node.announce(other, ["B"]);
	expect(requestsWithin(1_000)).toEqual([[2, "B"]]);
});
