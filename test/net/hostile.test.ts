import { randomBytes } from "node:crypto";
import type { Socket } from "node:net";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { DEFAULT_LIMITS } from "../../src/net/limits.ts";
import { ended, PlainPeer, plainSocket, Stations } from "./station.ts";

const stations = new Stations();
beforeEach(() => stations.begin());
afterEach(() => stations.end());

/** Writes until the other end closes the connection. Returns how many bytes it accepted. */
async function flood(socket: Socket, bytes: Buffer, times: number): Promise<number> {
	socket.resume();
	for (let time = 0; time < times && socket.writable; time++) {
		if (!socket.write(bytes)) {
			await Promise.race([new Promise<void>((resolve) => socket.once("drain", resolve)), ended(socket)]);
			socket.removeAllListeners("drain");
		}
	}
	const taken = socket.bytesWritten;
	socket.end();
	await ended(socket);
	return taken;
}

describe("a hostile peer", () => {
	it("that sends a line without an end is disconnected at the limit", async () => {
		const station = await stations.listening();
		const taken = await flood(await plainSocket(station.port), Buffer.alloc(64 * 1024, "x"), 512);
		await station.until(() => station.closed.length === 1);
		expect(station.faults).toEqual([{ link: 1, code: "line-too-long" }]);
		expect(station.closed).toEqual([{ link: 1, reason: "line-too-long" }]);
		expect(taken).toBeLessThan(32 * 1024 * 1024);
	});

	it("may send long lines only once it is trusted", async () => {
		const station = await stations.listening();
		station.onLine = (link) => station.transport.trust(link);
		const [known, stranger] = [await plainSocket(station.port), await plainSocket(station.port)];
		known.write(`hello\n${"x".repeat(DEFAULT_LIMITS.lineLimitBytes)}\n${"x".repeat(DEFAULT_LIMITS.lineLimitBytes + 1)}`);
		await station.until(() => station.closed.length === 1);
		expect(station.lines.map(({ line }) => line.length)).toEqual([5, DEFAULT_LIMITS.lineLimitBytes]);
		stranger.write(`${"x".repeat(DEFAULT_LIMITS.untrustedLineLimitBytes + 1)}\n`);
		await station.until(() => station.closed.length === 2);
		expect(station.lines.length).toBe(2);
	});

	it("can send single bytes, which costs no more than whole lines", async () => {
		const station = await stations.listening();
		const socket = await plainSocket(station.port);
		socket.setNoDelay(true);
		for (const byte of Buffer.from('{"slow":"loris"}\n')) {
			const received = station.transport.stats().bytesReceived;
			socket.write(Uint8Array.of(byte));
			while (station.transport.stats().bytesReceived === received) await new Promise((resolve) => setImmediate(resolve));
		}
		expect(station.lines.map(({ line }) => line)).toEqual(['{"slow":"loris"}']);
		socket.destroy();
	});

	it("that sends random bytes causes protocol violations, but no exception", async () => {
		const station = await stations.listening();
		const noise = randomBytes(256 * 1024);
		// The random bytes must not start like the handshake of a private network.
		noise[0] = 0;
		await flood(await plainSocket(station.port), noise, 4);
		await flood(await plainSocket(station.port), Buffer.from("\0\n".repeat(1_000)), 1);
		await station.until(() => station.closed.length === 2);
		expect(station.faults.filter(({ code }) => code === "invalid-utf8").length).toBeGreaterThan(100);
		expect(station.lines.filter(({ link }) => link === 2).map(({ line }) => line)).toEqual(Array(1_000).fill("\0"));
	});

	it("that does not read is disconnected when its queue is full, and the others receive everything", async () => {
		const cap = 100_000;
		const station = await stations.listening({ linkQueueLimitBytes: cap });
		const deaf = await plainSocket(station.port);
		const peer = await PlainPeer.connected(station.port);
		await station.until(() => station.opened.length === 2);
		let most = 0;
		let sent = 0;
		while (station.closed.length === 0) {
			station.transport.send([1, 2], { id: sent++, filling: "x".repeat(10_000) });
			most = Math.max(most, station.transport.stats().queuedBytes);
			await peer.until(() => peer.heard.length === sent);
		}
		expect(station.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		expect(most).toBeLessThanOrEqual(cap + 2 * 10_100);
		deaf.destroy();
	});

	it("that does not read is disconnected after some time, even if its queue is short", async () => {
		const station = await stations.listening({ drainTimeoutMs: 5, linkQueueLimitBytes: 64 * 1024 * 1024 });
		const deaf = await plainSocket(station.port);
		await station.until(() => station.opened.length === 1);
		station.transport.send([1], { filling: "x".repeat(16 * 1024 * 1024) });
		await station.until(() => station.closed.length === 1);
		expect(station.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		deaf.destroy();
	});

	it("among many that do not read is disconnected first if its queue is the longest", async () => {
		const station = await stations.listening({ linkQueueLimitBytes: 20_000_000, totalQueueLimitBytes: 25_000_000 });
		const deaf = [await plainSocket(station.port), await plainSocket(station.port), await plainSocket(station.port)];
		await station.until(() => station.opened.length === 3);
		for (const [link, megabytes] of [
			[1, 8],
			[2, 12],
			[3, 1],
		] as const)
			station.transport.send([link], { filling: "x".repeat(megabytes * 1_000_000) });
		expect(station.transport.stats().queuedBytes).toBeGreaterThan(21_000_000);
		station.transport.send([1], { filling: "x".repeat(7_000_000) });
		await station.until(() => station.closed.length === 1);
		expect(station.closed).toEqual([{ link: 1, reason: "does not drain" }]);
		for (const socket of deaf) socket.destroy();
	});

	it("that does not read does not delay the end of the transport", async () => {
		const station = await stations.listening({ flushTimeoutMs: 5, linkQueueLimitBytes: 64 * 1024 * 1024 });
		const deaf = await plainSocket(station.port);
		await station.until(() => station.opened.length === 1);
		station.transport.send([1], { filling: "x".repeat(16 * 1024 * 1024) });
		await station.transport.stop();
		expect(station.closed).toEqual([{ link: 1, reason: "stopped" }]);
		deaf.destroy();
	});

	it("that keeps sending while its link is being closed is not read any more", async () => {
		const station = await stations.listening({ flushTimeoutMs: 60_000 });
		const socket = await plainSocket(station.port);
		await station.until(() => station.opened.length === 1);
		station.transport.hangUp(1, "enough");
		await flood(socket, Buffer.alloc(64 * 1024, "x"), 1_000);
		await station.until(() => station.closed.length === 1);
		expect(station.transport.stats().bytesReceived).toBeLessThan(1e6);
	});

	it("that sends very many lines does not block others", async () => {
		const station = await stations.listening();
		let heardFromFlood = 0;
		station.onLine = (link, line) => {
			if (line === "1") heardFromFlood++;
			else station.transport.send([link], { answer: heardFromFlood });
		};
		const flooder = await plainSocket(station.port);
		const peer = await PlainPeer.connected(station.port);
		await station.until(() => station.opened.length === 2);
		const lines = 2_000_000;
		const flooding = flood(flooder, Buffer.from("1\n".repeat(lines / 100)), 100);
		await station.until(() => heardFromFlood > 0);
		for (let turn = 1; turn <= 5; turn++) {
			peer.say({ turn });
			await peer.until(() => peer.heard.length === turn);
		}
		expect(heardFromFlood).toBeLessThan(lines);
		await flooding;
		await station.until(() => station.closed.length === 1);
		expect(heardFromFlood).toBe(lines);
	});
});

describe("connections", () => {
	it("beyond the limit replace silent ones, and some are reserved for outgoing connections", async () => {
		const other = await stations.listening();
		const station = await stations.listening({ linkLimit: 4, reservedOutboundLinks: 1 });
		const sockets = [];
		for (let count = 0; count < 5; count++) sockets.push(await plainSocket(station.port));
		await station.until(() => station.closed.length === 2);
		expect(station.opened.length).toBe(5);
		expect(station.transport.stats().links).toBe(3);
		expect(station.closed.map(({ reason }) => reason)).toEqual(["gives way to a newcomer", "gives way to a newcomer"]);
		for (let count = 0; count < 3; count++) station.transport.dial(other.address);
		await station.until(() => station.opened.length === 6 && station.dialsFailed.length === 2);
		expect(station.dialsFailed).toMatchObject([{ reason: "too many links" }, { reason: "too many links" }]);
		for (const socket of sockets) socket.destroy();
	});

	it("that are silent are closed in favour of active ones", async () => {
		const station = await stations.listening({ loopbackExempt: false, silentLinkLimit: 2, inboundPerSecond: 1_000 });
		station.onLine = (link) => station.transport.trust(link);
		const speaker = await plainSocket(station.port);
		speaker.write("hello\n");
		await station.until(() => station.lines.length === 1);
		const silent = [await plainSocket(station.port), await plainSocket(station.port), await plainSocket(station.port)];
		await station.until(() => station.closed.length === 1);
		expect(station.closed).toEqual([{ link: 2, reason: "silent while others wait" }]);
		for (const socket of [speaker, ...silent]) socket.destroy();
	});

	it("from one address are limited", async () => {
		const station = await stations.listening({ loopbackExempt: false, linksPerSource: 2, inboundPerSecond: 1_000 });
		const sockets = [await plainSocket(station.port), await plainSocket(station.port), await plainSocket(station.port)];
		await station.until(() => station.refused.length === 1);
		expect(station.refused).toEqual([{ host: "127.0.0.1", reason: "too many links of one address" }]);
		for (const socket of sockets) socket.destroy();
	});

	it("are refused if there are too many per second, or if the host is banned", async () => {
		const station = await stations.listening({ loopbackExempt: false, inboundPerSecond: 0.001 });
		const first = await plainSocket(station.port);
		await station.until(() => station.refused.length === 1);
		station.transport.ban("127.0.0.1", Infinity);
		const second = await plainSocket(station.port);
		await station.until(() => station.refused.length === 2);
		expect(station.refused.map(({ reason }) => reason)).toEqual(["too many connections a second", "banned"]);
		for (const socket of [first, second]) await ended(socket.resume());
	});

	it("that are opened and closed very fast leave nothing behind", async () => {
		const station = await stations.listening();
		const sockets = await Promise.all(Array.from({ length: 100 }, () => plainSocket(station.port)));
		for (const [index, socket] of sockets.entries()) {
			if (index % 3 === 0) socket.resetAndDestroy();
			else if (index % 3 === 1) socket.destroy();
			else socket.end("bye\n");
			socket.resume();
		}
		await Promise.all(sockets.map(ended));
		await station.until(() => station.closed.length === station.opened.length);
	});
});
