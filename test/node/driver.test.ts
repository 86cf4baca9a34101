// Write-ahead: no message is sent before the records that it depends on are stored, also if the storage is slow or fails. Other messages do not wait.
import { expect, test } from "vitest";
import { startNode } from "../../src/node/create-core.ts";
import type { Done, Driver } from "../../src/node/driver.ts";
import type { Input } from "../../src/node/events.ts";
import type { AnyMessage } from "../../src/protocol/messages/kinds.ts";
import { TIMING } from "../../src/protocol/base/routines.ts";
import { failsQuickCheck } from "../../src/search/exponents.ts";
import { Clock, Timer } from "../../src/simulation/clock.ts";

/** Longer than the time between two attempts to write. */
const RETRIED_MS = 10_000;
/** Messages that may wait for storage. */
const WAITING = 10_000;

class Stage {
	readonly clock = new Clock();
	readonly sent: AnyMessage[] = [];
	readonly kept: number[] = [];
	readonly told: string[] = [];
	/** What the storage does with the next prime. */
	keep: (done: Done) => void = (done) => done(null);
	readonly driver: Driver;
	/** The times at which the observer was told that messages were sent. */
	readonly sentAt: number[] = [];
	/** How long it takes to send a message. */
	sendingTakesMs = 0;

	constructor() {
		const { clock } = this;
		const options = { id: 5_001, peers: [], advertise: null, timing: TIMING, primeTtl: 2, firstMessageId: 100, searches: true };
		const searchOptions = { key: "A".repeat(43), from: 2, to: null, workers: 1, testsAtOnce: 1, doubleCheck: 0 };
		const pure = {
			random: () => 0.5,
			challenge: () => "C".repeat(43),
			sign: () => "S".repeat(86),
			hash: () => "H".repeat(43),
			refutes: failsQuickCheck,
			secondsPerCheck: () => 1,
			secondsPerTest: () => 1,
			shareDone: () => 0,
			isFactor: () => false,
		};
		const timer = new Timer(clock);
		const nothing = (): void => {};
		const node = startNode(
			{ ...options, search: "alone", searchOptions },
			{
				...pure,
				clock: {
					now: () => clock.now,
					after: (forMs, call) => clock.after(forMs, call),
					setTimer: (time, wake) => timer.set(time, wake),
				},
				connections: {
					send: ({ message }) => {
						this.sent.push(message);
						clock.runUntil(clock.now + this.sendingTakesMs);
					},
					dial: nothing,
					trust: nothing,
					credit: nothing,
					"await-drain": nothing,
					"close-link": nothing,
					ban: nothing,
				},
				storage: {
					write: ({ primes = [] }, _isDurable, done) =>
						this.keep((error) => {
							if (error === null) this.kept.push(...primes.map(({ exponent }) => exponent));
							done(error);
						}),
					"read-batches": nothing,
				},
				observer: {
					performed: (output, at) => void (output.type === "send" && this.sentAt.push(at)),
					write: (_, facts) => this.told.push("lost" in facts ? `kept again, lost ${facts.lost}` : facts.reason),
				},
			},
		);
		this.driver = node.driver;
		this.driver.feed({
			type: "opened",
			opened: { link: 1, direction: "accepted", address: "127.0.0.1:40001", host: "127.0.0.1", loopback: true },
		});
		this.hear("PING", 1);
		clock.runUntil(1_500);
	}

	hear(msg_type: "PING", msg_id: number): void {
		const message = { msg_type, msg_id, msg_forwarder: 5_002, msg_originator: 5_002, ttl: 0, data: null } as const;
		this.driver.feed({ type: "received", link: 1, received: { kind: "message", message } });
	}

	get primesSent(): number[] {
		return this.sent.flatMap((message) => (message.msg_type === "PRIME" ? message.data : []));
	}
}

function found(exponent: number): Input {
	return { type: "tested", exponent, outcome: { kind: "LL", res64: "0000000000000000", shift: 0 } };
}

test("a prime is announced after it was stored, and a PING is answered in the meantime", () => {
	const stage = new Stage();
	expect(stage.primesSent).toEqual([2]);
	let finish: Done = () => {};
	stage.keep = (done) => void (finish = done);
	stage.driver.feed(found(3));
	stage.hear("PING", 2);
	expect(stage.primesSent).toEqual([2]);
	expect(stage.sent.at(-1)?.msg_type).toBe("PONG");
	finish(null);
	expect(stage.kept).toEqual([3]);
	expect(stage.primesSent).toEqual([2, 3]);
});

test("the reported time of a message is that at which its sending began, so that nobody received it earlier", () => {
	const stage = new Stage();
	stage.sendingTakesMs = 40;
	stage.hear("PING", 2);
	expect([stage.clock.now, stage.sentAt.at(-1)]).toEqual([1_540, 1_500]);
});

test("a prime that cannot be stored is announced only after a later attempt has succeeded, in order", () => {
	const stage = new Stage();
	stage.keep = (done) => done(new Error("ENOSPC"));
	stage.driver.feed(found(3));
	stage.clock.runUntil(8_000);
	stage.hear("PING", 2);
	stage.clock.runUntil(12_500);
	stage.driver.feed(found(5));
	expect([stage.primesSent, stage.told]).toEqual([[2], ["ENOSPC"]]);
	stage.keep = (done) => done(null);
	stage.clock.runUntil(stage.clock.now + RETRIED_MS);
	expect(stage.primesSent).toEqual([2, 3, 5]);
	expect(stage.told).toEqual(["ENOSPC", "kept again, lost 0"]);
});

test("a limited number of messages waits for the storage", () => {
	const stage = new Stage();
	stage.keep = (done) => done(new Error("ENOSPC"));
	stage.driver.feed(found(3));
	for (let link = 2; link < WAITING; link++) {
		const opened = { link, direction: "accepted", address: `10.0.0.1:${link}`, host: "10.0.0.1", loopback: false } as const;
		stage.driver.feed({ type: "opened", opened });
		const id = { msg_id: 1, msg_forwarder: 6_000, msg_originator: 6_000, ttl: 0 };
		stage.driver.feed({ type: "received", link, received: { kind: "message", message: { msg_type: "PING", ...id, data: null } } });
	}
	expect(stage.primesSent).toEqual([2]);
	stage.keep = (done) => done(null);
	stage.clock.runUntil(stage.clock.now + RETRIED_MS);
	expect(stage.primesSent.length).toBe(WAITING);
	expect(stage.told.at(-1)).toMatch(/lost [1-9]/);
});
