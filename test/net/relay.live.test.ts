// What a relay forwards and what it refuses, with clients that may send anything. Uses a separate
// DHT on loopback.
import { randomBytes } from "node:crypto";
import { type EventEmitter, once } from "node:events";
import type HyperDHT from "hyperdht";
import type { RawStream, SecretStream } from "hyperdht";
import { afterAll, expect, test } from "vitest";
import { loadDht } from "../../src/net/swarm/dht.ts";
import { Relay, RELAY_TOPIC } from "../../src/net/swarm/relay.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";
import { skipIf } from "../helpers/skip.ts";

declare module "hyperdht" {
	interface RawStream {
		readonly socket: object;
		/** id: that of the stream at the other end. */
		connect(socket: object, id: number, port: number, host: string): void;
		write(chunk: Buffer): boolean;
	}

	interface SecretStream {
		readonly publicKey: Buffer;
		readonly destroyed: boolean;
	}
}

declare module "blind-relay" {
	/** A client that speaks the same protocol as hyperdht. */
	export class Client {
		static from(stream: SecretStream, options: { readonly id: Buffer }): Client;
		/** Emits "data" with the id of the relay's stream when the other end has connected as well. */
		pair(isInitiator: boolean, token: Buffer, stream: RawStream): EventEmitter;
	}
}

/** Null if the optional packages are not installed. */
const Dht = await loadDht().catch(() => null);
const host = "127.0.0.1";
const nodes: HyperDHT[] = [];
afterAll(() => Promise.all(nodes.map((node) => node.destroy({ force: true }))));

const LIMITS = { clients: 16, clientsPerSource: 6, burstBytes: 200_000, bytesPerSecond: 10_000 };

/**
 * Returns a relay, a DHT node for its clients, and the key under which that node found the relay.
 */
async function openRelay(): Promise<{ relay: Relay; node: HyperDHT; key: Buffer }> {
	const port = await freePorts(2);
	const bootstrap = [{ host, port }];
	const bootstrapper = Dht!.bootstrapper(port, host, { host, bootstrap: [] });
	const other = Dht!.bootstrapper(port + 1, host, { host, bootstrap });
	const node = new Dht!({ host, bootstrap });
	nodes.push(bootstrapper, other, node);
	await other.fullyBootstrapped();

	const relay = new Relay(Dht!, () => {}, LIMITS);
	await relay.announce(other);

	for await (const { peers } of node.lookup(RELAY_TOPIC)) {
		for (const { publicKey } of peers) return { relay, node, key: publicKey };
	}

	throw new Error("no relay was found");
}

async function connectClient(node: HyperDHT, key: Buffer): Promise<SecretStream> {
	const stream = node.connect(key).on("error", () => {});
	await new Promise((resolve) => stream.on("open", resolve).on("close", resolve));
	return stream;
}

/** Connects two clients, and returns both ends of their stream. */
async function pair(node: HyperDHT, clients: readonly [SecretStream, SecretStream]): Promise<[RawStream, RawStream]> {
	const { Client } = await import("blind-relay");
	const token = randomBytes(32);
	const ends = clients.map(async (client, end) => {
		const stream = node.createRawStream({}).on("error", () => {});
		const [id] = await once(Client.from(client, { id: client.publicKey }).pair(end === 0, token, stream), "data");
		const { socket, remotePort, remoteHost } = client.rawStream;
		stream.connect(socket, id, remotePort, remoteHost);

		// The relay learns its own address only then.
		stream.write(Buffer.from("here"));
		return stream;
	});
	return Promise.all(ends) as Promise<[RawStream, RawStream]>;
}

test("disconnects the busiest pair when overloaded", skipIf(Dht === null, "hyperdht is not installed"), async () => {
	const { relay, node, key } = await openRelay();
	const clients = [
		await connectClient(node, key),
		await connectClient(node, key),
		await connectClient(node, key),
		await connectClient(node, key),
	] as const;
	const quiet = await pair(node, [clients[0], clients[1]]);
	const busy = await pair(node, [clients[2], clients[3]]);
	let received = "";
	quiet[1].on("data", (chunk: Buffer) => (received += String(chunk)));

	const send = async (text: string): Promise<void> => {
		quiet[0].write(Buffer.from(text));
		await until(`"${text}" arrives`, () => received.includes(text));
	};

	await send("before");
	await until("the busiest client is disconnected", () => {
		busy[0].write(Buffer.alloc(50_000));
		return clients[2].destroyed;
	});
	await send("after");

	const late = await connectClient(node, key);
	await until("the new client is refused", () => late.destroyed);
	expect(relay.stats.pairs).toBe(2);
	expect(relay.stats.bytes).toBeGreaterThan(LIMITS.burstBytes);
});

test("limits clients and their requests", skipIf(Dht === null, "hyperdht is not installed"), async () => {
	const { node, key } = await openRelay();
	const crowd = await Promise.all(Array.from({ length: LIMITS.clientsPerSource + 2 }, () => connectClient(node, key)));
	await until(
		"only the allowed number of clients is left",
		() => crowd.filter(({ destroyed }) => !destroyed).length === LIMITS.clientsPerSource,
	);

	const busy = crowd.find(({ destroyed }) => !destroyed)!;
	busy.write(Buffer.alloc(300));
	await until("the client is disconnected", () => busy.destroyed);
});
