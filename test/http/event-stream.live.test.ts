// Server-sent events to one client: how writes are combined, and what happens if the client does
// not read.
import { once } from "node:events";
import { PassThrough } from "node:stream";
import { expect, test, vi } from "vitest";
import { EventStream } from "../../src/http/event-stream.ts";

const MEBIBYTE = 1024 * 1024;

function streamTo(output: PassThrough, minWriteIntervalMs = 0): EventStream {
	return new EventStream(output, { minWriteIntervalMs, maxUnreadBytes: 2 * MEBIBYTE });
}

async function read(reader: PassThrough): Promise<string> {
	if (reader.readableLength === 0) await once(reader, "readable");
	return String(reader.read());
}

test("a reader that does not read is disconnected when more than 2 MiB wait for it", async () => {
	const onClose = vi.fn<() => void>();
	const reader = new PassThrough({ highWaterMark: 1 });
	reader.on("close", onClose);

	const stream = streamTo(reader);
	const send = async (): Promise<void> => {
		stream.send("message", "x".repeat(MEBIBYTE));
		await new Promise((resolve) => setTimeout(resolve, 20));
	};

	for (let sent = 0; sent < 2; sent++) await send();
	expect(reader.destroyed).toBe(false);

	await send();
	expect(reader.destroyed).toBe(true);

	await send();
	expect(onClose).toHaveBeenCalledTimes(1);
});

test("events are collected between writes; of those that replace each other only the latest is sent", async () => {
	const reader = new PassThrough();
	const stream = streamTo(reader, 300);
	expect(await read(reader)).toBe("retry: 1000\n\n");

	stream.send("state", 1, { replaces: "state" });
	expect(await read(reader)).toBe("event: state\ndata: 1\n\n");

	stream.send("state", 2, { replaces: "state" });
	stream.send("message", ["a"], { id: "x-1" });
	stream.send("state", 3, { replaces: "state" });
	expect(await read(reader)).toBe('id: x-1\nevent: message\ndata: ["a"]\n\nevent: state\ndata: 3\n\n');
	reader.destroy();
});

test("an urgent event is written at once, after those that waited", async () => {
	const reader = new PassThrough();
	const stream = streamTo(reader, 1e9);
	expect(await read(reader)).toBe("retry: 1000\n\n");

	stream.send("message", 1);
	expect(await read(reader)).toBe("event: message\ndata: 1\n\n");

	stream.send("message", 2);
	stream.send("rumour", 3, { isUrgent: true });
	expect(await read(reader)).toBe("event: message\ndata: 2\n\nevent: rumour\ndata: 3\n\n");
	reader.destroy();
});
