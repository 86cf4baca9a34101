// Private networks: only nodes with the network key can connect, and nobody else can read or change
// their messages.
import { randomBytes } from "node:crypto";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { formatNetworkKey, parseNetworkKey } from "../../src/net/network-key.ts";
import { ended, plainSocket, Endpoints } from "./endpoint.ts";

const endpoints = new Endpoints();
beforeEach(() => endpoints.begin());
afterEach(() => {
	vi.useRealTimers();
	return endpoints.end();
});

const KEY = randomBytes(32);
const SECRET = '{"secret":"forty-four thousand four hundred and ninety-seven"}';

/** A proxy that records or changes the bytes between a client and the port. */
class TcpProxy {
	readonly seen: Buffer[] = [];
	isCorrupting = false;
	readonly #server: Server;
	readonly #sockets = new Set<Socket>();

	constructor(port: number) {
		this.#server = createServer((socket) => {
			const upstream = connect({ host: "127.0.0.1", port });
			for (const [from, to] of [
				[socket, upstream],
				[upstream, socket],
			] as const) {
				this.#sockets.add(from);
				from.on("error", () => {}).on("close", () => to.destroy());
				from.on("data", (chunk: Buffer) => {
					this.seen.push(Buffer.from(chunk));
					if (this.isCorrupting) chunk[chunk.length - 1]! ^= 1;
					to.write(chunk);
				});
			}
		});
	}

	async listen(): Promise<string> {
		await new Promise<void>((resolve) => this.#server.listen(0, "127.0.0.1", resolve));
		const bound = this.#server.address();
		if (bound === null || typeof bound === "string") throw new Error("a TCP server has a port");
		return `127.0.0.1:${bound.port}`;
	}

	async close(): Promise<void> {
		for (const socket of this.#sockets) socket.destroy();
		await new Promise((resolve) => this.#server.close(resolve));
	}
}

test("parses only valid key files", () => {
	expect(parseNetworkKey(formatNetworkKey(KEY))).toEqual(KEY);
	for (const text of [
		"",
		"gimps-node network key 1: short",
		formatNetworkKey(KEY).slice(1),
		`${formatNetworkKey(KEY)}\n`,
		KEY.toString("base64url"),
	]) {
		expect(parseNetworkKey(text), text).toBeUndefined();
	}
});

test("encrypts traffic between members", async () => {
	const [one, two] = [await endpoints.listening({}, KEY), await endpoints.listening({}, KEY)];
	const proxy = new TcpProxy(one.port);
	two.transport.dial(await proxy.listen());
	await two.until(() => two.opened.length === 1);
	await one.until(() => one.opened.length === 1);

	two.transport.send([two.opened[0]!.link], JSON.parse(SECRET));
	await one.until(() => one.lines.length === 1);
	one.transport.send([one.opened[0]!.link], JSON.parse(SECRET));
	await two.until(() => two.lines.length === 1);
	expect(one.lines[0]?.line).toEqual(SECRET);
	expect(two.lines[0]?.line).toEqual(SECRET);

	const seen = Buffer.concat(proxy.seen);
	expect(seen.length).toBeGreaterThan(2 * SECRET.length);
	expect(seen.includes("forty-four")).toBe(false);
	await proxy.close();
});

test("closes a tampered link", async () => {
	const [one, two] = [await endpoints.listening({}, KEY), await endpoints.listening({}, KEY)];
	const proxy = new TcpProxy(one.port);
	two.transport.dial(await proxy.listen());
	await one.until(() => one.opened.length === 1);

	await two.until(() => two.opened.length === 1);
	proxy.isCorrupting = true;
	two.transport.send([two.opened[0]!.link], JSON.parse(SECRET));
	await one.until(() => one.closed.length === 1);
	expect(one.lines).toEqual([]);
	await proxy.close();
});

test("reports a key mismatch at both ends", async () => {
	const [one, two] = [await endpoints.listening({}, KEY), await endpoints.listening({}, randomBytes(32))];
	two.transport.dial(one.address);
	await two.until(() => two.dialsFailed.length === 1);
	await one.until(() => one.refused.length === 1);
	expect(two.dialsFailed).toEqual([{ address: one.address, reason: "another network key" }]);
	expect(one.refused).toEqual([{ host: "127.0.0.1", reason: "another network key" }]);
	expect([...one.opened, ...two.opened]).toEqual([]);
});

test("reports a key mismatch with an older Node", async () => {
	const endpoint = await endpoints.listening({}, KEY);
	const illegalParameter = Buffer.from([21, 3, 3, 0, 2, 2, 47]);
	const old = createServer((socket) => socket.on("error", () => {}).once("data", () => socket.end(illegalParameter)));
	await new Promise<void>((resolve) => old.listen(0, "127.0.0.1", resolve));

	endpoint.transport.dial(`127.0.0.1:${(old.address() as AddressInfo).port}`);
	await endpoint.until(() => endpoint.dialsFailed.length === 1);
	old.close();
	expect(endpoint.dialsFailed[0]?.reason).toBe("another network key");
});

test("reports a missing key at both ends", async () => {
	const [open, closed] = [await endpoints.listening(), await endpoints.listening({}, KEY)];
	closed.transport.dial(open.address);
	await closed.until(() => closed.dialsFailed.length === 1);
	await open.until(() => open.closed.length === 1);
	expect(closed.dialsFailed[0]?.reason).toBe("no network key there");
	expect(open.refused).toEqual([{ host: "127.0.0.1", reason: "the peer has a network key, this node has none" }]);

	open.transport.dial(closed.address);
	await open.until(() => open.opened.length === 2);
	open.transport.send([open.opened[1]!.link], JSON.parse(SECRET));
	await open.until(() => open.closed.length === 2);
	await closed.until(() => closed.refused.length === 1);
	expect(closed.refused[0]?.reason).toBe("no network key there");

	await open.until(() => open.refused.length === 2);
	expect(open.refused[1]).toEqual({ host: "127.0.0.1", reason: "the peer has a network key, this node has none" });
	expect([...open.lines, ...closed.lines, ...closed.opened]).toEqual([]);
});

test("distinguishes a disconnect from a wrong key", async () => {
	const one = await endpoints.listening({}, KEY);
	for (const socket of [await plainSocket(one.port), await plainSocket(one.port)]) socket.resetAndDestroy();
	(await plainSocket(one.port)).destroy();

	const stopping = createServer((socket) => socket.destroy());
	await new Promise<void>((resolve) => stopping.listen(0, "127.0.0.1", resolve));
	one.transport.dial(`127.0.0.1:${(stopping.address() as AddressInfo).port}`);
	await one.until(() => one.refused.length === 3 && one.dialsFailed.length === 1);
	expect(new Set([...one.refused, ...one.dialsFailed].map(({ reason }) => reason))).toEqual(
		new Set(["hung up in the handshake"]),
	);
	stopping.close();
});

test("closes a stalled handshake", async () => {
	// With real timers, the first connections could time out on a busy machine before the others
	// arrive.
	vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
	const one = await endpoints.listening({ silentLinkLimit: 3, dialTimeoutMs: 200 }, KEY);
	const silent = [
		await plainSocket(one.port),
		await plainSocket(one.port),
		await plainSocket(one.port),
		await plainSocket(one.port),
	];
	const two = await endpoints.listening({}, KEY);
	two.transport.dial(one.address);
	await two.until(() => two.opened.length === 1);

	await one.until(() => one.opened.length === 1);
	vi.advanceTimersByTime(200);
	await Promise.all(silent.map(ended));
	await one.until(() => one.refused.length >= 4);
	expect(new Set(one.refused.map(({ reason }) => reason))).toEqual(new Set(["silent while others wait", "timeout"]));
	expect(one.closed).toEqual([]);
});

test("protects a slow handshake from a flood", async () => {
	const one = await endpoints.listening({ silentLinkLimit: 3, loopbackExempt: false, inboundPerSecond: 1_000 }, KEY);
	const slow = await plainSocket(one.port, "127.0.0.2");
	const crowd = await Promise.all(Array.from({ length: 20 }, () => plainSocket(one.port)));
	await one.until(() => one.refused.length === 18);
	expect(one.refused.map(({ host }) => host)).not.toContain("127.0.0.2");
	for (const socket of [slow, ...crowd]) socket.destroy();
});

test("admits 128 members from one host", async () => {
	const keeper = await endpoints.listening({ loopbackExempt: false, dialTimeoutMs: 60_000 }, KEY);
	const host = await endpoints.listening({ dialTimeoutMs: 60_000 }, KEY);
	for (let job = 0; job < 128; job++) host.transport.dial(keeper.address);
	await keeper.until(() => keeper.opened.length + keeper.refused.length === 128);
	expect(keeper.refused).toEqual([]);
	expect(keeper.closed).toEqual([]);
	expect(keeper.opened.every(({ isMember }) => isMember)).toBe(true);
});

test("admits 1,000 members from one subnet", async () => {
	const keeper = await endpoints.listening({}, KEY);
	for (let job = 0; job < 1_000; job++) {
		keeper.connected(`10.77.0.${1 + (job % 8)}`);
		keeper.transport.trust(keeper.opened.at(-1).link);
	}
	expect(keeper.transport.stats().links).toBe(1_000);
	expect(keeper.refused).toEqual([]);
	expect(keeper.closed).toEqual([]);
});

test("rate-limits a host without the key", async () => {
	const keeper = await endpoints.listening({ loopbackExempt: false, inboundPerSecond: 1 }, KEY);
	const outsider = await endpoints.listening({}, randomBytes(32));
	for (let attempt = 1; attempt <= 20; attempt++) {
		outsider.transport.dial(keeper.address);
		await keeper.until(() => keeper.refused.length === attempt);
	}
	expect(keeper.refused.map(({ reason }) => reason)).toContain("too many connections a second");
});
