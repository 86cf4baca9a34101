import { execFile } from "node:child_process";
import { createServer } from "node:net";
import { Duplex } from "node:stream";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { READ_AHEAD_BYTES } from "../../src/net/limits.ts";
import type { LinkInfo } from "../../src/common/connection.ts";
import { Transport } from "../../src/net/transport.ts";
import { ended, PlainPeer, plainSocket, Stations } from "./station.ts";

const PING = { msg_type: "PING", msg_id: 1, msg_forwarder: 5002, msg_originator: 5002, ttl: 0, data: null };
const PONG = { ...PING, msg_type: "PONG", msg_forwarder: 5001, msg_originator: 5001 };

const stations = new Stations();
beforeEach(() => stations.begin());
afterEach(() => stations.end());

describe("a transport", () => {
	it("exchanges lines with a simple ndjson peer in both directions", async () => {
		const station = await stations.listening();
		station.onLine = (link) => station.transport.send([link], PONG);
		const peer = await PlainPeer.connected(station.port);
		peer.say(PING);
		await peer.until(() => peer.heard.length === 1);
		expect(peer.heard).toEqual([PONG]);
		expect(station.lines).toEqual([{ link: 1, line: JSON.stringify(PING) }]);
		expect(station.opened).toEqual([
			{ link: 1, direction: "accepted", address: `127.0.0.1:${peer.socket.localPort}`, host: "127.0.0.1", loopback: true },
		]);
		const { bytesReceived, bytesSent } = station.transport.stats();
		expect([bytesReceived, bytesSent]).toEqual([JSON.stringify(PING).length + 1, JSON.stringify(PONG).length + 1]);
		peer.socket.end();
		await station.until(() => station.closed.length === 1);
		expect(station.closed).toEqual([{ link: 1, reason: "closed by the peer" }]);
	});

	it("connects to another transport, and both use this link", async () => {
		const [dialler, other] = [await stations.listening(), await stations.listening()];
		dialler.onOpened = ({ link }) => dialler.transport.send([link], PING);
		other.onLine = (link) => other.transport.send([link], PONG);
		dialler.transport.dial(other.address);
		await dialler.until(() => dialler.lines.length === 1);
		expect(dialler.opened).toEqual([{ link: 1, direction: "dialled", address: other.address, host: "127.0.0.1", loopback: true }]);
		expect(other.opened.length).toBe(1);
		expect(dialler.dialsFailed).toEqual([]);
	});

	it("sends one message to many links and none to those that are gone", async () => {
		const station = await stations.listening();
		const peers = [await PlainPeer.connected(station.port), await PlainPeer.connected(station.port)];
		await station.until(() => station.opened.length === 2);
		station.transport.send([1, 2, 3, 99], { text: "素数 🜂" });
		station.transport.send([], PING);
		station.transport.trust(99);
		station.transport.hangUp(99, "never was");
		for (const peer of peers) await peer.until(() => peer.heard.length === 1);
		expect(peers.map((peer) => peer.heard)).toEqual([[{ text: "素数 🜂" }], [{ text: "素数 🜂" }]]);
	});

	it("reports when a link has sent everything in its queue", async () => {
		const station = await stations.listening();
		const peer = await PlainPeer.connected(station.port);
		await station.until(() => station.opened.length === 1);
		const drained = async (): Promise<number> => {
			await new Promise<void>((resolve) => station.transport.drained(1, resolve));
			return station.transport.stats().queuedBytes;
		};
		station.transport.send([1], { text: "x".repeat(200_000) });
		expect([await drained(), await drained()]).toEqual([0, 0]);
		await peer.until(() => peer.heard.length === 1);
		station.transport.drained(1, () => {
			station.transport.send([1], { last: "words" });
			station.transport.hangUp(1, "enough");
		});
		await ended(peer.socket);
		expect(peer.heard.slice(1)).toEqual([{ last: "words" }]);
	});

	it("delivers only complete lines, and drops an incomplete one at the end", async () => {
		const station = await stations.listening();
		const socket = await plainSocket(station.port);
		socket.end('{"a":1}\r\n\n{"b"');
		await station.until(() => station.closed.length === 1);
		expect(station.lines).toEqual([{ link: 1, line: '{"a":1}' }]);
		expect(station.faults).toEqual([]);
	});

	it("reports the bytes of a peer that never completes a line, for example because it sends binary data", async () => {
		const said: string[] = [];
		const closed = Promise.withResolvers<void>();
		const events = { ...silentEvents(), unfinished: (_: LinkInfo, rest: string) => void said.push(rest), closed: () => closed.resolve() };
		const transport = new Transport({ host: "127.0.0.1", port: 0 }, events);
		const socket = await plainSocket((await transport.listen()).port);
		const message = JSON.stringify({ ...PING, filling: "x".repeat(200) });
		socket.end(Buffer.concat([Buffer.from([0, 0, 0, 250]), Buffer.from(message)]));
		await closed.promise;
		await transport.stop();
		expect(said).toEqual([`\0\0\0\ufffd${message}`]);
	});

	it("limits how far a stream reads ahead, so that single bytes do not wake the process each time", async () => {
		const station = await stations.listening();
		const stream = new Duplex({ readableHighWaterMark: READ_AHEAD_BYTES, read: () => {}, write: (_chunk, _encoding, done) => done() });
		station.transport.accept({ stream, direction: "accepted", address: "127.0.0.1:1", host: "127.0.0.1" });
		stream.push("hello\n");
		await station.until(() => station.lines.length === 1);
		expect(stream.readableHighWaterMark).toBe(READ_AHEAD_BYTES);
	});

	it("answers a peer that has closed its sending side", async () => {
		const station = await stations.listening();
		station.onLine = (link) => station.transport.send([link], PONG);
		const peer = await PlainPeer.connected(station.port);
		peer.socket.end(`${JSON.stringify(PING)}\n`);
		await peer.until(() => peer.heard.length === 1);
		await ended(peer.socket);
	});

	it("closes a link after sending its queue, and reads nothing more from it", async () => {
		const station = await stations.listening();
		station.onLine = (link) => {
			for (let id = 0; id < 100; id++) station.transport.send([link], { id });
			station.transport.hangUp(link, "enough");
			station.transport.hangUp(link, "twice");
			station.transport.send([link], { late: true });
		};
		const peer = await PlainPeer.connected(station.port);
		peer.socket.write("1\n2\n3\n");
		await ended(peer.socket);
		expect(peer.heard).toEqual(Array.from({ length: 100 }, (_, id) => ({ id })));
		await station.until(() => station.closed.length === 1);
		expect(station.lines.map(({ line }) => line)).toEqual(["1"]);
		expect(station.closed).toEqual([{ link: 1, reason: "enough" }]);
	});

	it("reports once why a connection failed", async () => {
		const station = await stations.listening();
		const server = createServer();
		const port = await new Promise<number>((resolve) =>
			server.listen(0, "127.0.0.1", () => {
				const address = server.address();
				server.close(() => resolve(typeof address === "object" ? (address?.port ?? 0) : 0));
			}),
		);
		for (const address of [`127.0.0.1:${port}`, "nowhere", "127.0.0.1:0", "[::1:5"]) station.transport.dial(address);
		expect(station.dialsFailed).toEqual([]);
		await station.until(() => station.dialsFailed.length === 4);
		expect(new Map(station.dialsFailed.map(({ address, reason }) => [address, reason]))).toEqual(
			new Map([
				[`127.0.0.1:${port}`, "ECONNREFUSED"],
				["nowhere", "not an address"],
				["127.0.0.1:0", "not an address"],
				["[::1:5", "not an address"],
			]),
		);
	});

	it("rejects with the system's error if it cannot listen", async () => {
		const station = await stations.listening();
		const second = new Transport({ host: "127.0.0.1", port: station.port }, silentEvents());
		await expect(second.listen()).rejects.toMatchObject({ code: "EADDRINUSE" });
		await second.stop();
	});

	it("can be stopped repeatedly, and at any time", async () => {
		const [station, other] = [await stations.listening(), await stations.listening()];
		const peer = await PlainPeer.connected(station.port);
		await station.until(() => station.opened.length === 1);
		station.transport.send([1], { last: "words" });
		station.transport.dial(other.address);
		await Promise.all([station.transport.stop(), station.transport.stop()]);
		await ended(peer.socket);
		expect(peer.heard).toEqual([{ last: "words" }]);
		expect(station.closed).toEqual([{ link: 1, reason: "stopped" }]);
		expect(station.dialsFailed).toEqual([{ address: other.address, reason: "stopped" }]);
		await station.transport.stop();
		station.transport.dial(other.address);
		station.transport.send([1], PING);
		await expect(station.transport.listen()).resolves.toBeDefined();
		const never = new Transport({ host: "127.0.0.1", port: 0 }, silentEvents());
		await never.stop();
		await expect(never.listen()).rejects.toThrow("stopped");
		const hasty = new Transport({ host: "127.0.0.1", port: 0 }, silentEvents());
		void hasty.listen();
		await hasty.stop();
	});

	it("leaves no socket and no timer in a process", async () => {
		const { stdout } = await promisify(execFile)(process.execPath, [fileURLToPath(new URL("leftovers.ts", import.meta.url))]);
		expect(stdout).toBe("opened 2, failed 2, closed 2, left: \n");
	});
});

function silentEvents(): ConstructorParameters<typeof Transport>[1] {
	return { opened: () => {}, dialFailed: () => {}, line: () => {}, fault: () => {}, closed: () => {}, refused: () => {} };
}
