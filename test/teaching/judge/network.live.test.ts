// judge --network: copies of a node with few links and lazy push reach all targets, and copies that
// flood do not.
import { once } from "node:events";
import { createServer } from "node:net";
import { expect } from "vitest";
import { freePorts } from "../../helpers/ports.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { findPython, localPath } from "./run-judge.ts";

const LAZY_NODE = [findPython(), localPath("solutions/lazy-node.py")] as const;

async function levelsOf(
	bed: TestBed,
	command: readonly string[],
): Promise<{ code: number | null; levels: { level: number; passed: boolean; yours: string }[]; saw: string[] }> {
	// Level 9 includes the time that the judge waits for a processor. Linux shares the processors among sessions
	// (autogroups, see sched(7)), so in a session of its own the judge does not queue behind the other tests.
	const judge = bed.run(["judge", "--network", "--json", "--", ...command], { tied: false });
	const { code } = await judge.ended;
	return { code, ...JSON.parse(judge.stdout) };
}

test.concurrent("a node with few links and lazy push reaches all targets", async ({ bed }) => {
	const { code, levels, saw } = await levelsOf(bed, [...LAZY_NODE, "{port}", "{peers}"]);
	expect(
		levels.filter(({ passed }) => !passed),
		saw.join("\n"),
	).toEqual([]);
	expect(code).toBe(0);
});

test.concurrent("the lazy node forwards to a peer that was down when the node dialled it", async ({ bed }) => {
	const [port, peerId] = [await freePorts(), await freePorts()];
	// The relay accepts a connection to a node that is down, and then closes it.
	const relay = createServer((socket) => socket.resume().end()).listen(peerId, "127.0.0.1");
	bed.run([String(port), String(peerId)], { program: LAZY_NODE });
	await once(relay, "connection");
	await once(relay.close(), "close");

	const restarted = await bed.peer({ port }, peerId);
	const sender = await bed.peer({ port }, await freePorts());
	sender.send("PRIME", { ttl: 1, data: 2 });
	await sender.ping();
	await restarted.ping();
	expect(restarted.primes).toMatchObject([{ msg_originator: sender.id, ttl: 0 }]);
});

test.concurrent("flooding reaches all nodes, with too many messages", async ({ bed }) => {
	const { code, levels, saw } = await levelsOf(bed, [
		process.execPath,
		localPath("../classroom/flood-node.js"),
		"{port}",
		"{peers}",
	]);
	expect(levels[0], saw.join("\n")).toMatchObject({ level: 8, passed: true });
	// The first node sends 24 messages, and each of the 24 others forwards it to 23.
	expect(levels[2], saw.join("\n")).toMatchObject({ level: 10, passed: false, yours: "23.0" });
	expect(code).toBe(1);
});
