// The commands for a running cluster, with real processes: delay, pause, cut links, kill and start
// nodes.
import { connect } from "node:net";
import { setTimeout as delay } from "node:timers/promises";
import { afterAll, beforeAll, expect, onTestFailed, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { LogEntry, MessageEntry } from "../../../src/status/observations.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import type { Find } from "../../../src/status/merge-finds.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { until } from "../../helpers/until.ts";

/**
 * The silence after which a peer is evicted. A busy machine may stall a process for a second or
 * two.
 */
const STALE_AFTER_SECONDS = 4;
/** Longer than that silence. */
const PAUSE_MS = 5_000;
const DELAY_MS = 300;
/** The clocks of the processes may differ by this much. */
const CLOCK_SKEW_MS = 20;
/**
 * Longer than the time between two PINGs. A number that does not change for this long has stopped.
 */
const STABLE_MS = 700;

let folder: string;
let cluster: DaemonProcess;
let first: number;
let url: string;

/**
 * Repeats the request until it succeeds, because the dashboard answers with an error while a node
 * is starting or stalled.
 */
const get = <T>(path: string): Promise<T> =>
	until(`/${path} is answered`, async () => {
		const answer = await fetch(`${url}/${path}`);
		return answer.ok && ((await answer.json()) as T);
	});
const post = async (path: string): Promise<number> =>
	(await fetch(`${url}/cluster/${path}`, { method: "POST" })).status;
const peersOf = async (node: number): Promise<number[]> =>
	Object.keys((await get<NodeState>(`${node}/state`)).peers).map(Number);
const evictions = (): number => cluster.log.filter(({ msg }) => msg === "peer evicted").length;
/** Returns the number that `read` gives once it no longer changes. */
const stableValue = (what: string, read: () => Promise<number>): Promise<number> =>
	until(`${what} stops changing`, async () => {
		const before = await read();
		await delay(STABLE_MS);
		return (await read()) === before ? before : undefined;
	});
const receivedCount = async (): Promise<number> => {
	const states = await Promise.all([0, 1, 2].map((index) => get<NodeState>(`${first + index}/state`)));
	return states
		.flatMap((state) => state.acquaintances)
		.reduce((sum, { messages_received }) => sum + messages_received, 0);
};
const heldCount = async (): Promise<number> => {
	// The cluster adds up what the nodes have reported. Waiting for an answer from each gives a
	// stalled node the time to report.
	await receivedCount();
	return (await get<ClusterState>("cluster")).under_way ?? 0;
};
const messagesOf = async (node: number): Promise<MessageEntry[]> =>
	(await get<LogEntry[]>(`${node}/message_log`)).filter((entry) => !("error" in entry)) as MessageEntry[];

/**
 * How long the next messages from the first node to the second take. Only PINGs and PONGs count, since
 * others may be sent twice with the same id.
 */
function nextTravelTimesMs(count: number): Promise<number[]> {
	const since = Date.now() / 1_000;
	const exchanged = async (node: number, other: number, isReceived: boolean): Promise<MessageEntry[]> =>
		(await messagesOf(node)).filter(
			({ msg_type, peer, received = false, timestamp }) =>
				["PING", "PONG"].includes(msg_type) && peer === other && received === isReceived && timestamp > since,
		);
	return until(`${count} messages have arrived over a link`, async () => {
		const sent = await exchanged(first, first + 1, false);
		const arrived = await exchanged(first + 1, first, true);
		const times = sent.flatMap(({ msg_id, timestamp }) => {
			const copy = arrived.find((each) => each.msg_id === msg_id);
			return copy === undefined ? [] : (copy.timestamp - timestamp) * 1_000;
		});
		return times.length >= count ? times : undefined;
	});
}

beforeAll(async () => {
	folder = temporaryFolder();
	first = await freePorts(4);

	const http = await freePorts();
	url = `http://localhost:${http}`;

	const intervals = ["--ping-every", "0.5", "--evict-every", "0.25", "--stale-after", String(STALE_AFTER_SECONDS)];
	const where = ["--base-port", String(first), "--http", String(http), "--data-dir", folder];
	// The nodes only send PINGs, so that a node that is cut off is not announced by others.
	cluster = new DaemonProcess(["cluster", "--nodes", "3", "--workers", "0", ...where, ...intervals]);

	// The reset makes the third node join again once the first two are linked, so that the second
	// introduces it to the first.
	await until("the first two are linked", async () => (await peersOf(first)).includes(first + 1));
	await delay(STABLE_MS);
	await fetch(`${url}/${first + 2}/reset`, { method: "POST" });
	await until("all know each other", async () => {
		const known = await Promise.all([0, 1, 2].map((index) => peersOf(first + index)));
		return known.every(({ length }) => length === 2);
	});
	// While a link is being set up, a node may defer a message, and so not count it when it arrives.
	await until("the greetings are over", async () => {
		const logs = await Promise.all([0, 1, 2].map((index) => messagesOf(first + index)));
		return logs.flatMap((log) => log.slice(-16)).every(({ msg_type }) => ["PING", "PONG"].includes(msg_type));
	});
});

afterAll(async () => {
	await cluster?.end("SIGTERM");
});

test("a pause holds back every message and evicts no peer; a step delivers the messages that were sent, but not the answers", async () => {
	const evicted = evictions();
	expect(await post("pause")).toBe(200);
	onTestFailed(async () => {
		await post("resume");
	});

	const before = await stableValue("the number of received messages", receivedCount);
	await delay(PAUSE_MS);
	expect(await receivedCount()).toBe(before);

	// Between two PINGs there is no message to deliver. Then a step runs the timers of the nodes, and
	// the next one delivers what they sent.
	const sent = await until("messages are held", async () => {
		if ((await heldCount()) === 0) await post("step");
		return (await stableValue("the number of held messages", heldCount)) || undefined;
	});

	await post("step");
	await until("the held messages have arrived", async () => (await receivedCount()) >= before + sent);
	expect(await stableValue("the number of received messages", receivedCount)).toBe(before + sent);
	expect(await post("resume")).toBe(200);

	// A round of PINGs and PONGs has twelve messages, and the nodes look for silent peers more often.
	await until("three more rounds arrive", async () => (await receivedCount()) > before + 2 * sent + 3 * 12);
	expect(evictions()).toBe(evicted);
});

test("with a delay each message arrives later by this time", async () => {
	const evicted = evictions();
	expect(await post("delay/1001")).toBe(400);
	expect(await post(`delay/${DELAY_MS}`)).toBe(200);

	// The nodes receive the command a moment later. Until then a message may be slow, too, if the machine is busy.
	const isDelayed = (ms: number): boolean => ms > DELAY_MS - CLOCK_SKEW_MS;
	await until("the delay is in effect", async () => (await nextTravelTimesMs(4)).every(isDelayed));
	expect((await nextTravelTimesMs(10)).filter((ms) => !isDelayed(ms))).toEqual([]);
	expect(await post("delay/0")).toBe(200);
	expect(evictions()).toBe(evicted);
});

test("two nodes whose link is cut evict each other, and reconnect when it is restored", async () => {
	expect(await post(`cut/${first}/${first + 1}`)).toBe(200);
	expect(await post(`cut/${first}/${first + 1}`)).toBe(409);

	await cluster.logged("peer evicted", { node: first, peer: first + 1 });
	await cluster.logged("peer evicted", { node: first + 1, peer: first });
	expect((await get<ClusterState>("cluster")).cut).toEqual([[first, first + 1]]);

	await until("only the third is left", async () => (await peersOf(first)).join() === String(first + 2));
	expect(await post(`mend/${first + 1}/${first}`)).toBe(200);
	await until("they are peers again", async () => (await peersOf(first)).includes(first + 1));
});

test("a killed node stays stopped until it is started, and then joins again", async () => {
	const node = first + 2;
	await until("it is a peer of the first node", async () => (await peersOf(first)).includes(node));

	const linesBefore = cluster.log.length;
	expect(await post(`kill/${node}`)).toBe(200);

	await until("its process has ended", async () => (await get<ClusterState>("cluster")).nodes[2]!.pid === null);
	// On a busy machine the log may contain an earlier eviction of the same node.
	await until("the first node has evicted it", () =>
		cluster.log
			.slice(linesBefore)
			.some((line) => line.msg === "peer evicted" && line.node === first && line["peer"] === node),
	);
	expect(await post(`kill/${node}`)).toBe(409);
	expect((await get<ClusterState>("cluster")).nodes[2]).toEqual({
		id: node,
		pid: null,
		starts_at: null,
		ended_at: expect.any(Number),
	});

	await post("delay/100");
	expect(await post(`start/${node}`)).toBe(200);

	await until("it is back", async () => (await peersOf(node)).length === 2);
	expect(await post(`start/${node}`)).toBe(409);
	await until("the cluster reports the restart", () => cluster.stderr.includes(`node ${node}: restarted, pid`));
});

test("a new node joins, receives a rumour from others, and the dashboard shows its path", async () => {
	expect(await post("add")).toBe(200);

	const added = first + 3;
	await until("another is linked to it", async () => {
		const states = await Promise.all([0, 1, 2].map((index) => get<NodeState>(`${first + index}/state`)));
		return states.some(({ links }) => links.some(({ peer }) => peer === added));
	});

	const reachedAll = ({ finder, hops }: Find): boolean => {
		const receivers = hops.filter(({ news }) => news).map(({ to }) => to);
		return finder === first && receivers.toSorted((a, b) => a - b).join() === [first + 1, first + 2, added].join();
	};

	// On a busy machine a node may be evicted for a moment, and miss a broadcast.
	await until("a broadcast reaches the three others", async () => {
		await fetch(`${url}/${first}/rumour?hops=3`, { method: "POST" });
		await delay(DELAY_MS);
		return (await get<Find[]>("nodes/rumours")).some(reachedAll);
	});
	expect((await get<{ id: number }[]>("nodes")).map(({ id }) => id)).toEqual(
		[0, 1, 2, 3].map((index) => first + index),
	);
	// It does not change the largest prime of any node.
	expect((await get<NodeState>(`${added}/state`)).biggest_prime).toBe(2);
});

test("other websites cannot use these commands", async () => {
	const forged = await fetch(`${url}/cluster/pause`, { method: "POST", headers: { origin: "http://evil.example" } });
	expect(forged.status).toBe(403);
	expect((await get<ClusterState>("cluster")).is_paused).toBe(false);
});

test("a killed node can be started again at once, before its process has ended", async () => {
	const pidOf = async () => (await get<ClusterState>("cluster")).nodes.find(({ id }) => id === first)?.pid ?? undefined;
	const before = await until("the node runs", pidOf);

	// Both requests are in one packet, so the cluster handles the second before it can learn of the
	// exit.
	const socket = connect(Number(new URL(url).port), "127.0.0.1");
	socket.write(
		["kill", "start"]
			.map((command) => `POST /cluster/${command}/${first} HTTP/1.1\r\nHost: localhost\r\n\r\n`)
			.join(""),
	);

	let answers = "";
	socket.on("data", (text) => (answers += String(text)));

	const statuses = () => Array.from(answers.matchAll(/HTTP\/1.1 (\d+)/g), ([, status]) => status);
	await until("both requests are answered", () => statuses().length === 2);
	socket.destroy();
	expect(statuses()).toEqual(["200", "200"]);
	await until("the node runs again", async () => ((await pidOf()) ?? before) !== before);
});
