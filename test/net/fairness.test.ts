// How a transport shares its time among the links. In virtual time, because on a busy machine every line could take long.
import type { Duplex } from "node:stream";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
	FLOOD_PAUSE_FACTOR,
	LINES_BETWEEN_CLOCK_READS,
	LIGHT_WINDOW_MS,
	READ_BURST_MS,
	PAUSE_FACTOR,
	READ_SLICE_MS,
	READ_TURN_MS,
} from "../../src/net/read-scheduler.ts";
import { type Station, Stations } from "./station.ts";

const LINE = `${"x".repeat(99)}\n`;

/** A peer whose lines each take some time, during which other tasks wait. */
interface Sender {
	readonly stream: Duplex;
	tookMs: number;
	lines: number;
}

const stations = new Stations();
let station: Station;
let senders: Map<number, Sender>;
let nowMs: number;

beforeEach(async () => {
	await stations.begin();
	station = await stations.listening({ flushTimeoutMs: 1 });
	[senders, nowMs] = [new Map(), 1e6];
	station.onLine = (link) => {
		const sender = senders.get(link)!;
		nowMs += sender.tookMs;
		sender.lines++;
	};
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
	vi.spyOn(performance, "now").mockImplementation(() => nowMs);
});
afterEach(async () => {
	vi.useRealTimers();
	vi.restoreAllMocks();
	await stations.end();
});

/** read: called when the transport can take more. */
function connect(read?: (stream: Duplex) => void): Sender {
	const stream = station.connected("127.0.0.1", read);
	const sender = { stream, tookMs: READ_SLICE_MS / LINES_BETWEEN_CLOCK_READS, lines: 0 };
	senders.set(station.opened.at(-1).link, sender);
	return sender;
}

/** Peers that never stop sending. */
function endless(count: number): Sender[] {
	return Array.from({ length: count }, () => connect((stream) => stream.push(LINE.repeat(LINES_BETWEEN_CLOCK_READS))));
}

/** Runs the tasks that are due, then advances the time. */
async function nextTurn(): Promise<void> {
	await new Promise((resolve) => setImmediate(resolve));
	pass(1);
}

function pass(forMs: number): void {
	nowMs += forMs;
	vi.advanceTimersByTime(forMs);
}

/** The time that the lines of these peers took. */
function timeOf(peers: readonly Sender[]): number {
	return peers.reduce((sum, { lines, tookMs }) => sum + lines * tookMs, 0);
}

describe("a transport", () => {
	it.each([
		["", READ_SLICE_MS / LINES_BETWEEN_CLOCK_READS],
		[", also if the process was suspended while it read the first", 30],
	])("reads a message soon from a peer that sends little, however many others never stop%s", async (_also, firstTookMs) => {
		const little = connect();
		little.tookMs = firstTookMs;
		little.stream.push(LINE);
		while (little.lines === 0) await nextTurn();
		pass(2 * LIGHT_WINDOW_MS);
		const floods = endless(100);
		while (floods.some(({ lines }) => lines === 0)) await nextTurn();
		for (let message = 1; message <= 20; message++) {
			const before = timeOf(floods);
			little.stream.push(LINE);
			while (little.lines <= message) await nextTurn();
			// It waits for at most two turns, not for a round of all hundred links.
			expect(timeOf(floods) - before).toBeLessThanOrEqual(2 * READ_TURN_MS);
			await nextTurn();
		}
	});

	it("does not treat an endless stream of single bytes as little data", async () => {
		const drops = connect();
		pass(2 * LIGHT_WINDOW_MS);
		endless(100);
		let readAtOnce = 0;
		for (let drop = 0; drop < LIGHT_WINDOW_MS; drop++) {
			drops.stream.push("x");
			await new Promise<void>((resolve) => process.nextTick(resolve));
			if (drops.stream.readableLength === 0) readAtOnce++;
			await nextTurn();
		}
		expect(readAtOnce).toBeLessThan(LIGHT_WINDOW_MS / 5);
	});

	it("gives equal time to all peers that never stop", async () => {
		const floods = endless(8);
		while (timeOf(floods) < 800) await nextTurn();
		const lines = floods.map((flood) => flood.lines);
		expect(Math.max(...lines) - Math.min(...lines)).toBeLessThanOrEqual(2 * LINES_BETWEEN_CLOCK_READS);
	});

	it("leaves most of the time to other tasks, and nearly all of it after five seconds", async () => {
		const floods = endless(8);
		const shareOver = async (readMs: number): Promise<number> => {
			const [startMs, before] = [nowMs, timeOf(floods)];
			while (timeOf(floods) - before < readMs) await nextTurn();
			return (timeOf(floods) - before) / (nowMs - startMs);
		};
		const lastingAtMs = nowMs + 5_000;
		const isLasting = (): boolean => nowMs >= lastingAtMs;
		expect(await shareOver(READ_BURST_MS / 2)).toBeCloseTo(1 / (1 + PAUSE_FACTOR), 1);
		while (!isLasting()) await nextTurn();
		expect(await shareOver(READ_BURST_MS / 10)).toBeCloseTo(1 / (1 + FLOOD_PAUSE_FACTOR), 1);
	});

	it("also counts the processor time that other threads need for the messages", async () => {
		const floods = endless(8);
		vi.spyOn(process, "cpuUsage").mockImplementation(() => ({ user: 3_000 * timeOf(floods), system: 0 }));
		while (timeOf(floods) < 2 * READ_BURST_MS) await nextTurn();
		const [startMs, before] = [nowMs, timeOf(floods)];
		while (timeOf(floods) < 2.2 * READ_BURST_MS) await nextTurn();
		expect((nowMs - startMs) / (timeOf(floods) - before)).toBeCloseTo(1 + 3 * FLOOD_PAUSE_FACTOR, -1);
	});
});
