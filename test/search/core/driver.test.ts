// Write-ahead: no message is sent before the records that it depends on are stored, also if the
// storage is slow or fails. Other messages do not wait.
import { expect, test } from "vitest";
import { startNode } from "../../../src/search/core/create-core.ts";
import type { Done } from "../../../src/peer/write-queue.ts";
import type { CoreDriver } from "../../../src/search/core/create-driver.ts";
import type { Input } from "../../../src/search/core/events.ts";
import type { AnyMessage } from "../../../src/protocol/messages/kinds.ts";
import { TIMING } from "../../../src/protocol/base/routines.ts";
import { failsQuickCheck } from "../../../src/search/exponents.ts";
import { Clock, Timer } from "../../../src/simulation/clock.ts";

/** Longer than the time between two attempts to write. */
const RETRY_WAIT_MS = 10_000;
/** The limit of the driver's queue, in which messages wait for storage. */
const MAX_QUEUE_LENGTH = 10_000;

/** A node with one peer, a virtual clock, and fake storage and connections. */
class Fixture {
	readonly clock = new Clock();
	readonly sent: AnyMessage[] = [];
	readonly stored: number[] = [];
	readonly logged: string[] = [];
	/** Decides when the next write finishes, and whether it fails. */
	onWrite: (done: Done) => void = (done) => done(null);
	readonly driver: CoreDriver;
	/** The sending times that were reported to the observer. */
	readonly sentAt: number[] = [];
	/** How long it takes to send a message. */
	sendingTakesMs = 0;

	constructor() {
		const { clock } = this;
		const options = {
			id: 5_001,
			peers: [],
			advertise: null,
			timing: TIMING,
			primeTtl: 2,
			firstMessageId: 100,
			searches: true,
		};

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
		const noop = (): void => {};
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
					dial: noop,
					trust: noop,
					"link-quality": noop,
					"await-drain": noop,
					"close-link": noop,
					ban: noop,
				},
				storage: {
					write: ({ primes = [] }, _isDurable, done) =>
						this.onWrite((error) => {
							if (error === null) this.stored.push(...primes.map(({ exponent }) => exponent));
							done(error);
						}),
					"read-batches": noop,
				},
				observer: {
					performed: (output, at) => {
						if (output.type === "send") this.sentAt.push(at);
					},
					write: (_, facts) => this.logged.push("lost" in facts ? `recovered, lost ${facts.lost}` : facts.reason),
				},
			},
		);
		this.driver = node.driver;

		this.driver.feed({
			type: "opened",
			opened: { link: 1, direction: "accepted", address: "127.0.0.1:40001", host: "127.0.0.1", loopback: true },
		});
		this.receive("PING", 1);
		clock.runUntil(1_500);
	}

	receive(msg_type: "PING", msg_id: number): void {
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
	const fixture = new Fixture();
	expect(fixture.primesSent).toEqual([2]);

	let finish: Done = () => {};
	fixture.onWrite = (done) => {
		finish = done;
	};
	fixture.driver.feed(found(3));
	fixture.receive("PING", 2);
	expect(fixture.primesSent).toEqual([2]);
	expect(fixture.sent.at(-1)?.msg_type).toBe("PONG");

	finish(null);
	expect(fixture.stored).toEqual([3]);
	expect(fixture.primesSent).toEqual([2, 3]);
});

test("the reported time of a message is that at which its sending began, so that nobody received it earlier", () => {
	const fixture = new Fixture();
	fixture.sendingTakesMs = 40;
	fixture.receive("PING", 2);
	expect(fixture.clock.now).toBe(1_540);
	expect(fixture.sentAt.at(-1)).toBe(1_500);
});

test("a prime that cannot be stored is announced only after a later attempt has succeeded, in order", () => {
	const fixture = new Fixture();
	fixture.onWrite = (done) => done(new Error("ENOSPC"));
	fixture.driver.feed(found(3));

	fixture.clock.runUntil(8_000);
	fixture.receive("PING", 2);
	fixture.clock.runUntil(12_500);
	fixture.driver.feed(found(5));
	expect(fixture.primesSent).toEqual([2]);
	expect(fixture.logged).toEqual(["ENOSPC"]);

	fixture.onWrite = (done) => done(null);
	fixture.clock.runUntil(fixture.clock.now + RETRY_WAIT_MS);
	expect(fixture.primesSent).toEqual([2, 3, 5]);
	expect(fixture.logged).toEqual(["ENOSPC", "recovered, lost 0"]);
});

test("no write overtakes one that has failed, and a node that stops tries all of them once more", () => {
	const fixture = new Fixture();
	fixture.onWrite = (done) => done(new Error("ENOSPC"));
	fixture.driver.feed(found(3));
	fixture.clock.runUntil(12_500);
	fixture.onWrite = (done) => done(null);
	fixture.driver.feed(found(5));
	expect(fixture.stored).toEqual([]);

	fixture.driver.stop();
	fixture.clock.runUntil(fixture.clock.now + RETRY_WAIT_MS);
	expect(fixture.stored).toEqual([3, 5]);
});

test("a limited number of messages waits for the storage", () => {
	const fixture = new Fixture();
	fixture.onWrite = (done) => done(new Error("ENOSPC"));
	fixture.driver.feed(found(3));

	for (let link = 2; link < MAX_QUEUE_LENGTH; link++) {
		const opened = {
			link,
			direction: "accepted",
			address: `10.0.0.1:${link}`,
			host: "10.0.0.1",
			loopback: false,
		} as const;
		fixture.driver.feed({ type: "opened", opened });
		const id = { msg_id: 1, msg_forwarder: 6_000, msg_originator: 6_000, ttl: 0 };
		fixture.driver.feed({
			type: "received",
			link,
			received: { kind: "message", message: { msg_type: "PING", ...id, data: null } },
		});
	}

	expect(fixture.primesSent).toEqual([2]);
	fixture.onWrite = (done) => done(null);
	fixture.clock.runUntil(fixture.clock.now + RETRY_WAIT_MS);

	// The first hello was sent before the storage failed.
	expect(fixture.primesSent.length).toBe(1 + MAX_QUEUE_LENGTH);
	expect(fixture.logged.at(-1)).toMatch(/lost [1-9]/);
});
