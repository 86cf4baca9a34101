// The messages and events that a daemon keeps for its page: their number is limited, and they are
// in order.
import { expect, test } from "vitest";
import { MessageLog } from "../../src/status/message-log.ts";
import { mersenneDigits } from "../../src/common/known-primes.ts";

const entry = (timestamp: number) => ({ error: "not-json", timestamp, received: true }) as const;

test("keeps the latest 200 entries, oldest first", () => {
	const messageLog = new MessageLog();
	for (let index = 0; index < 1_000; index++) messageLog.add(entry(index));
	expect(messageLog.entries.map(({ timestamp }) => timestamp)).toEqual(
		Array.from({ length: 200 }, (_, index) => 800 + index),
	);
});

test("keeps messages about primes longer than others", () => {
	const messageLog = new MessageLog();
	const message = (msg_type: string, timestamp: number) =>
		({
			msg_type,
			msg_id: timestamp,
			msg_forwarder: 1,
			msg_originator: 1,
			ttl: 0,
			data: null,
			timestamp,
			peer: 1,
		}) as const;

	for (let index = 0; index < 5_000; index++) messageLog.add(message(index % 50 === 0 ? "PRIME" : "HAVE", index));
	const { entries } = messageLog;
	expect(entries).toHaveLength(250);

	const primes = entries
		.filter((logged) => "msg_type" in logged && logged.msg_type === "PRIME")
		.map(({ timestamp }) => timestamp);
	expect(primes).toEqual(Array.from({ length: 54 }, (_, index) => 4_950 - 50 * (53 - index)));
});

test("calls a listener with each entry until it unsubscribes", () => {
	const messageLog = new MessageLog();
	const received: number[] = [];
	const unsubscribe = messageLog.onEntry(({ timestamp }) => received.push(timestamp));

	messageLog.add(entry(1));
	unsubscribe();
	messageLog.add(entry(2));
	expect(received).toEqual([1]);
});

test("a later record of the same exponent corrects its finder", () => {
	const messageLog = new MessageLog();
	messageLog.discovered({ exponent: 3, finder: 5001, timestamp: 1 });
	messageLog.discovered({ exponent: 5, finder: 5003, timestamp: 2 });
	messageLog.discovered({ exponent: 7, finder: 5003, timestamp: 3 });
	messageLog.discovered({ exponent: 5, finder: 5002, timestamp: 4 });
	expect(messageLog.acceptedPrimes).toEqual([
		{ exponent: 3, finder: 5001, timestamp: 1 },
		{ exponent: 5, finder: 5002, timestamp: 2 },
		{ exponent: 7, finder: 5003, timestamp: 3 },
	]);
});

test("a restored prime keeps its stored time, and without one has the start time in `discoveries`", () => {
	const messageLog = new MessageLog();
	const prime = { finder: 5001, isTested: true };
	messageLog.restore(
		[
			{ ...prime, exponent: 3 },
			{ ...prime, exponent: 5, acceptedAt: 7_000 },
		],
		100,
	);
	expect(messageLog.acceptedPrimes.map(({ timestamp }) => timestamp)).toEqual([100, 7]);
	expect(messageLog.finds(0, false).restored?.map(({ agreed }) => agreed)).toEqual([null, 7]);
});

test("digits of Mersenne numbers", () => {
	for (const exponent of [2, 3, 5, 7, 13, 127, 521, 4_423]) {
		expect(mersenneDigits(exponent)).toBe(String(2n ** BigInt(exponent) - 1n).length);
	}
	expect(mersenneDigits(136_279_841)).toBe(41_024_320);
});

const violation = (peer: number | null, error: string, timestamp: number) =>
	({ error, timestamp, received: true, ...(peer === null ? {} : { peer }) }) as const;
const ping = (peer: number, timestamp: number) =>
	({ msg_type: "PING", msg_id: 1, msg_forwarder: 1, msg_originator: 1, ttl: 0, data: null, timestamp, peer }) as const;

test("counts the messages exchanged with each node, and its protocol violations by kind", () => {
	const messageLog = new MessageLog();
	messageLog.add(ping(2, 9));
	messageLog.add({ ...ping(2, 10), received: true });
	messageLog.add(violation(2, "not-json", 11));
	messageLog.add(violation(2, "bad-field ttl", 12));
	messageLog.add(violation(2, "not-json", 13));
	messageLog.add(violation(null, "not-json", 14));

	expect(messageLog.peers.list).toEqual([
		{
			peer: 2,
			heard: 10,
			evicted: null,
			messages_received: 1,
			messages_sent: 1,
			faults: [
				{ error: "bad-field ttl", count: 1, last: 12 },
				{ error: "not-json", count: 2, last: 13 },
			],
		},
		{
			peer: null,
			heard: null,
			evicted: null,
			messages_received: 0,
			messages_sent: 0,
			faults: [{ error: "not-json", count: 1, last: 14 }],
		},
	]);
});

test("knows which peers were evicted and have not returned; after a reset there are none", () => {
	const messageLog = new MessageLog();
	const { peers } = messageLog;
	const evictedPeers = () => peers.list.filter(({ evicted }) => evicted !== null).map(({ peer }) => peer);

	for (const peer of [2, 3, 4]) messageLog.add(ping(peer, 10));
	for (const peer of [2, 3, 4, 5]) peers.setEvicted(peer, 20);
	peers.setEvicted(3, null);
	expect(evictedPeers()).toEqual([2, 4]);

	messageLog.clear(0);
	expect(evictedPeers()).toEqual([]);
});

test("keeps a limited number of nodes and violations, and drops those first that were silent for the longest time", () => {
	const messageLog = new MessageLog();
	messageLog.add({ ...ping(1, 1_000), received: true });
	for (let peer = 2; peer < 2_000; peer++) messageLog.add({ ...ping(peer, peer - 2_000), received: true });
	for (let exponent = 0; exponent < 100; exponent++) messageLog.add(violation(1, `false-claim ${exponent}`, exponent));

	const { list } = messageLog.peers;
	expect(list.length).toBe(1_024);
	expect(list.find(({ peer }) => peer === 1)?.faults.map(({ error }) => error)).toEqual(
		Array.from({ length: 16 }, (_, index) => `false-claim ${84 + index}`),
	);
});

test.for([
	[[["PING"]], true],
	[[["PING"], ["PING"]], true],
	[[["PING", "PING"]], undefined],
	[[["PING", "PONG"]], undefined],
	[[["PRIME"]], undefined],
] as const)("whether a peer whose connections carried %j has only pinged", ([links, expected]) => {
	const { peers } = new MessageLog();
	for (const types of links) {
		peers.countLink(9);
		for (const type of types) peers.countReceived(9, type, 1);
	}
	expect(peers.list[0]!.only_pinged).toBe(expected);
	peers.addViolation(9, "not-json", 2);
	expect(peers.list[0]!.only_pinged).toBeUndefined();
});
