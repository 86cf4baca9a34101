// A transport on a free loopback port that records its events, and simple peers that connect to it. Tests wait for events, never for a fixed time.
import { connect, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { parse, stringify } from "ndjson";
import { expect } from "vitest";
import { formatAddress } from "../../src/common/address.ts";
import type { TransportLimits } from "../../src/net/limits.ts";
import type { NetworkKey } from "../../src/net/network-key.ts";
import type { LinkInfo } from "../../src/common/connection.ts";
import { Transport } from "../../src/net/transport.ts";

export class Station {
	readonly transport: Transport;
	readonly opened: LinkInfo[] = [];
	readonly lines: { link: number; line: string }[] = [];
	readonly faults: { link: number; code: string }[] = [];
	readonly closed: { link: number; reason: string }[] = [];
	readonly dialsFailed: { address: string; reason: string }[] = [];
	readonly refused: { host: string; reason: string }[] = [];
	/** Called for each line besides recording it. */
	onLine: (link: number, line: string) => void = () => {};
	onFault: (link: number, code: string) => void = () => {};
	onOpened: (info: LinkInfo) => void = () => {};
	address = "";
	port = 0;
	#waiting: (() => void)[] = [];

	constructor(limits: Partial<TransportLimits> = {}, networkKey?: NetworkKey) {
		this.transport = new Transport(
			{ host: "127.0.0.1", port: 0, limits, networkKey },
			{
				opened: (info) => {
					this.opened.push(info);
					this.onOpened(info);
					this.#wake();
				},
				dialFailed: (address, reason) => this.#note(this.dialsFailed, { address, reason }),
				line: (link, line) => {
					this.onLine(link, line);
					this.#note(this.lines, { link, line });
				},
				fault: (link, code) => {
					this.onFault(link, code);
					this.#note(this.faults, { link, code });
				},
				closed: (link, reason) => this.#note(this.closed, { link, reason }),
				refused: (host, reason) => this.#note(this.refused, { host, reason }),
			},
		);
	}

	static async listening(limits: Partial<TransportLimits> = {}, networkKey?: NetworkKey): Promise<Station> {
		const station = new Station(limits, networkKey);
		const { port } = await station.transport.listen();
		station.port = port;
		station.address = `127.0.0.1:${port}`;
		return station;
	}

	/** Connects a stream in memory, as if it came from this host. What is pushed into it is received. read: called when the transport can take more. */
	connected(host = "127.0.0.1", read: (stream: Duplex) => void = () => {}): Duplex {
		const stream: Duplex = new Duplex({
			allowHalfOpen: false,
			read: () => read(stream),
			write: (_chunk, _encoding, done) => done(),
			final: (done) => {
				done();
				stream.destroy();
			},
		});
		this.transport.accept({ stream, direction: "accepted", address: formatAddress({ host, port: 1 }), host });
		return stream;
	}

	/** Resolves at the first event after which the condition holds. */
	async until(condition: () => boolean): Promise<void> {
		while (!condition()) await new Promise<void>((resolve) => this.#waiting.push(resolve));
	}

	#note<T>(list: T[], item: T): void {
		list.push(item);
		this.#wake();
	}

	#wake(): void {
		const waiting = this.#waiting;
		this.#waiting = [];
		for (const resolve of waiting) resolve();
	}
}

/** A connected socket that ignores its errors, and reads nothing until a test makes it. */
export async function plainSocket(port: number, localAddress = "127.0.0.1"): Promise<Socket> {
	const socket = connect({ host: "127.0.0.1", port, localAddress });
	socket.on("error", () => {});
	await new Promise<void>((resolve) => socket.once("connect", resolve));
	return socket;
}

/** The simplest peer: a socket and the package ndjson. */
export class PlainPeer {
	readonly socket: Socket;
	readonly heard: unknown[] = [];
	readonly #writer = stringify();
	#waiting: (() => void)[] = [];

	private constructor(socket: Socket) {
		this.socket = socket;
		this.#writer.pipe(socket);
		socket.pipe(parse()).on("data", (message: unknown) => {
			this.heard.push(message);
			for (const resolve of this.#waiting.splice(0)) resolve();
		});
	}

	static async connected(port: number): Promise<PlainPeer> {
		return new PlainPeer(await plainSocket(port));
	}

	say(message: object): void {
		this.#writer.write(message);
	}

	async until(condition: () => boolean): Promise<void> {
		while (!condition()) await new Promise<void>((resolve) => this.#waiting.push(resolve));
	}
}

/** Resolves when the other end has closed the connection, in order or not. */
export function ended(socket: Socket): Promise<void> {
	if (socket.closed) return Promise.resolve();
	return new Promise((resolve) => socket.once("close", () => resolve()));
}

/** Opens stations for a test, stops them after it, and checks that they leave nothing behind. */
export class Stations {
	readonly #stations: Station[] = [];
	#before: string[] = [];

	async begin(): Promise<void> {
		this.#before = await activeResources();
	}

	async listening(limits: Partial<TransportLimits> = {}, networkKey?: NetworkKey): Promise<Station> {
		const station = await Station.listening(limits, networkKey);
		this.#stations.push(station);
		return station;
	}

	async end(): Promise<void> {
		for (const station of this.#stations.splice(0)) {
			await station.transport.stop();
			expect(new Set(station.closed.map(({ link }) => link))).toEqual(new Set(station.opened.map(({ link }) => link)));
			expect(station.closed.length).toBe(station.opened.length);
			expect(station.transport.stats()).toMatchObject({ links: 0, queuedBytes: 0 });
		}
		await expect.poll(activeResources).toEqual(this.#before);
	}
}

/** The open sockets and servers of this process. Timers are not included, because the test runner has some as well; leftovers.ts checks those. */
async function activeResources(): Promise<string[]> {
	// libuv frees a closed handle at the end of an iteration of the event loop.
	for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve));
	return process.getActiveResourcesInfo().filter((name) => /^(TCP|GetAddrInfo)/.test(name));
}
