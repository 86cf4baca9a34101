// Tests that the search and the protocol do not test the same exponent at the same time when a peer
// claims that it gives a prime.
import { expect, it } from "vitest";
import type { SharedInput, SharedOutput } from "../../../src/search/shared/events.ts";
import { openSearch } from "../../simulation/open-search.ts";

const FINDER = "finder";
const FIRST_BATCH = { key: FINDER, seq: 1, hash: "first page", bytes: 500 };
const PARTNER = { link: 1, peer: 1 };

/** A node with one worker that trusts the finder and knows the first batch of its journal. */
function newNode(): (input: SharedInput) => SharedOutput[] {
	const options = { key: "own", from: 110_000, to: 120_000, workers: 1, testsAtOnce: 1, doubleCheck: 0 };
	const search = openSearch(options, {
		random: () => 0.5,
		sign: () => "",
		hash: () => "",
		secondsPerTest: () => 10,
		shareDone: () => 0,
		isFactor: () => false,
	});

	let now = 0;
	const feed = (input: SharedInput): SharedOutput[] => search.handle((now += 500), input);
	const restored = {
		journals: [FIRST_BATCH],
		forks: [],
		known: [FINDER],
		wrong: [],
		needsRecovery: false,
		unwritten: [],
		lease: null,
	};
	feed({ type: "start", restored });
	feed({ type: "loaded" });
	return feed;
}

/** The finder publishes that the exponent gives a prime. Returns the outputs that follow. */
function publish(feed: (input: SharedInput) => SharedOutput[], exponent: number): SharedOutput[] {
	feed({ type: "linked", partner: PARTNER });
	const heads = [[FINDER, 2, "second"]] as const;
	feed({ type: "shared-message", from: PARTNER, message: { msg_type: "HAVE", data: { heads, forks: [] } } });
	for (let timer = 0; timer < 10; timer++) feed({ type: "timer" });

	const batch = {
		key: FINDER,
		seq: 2,
		prev: FIRST_BATCH.hash,
		time: 1,
		records: [[exponent, "L", "0".repeat(16), 5]],
		sig: "",
	} as const;
	const outputs = feed({
		type: "shared-message",
		from: PARTNER,
		message: { msg_type: "RESULT", data: [batch] } as never,
	});
	const question = outputs.find((output) => output.type === "verify-batches")!;
	return feed({ type: "batches-verified", id: question.id, answers: [{ hash: "second page", bytes: 300 }] });
}

const requestsIn = (outputs: readonly SharedOutput[]): string[] =>
	outputs.flatMap((output) =>
		output.type === "test" || output.type === "cancel" ? [`${output.type} ${output.exponent}`] : [],
	);

it("if a peer claims a prime that the search is testing, the search tests it again only if the claim could not be tested", () => {
	for (const isTested of [true, false]) {
		const feed = newNode();
		const exponent = feed({ type: "search" }).find((output) => output.type === "test")!.exponent;
		feed({ type: "claim-test-started", exponent });

		const requests = requestsIn(publish(feed, exponent));
		expect(requests).toContain(`cancel ${exponent}`);
		expect(requests).not.toContain(`test ${exponent}`);

		const outcome = isTested ? ({ kind: "LL", res64: "0".repeat(16), shift: 0 } as const) : null;
		expect(requestsIn(feed({ type: "claim-tested", exponent, outcome }))).toEqual(isTested ? [] : [`test ${exponent}`]);
	}
});
