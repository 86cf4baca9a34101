// A node in a browser: the same core and driver as the daemon's (src/node/), in a worker, so that the page stays responsive. Its connections are
// WebSockets, its tests run in a second worker, and what it remembers is in IndexedDB.
import type { FromEngine } from "../../engine/browser-messages.ts";
import type { NetworkInfo } from "../../http/visitors.ts";
import { startNode } from "../../node/create-core.ts";
import type { Done, Records } from "../../node/driver.ts";
import type { Input, Output } from "../../node/events.ts";
import { TIMING } from "../../protocol/base/routines.ts";
import { idOfKey } from "../../protocol/links/key-proof.ts";
import { wireForm } from "../../protocol/messages/kinds.ts";
import { parseMessage } from "../../protocol/messages/parse.ts";
import { dividesMersenne, isKnown, isMersenne, refutes } from "../../search/exponents.ts";
import { byteLength, batchText } from "../../search/batch.ts";
import { leaseText } from "../../search/payloads.ts";
import { LatestBroadcast, type PassingBroadcast } from "./passing-broadcast.ts";
import { clock, engine, sendToEngine } from "./runtime.ts";
import { hashText, identityOf, newSeed, verifyText } from "./signatures.ts";
import { BrowserStorage } from "./storage.ts";

interface JoinOptions extends Omit<NetworkInfo, "nodes" | "visitors" | "is_class"> {
	/** Where the page came from, such as http://10.0.0.1:8090/. */
	readonly url: string;
	/** What the others call this node. */
	readonly name: string;
	/** Ids of the nodes to connect to. */
	readonly peers: readonly number[];
	readonly kernel: ArrayBuffer;
	/** A test of this exponent shows how fast the device is. */
	readonly timedExponent: number;
}

export type ToNode =
	| { readonly type: "join"; readonly options: JoinOptions }
	/** The tests pause while the page is hidden or the battery is low; the node stays connected. */
	| { readonly type: "rest"; readonly isResting: boolean }
	| { readonly type: "rumour" };

/** What the page shows of the node. It receives the whole status after each change. */
export interface NodeStatus {
	/** null until the node has its key. */
	readonly id: number | null;
	/** Ids of the connected nodes. */
	readonly peers: readonly number[];
	readonly testing: { readonly exponent: number; readonly done: number; readonly secondsToGo: number } | null;
	/** Tests completed during this visit. */
	readonly tests: number;
	/** How long a test of `timedExponent` takes on this device; null until it has run. */
	readonly timed: number | null;
	readonly primes: readonly FoundPrime[];
	readonly broadcast: PassingBroadcast | null;
}

interface FoundPrime {
	readonly exponent: number;
	/** Whether this node found it. */
	readonly isOwn: boolean;
	/** How long its test took during this visit; null if it was not tested then. */
	readonly seconds: number | null;
}

/** Smaller exponents take a few milliseconds, less than a message to the other worker and back. */
const TESTED_HERE = 1_300;
/** The residue of a Lucas-Lehmer test is 0 for a prime. */
const PRIME_RESIDUE = "0".repeat(16);
/** Longer claims are looked up in the list of known primes. */
const LONGEST_CHECK_SECONDS = 20;
/** The time of a test grows with this power of the exponent. */
const TEST_GROWTH = 2.1;
/** The factor before that power, corrected by each test. At first: a phone tests 2^21701 - 1 in half a second. */
const FIRST_FACTOR = 0.5 / 21_701 ** TEST_GROWTH;
/** Tests of smaller exponents are too short to be measured. */
const MEASURED_FROM = 5_000;
/** A peer answers within this time, or is dialled again later. */
const DIAL_TIMEOUT_MS = 10_000;
/** Short tests follow each other at once. The page shows only longer pauses. */
const PAUSE_MS = 1_000;
const PEERS_EVERY_MS = 500;

/** What a node in a browser calls the others: they have no address here, since the server that sent the page connects to them. */
const addressOf = (id: number): string => `node-${id}:1`;

let status: NodeStatus = { id: null, peers: [], testing: null, tests: 0, timed: null, primes: [], broadcast: null };
function update(changed: Partial<NodeStatus>): void {
	status = { ...status, ...changed };
	postMessage(status);
}

let feed: (input: Input) => void = () => {};
/** Inputs come one after another, never from within another one. */
const later = (input: Input): void => void setTimeout(() => feed(input));

async function join({ url, name, peers, kernel, timedExponent, from, to, ttl, double_check: doubleCheck }: JoinOptions): Promise<void> {
	const storage = await BrowserStorage.open();
	const seed = ((await storage.read("seed")) as Uint8Array | undefined) ?? newSeed();
	await storage.write("seed", seed);
	const identity = identityOf(seed);
	const id = idOfKey(identity.publicKey);
	sendToEngine({ type: "kernel", bytes: kernel });
	const primes = storage.remembered().node.primes.map(({ exponent, finder }) => ({ exponent, isOwn: finder === id, seconds: null }));
	update({ id, primes });
	timeTest(timedExponent);

	const tests = createTests(storage);
	const { secondsPerTest } = tests;
	/** 0: a claim of this exponent is not tested. */
	const secondsPerCheck = (exponent: number): number => (secondsPerTest(exponent) > LONGEST_CHECK_SECONDS ? 0 : secondsPerTest(exponent));
	/** The test of a claim counts as this node's own test, too. */
	const check = async (exponent: number): Promise<void> => {
		const verdictOf = (isPrime: boolean) => (isPrime ? "prime" : "composite");
		if (exponent < TESTED_HERE) return later({ type: "verdict", exponent, verdict: verdictOf(isMersenne(exponent)), outcome: null });
		const outcome = secondsPerCheck(exponent) === 0 ? null : await tests.test(exponent);
		const untested = isKnown(exponent) ? "known" : "unverified";
		later({ type: "verdict", exponent, verdict: outcome === null ? untested : verdictOf(outcome.res64 === PRIME_RESIDUE), outcome });
	};
	const keep = async (records: Records, done: Done): Promise<void> => {
		try {
			await storage.keep(records);
		} catch (error) {
			return done(error as Error);
		}
		done(null);
	};
	const { core, driver } = startNode(
		{
			id,
			peers: peers.map(addressOf),
			advertise: null,
			timing: TIMING,
			links: peers.length,
			primeTtl: ttl,
			firstMessageId: Date.now(),
			searches: true,
			search: "shared",
			searchOptions: { key: identity.publicKey, from, to, workers: 1, testsAtOnce: 1, doubleCheck },
		},
		{
			random: Math.random,
			challenge: () => hashText(String(crypto.getRandomValues(new Uint32Array(8)))),
			sign: (text) => identity.sign(text),
			hash: hashText,
			refutes,
			secondsPerCheck,
			isFactor: dividesMersenne,
			secondsPerTest,
			shareDone: tests.shareDone,
			clock,
			connections: createConnections(url, name, id),
			storage: {
				write: (records, _isDurable, done) => void keep(records, done),
				"read-batches": ({ id: order, wants }) => feed({ type: "batches-read", id: order, ...storage.batches(wants) }),
			},
			signatures: {
				verify: ({ id: order, key, text, sig }) => later({ type: "verified", id: order, isValid: verifyText(key, text, sig) }),
				"verify-batches": ({ id: order, batches }) => {
					const answers = batches.map((batch) => {
						const text = batchText(batch);
						return verifyText(batch.key, text, batch.sig) ? { hash: hashText(text), bytes: byteLength(text) } : null;
					});
					later({ type: "batches-verified", id: order, answers });
				},
				"verify-leases": ({ id: order, leases }) => {
					later({ type: "leases-verified", id: order, answers: leases.map((lease) => verifyText(lease.key, leaseText(lease), lease.sig)) });
				},
			},
			engine: {
				test: ({ exponent }) => void tests.test(exponent).then((outcome) => outcome && feed({ type: "tested", exponent, outcome })),
				cancel: ({ exponent }) => tests.cancel(exponent),
				check: ({ exponent }) => void check(exponent),
			},
			// This node neither keeps nor checks proof files.
			proofs: {
				"read-piece": ({ id: order }) => later({ type: "piece-read", id: order, bytes: "" }),
				"store-piece": () => {},
				"check-proof": ({ exponent }) => later({ type: "proof-checked", exponent, verdict: { type: "failed" } }),
				"drop-proof": () => {},
			},
			observer: { performed: (output) => observe(output, tests.secondsOf), write: () => {} },
		},
		storage.remembered(),
		storage.records(),
	);
	feed = (input) => driver.feed(input);
	setInterval(() => {
		const connected = [...core.node.links.values()].flatMap(({ peer }) => peer ?? []);
		if (connected.join() !== status.peers.join()) update({ peers: connected });
	}, PEERS_EVERY_MS);
}

function createConnections(url: string, name: string, own: number) {
	const sockets = new Map<number, WebSocket>();
	const { hostname } = new URL(url);
	let last = 0;
	const ignore = (): void => {};
	return {
		send: ({ to, message }: Extract<Output, { readonly type: "send" }>) => {
			const text = JSON.stringify(wireForm(message));
			for (const { link } of to) if (sockets.get(link)?.readyState === WebSocket.OPEN) sockets.get(link)!.send(text);
		},
		"close-link": ({ link }: Extract<Output, { readonly type: "close-link" }>) => sockets.get(link)?.close(),
		dial: ({ address }: Extract<Output, { readonly type: "dial" }>) => {
			const [, id] = /^node-(\d+):1$/.exec(address) ?? [];
			if (id === undefined) return later({ type: "dial-failed", address, reason: "a browser cannot open such a connection" });
			const link = ++last;
			const socket = new WebSocket(`${url.replace(/^http/, "ws")}connect/${id}?name=${encodeURIComponent(name)}&id=${own}`);
			const timeout = setTimeout(() => socket.close(), DIAL_TIMEOUT_MS);
			socket.addEventListener("open", () => {
				clearTimeout(timeout);
				sockets.set(link, socket);
				feed({ type: "opened", opened: { link, direction: "dialled", address, host: hostname, loopback: false } });
			});
			socket.addEventListener("message", ({ data }) => feed({ type: "received", link, received: parseMessage(String(data)) }));
			socket.addEventListener("close", () => {
				clearTimeout(timeout);
				const wasOpen = sockets.delete(link);
				feed(wasOpen ? { type: "closed", link, reason: "closed" } : { type: "dial-failed", address, reason: "refused" });
			});
		},
		"await-drain": ({ link }: Extract<Output, { readonly type: "await-drain" }>) => later({ type: "drained", link }),
		trust: ignore,
		credit: ignore,
		ban: ignore,
	};
}

/** Measures how long a test takes. The first run also compiles the code, so the second one counts. */
function timeTest(exponent: number): void {
	let runs = 0;
	const take = ({ data }: MessageEvent<FromEngine>): void => {
		if (data.type !== "tested" || data.exponent !== exponent || ++runs < 2) return;
		engine.removeEventListener("message", take);
		update({ timed: data.seconds });
	};
	engine.addEventListener("message", take);
	for (let run = 0; run < 2; run++) sendToEngine({ type: "test", exponent, resume: null });
}

/** The tests of the search, one after another. The state of an unfinished one is kept for the next visit. */
function createTests(storage: BrowserStorage) {
	type Tested = Extract<FromEngine, { readonly type: "tested" }>;
	const running = new Map<number, { readonly answer: PromiseWithResolvers<Tested | null>; done: number }>();
	const seconds = new Map<number, number>();
	let secondsFactor = FIRST_FACTOR;
	let pause: ReturnType<typeof setTimeout> | undefined;
	const showTest = (testing: NonNullable<NodeStatus["testing"]>): void => {
		clearTimeout(pause);
		update({ testing });
	};
	engine.addEventListener("message", ({ data }: MessageEvent<FromEngine>) => {
		const { exponent } = data;
		const test = running.get(exponent);
		if (test === undefined) return;
		if (data.type === "progress") {
			test.done = data.done;
			return showTest(data);
		}
		if (data.type === "state") return void storage.write("test", { exponent, state: data.state });
		running.delete(exponent);
		clearTimeout(pause);
		pause = setTimeout(() => update({ testing: null }), PAUSE_MS);
		if (data.type === "failed") return test.answer.resolve(null);
		seconds.set(exponent, data.seconds);
		if (exponent > MEASURED_FROM) secondsFactor = data.seconds / exponent ** TEST_GROWTH;
		update({ tests: status.tests + 1 });
		test.answer.resolve(data);
	});
	return {
		test: async (exponent: number) => {
			const answer = Promise.withResolvers<Tested | null>();
			running.set(exponent, { answer, done: 0 });
			const saved = (await storage.read("test")) as { readonly exponent: number; readonly state: unknown } | undefined;
			sendToEngine({ type: "test", exponent, resume: saved?.exponent === exponent ? saved.state : null });
			showTest({ exponent, done: 0, secondsToGo: 0 });
			const tested = await answer.promise;
			if (tested !== null) return { kind: "LL" as const, res64: tested.res64, shift: tested.shift };
			later({ type: "test-failed", exponent });
			return null;
		},
		cancel: (exponent: number): void => {
			running.delete(exponent);
			sendToEngine({ type: "cancel", exponent });
		},
		shareDone: (exponent: number): number => running.get(exponent)?.done ?? 0,
		/** An estimate. */
		secondsPerTest: (exponent: number): number => secondsFactor * exponent ** TEST_GROWTH,
		secondsOf: (exponent: number): number | null => seconds.get(exponent) ?? null,
	};
}

const broadcasts = new LatestBroadcast();

/** Keeps the status up to date with the primes that the node accepts, and the broadcasts that pass it. */
function observe(output: Output, secondsOf: (exponent: number) => number | null): void {
	if (output.type === "record") {
		const { exponent, finder } = output;
		const prime = { exponent, isOwn: finder === status.id, seconds: secondsOf(exponent) };
		update({ primes: [...status.primes.filter((known) => known.exponent !== exponent), prime] });
	} else if (output.type === "send") {
		for (const { peer } of output.to) if (broadcasts.sent(output.message, peer, status.id)) update({ broadcast: broadcasts.latest });
	} else if (output.type === "message-received") {
		const primes = status.primes.map(({ exponent }) => exponent);
		if (broadcasts.received(output.message, output.duplicate, primes, Date.now())) update({ broadcast: broadcasts.latest });
	}
}

addEventListener("message", ({ data }: MessageEvent<ToNode>) => {
	if (data.type === "join") void join(data.options);
	else if (data.type === "rest") sendToEngine(data);
	else feed({ type: "rumour" });
});
