/** @module-tag quick */
// How the transport splits what a peer sends into lines, however the bytes are divided into chunks.
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { type Endpoint, Endpoints } from "./endpoint.ts";

type Event = string | { fault: string };

const endpoints = new Endpoints();
beforeEach(async () => {
	await endpoints.begin();
	// So much time passes between two chunks that no link has to wait for its turn.
	let nowMs = 0;
	vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 1_000));
});
afterEach(async () => {
	vi.restoreAllMocks();
	await endpoints.end();
});

/** What the transport reports of these chunks. */
async function split(endpoint: Endpoint, chunks: readonly Uint8Array[]): Promise<Event[]> {
	const events: Event[] = [];
	endpoint.onLine = (_link, line) => events.push(line);
	endpoint.onFault = (_link, fault) => events.push({ fault });

	const { length } = endpoint.closed;
	const stream = endpoint.connected();
	// An empty line comes first, because the first bytes of a connection may be those of a handshake.
	for (const chunk of [Buffer.from("\n"), ...chunks.map((bytes) => Buffer.from(bytes))]) {
		stream.push(chunk);
		while (stream.readableLength > 0 && !stream.destroyed) await new Promise((resolve) => setImmediate(resolve));
		// A stream may use the memory of a chunk again once it was read.
		chunk.fill("x");
	}

	stream.push(null);
	await endpoint.until(() => endpoint.closed.length > length);
	return events;
}

/** A simple implementation for comparison, which keeps everything in memory. */
function referenceSplit(bytes: Buffer, limitBytes: number): Event[] {
	const events: Event[] = [];
	let rest = bytes;
	for (;;) {
		const end = rest.indexOf("\n");
		if ((end < 0 ? rest.length : end) > limitBytes) return [...events, { fault: "line-too-long" }];
		if (end < 0) return events;

		const line = rest.subarray(0, rest[end - 1] === 13 ? end - 1 : end);
		const text = line.toString();
		if (!Buffer.from(text).equals(line)) events.push({ fault: "invalid-utf8" });
		else if (text !== "") events.push(text);
		rest = rest.subarray(end + 1);
	}
}

function cutAt(bytes: Buffer, cuts: readonly number[]): Buffer[] {
	const offsets = [0, ...cuts.map((cut) => cut % (bytes.length + 1)).sort((a, b) => a - b), bytes.length];
	return offsets.slice(1).map((offset, index) => bytes.subarray(offsets[index], offset));
}

/** Random bytes with many line ends, incomplete characters and long lines. */
const streams = fc
	.array(
		fc.oneof(
			fc.constantFrom("\n", "\r\n", "\r", "\0", "{}", "é", "素数", "🜂").map((text) => Buffer.from(text)),
			fc.uint8Array({ maxLength: 6 }).map((bytes) => Buffer.from(bytes)),
			fc.integer({ min: 1, max: 40 }).map((length) => Buffer.alloc(length, "x")),
		),
		{ maxLength: 40 },
	)
	.map((parts) => Buffer.concat(parts));

describe("a transport", () => {
	it.each([1, 8, 30])("frames lines of up to %i bytes regardless of chunking", async (limit) => {
		const endpoint = await endpoints.listening({ lineLimitBytes: limit });
		await fc.assert(
			fc.asyncProperty(streams, fc.array(fc.nat(), { maxLength: 20 }), async (bytes, cuts) => {
				expect(await split(endpoint, cutAt(bytes, cuts))).toEqual(referenceSplit(bytes, limit));
			}),
			{ numRuns: 300 },
		);
	});

	it.each<[string, string, Event[]]>([
		["one line", "a\n", ["a"]],
		["CRLF line endings", "a\r\nb\n", ["a", "b"]],
		["two carriage returns, of which only one is removed", "a\r\r\n", ["a\r"]],
		["empty lines", "\n\r\n\na\n", ["a"]],
		["an unfinished line", "a\nb", ["a"]],
		["spaces", " \n", [" "]],
		["NULs", "\0\0\n", ["\0\0"]],
		["a line of exactly the limit", "12345678\n", ["12345678"]],
		["one byte more", "123456789\n1\n", [{ fault: "line-too-long" }]],
		["a line that never ends", "123456789", [{ fault: "line-too-long" }]],
		["bytes, not characters", "素数素\n", [{ fault: "line-too-long" }]],
	])("handles %s", async (_name, text, events) => {
		const endpoint = await endpoints.listening({ lineLimitBytes: 8 });
		expect(await split(endpoint, [Buffer.from(text)])).toEqual(events);
		expect(
			await split(
				endpoint,
				[...Buffer.from(text)].map((byte) => Uint8Array.of(byte)),
			),
		).toEqual(events);
	});

	it("skips a line with invalid UTF-8", async () => {
		const endpoint = await endpoints.listening();
		for (const bad of [[0xff], [0xc0, 0x80], [0xed, 0xa0, 0x80], [0xf4, 0x90, 0x80, 0x80], [0xe7, 0xb4]]) {
			const bytes = Buffer.concat([Buffer.from("a\n"), Buffer.from(bad), Buffer.from("\nb\n")]);
			expect(await split(endpoint, [bytes])).toEqual(["a", { fault: "invalid-utf8" }, "b"]);
		}
	});
});
