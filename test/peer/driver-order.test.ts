// Tests the order in which the driver performs the outputs of a core that the test scripts.
import { expect, it } from "vitest";
import type { Done } from "../../src/peer/write-queue.ts";
import { createDriver } from "../../src/search/core/create-driver.ts";
import type { Input, Output } from "../../src/search/core/events.ts";
import { Clock } from "../../src/simulation/clock.ts";
import { times } from "../search/core/scripted-peers.ts";

const store = (name: string, isDurable = false): object => ({
	type: "store",
	change: { rejectedKey: name },
	isDurable,
});
const send = (msg_type: string): object => ({ type: "send", to: [], message: { msg_type } });
const READ = { type: "read-batches" };

function startDriver({ hasStorage = true } = {}) {
	const clock = new Clock();
	const log: string[] = [];
	const observed: string[] = [];
	const writes: Done[] = [];
	const core = {
		handle: (_now: number, input: Input & { outputs?: Output[] }): Output[] => {
			if (input.type === "storage") log.push(`works: ${input.works}`);
			return input.outputs ?? [];
		},
		timerAt: () => Infinity,
	};

	const storage = {
		write: ({ rejectedKey = "prime" }, isDurable: boolean, done: Done) => {
			log.push(isDurable ? `${rejectedKey}, durably` : rejectedKey);
			writes.push(done);
		},
		"read-batches": (): void => {
			log.push("read");
		},
	};
	const driver = createDriver(core, {
		clock: { now: () => clock.now, after: (ms, callback) => clock.after(ms, callback), setTimer: () => {} },
		connections: { send: ({ message }) => log.push(message.msg_type), ban: () => log.push("ban") } as never,
		observer: {
			performed: ({ type }) => observed.push(type),
			write: (name, facts) => log.push(`${name} ${String(Object.values(facts)[0])}`),
		},
		...(hasStorage && { storage }),
	});
	return {
		driver,
		clock,
		storage,
		observed,
		/** Each of these returns what the driver has done since the last call. */
		emit: (...outputs: object[]): string[] => [driver.feed({ type: "timer", outputs } as never), log.splice(0)][1]!,
		endWrite: (error: string | null = null): string[] =>
			[writes.shift()!(error === null ? null : new Error(error)), log.splice(0)][1]!,
	};
}

it("delays only outputs that depend on a write", () => {
	const { emit, endWrite, observed } = startDriver();
	const outputs = [
		{ type: "record" },
		send("HAVE"),
		store("b"),
		READ,
		send("RESULT"),
		{ type: "ban" },
		{ type: "test" },
	];
	expect(emit(...outputs)).toEqual(["prime, durably", "RESULT", "ban"]);
	expect(endWrite()).toEqual(["HAVE", "b"]);
	expect(endWrite()).toEqual(["read"]);
	expect(observed).toEqual(["record", "store", "read-batches", "send", "ban", "test", "send"]);
});

it("delays nothing without storage", () => {
	const { driver, emit } = startDriver({ hasStorage: false });
	expect(emit(store("a"), READ, send("HAVE"))).toEqual(["HAVE"]);
	expect(driver.checkpoint()()).toBe(true);
});

it("reaches a checkpoint after the preceding writes", () => {
	const { driver, emit, endWrite, clock } = startDriver();
	emit(store("a"), send("HAVE"), store("b"));

	const isReached = driver.checkpoint();
	emit(store("c"));

	const reached = [null, "full", null].map((error) => {
		clock.runUntil(clock.now + 5_000);
		endWrite(error);
		return isReached();
	});
	expect(reached).toEqual([false, false, true]);
});

it("coalesces pending writes for one prime", () => {
	const written: unknown[] = [];
	const { driver, emit, storage } = startDriver();
	const record = (exponent: number, finder: number): object => ({ type: "record", exponent, finder });
	emit(store("a"), store("b"), record(13, 3), record(17, 3), record(13, 2), record(13, 1));
	storage.write = (records) => {
		written.push(records);
	};
	driver.stop();
	expect(written).toEqual([{ rejectedKey: "b" }, { primes: [record(13, 1)] }, { primes: [record(17, 3)] }]);
});

it("drains a long queue without recursion", () => {
	const { driver, emit, endWrite, storage } = startDriver();
	emit(...times(10_000, () => store("a")));
	storage.write = (_records, _isDurable, done) => done(null);
	endWrite();
	expect(driver.checkpoint()()).toBe(true);
});

it("sends nothing after a stop", () => {
	const { driver, emit, storage } = startDriver();
	storage["read-batches"] = () => driver.stop();
	expect(emit(send("PING"), READ, send("PONG"))).toEqual(["PING"]);
});

it("retries a failed write every 5 s", () => {
	const { emit, endWrite, clock } = startDriver();
	for (let round = 0; round < 2; round++) {
		emit(store("a", true), READ, store("b"));
		expect(endWrite("full")).toEqual(["keeping-failed full", "read", "works: false"]);
		expect(emit(READ)).toEqual(["read"]);

		for (const error of ["full", null]) {
			clock.runUntil(clock.now + 4_999);
			expect(emit()).toEqual([]);
			clock.runUntil(clock.now + 1);
			expect(endWrite(error)).toEqual(error === null ? ["a, durably", "b"] : ["a, durably"]);
		}
		expect(endWrite()).toEqual(["keeping-recovered 0", "works: true"]);
	}
});

it("holds at most 10,000 messages", () => {
	const { emit, endWrite, clock } = startDriver();
	for (const count of [10_002, 0]) {
		emit(store("a"), ...times(count, () => send("HAVE")));
		endWrite("full");
		clock.runUntil(clock.now + 5_000);
		expect(endWrite().at(-2)).toBe(`keeping-recovered ${Math.max(0, count - 10_000)}`);
	}
});

it.for([
	["is running", ["b, durably"]],
	["has failed", ["a", "b, durably"]],
	["is running again", ["b, durably"]],
] as const)("when stopped while a write %s, flushes %j", ([state, handed]) => {
	const { driver, emit, endWrite, clock } = startDriver();
	emit(store("a"), send("HAVE"), store("b", true));

	if (state !== "is running") endWrite("full");
	if (state === "is running again") clock.runUntil(5_000);
	emit();
	times(2, () => driver.stop());
	clock.runUntil(20_000);
	expect(emit(send("PING"), { type: "ban" })).toEqual(handed);
});

it("performs an input's outputs before those of a storage failure that is reported synchronously", () => {
	const { emit, storage } = startDriver();
	storage.write = (_records, _isDurable, done) => done(new Error("full"));
	expect(emit(store("a"), send("PING"))).toEqual(["keeping-failed full", "PING", "works: false"]);
});

it("keeps the order of outputs if a handler feeds an input", () => {
	const { driver, emit, storage } = startDriver();
	storage["read-batches"] = () => driver.feed({ type: "timer", outputs: [send("PONG")] } as never);
	expect(emit(READ, send("PING"))).toEqual(["PING", "PONG"]);
});

it.for(["the write ends", "a minute passes", "the node stops"])("logs what a slow disk has cost when %s", (when) => {
	for (const lost of [0, 3]) {
		const { driver, emit, endWrite, clock } = startDriver();
		emit(store("a"), ...times(10_000 + lost, () => send("HAVE")));
		if (when === "a minute passes") clock.runUntil(60_000);
		if (when === "the node stops") driver.stop();

		const lines = (when === "the write ends" ? endWrite() : emit()).filter((line) => line !== "HAVE");
		expect(lines).toEqual(lost === 0 ? [] : ["storage-slow 3"]);

		clock.runUntil(200_000);
		expect(emit()).toEqual([]);
	}
});
