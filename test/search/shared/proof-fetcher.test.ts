// Tests that proof files are fetched at the same time, and that slow partners are replaced. It runs
// in virtual time, and partners are functions.
import { expect, it } from "vitest";
import { TokenBucket } from "../../../src/common/token-bucket.ts";
import { PIECE_RATE } from "../../../src/protocol/limits.ts";
import { PROOF_PIECE_BYTES, WANT_TIMEOUT_MS } from "../../../src/search/limits.ts";
import { base64Length } from "../../../src/search/payloads.ts";
import { Partners } from "../../../src/search/journals/partners.ts";
import type { Partner } from "../../../src/search/shared/events.ts";
import { JournalTable } from "../../../src/search/journals/journal-table.ts";
import type { SharedOutput } from "../../../src/search/shared/events.ts";
import { ProofFetcher, type SignedProof } from "../../../src/search/shared/proofs/proof-fetcher.ts";
import { Clock } from "../../../src/simulation/clock.ts";

/**
 * The time after which a partner sends a piece of the file with this hash. null: it never does.
 * undefined: it does not have the file.
 */
type FakePartner = (hash: string) => number | null | undefined;

const TICK_MS = 1_000;
/** The usual size for tests that take a few minutes. */
const BYTES = 400 * PROOF_PIECE_BYTES;

function proof(exponent: number): SignedProof {
	return { exponent, power: 8, bytes: BYTES, hash: `proof ${exponent}`, journal: new JournalTable("own").own };
}

const options = { key: "own", from: 3, to: null, workers: 1, testsAtOnce: 1, doubleCheck: 0 };
const ignore = (): void => {};

/**
 * Fetches the proofs from these partners. Returns the outcome for each exponent, "fetched" or
 * "failed", and its time.
 */
function runFetcher(
	partners: readonly FakePartner[],
	proofs: readonly SignedProof[],
	forMs: number,
): Map<number, readonly [string, number]> {
	const clock = new Clock();
	const outcomes = new Map<number, readonly [string, number]>();
	const journals = { partners: new Partners(new JournalTable("own")) };
	for (const link of partners.keys()) {
		journals.partners.onHave(journals.partners.add({ link, peer: link }), { heads: [], forks: [] });
	}

	const emit = (output: SharedOutput): void => {
		if (output.type === "check-proof") outcomes.set(output.exponent, ["fetched", clock.now]);
		if (output.type !== "send" || output.payload.msg_type !== "PIECE") return;

		const { data: piece } = output.payload;
		const [to] = output.to as [Partner];
		const afterMs = partners[to.link]!(piece.hash);
		const bytes = "x".repeat(afterMs === undefined ? 0 : base64Length(PROOF_PIECE_BYTES));
		if (afterMs !== null) clock.after(afterMs ?? 1, () => fetcher.onPiece(clock.now, to, { ...piece, bytes }));
	};

	const onFailure = (now: number, exponent: number): void => {
		outcomes.set(exponent, ["failed", now]);
	};

	const fetcher = new ProofFetcher({ emit, journals, options, random: () => 0 });
	for (const each of proofs) fetcher.start(clock.now, each, onFailure);

	while (clock.now < forMs) {
		clock.runUntil(clock.now + TICK_MS);
		fetcher.onTimer(clock.now);
	}

	return outcomes;
}

it("files that arrive slowly or never do not delay others", () => {
	const late: FakePartner = (hash) => (hash === "proof 3" ? WANT_TIMEOUT_MS - 1 : undefined);
	const silent: FakePartner = (hash) => (hash === "proof 5" ? null : undefined);

	const honest: FakePartner = (hash) => (hash === "proof 7" ? 50 : undefined);
	const outcomes = runFetcher([late, silent, honest], [3, 5, 7].map(proof), 60_000);
	expect(outcomes.get(7)?.[0]).toBe("fetched");
	expect(outcomes.get(7)![1]).toBeLessThan(WANT_TIMEOUT_MS + 400 * 51);
	expect(outcomes.get(3)?.[0]).toBe("failed");
	expect(outcomes.get(5)?.[0]).toBe("failed");
});

it("a partner on a slow connection is given enough time", () => {
	const slow: FakePartner = () => 1_000;
	expect(runFetcher([slow], [proof(3)], 600_000).get(3)?.[0]).toBe("fetched");
});

it("a partner that is too slow is replaced by another one that has the file", () => {
	const late: FakePartner = () => WANT_TIMEOUT_MS - 1;
	const quick: FakePartner = () => 20;
	for (const partners of [
		[late, quick],
		[quick, late],
	]) {
		expect(runFetcher(partners, [proof(3)], 60_000).get(3)?.[0]).toBe("fetched");
	}
});

/** A fetcher whose partners are answered by hand. */
function manualFetcher(partnerCount: number) {
	const outputs: SharedOutput[] = [];
	const journals = { partners: new Partners(new JournalTable("own")) };
	for (let link = 0; link < partnerCount; link++) {
		journals.partners.onHave(journals.partners.add({ link, peer: link }), { heads: [], forks: [] });
	}

	const fetcher = new ProofFetcher({
		emit: (output) => {
			outputs.push(output);
		},
		journals,
		options,
		random: () => 0,
	});

	const requests = (): { to: Partner; hash: string; at: number }[] =>
		outputs.flatMap((output) =>
			output.type === "send" && output.payload.msg_type === "PIECE"
				? { to: output.to[0]!, ...output.payload.data }
				: [],
		);

	/** Answers the latest request, with a piece or with "I do not have it". */
	const answer = (now: number, hasFile: boolean): void => {
		const bytes = hasFile ? "x".repeat(base64Length(PROOF_PIECE_BYTES)) : "";
		for (const { to, hash, at } of requests().slice(-1)) fetcher.onPiece(now, to, { hash, at, bytes });
	};

	return {
		fetcher,
		outputs,
		answer,
		requests: () => requests().map(({ to, at }) => [to.link, at / PROOF_PIECE_BYTES]),
	};
}

it("a download continues from its last byte, with another partner or in a later attempt, until the file is discarded", () => {
	const { fetcher, outputs, answer, requests } = manualFetcher(2);
	fetcher.start(0, proof(3), ignore);
	for (const hasFile of [true, false, true, false]) answer(1, hasFile);
	fetcher.start(2, proof(3), ignore);
	for (const hasFile of [false, false]) answer(3, hasFile);
	expect(requests().join(" ")).toBe("1,0 1,1 0,1 0,2 1,2 0,2");
	expect(outputs.some(({ type }) => type === "drop-proof")).toBe(false);

	fetcher.discard(proof(3).hash);
	expect(outputs.at(-1)).toEqual({ type: "drop-proof", hash: proof(3).hash });
});

it("a file from an earlier run is continued if it is still wanted, and deleted otherwise", () => {
	const { fetcher, outputs, requests } = manualFetcher(1);
	const files = [3, 5].map((exponent) => ({ hash: proof(exponent).hash, bytes: 7.5 * PROOF_PIECE_BYTES }));
	fetcher.restore(files, (hash) => hash === proof(3).hash);
	expect(outputs).toEqual([{ type: "drop-proof", hash: proof(5).hash }]);

	fetcher.start(0, proof(3), ignore);
	expect(requests()).toEqual([[0, 7]]);
});

it("if the pieces of several partners give a wrong file, each partner is asked for all of it", () => {
	const { fetcher, answer, requests } = manualFetcher(2);
	fetcher.start(0, { ...proof(3), bytes: 2 * PROOF_PIECE_BYTES }, ignore);
	for (const hasFile of [true, false, true]) answer(1, hasFile);
	fetcher.onWrongFile(2, 3);
	for (const hasFile of [true, false]) answer(3, hasFile);
	expect(requests().join(" ")).toBe("1,0 1,1 0,1 1,0 1,1 0,0");
});

it("a request that gets no answer is repeated once", () => {
	const { fetcher, answer, requests } = manualFetcher(1);
	fetcher.start(0, proof(3), ignore);
	for (let piece = 0; piece < 30; piece++) answer(1, true);
	for (let now = TICK_MS; now < 60_000; now += TICK_MS) fetcher.onTimer(now);
	expect(requests().slice(29).join(" ")).toBe("0,29 0,30 0,30");
});

it.each([false, true])("requests stay within the link's rate limit; the partner downloads too: %s", (isMutual) => {
	const { fetcher, answer, requests } = manualFetcher(1);
	const limit = new TokenBucket(0, PIECE_RATE);
	const seconds = 10;
	fetcher.start(0, { ...proof(3), bytes: 10 * BYTES }, ignore);

	for (let now = 0, answered = 0; now < seconds * 1_000; now += 250) {
		fetcher.onTimer(now);
		for (; answered < requests().length; answered++) {
			if (isMutual) fetcher.sender.onAsked(now, { link: 0, peer: 0 });
			expect(limit.take(now) && (!isMutual || limit.take(now))).toBe(true);
			answer(now, true);
		}
	}
	expect(requests().length * (isMutual ? 2 : 1)).toBeGreaterThan(0.9 * PIECE_RATE.perSecond * seconds);
});

it("a complete file is checked only once, even if the partner sends a further, empty piece", () => {
	const outputs: SharedOutput[] = [];
	const journals = { partners: new Partners(new JournalTable("own")) };
	const partner = journals.partners.add({ link: 0, peer: 0 });
	journals.partners.onHave(partner, { heads: [], forks: [] });

	const fetcher = new ProofFetcher({
		emit: (output) => {
			outputs.push(output);
		},
		journals,
		options,
		random: () => 0,
	});
	const { hash } = proof(3);
	fetcher.start(0, { ...proof(3), bytes: PROOF_PIECE_BYTES }, ignore);
	fetcher.onPiece(1, partner, { hash, at: 0, bytes: "x".repeat(base64Length(PROOF_PIECE_BYTES)) });
	fetcher.onPiece(2, partner, { hash, at: PROOF_PIECE_BYTES, bytes: "" });
	expect(outputs.filter(({ type }) => type === "check-proof")).toHaveLength(1);
});

it("a wrong file from one partner is deleted, and that partner is not asked again", () => {
	const { fetcher, outputs, answer, requests } = manualFetcher(1);
	fetcher.start(0, { ...proof(3), bytes: PROOF_PIECE_BYTES }, ignore);
	answer(1, true);
	fetcher.onWrongFile(2, 3);
	expect(requests()).toEqual([[0, 0]]);
	expect(outputs.at(-1)).toEqual({ type: "drop-proof", hash: proof(3).hash });
});

it("a complete file of an earlier run is checked without any partner, and is then kept", () => {
	const { fetcher, outputs, requests } = manualFetcher(0);
	const { hash } = proof(3);
	fetcher.restore([{ hash, bytes: BYTES }], () => true);

	fetcher.start(0, proof(3), ignore);
	fetcher.finish(3);
	fetcher.discard(hash);
	expect(requests()).toEqual([]);
	expect(outputs.at(-1)?.type).toBe("check-proof");
});

it("a download without any piece leaves nothing to delete", () => {
	const { fetcher, outputs, answer } = manualFetcher(1);
	fetcher.start(0, proof(3), ignore);
	answer(1, false);
	expect(outputs.map(({ type }) => type)).toEqual(["send"]);
});

it("each new source has 10 s for its first piece, and must then send 16 bytes a millisecond", () => {
	const { fetcher, answer, requests } = manualFetcher(4);
	fetcher.start(0, proof(3), ignore);
	for (const hasFile of [true, false]) answer(5_000, hasFile);
	for (const now of [14_999, 15_000]) fetcher.onTimer(now);
	answer(20_000, true);

	const end = 25_000 + PROOF_PIECE_BYTES / 16;
	fetcher.onTimer(end);
	expect(requests().join(" ")).toBe("3,0 3,1 2,1 1,1 1,2");

	fetcher.onTimer(end + 1);
	expect(requests().at(-1)).toEqual([0, 2]);
});

it("an idle link allows only one burst, and the wait for its rate is not held against the partner", () => {
	const { fetcher, answer, requests } = manualFetcher(1);
	fetcher.start(0, proof(7), ignore);
	fetcher.abort(7);
	fetcher.start(60_000, proof(3), ignore);
	for (let piece = 0; piece < 45; piece++) answer(60_000, true);
	fetcher.start(60_000, proof(5), ignore);
	expect(requests()).toHaveLength(1 + 39);

	fetcher.onTimer(61_000);
	expect(fetcher.sender.timerAt).toBe(Infinity);

	fetcher.onTimer(71_000);
	expect(requests().slice(40).join(" ")).toBe("0,39 0,0 0,39");
});
