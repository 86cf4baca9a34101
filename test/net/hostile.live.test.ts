// How a transport withstands peers that flood it, send garbage or do not read, and too many
// connections. Uses real sockets on loopback.
import type { Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { seededBytes } from "../helpers/seed.ts";
import { DEFAULT_LIMITS } from "../../src/net/limits.ts";
import { ended, PlainPeer, plainSocket, Endpoints } from "./endpoint.ts";

const endpoints = new Endpoints();
beforeEach(() => endpoints.begin());
afterEach(() => endpoints.end());

/**
 * Writes the bytes this many times, or until the other end closes the connection. Returns how many
 * bytes were written.
 */
async function flood(socket: Socket, bytes: Buffer, times: number): Promise<number> {
	socket.resume();
	for (let time = 0; time < times && socket.writable; time++) {
		if (!socket.write(bytes)) {
			await Promise.race([new Promise<void>((resolve) => socket.once("drain", resolve)), ended(socket)]);
			socket.removeAllListeners("drain");
		}
	}

	const bytesWritten = socket.bytesWritten;
	socket.end();
	await ended(socket);
	return bytesWritten;
}

describe("a hostile peer", () => {
	it("is disconnected for an endless line", async () => {
		const endpoint = await endpoints.listening();
		const bytesWritten = await flood(await plainSocket(endpoint.port), Buffer.alloc(64 * 1024, "x"), 512);
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.faults).toEqual([{ link: 1, code: "line-too-long" }]);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "line-too-long" }]);
		expect(bytesWritten).toBeLessThan(32 * 1024 * 1024);
	});

	it("cannot send long lines until trusted", async () => {
		const endpoint = await endpoints.listening();
		endpoint.onLine = (link) => endpoint.transport.trust(link);

		const [trusted, untrusted] = [await plainSocket(endpoint.port), await plainSocket(endpoint.port)];
		trusted.write(
			`hello\n${"x".repeat(DEFAULT_LIMITS.lineLimitBytes)}\n${"x".repeat(DEFAULT_LIMITS.lineLimitBytes + 1)}`,
		);
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.lines.map(({ line }) => line.length)).toEqual([5, DEFAULT_LIMITS.lineLimitBytes]);

		untrusted.write(`${"x".repeat(DEFAULT_LIMITS.untrustedLineLimitBytes + 1)}\n`);
		await endpoint.until(() => endpoint.closed.length === 2);
		expect(endpoint.lines.length).toBe(2);
	});

	it("can send a line byte by byte", async () => {
		const endpoint = await endpoints.listening();
		const socket = await plainSocket(endpoint.port);
		socket.setNoDelay(true);

		for (const byte of Buffer.from('{"slow":"loris"}\n')) {
			const received = endpoint.transport.stats().bytesReceived;
			socket.write(Uint8Array.of(byte));
			while (endpoint.transport.stats().bytesReceived === received) {
				await new Promise((resolve) => setImmediate(resolve));
			}
		}

		expect(endpoint.lines.map(({ line }) => line)).toEqual(['{"slow":"loris"}']);
		socket.destroy();
	});

	it("cannot crash the transport with random bytes", async () => {
		const endpoint = await endpoints.listening();
		const noise = seededBytes(256 * 1024);
		// The random bytes must not start like the handshake of a private network.
		noise[0] = 0;
		await flood(await plainSocket(endpoint.port), noise, 4);
		await flood(await plainSocket(endpoint.port), Buffer.from("\0\n".repeat(1_000)), 1);

		await endpoint.until(() => endpoint.closed.length === 2);
		expect(endpoint.faults.filter(({ code }) => code === "invalid-utf8").length).toBeGreaterThan(100);
		expect(endpoint.lines.filter(({ link }) => link === 2).map(({ line }) => line)).toEqual(Array(1_000).fill("\0"));
	});

	it("is disconnected when its queue fills up", async () => {
		const cap = 100_000;
		const endpoint = await endpoints.listening({ linkQueueLimitBytes: cap });
		const nonReader = await plainSocket(endpoint.port);
		const peer = await PlainPeer.connected(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 2);

		let maxQueuedBytes = 0;
		let sent = 0;
		while (endpoint.closed.length === 0) {
			endpoint.transport.send([1, 2], { id: sent++, filling: "x".repeat(10_000) });
			maxQueuedBytes = Math.max(maxQueuedBytes, endpoint.transport.stats().queuedBytes);
			await peer.until(() => peer.received.length === sent);
		}

		expect(endpoint.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		expect(maxQueuedBytes).toBeLessThanOrEqual(cap + 2 * 10_100);
		nonReader.destroy();
	});

	it("is disconnected if it stops reading", async () => {
		const endpoint = await endpoints.listening({ drainTimeoutMs: 5, linkQueueLimitBytes: 64 * 1024 * 1024 });
		const nonReader = await plainSocket(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 1);
		endpoint.transport.send([1], { filling: "x".repeat(16 * 1024 * 1024) });
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		nonReader.destroy();
	});

	it("is disconnected first if its queue is longest", async () => {
		const endpoint = await endpoints.listening({ linkQueueLimitBytes: 20_000_000, totalQueueLimitBytes: 25_000_000 });
		const nonReader = [
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
		];
		await endpoint.until(() => endpoint.opened.length === 3);

		for (const [link, megabytes] of [
			[1, 8],
			[2, 12],
			[3, 1],
		] as const) {
			endpoint.transport.send([link], { filling: "x".repeat(megabytes * 1_000_000) });
		}
		expect(endpoint.transport.stats().queuedBytes).toBeGreaterThan(21_000_000);

		endpoint.transport.send([1], { filling: "x".repeat(7_000_000) });
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		for (const socket of nonReader) socket.destroy();
	});

	it("cannot block shutdown", async () => {
		const endpoint = await endpoints.listening({ flushTimeoutMs: 5, linkQueueLimitBytes: 64 * 1024 * 1024 });
		const nonReader = await plainSocket(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 1);
		endpoint.transport.send([1], { filling: "x".repeat(16 * 1024 * 1024) });
		await endpoint.transport.stop();
		expect(endpoint.closed).toEqual([{ link: 1, reason: "stopped" }]);
		nonReader.destroy();
	});

	it("is ignored while its link closes", async () => {
		const endpoint = await endpoints.listening({ flushTimeoutMs: 60_000 });
		const socket = await plainSocket(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 1);
		endpoint.transport.hangUp(1, "enough");
		await flood(socket, Buffer.alloc(64 * 1024, "x"), 1_000);
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.transport.stats().bytesReceived).toBeLessThan(1e6);
	});

	it("cannot starve others with a flood", async () => {
		const endpoint = await endpoints.listening();
		let floodLines = 0;
		endpoint.onLine = (link, line) => {
			if (line === "1") floodLines++;
			else endpoint.transport.send([link], { answer: floodLines });
		};

		const flooder = await plainSocket(endpoint.port);
		const peer = await PlainPeer.connected(endpoint.port);
		await endpoint.until(() => endpoint.opened.length === 2);

		const lines = 2_000_000;
		const flooding = flood(flooder, Buffer.from("1\n".repeat(lines / 100)), 100);
		await endpoint.until(() => floodLines > 0);

		for (let turn = 1; turn <= 5; turn++) {
			peer.send({ turn });
			await peer.until(() => peer.received.length === turn);
		}
		expect(floodLines).toBeLessThan(lines);

		await flooding;
		await endpoint.until(() => endpoint.closed.length === 1);
		expect(floodLines).toBe(lines);
	});
});

describe("connections", () => {
	it("replace silent ones at the limit", async () => {
		const other = await endpoints.listening();
		const endpoint = await endpoints.listening({ linkLimit: 4, reservedOutboundLinks: 1 });
		const sockets = [];
		for (let count = 0; count < 5; count++) sockets.push(await plainSocket(endpoint.port));
		await endpoint.until(() => endpoint.closed.length === 2);
		expect(endpoint.opened.length).toBe(5);
		expect(endpoint.transport.stats().links).toBe(3);
		expect(endpoint.closed.map(({ reason }) => reason)).toEqual(["gives way to a newcomer", "gives way to a newcomer"]);

		for (let count = 0; count < 3; count++) endpoint.transport.dial(other.address);
		await endpoint.until(() => endpoint.opened.length === 6 && endpoint.dialsFailed.length === 2);
		expect(endpoint.dialsFailed).toMatchObject([{ reason: "too many links" }, { reason: "too many links" }]);
		for (const socket of sockets) socket.destroy();
	});

	it("are closed if silent while others wait", async () => {
		const endpoint = await endpoints.listening({ loopbackExempt: false, silentLinkLimit: 2, inboundPerSecond: 1_000 });
		endpoint.onLine = (link) => endpoint.transport.trust(link);

		const active = await plainSocket(endpoint.port);
		active.write("hello\n");
		await endpoint.until(() => endpoint.lines.length === 1);

		const silent = [
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
		];

		await endpoint.until(() => endpoint.closed.length === 1);
		expect(endpoint.closed).toEqual([{ link: 2, reason: "silent while others wait" }]);
		for (const socket of [active, ...silent]) socket.destroy();
	});

	it("are limited per address", async () => {
		const endpoint = await endpoints.listening({ loopbackExempt: false, linksPerSource: 2, inboundPerSecond: 1_000 });
		const sockets = [
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
			await plainSocket(endpoint.port),
		];
		await endpoint.until(() => endpoint.refused.length === 1);
		expect(endpoint.refused).toEqual([{ host: "127.0.0.1", reason: "too many links of one address" }]);
		for (const socket of sockets) socket.destroy();
	});

	it("are refused when too frequent or banned", async () => {
		const endpoint = await endpoints.listening({ loopbackExempt: false, inboundPerSecond: 0.001 });
		const first = await plainSocket(endpoint.port);
		await endpoint.until(() => endpoint.refused.length === 1);
		endpoint.transport.ban("127.0.0.1", Infinity);

		const second = await plainSocket(endpoint.port);
		await endpoint.until(() => endpoint.refused.length === 2);
		expect(endpoint.refused.map(({ reason }) => reason)).toEqual(["too many connections a second", "banned"]);
		for (const socket of [first, second]) await ended(socket.resume());
	});

	it("leak nothing under rapid churn", async () => {
		const endpoint = await endpoints.listening();
		const sockets = await Promise.all(Array.from({ length: 100 }, () => plainSocket(endpoint.port)));
		for (const [index, socket] of sockets.entries()) {
			if (index % 3 === 0) socket.resetAndDestroy();
			else if (index % 3 === 1) socket.destroy();
			else socket.end("bye\n");
			socket.resume();
		}
		await Promise.all(sockets.map(ended));
		await endpoint.until(() => endpoint.closed.length === endpoint.opened.length);
	});
});
