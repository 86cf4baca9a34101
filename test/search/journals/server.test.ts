// Tests that partners are served in turn, each as fast as it receives, and all together at a
// limited rate. There is no database: all requested batches exist and have the same size.
import { expect, it } from "vitest";
import type { JournalsOutput } from "../../../src/search/journals/dependencies.ts";
import type { Want } from "../../../src/search/payloads.ts";
import { Journals } from "../../../src/search/journals/journals.ts";
import { MAX_BATCHES_PER_WANT, MAX_WANTS_PER_MESSAGE, SEARCH_TIMING } from "../../../src/search/limits.ts";
import { MAX_BATCH_BYTES } from "../../../src/search/batch.ts";
import type { BatchesRead } from "../../../src/search/shared/events.ts";
import { Clock } from "../../../src/simulation/clock.ts";
import { fakeAsk, batchOf, messagesIn } from "./journals-under-test.ts";

/** The most that one message can request: 16 MB if the batches have the maximum size. */
const MAX_REQUEST: readonly Want[] = Array.from({ length: MAX_WANTS_PER_MESSAGE }, (_, journal) => [
	`journal ${journal}`,
	1,
	MAX_BATCHES_PER_WANT,
]);
const READ_MS = 0.5;

class ServerUnderTest {
	readonly clock = new Clock();
	readonly #journals: Journals;
	/** How many batches were sent on each link. */
	readonly sent = new Map<number, number>();
	/** The links whose partners read what is sent. The others never drain. */
	readonly #readingLinks: ReadonlySet<number>;

	constructor(links: number, readingLinks: readonly number[]) {
		this.#readingLinks = new Set(readingLinks);
		this.#journals = new Journals("own", {
			timing: SEARCH_TIMING,
			random: () => 0,
			unixMs: (time) => time,
			sign: () => "",
			hash: () => "",
			isConfirmed: () => false,
			ask: fakeAsk({ "read-batches": ({ wants }) => read(wants) }, (answer) =>
				this.clock.after(READ_MS, () => answer(this.clock.now)),
			),
			emit: (output) => this.#perform(output),
		});
		const journals = MAX_REQUEST.map(([key]) => ({
			key,
			seq: MAX_BATCHES_PER_WANT,
			hash: "hash",
			bytes: MAX_BATCHES_PER_WANT * MAX_BATCH_BYTES,
		}));
		this.#journals.restore(0, { journals, forks: [], needsRecovery: false, unwritten: [] });
		for (let link = 1; link <= links; link++) this.#journals.partners.add({ link, peer: link });
	}

	ask(link: number, wants: readonly Want[]): void {
		this.#journals.server.onWant(this.clock.now, { link, peer: link }, wants);
	}

	/** How many batches the link has received. */
	sentTo(link: number): number {
		return this.sent.get(link) ?? 0;
	}

	/**
	 * Advances the clock. Four times a second the given links request batches, and the timer of the
	 * journals fires.
	 */
	run(forMs: number, requesting: readonly number[] = []): void {
		const { clock } = this;
		for (const end = clock.now + forMs; clock.now < end; clock.runUntil(Math.min(end, clock.now + 250))) {
			for (const link of requesting) this.ask(link, MAX_REQUEST);
			this.#journals.onTimer(clock.now);
		}
	}

	#perform(output: JournalsOutput): void {
		for (const { to, data } of messagesIn([output], "RESULT")) {
			this.sent.set(to[0]!.link, this.sentTo(to[0]!.link) + data.length);
		}
		if (output.type === "await-drain" && this.#readingLinks.has(output.link)) {
			this.clock.after(READ_MS, () => this.#journals.server.onDrained(this.clock.now, output.link));
		}
	}
}

/** A message has room for only one maximum-size batch. */
function read([want, ...others]: readonly Want[]): BatchesRead & { readonly type: "batches-read" } {
	const [key, seq, batches] = want!;
	const remaining: readonly Want[] = batches === 1 ? others : [[key, seq + 1, batches - 1], ...others];
	return { type: "batches-read", batches: [batchOf(key, seq)], bytes: MAX_BATCH_BYTES, remaining };
}

it("a partner that requests 16 MB gets one message, and the next one only after it has received that", () => {
	const server = new ServerUnderTest(2, [2]);
	for (const link of [1, 2]) server.ask(link, MAX_REQUEST);
	server.run(1_000);
	expect(server.sentTo(1)).toBe(1);
	expect(server.sentTo(2)).toEqual(MAX_WANTS_PER_MESSAGE * MAX_BATCHES_PER_WANT);
});

it("a partner gets a batch in its turn, even if others request batches continuously", () => {
	const flooding = Array.from({ length: 20 }, (_, index) => index + 2);
	const server = new ServerUnderTest(21, flooding);
	server.run(10_000, flooding);
	server.ask(1, [["journal 1", 1, 1]]);

	const before = flooding.map((link) => server.sentTo(link));
	while (server.sentTo(1) === 0) server.run(READ_MS);
	for (const [index, link] of flooding.entries()) expect(server.sentTo(link) - before[index]!).toBeLessThanOrEqual(1);
});

it("after a burst, all partners together are served at a limited rate", () => {
	const requesting = [1, 2, 3];
	const server = new ServerUnderTest(3, requesting);
	let before = 0;
	const [first, second, third] = Array.from({ length: 3 }, () => {
		server.run(10_000, requesting);
		const batches = requesting.map((link) => server.sentTo(link));
		expect(Math.min(...batches)).toBeGreaterThan(0.9 * Math.max(...batches));

		const all = batches.reduce((sum, each) => sum + each, 0);
		const sent = all - before;
		before = all;
		return sent;
	}) as [number, number, number];
	expect(second).toBeLessThan(0.8 * first);
	expect(third / second).toBeCloseTo(1);
});
