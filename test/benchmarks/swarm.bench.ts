// Measures what a network of a hundred nodes over the DHT costs. All of them run in one process
// with a separate DHT on loopback. They choose their peers with the real address book, and only
// send PINGs.
// Prints the number of links, the memory and the processor time every half minute. They should stay
// constant.
//   npm run bench:swarm -- [NODES] [MINUTES]
import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { addressOfKey } from "../../src/common/address.ts";
import { PING_INTERVAL_MS } from "../../src/protocol/base/limits.ts";
import { DHT_LINKS } from "../../src/protocol/limits.ts";
import { AddressBook } from "../../src/protocol/links/address-book.ts";
import { loadDht, openDht } from "../../src/net/swarm/dht.ts";
import { Swarm } from "../../src/net/swarm/swarm.ts";
import { Transport } from "../../src/net/transport.ts";
import { freePorts } from "../helpers/ports.ts";

const REPORT_EVERY_MS = 30_000;
const MIB = 2 ** 20;
const [nodes = 100, minutes = 10] = process.argv.slice(2).map(Number);

const dht = await loadDht();
const port = await freePorts(4);
const closeDht = await openDht({ package: dht, host: "127.0.0.1", port });
const bootstrap = [{ host: "127.0.0.1", port }];

/** Sends a PING on each link every five seconds, and answers each PING with a PONG. */
class Pinger {
	/** The address of the node at the other end of each link. */
	readonly links = new Map<number, string>();
	readonly transport: Transport;
	readonly #book = new AddressBook({}, { random: Math.random });
	readonly #pinging = setInterval(() => this.#send("PING", [...this.links.keys()]), PING_INTERVAL_MS);
	#dialling: NodeJS.Timeout | undefined;

	constructor(name: string) {
		const swarm = {
			package: dht,
			name,
			seed: randomBytes(32),
			bootstrap,
			links: DHT_LINKS,
			isQuiet: false,
			onRelaying: null,
			onFound: (addresses: readonly string[], isBack: boolean) => {
				this.#book.dht.onFound(performance.now(), addresses, isBack);
				this.#dial();
			},
			onDhtReachable: () => {},
			onNobodyFound: () => {},
		};
		this.transport = new Transport(
			{ host: "127.0.0.1", port: 0, swarm: (connector) => new Swarm(swarm, connector) },
			{
				opened: ({ link, swarmKey }) => {
					this.transport.trust(link);
					const address = addressOfKey(swarmKey!);
					const replaced = this.#book.dht.onLinked(performance.now(), address);
					for (const [other, at] of this.links) {
						if (at === replaced) this.transport.hangUp(other, "exchanged for another");
					}
					this.links.set(link, address);
				},
				dialFailed: (address) => this.#lost(address),
				line: (link, line) => {
					if (line.includes("PING")) this.#send("PONG", [link]);
				},
				fault: () => {},
				closed: (link) => {
					const address = this.links.get(link)!;
					this.links.delete(link);
					this.#lost(address);
				},
				refused: () => {},
			},
		);
	}

	async stop(): Promise<void> {
		clearInterval(this.#pinging);
		await this.transport.stop();
		clearTimeout(this.#dialling);
	}

	#lost(address: string): void {
		if (![...this.links.values()].includes(address)) this.#book.onLost(performance.now(), address);
		this.#dial();
	}

	/** Dials what is due, and sets a timer for the next time. */
	#dial(): void {
		const linked = new Set(this.links.values());
		for (const address of this.#book.takeDueAddresses(performance.now(), (_, peer) => linked.has(peer))) {
			this.transport.dial(address);
		}
		clearTimeout(this.#dialling);
		const waitMs = this.#book.nextDueAt - performance.now();
		if (waitMs < Number.POSITIVE_INFINITY) this.#dialling = setTimeout(() => this.#dial(), waitMs);
	}

	#send(msg_type: string, links: readonly number[]): void {
		const id = 2 ** 52 + 1;
		this.transport.send(links, {
			msg_type,
			msg_id: Date.now(),
			msg_forwarder: id,
			msg_originator: id,
			ttl: 0,
			data: null,
		});
	}
}

const pingers = Array.from({ length: nodes }, () => new Pinger("bench"));
const before = memory();
let cpu = process.cpuUsage();
for (const { transport } of pingers) {
	transport.join();
	await sleep(20);
}
console.log(`${nodes} nodes before they join: ${before.resident.toFixed(0)} MiB`);
for (let at = REPORT_EVERY_MS; at <= minutes * 60_000; at += REPORT_EVERY_MS) {
	await sleep(REPORT_EVERY_MS);
	const degrees = pingers.map(({ links }) => links.size).sort((a, b) => a - b);
	const ends = degrees.reduce((sum, degree) => sum + degree, 0);
	const { user, system } = process.cpuUsage(cpu);
	cpu = process.cpuUsage();

	const { resident, used } = memory();
	const share = (user + system) / 1_000 / REPORT_EVERY_MS / nodes;
	console.log(
		`${at / 1_000} s: ${ends} ends of links, ${degrees[0]} to ${degrees.at(-1)} a node; ` +
			`an end takes ${perEnd(used - before.used, ends)} in use, ${perEnd(resident - before.resident, ends)} resident; ` +
			`a node ${(100 * share).toFixed(2)} % of a processor`,
	);
}
await Promise.all(pingers.map((pinger) => pinger.stop()));
await closeDht();

/**
 * Returns the memory in MiB after a garbage collection. It grows for half an hour, because the
 * system provides the 68 KiB of a stream's buffer only when they are written to.
 */
function memory(): { readonly resident: number; readonly used: number } {
	globalThis.gc?.();
	const { rss, heapUsed, external } = process.memoryUsage();
	return { resident: rss / MIB, used: (heapUsed + external) / MIB };
}

/** Includes a share of the memory of the node itself. */
function perEnd(mebibytes: number, ends: number): string {
	return `${((1_024 * mebibytes) / ends).toFixed(0)} KiB`;
}
