// How a transport shares its time among the links. In virtual time, because on a busy machine every
// line could take long.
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
import { type Endpoint, Endpoints } from "./endpoint.ts";

const LINE = `${"x".repeat(99)}\n`;

/** A peer whose lines each take some time, during which other tasks wait. */
interface Sender {
	readonly stream: Duplex;
	msPerLine: number;
	lines: number;
}

const endpoints = new Endpoints();
let endpoint: Endpoint;
let senders: Map<number, Sender>;
let nowMs: number;

beforeEach(async () => {
	await endpoints.begin();
	endpoint = await endpoints.listening({ flushTimeoutMs: 1 });
	[senders, nowMs] = [new Map(), 1e6];
	endpoint.onLine = (link) => {
		const sender = senders.get(link)!;
		nowMs += sender.msPerLine;
		sender.lines++;
	};
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
	vi.spyOn(performance, "now").mockImplementation(() => nowMs);
	// Real processor time, such as that of a garbage collection, would lengthen the virtual pauses.
	vi.spyOn(process, "cpuUsage").mockReturnValue({ user: 0, system: 0 });
});
afterEach(async () => {
	vi.useRealTimers();
	vi.restoreAllMocks();
	await endpoints.end();
});

/** Connects a sender. The transport calls `read` when it can take more. */
function connect(read?: (stream: Duplex) => void): Sender {
	const stream = endpoint.connected("127.0.0.1", read);
	const sender = { stream, msPerLine: READ_SLICE_MS / LINES_BETWEEN_CLOCK_READS, lines: 0 };
	senders.set(endpoint.opened.at(-1).link, sender);
	return sender;
}

/** Connects peers that never stop sending. */
function connectFlooders(count: number): Sender[] {
	return Array.from({ length: count }, () => connect((stream) => stream.push(LINE.repeat(LINES_BETWEEN_CLOCK_READS))));
}

/** Runs the tasks that are due, then advances the time. */
async function nextTurn(): Promise<void> {
	await new Promise((resolve) => setImmediate(resolve));
	advance(1);
}

function advance(forMs: number): void {
	nowMs += forMs;
	vi.advanceTimersByTime(forMs);
}

/** The time that the lines of these peers took. */
function timeOf(peers: readonly Sender[]): number {
	return peers.reduce((sum, { lines, msPerLine }) => sum + lines * msPerLine, 0);
}

describe("a transport", () => {
	it.each([
		["", READ_SLICE_MS / LINES_BETWEEN_CLOCK_READS],
		[", also if the process was suspended while it read the first", 30],
	])("reads a quiet peer promptly during a flood%s", async (_also, msPerLine) => {
		const light = connect();
		light.msPerLine = msPerLine;
		light.stream.push(LINE);
		while (light.lines === 0) await nextTurn();
		advance(2 * LIGHT_WINDOW_MS);

		const flooders = connectFlooders(100);
		while (flooders.some(({ lines }) => lines === 0)) await nextTurn();

		for (let message = 1; message <= 20; message++) {
			const before = timeOf(flooders);
			light.stream.push(LINE);
			while (light.lines <= message) await nextTurn();
			// It waits for at most two turns, not for a round of all hundred links.
			expect(timeOf(flooders) - before).toBeLessThanOrEqual(2 * READ_TURN_MS);
			await nextTurn();
		}
	});

	it("spends no more than a turn and a line on a new peer with long, expensive lines", async () => {
		const sender = connect();
		sender.msPerLine = READ_TURN_MS / 2;
		sender.stream.push(`${"x".repeat(2_000)}\n`.repeat(LINES_BETWEEN_CLOCK_READS));

		while (sender.lines === 0) await new Promise<void>((resolve) => process.nextTick(resolve));
		expect(timeOf([sender])).toBeLessThanOrEqual(READ_TURN_MS + sender.msPerLine);
	});

	it("counts a stream of single bytes as a flood", async () => {
		const trickler = connect();
		advance(2 * LIGHT_WINDOW_MS);
		connectFlooders(100);

		let readAtOnce = 0;
		for (let byte = 0; byte < LIGHT_WINDOW_MS; byte++) {
			trickler.stream.push("x");
			await new Promise<void>((resolve) => process.nextTick(resolve));
			if (trickler.stream.readableLength === 0) readAtOnce++;
			await nextTurn();
		}
		expect(readAtOnce).toBeLessThan(LIGHT_WINDOW_MS / 5);
	});

	it("shares time equally among flooding peers", async () => {
		const flooders = connectFlooders(8);
		while (timeOf(flooders) < 800) await nextTurn();
		const lines = flooders.map((flooder) => flooder.lines);
		expect(Math.max(...lines) - Math.min(...lines)).toBeLessThanOrEqual(2 * LINES_BETWEEN_CLOCK_READS);
	});

	it("yields most of its time to other tasks", async () => {
		const flooders = connectFlooders(8);
		const shareOver = async (readMs: number): Promise<number> => {
			const [startMs, before] = [nowMs, timeOf(flooders)];
			while (timeOf(flooders) - before < readMs) await nextTurn();
			return (timeOf(flooders) - before) / (nowMs - startMs);
		};

		const sustainedAtMs = nowMs + 5_000;
		const isSustained = (): boolean => nowMs >= sustainedAtMs;
		expect(await shareOver(READ_BURST_MS / 2)).toBeCloseTo(1 / (1 + PAUSE_FACTOR), 1);

		while (!isSustained()) await nextTurn();
		expect(await shareOver(READ_BURST_MS / 10)).toBeCloseTo(1 / (1 + FLOOD_PAUSE_FACTOR), 1);
	});

	it("accounts for CPU time on other threads", async () => {
		const flooders = connectFlooders(8);
		vi.spyOn(process, "cpuUsage").mockImplementation(() => ({ user: 3_000 * timeOf(flooders), system: 0 }));
		while (timeOf(flooders) < 2 * READ_BURST_MS) await nextTurn();

		const [startMs, before] = [nowMs, timeOf(flooders)];
		while (timeOf(flooders) < 2.2 * READ_BURST_MS) await nextTurn();
		expect((nowMs - startMs) / (timeOf(flooders) - before)).toBeCloseTo(1 + 3 * FLOOD_PAUSE_FACTOR, -1);
	});
});
