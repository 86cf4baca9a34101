// npm run bench:wire: measures the processor time for a message from the socket to its answer,
// compared with `split` and `JSON.parse` of the same bytes, and the memory for a peer that is idle
// or does not read. Both versions read the same bytes in alternating rounds. Rates refer to the
// processor time of this thread, so that they depend little on other programs. The exit code is 1
// if a peer takes too much memory. Compare the ratios before and after a change.
import { fork } from "node:child_process";
import { createServer, type AddressInfo } from "node:net";
import { Node } from "../../src/protocol/node.ts";
import { parseMessage } from "../../src/protocol/messages/parse.ts";
import { TIMING } from "../../src/protocol/base/routines.ts";
import { DEFAULT_LIMITS } from "../../src/net/limits.ts";
import { Transport } from "../../src/net/transport.ts";
import { type Command, roundOf, type Traffic } from "./wire.peer.ts";

const ROUNDS = 11;
const MESSAGES = 100_000;
const IDLE_PEERS = 100;
const GOAL_IDLE_BYTES = 32 * 1024;

const TRAFFIC_MIXES: Readonly<Record<string, Traffic>> = {
	"four nodes' traffic: 2 PING, 2 PONG, 3 PRIME": { pings: 2, pongs: 2, primes: 3 },
	"only PRIMEs seen before": { pings: 0, pongs: 0, primes: 1 },
	"only PINGs, each answered": { pings: 1, pongs: 0, primes: 0 },
};

const peer = fork(new URL("wire.peer.ts", import.meta.url), ["peer"]);

function sendCommand(command: Command): void {
	peer.send(command);
}

/** A node without timers, consisting of its transport and its protocol. */
class BenchNode {
	readonly transport: Transport;
	lines = 0;
	opened = 0;
	closeReason = "";
	onLine: () => void = () => {};
	readonly #node = new Node(
		{
			id: 5001,
			key: null,
			peers: [],
			advertise: null,
			timing: TIMING,
			primeTtl: 2,
			firstMessageId: 1,
			searches: false,
		},
		{ random: Math.random, refutes: () => false, secondsPerCheck: () => 1, challenge: () => "", sign: () => "" },
	);

	constructor() {
		this.transport = new Transport(
			{ host: "127.0.0.1", port: 0 },
			{
				opened: (opened) => {
					this.opened++;
					this.#feed({ type: "opened", opened });
				},
				dialFailed: () => {},
				line: (link, line) => {
					this.#feed({ type: "received", link, received: parseMessage(line) });
					this.lines++;
					this.onLine();
				},
				fault: (link, code) => this.#feed({ type: "received", link, received: { kind: "fault", fault: { code } } }),
				closed: (link, reason) => {
					this.closeReason = reason;
					this.#feed({ type: "closed", link, reason });
				},
				refused: () => {},
			},
		);
	}

	#feed(input: Parameters<Node["handle"]>[1]): void {
		for (const output of this.#node.handle(performance.now(), input)) {
			if (output.type === "send") {
				const { to, message } = output;
				this.transport.send(
					to.map(({ link }) => link),
					message,
				);
			} else if (output.type === "trust") {
				this.transport.trust(output.link);
			} else if (output.type === "close-link") {
				this.transport.hangUp(output.link, output.reason);
			} else if (output.type === "fault") {
				throw new Error(`the benchmark's own messages violate the protocol: ${output.fault.code}`);
			}
		}
	}
}

/** Calls a function for each line of a socket, in the simplest way. */
async function bareServer(onLine: (value: unknown) => void): Promise<{ port: number; close(): void }> {
	const server = createServer((socket) => {
		let rest = "";
		socket.setEncoding("utf8");
		socket.on("error", () => {});
		socket.on("data", (chunk: string) => {
			const lines = (rest + chunk).split("\n");
			rest = lines.pop() ?? "";
			for (const line of lines) onLine(JSON.parse(line));
		});
	});
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- a listening TCP server has an AddressInfo
	return { port: (server.address() as AddressInfo).port, close: () => server.close() };
}

/** Returns the processor time of this thread for each message, in microseconds. */
async function microseconds(command: Command, lastLine: Promise<void>): Promise<number> {
	const before = process.threadCpuUsage();
	sendCommand(command);
	await lastLine;
	const { user, system } = process.threadCpuUsage(before);
	return (user + system) / MESSAGES;
}

async function compare(name: string, traffic: Traffic): Promise<void> {
	const node = new BenchNode();
	const { port } = await node.transport.listen();
	let bareLines = 0;
	let onBareLine = (): void => {};
	const bare = await bareServer(() => {
		bareLines++;
		onBareLine();
	});

	const times: { ours: number; bare: number; memory: number }[] = [];
	for (let round = 0; round < ROUNDS; round++) {
		const goal = (round + 1) * MESSAGES;
		const command = { type: "flood", traffic, round, messages: MESSAGES } as const;
		const received = new Promise<void>((resolve) => (node.onLine = () => node.lines === goal && resolve()));
		const ours = await microseconds({ ...command, port }, received);
		const bareReceived = new Promise<void>((resolve) => (onBareLine = () => bareLines === goal && resolve()));
		times.push({
			ours,
			bare: await microseconds({ ...command, port: bare.port }, bareReceived),
			memory: inMemory(traffic, round),
		});
	}

	const ours = median(times.map((time) => time.ours));
	const other = median(times.map((time) => time.bare));
	const memory = median(times.map((time) => time.memory));

	console.log(name);
	console.log(`  this node         ${rate(ours)}`);
	console.log(`  bare, same socket ${rate(other)}  ratio ${(other / ours).toFixed(2)}`);
	console.log(`  bare, in memory   ${rate(memory)}  ratio ${(memory / ours).toFixed(2)}`);
	await node.transport.stop();
	bare.close();
}

/** The same bytes, split and parsed without any socket. */
function inMemory(traffic: Traffic, round: number): number {
	const bytes = roundOf(traffic, round, MESSAGES);
	const before = process.threadCpuUsage();
	let rest = "";
	for (let start = 0; start < bytes.length; start += 65_536) {
		const lines = (rest + bytes.toString("utf8", start, start + 65_536)).split("\n");
		rest = lines.pop() ?? "";
		for (const line of lines) JSON.parse(line);
	}

	const { user, system } = process.threadCpuUsage(before);
	return (user + system) / MESSAGES;
}

/** Returns the memory for each of many idle peers, after a PING and its answer. */
async function idleBytes(): Promise<number> {
	const node = new BenchNode();
	const { port } = await node.transport.listen();
	const before = memoryBytes();
	sendCommand({ type: "idle", port, peers: IDLE_PEERS });
	await new Promise<void>((resolve) => (node.onLine = () => node.lines === IDLE_PEERS && resolve()));
	for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));

	const after = memoryBytes();
	await node.transport.stop();

	const heap = (after.heap - before.heap) / IDLE_PEERS;
	const resident = (after.resident - before.resident) / IDLE_PEERS;
	console.log(
		`an idle peer       ${kib(heap)} of heap and buffers, ${kib(resident)} resident (of ${IDLE_PEERS} peers; goal ${kib(GOAL_IDLE_BYTES)})`,
	);
	return heap;
}

/** Returns the most data that is queued for a peer that never reads, until it is disconnected. */
async function unreadBytes(): Promise<number> {
	const node = new BenchNode();
	const { port } = await node.transport.listen();
	sendCommand({ type: "never-read", port });
	while (node.opened === 0) await new Promise((resolve) => setImmediate(resolve));

	const before = memoryBytes();
	let maxQueued = 0;
	let cost = 0;
	let measuredAt = 0;
	for (let sent = 0; node.closeReason === ""; sent++) {
		node.transport.send([1], {
			msg_type: "PRIME",
			msg_id: sent,
			msg_forwarder: 5001,
			msg_originator: 5003,
			ttl: 1,
			data: 21_701,
		});
		const { queuedBytes } = node.transport.stats();
		if (queuedBytes > measuredAt + DEFAULT_LIMITS.linkQueueLimitBytes / 10) {
			measuredAt = queuedBytes;
			cost = Math.max(cost, memoryBytes().heap - before.heap);
		}
		maxQueued = Math.max(maxQueued, queuedBytes);
		if (sent % 100 === 0) await new Promise((resolve) => setImmediate(resolve));
	}

	console.log(
		`a stalled peer     ${kib(maxQueued)} queued at most (cap ${kib(DEFAULT_LIMITS.linkQueueLimitBytes)}), ${kib(cost)} of heap and buffers; then: ${node.closeReason}`,
	);
	await node.transport.stop();
	return maxQueued;
}

function memoryBytes(): { heap: number; resident: number } {
	if (globalThis.gc === undefined) throw new Error("run with --expose-gc");
	for (let time = 0; time < 3; time++) globalThis.gc();
	const { heapUsed, external, rss } = process.memoryUsage();
	return { heap: heapUsed + external, resident: rss };
}

function median(values: readonly number[]): number {
	const sorted = values.toSorted((a, b) => a - b);
	return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

function rate(microsecondsEach: number): string {
	return `${Math.round(1_000 / microsecondsEach)
		.toLocaleString("en")
		.padStart(6)} messages a millisecond (${microsecondsEach.toFixed(2)} us each)`;
}

function kib(bytes: number): string {
	return `${(bytes / 1_024).toFixed(1)} KiB`;
}

for (const [name, traffic] of Object.entries(TRAFFIC_MIXES)) await compare(name, traffic);
const idle = await idleBytes();
const unread = await unreadBytes();
sendCommand({ type: "end" });
const missed = [
	...(idle > GOAL_IDLE_BYTES ? [`an idle peer takes ${kib(idle)}, more than ${kib(GOAL_IDLE_BYTES)}`] : []),
	...(unread > DEFAULT_LIMITS.linkQueueLimitBytes
		? [`${kib(unread)} were queued for a peer that does not read, more than its cap`]
		: []),
];
console.log(missed.length === 0 ? "memory stays within its bounds" : `failed: ${missed.join("; ")}`);
process.exitCode = missed.length === 0 ? 0 : 1;
