// judge --network: copies of a node with few links and lazy push reach all targets, and copies that
// flood do not.
import { once } from "node:events";
import { createServer } from "node:net";
import { expect } from "vitest";
import type { LevelResult } from "../../../src/teaching/judge/network-levels.ts";
import { freePorts } from "../../helpers/ports.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { findPython, localPath } from "./run-judge.ts";

const LAZY_NODE = [findPython(), localPath("solutions/lazy-node.py")] as const;

/** Runs the judge. `failed` omits level 9, whose time depends on the machine (see network-levels.test.ts). */
async function judge(bed: TestBed, command: readonly string[]) {
	// Linux shares the processors among sessions (autogroups, see sched(7)), so in a session of its own the judge does
	// not queue behind the other tests.
	const run = bed.run(["judge", "--network", "--json", "--", ...command], { tied: false });
	const { code } = await run.ended;
	const { levels, saw } = JSON.parse(run.stdout) as { levels: LevelResult[]; saw: string[] };
	expect(code).toBe(levels.every(({ passed }) => passed) ? 0 : 1);

	const failed = levels.filter(({ level, passed, judged }) => level !== 9 && judged && !passed);
	return { levels, failed, saw: saw.join("\n") };
}

test.concurrent("a node with few links and lazy push reaches all nodes with few messages", async ({ bed }) => {
	const { failed, saw } = await judge(bed, [...LAZY_NODE, "{port}", "{peers}"]);
	expect(failed, saw).toEqual([]);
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
	const flood = [process.execPath, localPath("../classroom/flood-node.js"), "{port}", "{peers}"];
	const { levels, saw } = await judge(bed, flood);
	expect(levels[0], saw).toMatchObject({ level: 8, passed: true });
	// The first node sends 24 messages, and each of the 24 others forwards it to 23.
	expect(levels[2], saw).toMatchObject({ level: 10, passed: false, yours: "23.0" });
});
