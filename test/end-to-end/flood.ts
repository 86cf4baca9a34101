// A node in a virtual network with a hundred links that send floods, and with an honest peer that sends ten PINGs per second. Contains the programs of both
// and the measurements of the peer.
import type { AttackLab, Program } from "./attack-lab.ts";
import { PORT } from "./attack-lab.ts";
import { descendants, residentBytes } from "./process-tree.ts";
import { failsQuickCheck } from "../../src/search/exponents.ts";
import { primesBetween } from "../search/primes.ts";

const KINDS = ["PING", "PONG", "NEWS", "junk", "HAVE", "LEASE", "PRIME", "rude", "drops"] as const;
export const FLOODS = [...KINDS, "medley", "knocks"] as const;
export type Flood = (typeof FLOODS)[number];

/** Exponents that the quick check does not refute, and whose tests take long. */
export const DEAR = primesBetween(100_000, 110_000).filter((exponent) => !failsQuickCheck(exponent));

const FLOODING_LINKS = 100;
/** More than the operating system buffers. */
const KNOCKING_LINKS = 1_000;
const ASKED = 100;
const SAMPLE_EVERY_MS = 100;

/**
 * The kinds of floods. Each link identifies itself, and then sends as fast as the node reads. NEWS: messages of an unknown type. junk: JSON that is not a
 * message, on links that reconnect. rude: a first line that is too long. drops: PINGs in single bytes. medley: each link uses the next one of these kinds.
 * knocks: connections that are closed at once.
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
const dear = ${JSON.stringify(DEAR)};
const line = (kind, id) => {
	if (kind === "rude") return " ".repeat(20000) + "\\n";
	if (kind === "junk") return "[" + id + "]\\n";
	const data = pools[kind];
	if (kind !== "PRIME") return message(kind, id, { data: data === undefined ? null : data[message.next % data.length] });
	return message("PRIME", id, { msg_originator: 1e6 + (message.next % 1e5), ttl: 2, data: dear[message.next % dear.length] });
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
setTimeout(say, 1000, { floods: true });`;

export const honest = (target: string): string => `
const socket = net.connect({ host: "${target}", port: ${PORT}, noDelay: true });
const asked = [], waited = [];
let text = "";
const ask = () => { asked.push(performance.now()); socket.write(message("PING", 6001)); if (asked.length < ${ASKED}) setTimeout(ask, 100); };
socket.on("connect", ask).on("error", () => {}).on("close", () => say({ closed: true }));
socket.on("data", (data) => {
	const lines = (text + data).split("\\n");
	text = lines.pop();
	for (const line of lines) if (line.includes('"PONG"')) waited.push(performance.now() - asked[waited.length]);
	if (waited.length === ${ASKED}) { waited.sort((a, b) => a - b); say({ median: waited[50], p90: waited[89], p99: waited[98] }); }
});`;

export interface Service {
	readonly medianMs: number;
	readonly p90Ms: number;
	readonly p99Ms: number;
	/** The memory of the node's process before the flood, and the most during it. */
	readonly firstBytes: number;
	readonly mostBytes: number;
}

/** The node runs on the host "node" with this process id. The honest peer has the id 6001, and stays until the lab is closed. */
export async function serviceUnder(lab: AttackLab, pid: number, kind: Flood): Promise<Service> {
	const node = descendants(pid)[0] ?? pid;
	const firstBytes = residentBytes(node);
	const attacker = lab.program("node", floodProgram(kind));
	await attacker.until("it floods", () => attacker.said.length > 0);
	let mostBytes = 0;
	const sampling = setInterval(() => (mostBytes = Math.max(mostBytes, residentBytes(node))), SAMPLE_EVERY_MS);
	try {
		const peer: Program = lab.program("node", honest("127.0.0.1"));
		await peer.until("all was answered", () => peer.said.length > 0);
		const { median, p90, p99 } = peer.said[0]!;
		if (median === undefined) throw new Error("the honest peer was hung up");
		return { medianMs: Number(median), p90Ms: Number(p90), p99Ms: Number(p99), firstBytes, mostBytes };
	} finally {
		clearInterval(sampling);
	}
}

export function asText(kind: Flood, { medianMs, p90Ms, p99Ms, firstBytes, mostBytes }: Service): string {
	const [first, most] = [firstBytes, mostBytes].map((bytes) => (bytes / 1e6).toFixed(0));
	return `beside 100 links of ${kind}: median ${medianMs.toFixed(1)} ms, p90 ${p90Ms.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms, ${first} MB before, ${most} MB at most\n`;
}
