/** @module-tag quick */
// The normal operation of a transport: connecting, sending and receiving lines, closing links, and
// stopping.
import { execFile } from "node:child_process";
import { createServer } from "node:net";
import { Duplex } from "node:stream";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { READ_AHEAD_BYTES } from "../../src/net/limits.ts";
import type { LinkInfo } from "../../src/common/connection.ts";
import { Transport } from "../../src/net/transport.ts";
import { ended, PlainPeer, plainSocket, Endpoints } from "./endpoint.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 5002, msg_originator: 5002, ttl: 0, data: null };
const PONG = { ...PING, msg_type: "PONG", msg_forwarder: 5001, msg_originator: 5001 };

const endpoints = new Endpoints();
beforeEach(() => endpoints.begin());
afterEach(() => endpoints.end());

describe("a transport", () => {
	it("exchanges lines with a plain ndjson peer", async () => {
		const endpoint = await endpoints.listening();
		endpoint.onLine = (link) => endpoint.transport.send([link], PONG);

		const peer = await PlainPeer.connected(endpoint.port);
		peer.send(PING);
		await peer.until(() => peer.received.length === 1);
		expect(peer.received).toEqual([PONG]);
		expect(endpoint.lines).toEqual([{ link: 1, line: JSON.stringify(PING) }]);
		expect(endpoint.opened).toEqual([
			{
				link: 1,
				direction: "accepted",
				address: `127.0.0.1:${peer.socket.localPort}`,
				host: "127.0.0.1",
				loopback: true,
			},
		]);

		const { bytesReceived, bytesSent } = endpoint.transport.stats();
		expect(bytesReceived).toBe(peer.socket.bytesWritten);
		expect(bytesSent).toEqual(JSON.stringify(PONG).length + 1);

		peer.socket.end();
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "closed by the peer" }]);
	});

	it("connects to another transport", async () => {
		const [dialler, other] = [await endpoints.listening(), await endpoints.listening()];
		dialler.onOpened = ({ link }) => dialler.transport.send([link], PING);
		other.onLine = (link) => other.transport.send([link], PONG);

		dialler.transport.dial(other.address);
		await dialler.until(() => dialler.lines.length === 1);
		expect(dialler.opened).toEqual([
			{ link: 1, direction: "dialled", address: other.address, host: "127.0.0.1", loopback: true },
		]);
		expect(other.opened.length).toBe(1);
		expect(dialler.dialsFailed).toEqual([]);
	});

	it("broadcasts to open links only", async () => {
		const endpoint = await endpoints.listening();
		const peers = [await PlainPeer.connected(endpoint.port), await PlainPeer.connected(endpoint.port)];
		await endpoint.until(() => endpoint.opened.length === 2);

		endpoint.transport.send([1, 2, 3, 99], { text: "素数 🜂" });
		endpoint.transport.send([], PING);
		endpoint.transport.trust(99);
		endpoint.transport.hangUp(99, "never was");
		for (const peer of peers) await peer.until(() => peer.received.length === 1);
		expect(peers.map((peer) => peer.received)).toEqual([[{ text: "素数 🜂" }], [{ text: "素数 🜂" }]]);
	});

	it("reports a drained queue", async () => {
		const endpoint = await endpoints.listening();
		const peer = await PlainPeer.connected(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 1);

		const drained = async (): Promise<number> => {
			await new Promise<void>((resolve) => endpoint.transport.drained(1, resolve));
			return endpoint.transport.stats().queuedBytes;
		};

		endpoint.transport.send([1], { text: "x".repeat(200_000) });
		expect(await drained()).toBe(0);
		expect(await drained()).toBe(0);

		await peer.until(() => peer.received.length === 1);
		endpoint.transport.drained(1, () => {
			endpoint.transport.send([1], { last: "words" });
			endpoint.transport.hangUp(1, "enough");
		});
		await ended(peer.socket);
		expect(peer.received.slice(1)).toEqual([{ last: "words" }]);
	});

	it("drops an incomplete final line", async () => {
		const endpoint = await endpoints.listening();
		const socket = await plainSocket(endpoint.port);
		socket.end('{"a":1}\r\n\n{"b"');
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.lines).toEqual([{ link: 1, line: '{"a":1}' }]);
		expect(endpoint.faults).toEqual([]);
	});

	it("reports data that has no newline", async () => {
		const reported: string[] = [];
		const closed = Promise.withResolvers<void>();
		const events = {
			...noopEvents(),
			unfinished: (_: LinkInfo, rest: string) => {
				reported.push(rest);
			},
			closed: () => closed.resolve(),
		};
		const transport = new Transport({ host: "127.0.0.1", port: 0 }, events);
		const socket = await plainSocket((await transport.listen()).port);

		const message = JSON.stringify({ ...PING, filling: "x".repeat(200) });
		socket.end(Buffer.concat([Buffer.from([0, 0, 0, 250]), Buffer.from(message)]));
		await closed.promise;
		await transport.stop();
		expect(reported).toEqual([`\0\0\0\ufffd${message}`]);
	});

	it("leaves the high-water mark unchanged", async () => {
		const endpoint = await endpoints.listening();
		const stream = new Duplex({
			readableHighWaterMark: READ_AHEAD_BYTES,
			read: () => {},
			write: (_chunk, _encoding, done) => done(),
		});
		endpoint.transport.accept({ stream, direction: "accepted", address: "127.0.0.1:1", host: "127.0.0.1" });
		stream.push("hello\n");
		await endpoint.until(() => endpoint.lines.length === 1);
		expect(stream.readableHighWaterMark).toBe(READ_AHEAD_BYTES);
	});

	it("answers on a half-closed connection", async () => {
		const endpoint = await endpoints.listening();
		endpoint.onLine = (link) => endpoint.transport.send([link], PONG);

		const peer = await PlainPeer.connected(endpoint.port);
		peer.socket.end(`${JSON.stringify(PING)}\n`);
		await peer.until(() => peer.received.length === 1);
		await ended(peer.socket);
	});

	it("flushes its queue before closing", async () => {
		const endpoint = await endpoints.listening();
		endpoint.onLine = (link) => {
			for (let id = 0; id < 100; id++) endpoint.transport.send([link], { id });
			endpoint.transport.hangUp(link, "enough");
			endpoint.transport.hangUp(link, "twice");
			endpoint.transport.send([link], { late: true });
		};

		const peer = await PlainPeer.connected(endpoint.port);
		peer.socket.write("1\n2\n3\n");
		await ended(peer.socket);
		expect(peer.received).toEqual(Array.from({ length: 100 }, (_, id) => ({ id })));

		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.lines.map(({ line }) => line)).toEqual(["1"]);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "enough" }]);
	});

	it("reports a failed dial once", async () => {
		const endpoint = await endpoints.listening();
		const server = createServer();
		const port = await new Promise<number>((resolve) =>
			server.listen(0, "127.0.0.1", () => {
				const address = server.address();
				server.close(() => resolve(typeof address === "object" ? (address?.port ?? 0) : 0));
			}),
		);
		for (const address of [`127.0.0.1:${port}`, "nowhere", "127.0.0.1:0", "[::1:5"]) endpoint.transport.dial(address);
		expect(endpoint.dialsFailed).toEqual([]);

		await endpoint.until(() => endpoint.dialsFailed.length === 4);
		expect(new Map(endpoint.dialsFailed.map(({ address, reason }) => [address, reason]))).toEqual(
			new Map([
				[`127.0.0.1:${port}`, "ECONNREFUSED"],
				["nowhere", "not an address"],
				["127.0.0.1:0", "not an address"],
				["[::1:5", "not an address"],
			]),
		);
	});

	it("rejects if it cannot listen", async () => {
		const endpoint = await endpoints.listening();
		const second = new Transport({ host: "127.0.0.1", port: endpoint.port }, noopEvents());
		await expect(second.listen()).rejects.toMatchObject({ code: "EADDRINUSE" });
		await second.stop();
	});

	it("can be stopped at any time", async () => {
		const [endpoint, other] = [await endpoints.listening(), await endpoints.listening()];
		const peer = await PlainPeer.connected(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 1);
		endpoint.transport.send([1], { last: "words" });

		endpoint.transport.dial(other.address);
		await Promise.all([endpoint.transport.stop(), endpoint.transport.stop()]);
		await ended(peer.socket);
		expect(peer.received).toEqual([{ last: "words" }]);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "stopped" }]);
		expect(endpoint.dialsFailed).toEqual([{ address: other.address, reason: "stopped" }]);

		await endpoint.transport.stop();
		endpoint.transport.dial(other.address);
		endpoint.transport.send([1], PING);
		await expect(endpoint.transport.listen()).resolves.toBeDefined();

		const neverStarted = new Transport({ host: "127.0.0.1", port: 0 }, noopEvents());
		await neverStarted.stop();
		await expect(neverStarted.listen()).rejects.toThrow("stopped");

		const stoppedEarly = new Transport({ host: "127.0.0.1", port: 0 }, noopEvents());
		void stoppedEarly.listen();
		await stoppedEarly.stop();
	});

	it("leaks no sockets or timers", async () => {
		const { stdout } = await promisify(execFile)(process.execPath, [
			fileURLToPath(new URL("leak-check.ts", import.meta.url)),
		]);
		expect(stdout).toBe("opened 2, failed 2, closed 2, left: \n");
	});
});

function noopEvents(): ConstructorParameters<typeof Transport>[1] {
	return {
		opened: () => {},
		dialFailed: () => {},
		line: () => {},
		fault: () => {},
		closed: () => {},
		refused: () => {},
	};
}
