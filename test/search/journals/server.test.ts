// Tests that partners are served in turn, each as fast as it receives, and all together at a limited rate. There is no database: all requested batches
// exist and have the same size.
import { expect, it } from "vitest";
import type { Want } from "../../../src/search/payloads.ts";
import { Journals, type JournalsOutput } from "../../../src/search/journals/journals.ts";
import { MAX_BATCHES_PER_WANT, MAX_WANTS_PER_MESSAGE } from "../../../src/search/limits.ts";
import { MAX_BATCH_BYTES } from "../../../src/search/batch.ts";
import type { BatchesRead } from "../../../src/search/shared/events.ts";
import { Clock } from "../../../src/simulation/clock.ts";
import { answering, batchOf, messagesIn } from "./played-partner.ts";

/** The most that one message can request: 16 MB if the batches have the greatest length. */
const GREEDY: readonly Want[] = Array.from({ length: MAX_WANTS_PER_MESSAGE }, (_, journal) => [
	`journal ${journal}`,
	1,
	MAX_BATCHES_PER_WANT,
]);
const READ_MS = 0.5;

class ServerUnderTest {
	readonly clock = new Clock();
	readonly #journals: Journals;
	/** How many batches were sent on each link. */
	readonly given = new Map<number, number>();
	/** The links that receive what is sent. The others are blocked. */
	readonly #taking: ReadonlySet<number>;

	constructor(links: number, taking: readonly number[]) {
		this.#taking = new Set(taking);
		this.#journals = new Journals("own", {
			random: () => 0,
			sign: () => "",
			hash: () => "",
			isConfirmed: () => false,
			ask: answering({ "read-batches": ({ wants }) => read(wants) }, (answer) => this.clock.after(READ_MS, () => answer(this.clock.now))),
			emit: (output) => this.#perform(output),
		});
		const journals = GREEDY.map(([key]) => ({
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
	of(link: number): number {
		return this.given.get(link) ?? 0;
	}

	/** These links request batches without pause. The journals are woken four times a second. */
	run(forMs: number, asking: readonly number[] = []): void {
		const { clock } = this;
		for (const end = clock.now + forMs; clock.now < end; clock.runUntil(Math.min(end, clock.now + 250))) {
			for (const link of asking) this.ask(link, GREEDY);
			this.#journals.onTimer(clock.now);
		}
	}

	#perform(output: JournalsOutput): void {
		for (const { to, data } of messagesIn([output], "RESULT")) this.given.set(to[0]!.link, this.of(to[0]!.link) + data.length);
		if (output.type === "await-drain" && this.#taking.has(output.link))
			this.clock.after(READ_MS, () => this.#journals.server.onDrained(this.clock.now, output.link));
	}
}

/** A message has room for only one batch of the greatest length. */
function read([want, ...others]: readonly Want[]): BatchesRead & { readonly type: "batches-read" } {
	const [key, seq, batches] = want!;
	const left: readonly Want[] = batches === 1 ? others : [[key, seq + 1, batches - 1], ...others];
	return { type: "batches-read", batches: [batchOf(key, seq)], bytes: MAX_BATCH_BYTES, remaining: left };
}

it("a partner that requests 16 MB gets one message, and the next one only after it has received that", () => {
	const server = new ServerUnderTest(2, [2]);
	for (const link of [1, 2]) server.ask(link, GREEDY);
	server.run(1_000);
	expect([server.of(1), server.of(2)]).toEqual([1, MAX_WANTS_PER_MESSAGE * MAX_BATCHES_PER_WANT]);
});

it("a partner gets a batch in its turn, even if others request batches without end", () => {
	const flooding = Array.from({ length: 20 }, (_, index) => index + 2);
	const server = new ServerUnderTest(21, flooding);
	server.run(10_000, flooding);
	server.ask(1, [["journal 1", 1, 1]]);
	const before = flooding.map((link) => server.of(link));
	while (server.of(1) === 0) server.run(READ_MS);
	for (const [index, link] of flooding.entries()) expect(server.of(link) - before[index]!).toBeLessThanOrEqual(1);
});

it("after a burst, all partners together are served at a limited rate", () => {
	const asking = [1, 2, 3];
	const server = new ServerUnderTest(3, asking);
	let before = 0;
	const [first, second, third] = Array.from({ length: 3 }, () => {
		server.run(10_000, asking);
		const batches = asking.map((link) => server.of(link));
		expect(Math.min(...batches)).toBeGreaterThan(0.9 * Math.max(...batches));
		const all = batches.reduce((sum, each) => sum + each, 0);
		const sent = all - before;
		before = all;
		return sent;
	}) as [number, number, number];
	expect(second).toBeLessThan(0.8 * first);
	expect(third / second).toBeCloseTo(1);
});
