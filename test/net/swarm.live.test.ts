// How the DHT side of the transport stops (tested with a separate DHT on loopback), and when it
// uses relays (tested with a fake DHT).
import { randomBytes } from "node:crypto";
import { EventEmitter } from "node:events";
import type { Duplex } from "node:stream";
import type { ConnectOptions, DhtPackage } from "hyperdht";
import { expect, test } from "vitest";
import { addressOfKey } from "../../src/common/address.ts";
import { ConnectionGate } from "../../src/net/admission.ts";
import { DEFAULT_LIMITS } from "../../src/net/limits.ts";
import { loadDht, openDht } from "../../src/net/swarm/dht.ts";
import { topicOf } from "../../src/net/swarm/rendezvous.ts";
import { Swarm } from "../../src/net/swarm/swarm.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";

/** Null if the optional packages are not installed. */
const Dht = await loadDht().catch(() => null);
const noop = (): undefined => undefined;

test("rejects new peers during shutdown", async ({ skip }) => {
	skip(Dht === null, "hyperdht is not installed");
	const [host, port, networkKey] = ["127.0.0.1", await freePorts(4), randomBytes(32)];
	const bootstrap = [{ host, port }];
	const closeDht = await openDht({ package: Dht!, host, port });
	const callbacks = {
		onRelaying: null,
		links: { min: 8, max: 16 },
		onFound: noop,
		onDhtReachable: noop,
		onNobodyFound: noop,
	};

	const events = { connected: noop, refused: noop, dialFailed: noop };
	const swarm = new Swarm(
		{ package: Dht!, name: "test", seed: randomBytes(32), bootstrap, isQuiet: false, ...callbacks },
		{ ...events, limits: DEFAULT_LIMITS, gate: new ConnectionGate(DEFAULT_LIMITS), networkKey },
	);
	swarm.join();

	const caller = new Dht!({ host, bootstrap });
	const key = await until("the swarm is announced in the DHT", async () => {
		for await (const { peers } of caller.lookup(topicOf("test", networkKey))) {
			for (const { publicKey } of peers) return publicKey;
		}
		return undefined;
	});
	const call = (): Promise<string> =>
		new Promise((resolve) => {
			const stream = caller.connect(key).on("error", noop);
			stream.on("data", () => resolve("greeted")).on("close", () => resolve("disconnected"));
		});
	expect(await call()).toBe("greeted");

	swarm.stop();
	expect(await call()).toBe("disconnected");

	await swarm.close();
	await caller.destroy({ force: true });
	await closeDht();
});

test("redials through a relay until the relay fails", async () => {
	const key = randomBytes(32);
	const address = addressOfKey(key.toString("base64url"));
	const dials: ("direct" | "relayed")[] = [];
	let doRelaysWork = true;

	class FakeStream extends EventEmitter {
		readonly remotePublicKey = key;
		readonly handshakeHash = randomBytes(64);
		readonly rawStream = { remoteHost: "192.0.2.1", remotePort: 1 };
		resume(): void {}
		destroy(): void {
			this.emit("close");
		}
	}
	/** Finds one node, which is also a relay, and can connect to it only through a relay. */
	class FakeDht {
		readonly defaultKeyPair = { publicKey: randomBytes(32) };
		readonly randomized = true;
		readonly udx = {};
		readonly toArray = () => [];
		readonly remoteAddress = () => null;
		readonly destroy = () => Promise.resolve();
		readonly lookup = () => ({
			successes: 1,
			destroy: noop,
			async *[Symbol.asyncIterator]() {
				yield { peers: [{ publicKey: key }] };
			},
		});
		connect(_key: Buffer, { relayThrough }: ConnectOptions): FakeStream {
			dials.push(relayThrough === undefined ? "direct" : "relayed");
			const stream = new FakeStream();
			setImmediate(() => {
				if (relayThrough !== undefined && doRelaysWork) {
					stream.emit("open");
					return;
				}
				const code = relayThrough === undefined ? "HOLEPUNCH_ABORTED" : "ETIMEDOUT";
				stream.emit("error", Object.assign(new Error(code), { code }));
				stream.destroy();
			});
			return stream;
		}
	}

	const found = Promise.withResolvers<void>();
	let ended = Promise.withResolvers<Duplex | null>();
	const swarm = new Swarm(
		{
			package: FakeDht as unknown as DhtPackage,
			name: "test",
			seed: randomBytes(32),
			bootstrap: null,
			isQuiet: true,
			onRelaying: null,
			links: { min: 8, max: 16 },
			onFound: () => found.resolve(),
			onDhtReachable: noop,
			onNobodyFound: noop,
		},
		{
			connected: ({ stream }) => ended.resolve(stream),
			dialFailed: () => ended.resolve(null),
			refused: noop,
			limits: DEFAULT_LIMITS,
			gate: new ConnectionGate(DEFAULT_LIMITS),
			networkKey: undefined,
		},
	);
	const dial = (): Promise<Duplex | null> => {
		ended = Promise.withResolvers();
		swarm.dial(address);
		return ended.promise;
	};
	swarm.join();
	await found.promise;
	expect(await dial()).toBe(null);
	(await dial())!.destroy();
	doRelaysWork = false;
	expect(await dial()).toBe(null);
	expect(await dial()).toBe(null);
	expect(dials).toEqual(["direct", "relayed", "relayed", "direct"]);
	swarm.stop();
	await swarm.close();
});
