// A complete node in JavaScript, as the course describes it: node node.js PORT PEERS, peers
// separated by commas. Sockets and timers call methods; the search runs in small steps between
// them, so that the node always answers.
import { connect, createServer } from "node:net";

const seconds = (name, fallback) => 1000 * Number(process.env[`GIMPS_NODE_${name}`] ?? fallback);
const PING_EVERY = seconds("PING_EVERY", 5);
const EVICT_EVERY = seconds("EVICT_EVERY", 1);
const STALE_AFTER = seconds("STALE_AFTER", 10);
const GENERATE_EVERY = seconds("GENERATE_EVERY", 10);
const CATCH_UP_EVERY = 30_000;
const FIRST_MESSAGE_TIMEOUT = 10_000;
const JITTER = 2_000;
const MIN_REDIAL_DELAY = 1_000;
const MAX_REDIAL_DELAY = 30_000;
/** A test of a larger exponent takes minutes here, or months. */
const MAX_TESTABLE = 20_000;
const MAX_LINE_BYTES = 65_536;
const MAX_FIRST_LINE_BYTES = 4_096;
const STEP_MS = 10;

const id = Number(process.argv[2]);
const utf8 = new TextDecoder("utf-8", { fatal: true });
const links = new Set();
const peers = new Map(); // id: when it was last seen
const chosen = new Map(); // id: the link on which the node sends
const addresses = new Map(); // "HOST:PORT": the state of the attempts to connect
const ended = new Map(); // id: the highest msg_id on its earlier link
const seen = new Map(); // originator: ids
let counter = 0;
let largest = { p: 2, finder: id, message: null };
const verified = new Set([2]);

// Lines

const isCount = (value, min = 0, max = Number.MAX_SAFE_INTEGER) =>
	Number.isSafeInteger(value) && value >= min && value <= max;

/** Returns the message, or null if the line is invalid. */
function parse(bytes) {
	let message;
	try {
		message = JSON.parse(utf8.decode(bytes));
	} catch {
		return null;
	}

	if (typeof message !== "object" || message === null || Array.isArray(message)) return null;
	const { msg_type, msg_id, msg_forwarder, msg_originator, ttl, data, msg_originator_addr } = message;
	if (typeof msg_type !== "string" || !isCount(msg_forwarder)) return null;
	if (!["PING", "PONG", "PRIME"].includes(msg_type)) return { msg_type: "?", msg_forwarder };
	if (!isCount(msg_id) || !isCount(msg_originator) || !isCount(ttl, 0, 64)) return null;

	const known = { msg_type, msg_id, msg_forwarder, msg_originator, ttl, data };
	if (msg_type !== "PRIME") return data === null && msg_originator === msg_forwarder ? known : null;
	if (!isCount(data, 2)) return null;
	if (msg_originator_addr === undefined) return known;

	return typeof msg_originator_addr === "string" && msg_originator_addr.length <= 262
		? { ...known, msg_originator_addr }
		: null;
}

function read(link, chunk) {
	link.received = Buffer.concat([link.received, chunk]);
	for (let end; links.has(link) && (end = link.received.indexOf(10)) >= 0;) {
		const line = link.received.subarray(0, end);
		link.received = link.received.subarray(end + 1);
		if (line.length > (link.peer === null ? MAX_FIRST_LINE_BYTES : MAX_LINE_BYTES)) return close(link);
		const message = parse(line);
		if (message !== null) respond(link, message);
	}

	if (link.received.length > MAX_LINE_BYTES) close(link);
}

const create = (msg_type, ttl = 0, data = null) => ({
	msg_type,
	msg_id: counter++,
	msg_forwarder: id,
	msg_originator: id,
	ttl,
	data,
});
const write = (link, message) => link.socket.write(`${JSON.stringify(message)}\n`);

// Links

function open(socket, address) {
	const link = {
		socket,
		address,
		peer: null,
		lastSeen: Date.now(),
		lastId: -1,
		announced: null,
		received: Buffer.alloc(0),
	};
	links.add(link);
	socket.setNoDelay(true);
	socket.on("data", (chunk) => links.has(link) && read(link, chunk));
	socket.on("error", () => {});
	socket.on("close", () => close(link));
	return link;
}

function close(link) {
	if (!links.delete(link)) return;

	link.socket.destroy();
	if (addresses.has(link.address)) lost(link.address);
	if (link.peer === null) return;

	ended.set(link.peer, link.lastId);
	if (chosen.get(link.peer) !== link) return;

	chosen.delete(link.peer);
	for (const other of linksTo(link.peer)) chosen.set(link.peer, other);
}

const linksTo = (peer) => [...links].filter((link) => link.peer === peer);

function dialDue() {
	for (const [address, state] of addresses) {
		const isBusy = [...links].some((link) => link.address === address) || chosen.has(state.port);
		if (isBusy || Date.now() < state.dueAt) continue;
		const socket = connect({ host: state.host, port: state.port });
		const link = open(socket, address);
		socket.on("connect", () => write(link, create("PING")));
	}
}

function lost(address) {
	const state = addresses.get(address);
	state.lostAt ??= Date.now();
	if (!state.isConfigured && ++state.failures > 4) addresses.delete(address);
	const max = Math.min(Math.max((Date.now() - state.lostAt) / 8, MIN_REDIAL_DELAY), MAX_REDIAL_DELAY);
	state.dueAt = Date.now() + Math.random() * max;
}

function addAddress(host, port, isConfigured) {
	const address = `${host}:${port}`;
	if (port < 1 || port > 65_535 || addresses.has(address)) return;
	addresses.set(address, { host, port, isConfigured, dueAt: 0, lostAt: null, failures: 0 });
}

/** The first message says who is at the other end. */
function bind(link, peer) {
	link.peer = peer;
	const others = linksTo(peer).filter((other) => other !== link);
	const earlier = chosen.get(peer);
	if (others.length > 1) {
		for (const other of others) {
			if (other !== earlier) close(other);
		}
	}

	const dialler = (one) => (one.address === null ? peer : id);
	if (earlier === undefined || dialler(link) <= dialler(earlier)) chosen.set(peer, link);

	const state = addresses.get(link.address);
	if (state !== undefined) Object.assign(state, { lostAt: null, failures: 0 });
}

// The four routines

function respond(link, message) {
	const { msg_type, msg_forwarder: forwarder } = message;
	const isFirst = link.peer === null;
	if (isFirst && forwarder === id) return closeSelfLink(link);

	if (isFirst) {
		noticeRestart(message);
		bind(link, forwarder);
	} else if (forwarder !== link.peer) {
		return;
	}

	noteAlive(link, message);
	if (msg_type === "PRIME") link.announced = `${message.data} ${message.msg_originator}`;

	if (msg_type !== "?" && isNew(message)) {
		if (msg_type === "PING") write(link, create("PONG"));
		if (msg_type === "PRIME") prime(link, message);
	}
	if (isFirst && links.has(link)) sendLargest(link);
}

function closeSelfLink(link) {
	if (link.address === null) {
		link.socket.end(`${JSON.stringify(create("PONG"))}\n`);
		links.delete(link);
		return;
	}
	addresses.delete(link.address);
	close(link);
}

function noteAlive(link, { msg_originator, msg_id }) {
	link.lastSeen = Date.now();
	peers.set(link.peer, link.lastSeen);
	if (msg_originator === link.peer) link.lastId = Math.max(link.lastId, msg_id);
	if (chosen.get(link.peer) !== link || id > link.peer) return;
	for (const other of linksTo(link.peer)) {
		if (other !== link) close(other);
	}
}

/** A lower msg_id than before means that the peer has restarted: forget its messages. */
function noticeRestart({ msg_originator, msg_forwarder, msg_id }) {
	if (msg_originator !== msg_forwarder) return;
	if (seen.get(msg_originator)?.has(msg_id) || msg_id <= (ended.get(msg_originator) ?? -1)) seen.delete(msg_originator);
}

function isNew({ msg_originator, msg_id }) {
	if (msg_originator === id) return false;

	if (!seen.has(msg_originator)) seen.set(msg_originator, new Set());
	const ids = seen.get(msg_originator);
	if (ids.has(msg_id)) return false;

	ids.add(msg_id);
	if (ids.size > 8_192) ids.delete(ids.values().next().value);
	return true;
}

function ping() {
	for (const link of chosen.values()) write(link, create("PING"));
}

function evict() {
	const now = Date.now();
	for (const link of links) {
		if (now - link.lastSeen > (link.peer === null ? FIRST_MESSAGE_TIMEOUT : STALE_AFTER)) close(link);
	}
	for (const [peer, lastSeen] of peers) {
		if (now - lastSeen > STALE_AFTER) peers.delete(peer);
	}
}

// Primes

function prime(link, message) {
	const { data: p, msg_originator: originator, msg_originator_addr: address = `127.0.0.1:${originator}` } = message;
	if (!verified.has(p) && isRefuted(p)) return;

	peers.set(originator, Date.now());
	addAddress(address.slice(0, address.lastIndexOf(":")), Number(address.slice(address.lastIndexOf(":") + 1)), false);

	if (message.ttl > 0) {
		for (const [peer, other] of chosen) {
			if (peer !== link.peer && peer !== originator) write(other, copy(message, message.ttl - 1));
		}
	}
	void consider(message);
}

const copy = (message, ttl) => ({ ...message, msg_forwarder: id, ttl });

/** The prime becomes the largest once the node has verified it. */
async function consider(message) {
	const { data: p, msg_originator: finder } = message;
	const isBetter = () => p > largest.p || (p === largest.p && finder < largest.finder);
	if (!isBetter() || (!verified.has(p) && (p > MAX_TESTABLE || !(await isMersenne(p))))) return;
	verified.add(p);
	if (isBetter()) largest = { p, finder, message };
}

function sendLargest(link) {
	if (largest.message !== null && link.announced !== `${largest.p} ${largest.finder}`) {
		write(link, copy(largest.message, 0));
	}
}

function catchUp() {
	const others = [...chosen.values()].filter((link) => link.announced !== `${largest.p} ${largest.finder}`);
	if (others.length > 0) sendLargest(others[Math.floor(Math.random() * others.length)]);
}

let isSearching = false;

/**
 * Searches until it finds a prime. If a peer announces a larger one, the search continues above
 * that.
 */
async function generate() {
	if (isSearching) return;

	isSearching = true;
	let p = largest.p + 1;
	while (!(await isMersenne(p))) p = Math.max(p, largest.p) + 1;
	isSearching = false;
	if (p <= largest.p) return;

	const message = create("PRIME", 2, p);
	verified.add(p);
	largest = { p, finder: id, message };
	for (const link of chosen.values()) write(link, message);
}

/** The quick check: p is not prime, or 2^p - 1 has a factor 2kp + 1 with k up to 40. */
function isRefuted(p) {
	for (let d = 2; d * d <= p && d <= 10_000; d++) {
		if (p % d === 0) return true;
	}
	for (let k = 1n; k <= 40n; k++) {
		const q = 2n * k * BigInt(p) + 1n;
		if (p < 64 && q >= 2n ** BigInt(p) - 1n) return false;
		if (powerOfTwo(BigInt(p), q) === 1n) return true;
	}
	return false;
}

function powerOfTwo(exponent, modulus) {
	let [result, square] = [1n, 2n % modulus];
	for (let e = exponent; e > 0n; e >>= 1n) {
		if (e & 1n) result = (result * square) % modulus;
		square = (square * square) % modulus;
	}
	return result;
}

/**
 * The Lucas-Lehmer test: 2^p - 1 is prime if s ends at 0. Yields to the event loop every few
 * milliseconds.
 */
async function isMersenne(p) {
	if (p === 2) return true;

	for (let d = 2; d * d <= p; d++) {
		if (p % d === 0) return false;
	}

	const bits = BigInt(p);
	const m = (1n << bits) - 1n;
	let s = 4n;
	let stepEnd = Date.now() + STEP_MS;
	for (let i = 0; i < p - 2; i++) {
		s = s * s - 2n;
		s = (s & m) + (s >> bits);
		s = (s & m) + (s >> bits);
		if (Date.now() < stepEnd) continue;

		await new Promise((resolve) => setImmediate(resolve));
		stepEnd = Date.now() + STEP_MS;
	}

	return s % m === 0n;
}

// The start

for (const peer of (process.argv[3] ?? "").split(",").filter(Boolean)) addAddress("127.0.0.1", Number(peer), true);
createServer((socket) => open(socket, null)).listen(id, "127.0.0.1");
setInterval(dialDue, 100);
for (const [every, routine] of [
	[PING_EVERY, ping],
	[EVICT_EVERY, evict],
	[GENERATE_EVERY, generate],
	[CATCH_UP_EVERY, catchUp],
]) {
	setTimeout(
		() => {
			void routine();
			setInterval(() => {
				routine();
			}, every);
		},
		// Nodes that start together take turns to find primes, since each starts its search at another
		// time.
		Math.random() * (routine === generate ? every : Math.min(JITTER, every)),
	);
}
