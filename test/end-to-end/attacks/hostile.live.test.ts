// Attacks by single peers. The node survives, answers honest peers, needs little memory, and
// accepts nothing false.
import { once } from "node:events";
import { connect } from "node:net";
import { afterAll, beforeAll, expect, test } from "vitest";
import { seededBytes } from "../../helpers/seed.ts";
import { isLong } from "../../helpers/long.ts";
import { TestBed, type RunningNode } from "../../helpers/test-bed.ts";
import { PlainPeer } from "../../helpers/plain-peer.ts";
import { HAS_PROC, residentBytes } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";

const FINDER = 45_001;
const BAD = 45_002;
const TRUE_LARGEST = 17;
const MAX_MEMORY_GROWTH_BYTES = 256 * 1_024 * 1_024;
const FLOOD_CHUNKS = isLong ? 200 : 50;
const PINGS_PER_CHUNK = 250;
const MAX_ATTACK_MS = 3_000;

const bed = new TestBed();
let node: RunningNode;

beforeAll(async () => {
	// A long timeout, so that a busy machine does not look like an effect of the attack.
	node = await bed.node(["--ping-every", "0.5", "--stale-after", "10"]);
	const finder = await bed.peer(node, FINDER);
	finder.send("PRIME", { data: TRUE_LARGEST });
	await until("17 is the largest", async () => (await node.state()).biggest_prime === TRUE_LARGEST);
});
afterAll(() => bed.close());

/**
 * Writes as fast as possible until everything is written, the node disconnects, or the time is
 * over. Returns how many chunks it wrote.
 */
async function flood(
	{ socket }: Pick<PlainPeer, "socket">,
	chunks: number,
	chunk: (index: number) => string | Uint8Array,
): Promise<number> {
	const deadline = performance.now() + MAX_ATTACK_MS;
	let written = 0;
	while (written < chunks && !socket.destroyed && performance.now() < deadline) {
		if (!socket.write(chunk(written++))) {
			await until("it drains", () => !socket.writableNeedDrain || socket.destroyed || performance.now() > deadline);
		}
	}
	return written;
}

/** Resolves when the node has read everything that the attacker wrote, or has disconnected. */
async function readToTheEnd(peer: PlainPeer, pingsBefore = 1): Promise<PlainPeer[]> {
	peer.write(lines(1, () => message("PING")));
	const pongs = (): number => peer.received.filter(({ msg_type }) => msg_type === "PONG").length;
	await until("all is read", () => peer.isClosed || pongs() > pingsBefore);
	return [peer];
}

function lines(count: number, line: (index: number) => object): string {
	return Array.from({ length: count }, (_, index) => `${JSON.stringify(line(index))}\n`).join("");
}

let nextId = 0;
const message = (msg_type: string, data: unknown = null, ttl: unknown = 0): object => ({
	msg_type,
	msg_id: nextId++,
	msg_forwarder: BAD,
	msg_originator: BAD,
	ttl,
	data,
});

async function attacker(): Promise<PlainPeer> {
	return PlainPeer.dial(node.port, BAD, nextId++);
}

/** Returns a connection on which the node accepts the attacker as a peer. */
async function acceptedAttacker(): Promise<PlainPeer> {
	const peer = await attacker();
	peer.write(lines(1, () => message("PING")));
	await until("it is answered", () => peer.received.length > 0);
	return peer;
}

const attacks: Readonly<Record<string, () => Promise<readonly Pick<PlainPeer, "socket">[]>>> = {
	"random bytes": async () => {
		const peers = await Promise.all(Array.from({ length: 20 }, attacker));
		await Promise.all(peers.map((peer) => flood(peer, 16, () => seededBytes(16_384))));
		return peers;
	},
	"a flood of PINGs": async () => {
		const peer = await acceptedAttacker();
		const chunks = await flood(peer, FLOOD_CHUNKS, () => lines(PINGS_PER_CHUNK, () => message("PING")));
		return readToTheEnd(peer, chunks * PINGS_PER_CHUNK + 1);
	},
	"a flood of PRIMEs": async () => {
		const peer = await acceptedAttacker();
		await flood(peer, FLOOD_CHUNKS, () => lines(250, () => message("PRIME", TRUE_LARGEST, 2)));
		return readToTheEnd(peer);
	},
	"PRIMEs with thousands of forged originators": async () => {
		const peer = await acceptedAttacker();
		await flood(peer, 40, (chunk) =>
			lines(250, (index) => ({ ...message("PRIME", 13, 2), msg_originator: 100_000 + chunk * 250 + index })),
		);
		return readToTheEnd(peer);
	},
	"a peer that never reads": async () => {
		const socket = connect({ port: node.port, host: "127.0.0.1" });
		socket.on("error", () => {});
		await once(socket, "connect");
		await flood({ socket }, 1_000, () => lines(500, () => message("PING")));
		return [{ socket }];
	},
	"two hundred connections": async () => {
		const peers = await Promise.all(Array.from({ length: 200 }, attacker));
		await until("some connections are closed", () => peers.some(({ isClosed }) => isClosed));
		return peers;
	},
	"a line that never ends": async () => {
		const peers = [await attacker(), await acceptedAttacker()];
		await Promise.all(peers.map((peer) => flood(peer, 512, () => "x".repeat(65_536))));
		await until("both are disconnected", () => peers.every(({ isClosed }) => isClosed));
		return peers;
	},
	"JSON as deep as a line allows": async () => {
		const peer = await acceptedAttacker();
		const deep = [`${"[".repeat(30_000)}${"]".repeat(30_000)}\n`, `${'{"a":'.repeat(10_000)}1${"}".repeat(10_000)}\n`];
		await flood(peer, 40, (index) => deep[index % 2]!);
		return readToTheEnd(peer);
	},
	"invalid numbers": async () => {
		const peer = await acceptedAttacker();
		const numbers = [
			"1e999",
			"-1e999",
			"9007199254740993",
			"1e308",
			"-1",
			"1.5",
			"0",
			"1",
			"9".repeat(60_000),
			'"17"',
			"[17]",
			"true",
			"{}",
		];
		const line = (number: string): string => JSON.stringify(message("PRIME", "DATA", 2)).replace('"DATA"', number);
		await flood(peer, numbers.length, (index) => `${line(numbers[index]!)}\n`);
		return readToTheEnd(peer);
	},
	"hundreds of false claims": async () => {
		const claims = primesFrom(2_300, 300).filter((exponent) => ![3_217, 4_253, 4_423].includes(exponent));
		claims.push(2 ** 40, 2 ** 50, Number.MAX_SAFE_INTEGER);

		// Only a few claims on each link, because the node soon disconnects, and the attacker
		// reconnects.
		while (claims.length > 0) {
			const peer = await acceptedAttacker();
			peer.write(
				claims
					.splice(0, 15)
					.map((exponent) => lines(1, () => message("PRIME", exponent, 2)))
					.join(""),
			);
			await readToTheEnd(peer);
			peer.close();
		}

		return [];
	},
};

test.for(Object.keys(attacks))(
	"a node still answers honest peers during an attack with %s",
	async (name, { onTestFinished }) => {
		// Each case has its own honest peer, so that one lost connection fails only that case.
		const good = await bed.peer(node, 45_100 + Object.keys(attacks).indexOf(name));
		onTestFinished(() => good.close());
		const before = HAS_PROC ? residentBytes(node.pid) : 0;
		let maxBytes = before;
		const over = new AbortController();
		const watch = async (): Promise<void> => {
			while (!over.signal.aborted) {
				await good.ping();
				expect((await fetch(`${node.url}/healthz`)).status).toBe(200);
				if (HAS_PROC) maxBytes = Math.max(maxBytes, residentBytes(node.pid));
			}
		};
		const attack = attacks[name]!().finally(() => over.abort());
		const [attackers] = await Promise.all([attack, watch()]);
		for (const { socket } of attackers) socket.destroy();

		await good.ping();
		const state = await node.state();
		expect(state.biggest_prime).toEqual(TRUE_LARGEST);
		expect(state.biggest_prime_sender).toEqual(FINDER);
		expect(Object.keys(state.peers)).toContain(String(good.id));
		expect(good.isClosed).toBe(false);
		expect(node.log.filter(({ msg, peer }) => msg === "peer evicted" && peer === good.id)).toEqual([]);
		expect(node.log.filter(({ level }) => level === "error")).toEqual([]);
		expect(maxBytes - before).toBeLessThan(MAX_MEMORY_GROWTH_BYTES);
	},
);

test("after all attacks a new peer can connect, and a true claim is accepted", async () => {
	const late = await bed.peer(node, 45_003);
	late.send("PRIME", { data: 19, ttl: 2 });
	await until("19 is the largest", async () => (await node.state()).biggest_prime === 19);
	expect((await node.state()).biggest_prime_sender).toBe(45_003);
});

function primesFrom(min: number, count: number): number[] {
	const primes: number[] = [];
	for (let candidate = min | 1; primes.length < count; candidate += 2) {
		let divisor = 3;
		while (divisor * divisor <= candidate && candidate % divisor !== 0) divisor += 2;
		if (divisor * divisor > candidate) primes.push(candidate);
	}
	return primes;
}
