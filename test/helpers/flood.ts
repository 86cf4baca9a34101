// A node in a virtual network with a hundred links that send floods, and with an honest peer that
// sends ten PINGs per second. Contains the programs of both and the measurements of the peer.
import type { AttackLab, Program } from "./attack-lab.ts";
import { PORT } from "./attack-lab.ts";
import { descendants, residentBytes } from "./process-tree.ts";
import { failsQuickCheck } from "../../src/search/exponents.ts";
import { primesBetween } from "../search/primes.ts";

const KINDS = ["PING", "PONG", "NEWS", "junk", "HAVE", "LEASE", "PRIME", "rude", "drops"] as const;
export const FLOODS = [...KINDS, "medley", "knocks"] as const;
export type Flood = (typeof FLOODS)[number];

/** Exponents that the quick check does not refute, and whose tests take long. */
export const EXPENSIVE_EXPONENTS = primesBetween(100_000, 110_000).filter((exponent) => !failsQuickCheck(exponent));

const FLOODING_LINKS = 100;
/** More than the operating system buffers. */
const KNOCKING_LINKS = 1_000;
const PING_COUNT = 100;
const SAMPLE_EVERY_MS = 100;

/**
 * The kinds of floods. Each link identifies itself, and then sends as fast as the node reads. NEWS:
 * messages of an unknown type. junk: JSON that is not a message, on links that reconnect. rude: a
 * first line that is too long. drops: PINGs in single bytes. medley: each link uses the next one of
 * these kinds. knocks: connections that are closed at once.
 */
export const floodProgram = (flood: Flood): string => `
const { generateKeyPairSync, randomBytes, sign } = require("node:crypto");
const key = () => randomBytes(32).toString("base64url");
const many = (count, make) => Array.from({ length: count }, make);
const lease = (unsigned) => {
	const { privateKey, publicKey } = generateKeyPairSync("ed25519");
	const [owner, number, cells, seconds] = [publicKey.export({ format: "jwk" }).x, Date.now(), [20000 + 512 * unsigned], 3600];
	const text = JSON.stringify(["gimps-node lease", owner, number, cells, seconds]);
	return { key: owner, number, cells, seconds, sig: sign(null, Buffer.from(text), privateKey).toString("base64url") };
};
const kinds = ${JSON.stringify(flood === "medley" ? KINDS : [flood])};
const pool = (kind, data) => (kinds.includes(kind) ? many(100, data) : [null]);
const pools = {
	HAVE: pool("HAVE", () => ({ heads: many(256, () => [key(), 1, "abcdef"]), forks: [] })),
	LEASE: pool("LEASE", () => many(64, (_, index) => lease(index))),
};
const expensive = ${JSON.stringify(EXPENSIVE_EXPONENTS)};
const line = (kind, id) => {
	if (kind === "rude") return " ".repeat(20000) + "\\n";
	if (kind === "junk") return "[" + id + "]\\n";
	const data = pools[kind];
	if (kind !== "PRIME") return message(kind, id, { data: data === undefined ? null : data[message.next % data.length] });
	return message("PRIME", id, { msg_originator: 1e6 + (message.next % 1e5), ttl: 2, data: expensive[message.next % expensive.length] });
};
let id = 50000;
const open = (kind) => {
	const own = id++;
	const socket = net.connect({ host: "127.0.0.1", port: ${PORT}, noDelay: kind === "drops" }).on("error", () => {});
	if (kind === "knocks") return socket.on("connect", () => socket.destroy()).on("close", () => setImmediate(open, kind));
	if (kind === "drops") {
		let text = "";
		const drop = () => {
			if (text === "") text = message("PING", own);
			socket.write(text[0], () => setImmediate(drop));
			text = text.slice(1);
		};
		return socket.on("connect", drop).resume();
	}
	const more = () => { while (socket.writable && socket.write(many(kind in pools ? 4 : 100, () => line(kind, own)).join(""))); };
	if (kind !== "rude") socket.write(message("PING", own));
	socket.on("connect", more).on("drain", more).on("close", () => setTimeout(open, 100, kind)).resume();
};
for (let link = 0; link < ${flood === "knocks" ? KNOCKING_LINKS : FLOODING_LINKS}; link++) open(kinds[link % kinds.length]);
setTimeout(report, 1000, { floods: true });`;

export const honestPeerProgram = (target: string): string => `
const socket = net.connect({ host: "${target}", port: ${PORT}, noDelay: true });
const sentAt = [], latencies = [];
let text = "";
const ping = () => { sentAt.push(performance.now()); socket.write(message("PING", 6001)); if (sentAt.length < ${PING_COUNT}) setTimeout(ping, 100); };
socket.on("connect", ping).on("error", () => {}).on("close", () => report({ closed: true }));
socket.on("data", (data) => {
	const lines = (text + data).split("\\n");
	text = lines.pop();
	for (const line of lines) if (line.includes('"PONG"')) latencies.push(performance.now() - sentAt[latencies.length]);
	if (latencies.length === ${PING_COUNT}) { latencies.sort((a, b) => a - b); report({ median: latencies[50], p90: latencies[89], p99: latencies[98] }); }
});`;

export interface Measurement {
	readonly medianMs: number;
	readonly p90Ms: number;
	readonly p99Ms: number;
	/** The memory of the node's process before the flood, and the maximum during it. */
	readonly initialBytes: number;
	readonly maxBytes: number;
}

/**
 * The node runs on the host "node" with this process id. The honest peer has the id 6001, and stays
 * until the lab is closed.
 */
export async function measureUnderFlood(lab: AttackLab, pid: number, kind: Flood): Promise<Measurement> {
	const node = descendants(pid)[0] ?? pid;
	const initialBytes = residentBytes(node);
	const attacker = lab.program("node", floodProgram(kind));
	await attacker.until("it floods", () => attacker.reports.length > 0);

	let maxBytes = 0;
	const sampling = setInterval(() => (maxBytes = Math.max(maxBytes, residentBytes(node))), SAMPLE_EVERY_MS);
	try {
		const peer: Program = lab.program("node", honestPeerProgram("127.0.0.1"));
		await peer.until("all PINGs are answered", () => peer.reports.length > 0);
		const { median, p90, p99 } = peer.reports[0]!;
		if (median === undefined) throw new Error("the honest peer was disconnected");
		return { medianMs: Number(median), p90Ms: Number(p90), p99Ms: Number(p99), initialBytes, maxBytes };
	} finally {
		clearInterval(sampling);
	}
}

export function formatMeasurement(
	kind: Flood,
	{ medianMs, p90Ms, p99Ms, initialBytes, maxBytes }: Measurement,
): string {
	const [initial, max] = [initialBytes, maxBytes].map((bytes) => (bytes / 1e6).toFixed(0));
	return `with 100 links flooding ${kind}: median ${medianMs.toFixed(1)} ms, p90 ${p90Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${initial} MB before, ${max} MB at most\n`;
}
