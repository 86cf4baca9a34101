// The judge finishes no matter what the node does, leaves no process behind, and explains what went
// wrong.
import { readdirSync, readFileSync } from "node:fs";
import { afterAll, describe, expect, test } from "vitest";
import { TRIALS } from "../../../src/teaching/judge/checks.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { descendants, HAS_PROC, isAlive } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { failures, localPath, runJudge, QUICK_PERIODS } from "./run-judge.ts";

const bed = new TestBed();
afterAll(() => bed.close());

/** Counts the processes that have this mark among their arguments, without the judge itself. */
function countMarked(mark: string): number {
	const commands = readdirSync("/proc").flatMap((name) => {
		try {
			return /^\d+$/.test(name) ? [readFileSync(`/proc/${name}/cmdline`, "utf8").split("\0")] : [];
		} catch {
			return [];
		}
	});
	return commands.filter((args) => args.includes(mark) && !args.includes("judge")).length;
}

/** Blocks a node for ever, like an endless loop, but without using a processor. */
const BLOCK = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)";

/**
 * Accepts connections, and never reads or sends anything. It and its child, which does nothing,
 * ignore SIGTERM.
 */
const HANGS = `
const { spawn } = require("node:child_process");
process.on("SIGTERM", () => {});
if (process.argv[1] !== "child") {
	spawn(process.execPath, ["-e", "process.on('SIGTERM', () => {}); setInterval(() => {}, 1000)", "child", process.argv[2]], { stdio: "inherit" });
	require("node:net").createServer({ pauseOnConnect: true }, () => ${BLOCK}).listen(Number(process.argv[1]), "127.0.0.1");
}`;

describe("a node that hangs", { tags: "long" }, () => {
	test("is tested to the end, and then killed with its children", async ({ skip }) => {
		skip(!HAS_PROC, "needs /proc");
		const mark = `mark-${Math.random()}`;
		const report = await runJudge(bed, [process.execPath, "-e", HANGS, "{port}", mark], ["--level", "1"]);
		expect(failures(report)).toHaveProperty("pong");
		await until("they are gone", () => countMarked(mark) === 0);
	});

	test("is killed when the judge is interrupted", async ({ skip }) => {
		skip(!HAS_PROC, "needs /proc");
		const mark = `mark-${Math.random()}`;
		const judge = bed.run(["judge", "--", process.execPath, "-e", HANGS, "{port}", mark], { env: QUICK_PERIODS });
		await until("nodes run", () => countMarked(mark) > 10);
		expect(await judge.end("SIGINT")).toMatchObject({ code: 130 });
		await until("they are gone", () => countMarked(mark) === 0);
	});
});

describe("judge --network", () => {
	test("ends with all of its nodes on Ctrl-C", async ({ skip }) => {
		skip(!HAS_PROC, "needs /proc");
		const node = [process.execPath, localPath("../classroom/flood-node.js"), "{port}", "{peers}"];
		const judge = bed.run(["judge", "--network", "--", ...node]);
		const nodes = await until("all nodes run", () => {
			const started = descendants(judge.pid);
			return started.length >= 25 && started;
		});
		expect(await judge.end("SIGINT")).toMatchObject({ code: 130 });

		await until("all have ended", () => nodes.every((pid) => !isAlive(pid)));
		expect(judge.stderr).not.toContain("Error");
	});

	test("gives one clear line for a program that does not listen", async () => {
		const judge = bed.run(["judge", "--network", "--", process.execPath, "-e", "throw new Error('no table')"]);
		expect((await judge.ended).code).toBe(1);
		expect(judge.stderr).toMatch(/^gimps-node: a node did not start listening on its \{port\}\. .*no table/m);
	});
});

test.concurrent("if a node cannot be started, or ends at once, no check is reached", async () => {
	const [missing, ending] = await Promise.all([
		runJudge(bed, ["/nowhere/node"], ["--level", "1"]),
		runJudge(
			bed,
			[process.execPath, "-e", "console.log('more'); console.error('my last words'); process.exit(3)"],
			["--level", "1"],
		),
	]);
	expect(failures(missing, "not reached")["pong"]).toMatch(/could not be started.*(not found|no file)/);
	expect(failures(ending, "not reached")["pong"]).toBe("the node ended with exit code 3");
	expect(ending.crashes[0]?.stderr).toBe("my last words\n");
	expect(missing.code).toBe(1);
	expect(ending.code).toBe(1);
});

/**
 * Answers each PING with a PONG between the texts `before` and `after`. Starts to listen after
 * `late` milliseconds.
 */
const ANSWERS = `
const [port, before, after, late] = process.argv.slice(1);
const pong = () => JSON.stringify({ msg_type: "PONG", msg_id: ++id, msg_forwarder: +port, msg_originator: +port, ttl: 0, data: null });
let id = 0;
const server = require("node:net").createServer((link) => {
	require("node:readline").createInterface({ input: link }).on("line", () => link.write(before + pong() + after));
	link.on("error", () => {});
});
setTimeout(() => server.listen(+port, "127.0.0.1"), late);`;

test.concurrent.each([
	["", "", /^no PONG within 3 s: .*newline/],
	["\uFEFF", "\n", /^no PONG within 3 s: a byte-order mark/],
	["POST / HTTP/1.1\r\n\r\n", "", /^no PONG within 3 s: it speaks HTTP/],
])("the reason names a common mistake: a message between %j and %j", async (before, after, expected) => {
	const report = await runJudge(bed, [process.execPath, "-e", ANSWERS, "{port}", before, after, "0"], ["--level", "1"]);
	expect(failures(report)["pong"]).toMatch(expected);
});

test.concurrent("a node may take long to start, within the limit", async () => {
	// After 20 s the judge reports that it is waiting.
	const node = [process.execPath, "-e", ANSWERS, "{port}", "", "\n", "22000"];
	const [late, tooLate] = await Promise.all([
		runJudge(bed, node, ["--level", "1"]),
		runJudge(bed, node, ["--level", "1", "--start-within", "2"]),
	]);
	expect(late).toMatchObject({ passed: true, code: 0 });
	expect(failures(tooLate, "not reached")["pong"]).toMatch(/^nothing is listening on port \d+ after 2 s; .*\{port\}/);
});

/** Answers each PING, and hangs when a message has an empty type. */
const FREEZES = `
const port = +process.argv[1];
let id = 0;
require("node:net").createServer((link) => {
	require("node:readline").createInterface({ input: link }).on("line", (line) => {
		const { msg_type } = JSON.parse(line);
		if (msg_type === "") ${BLOCK};
		const pong = { msg_type: "PONG", msg_id: ++id, msg_forwarder: port, msg_originator: port, ttl: 0, data: null };
		if (msg_type === "PING") link.write(JSON.stringify(pong) + "\\n");
	});
	link.on("error", () => {});
}).listen(port, "127.0.0.1");`;

test.concurrent("--check runs a single check, and that check detects a node that freezes on an unknown message type", async () => {
	const node = [process.execPath, "-e", FREEZES, "{port}"];
	const [pong, unknown] = await Promise.all(["pong", "unknown-type"].map((id) => runJudge(bed, node, ["--check", id])));
	expect(pong).toMatchObject({ passed: true, code: 0, checks: [{ id: "pong", outcome: "passed" }] });
	expect(unknown).toMatchObject({
		passed: false,
		code: 1,
		checks: [{ id: "unknown-type", outcome: "failed", reason: "1 PING, 0 PONGs" }],
	});
	expect(unknown!.checks[0]!.conversation?.some(({ text }) => text.includes('{"msg_type":"",'))).toBe(true);
});

/**
 * Answers the first line of each connection with two PONGs, and then sends a PING with a smaller
 * msg_id.
 */
const COUNTS_BACK = `
const port = +process.argv[1];
const line = (msg_type, msg_id) => JSON.stringify({ msg_type, msg_id, msg_forwarder: port, msg_originator: port, ttl: 0, data: null }) + "\\n";
require("node:net").createServer((link) => {
	link.on("error", () => {}).once("data", () => link.write(line("PONG", 5) + line("PONG", 6) + line("PING", 1)));
}).listen(port, "127.0.0.1");`;

test.concurrent(
	"if a msg_id decreases, the report shows the two messages between which it does",
	{ tags: "long" },
	async () => {
		const { checks } = await runJudge(bed, [process.execPath, "-e", COUNTS_BACK, "{port}"], ["--level", "2"]);
		const { reason, conversation = [] } = checks.find(({ id }) => id === "counter")!;
		expect(reason).toBe("msg_id 1 comes after 6");
		expect(conversation.map(({ text }) => JSON.parse(text).msg_id)).toEqual([6, 1]);
	},
);

test.concurrent("the text report shows each level, the messages that prove a failure, and what the node printed", async () => {
	const silent =
		"console.error('Traceback: of a thread'); require('node:net').createServer((s) => s.on('error', () => {})).listen(Number(process.argv[1]), '127.0.0.1')";
	const judge = bed.run(["judge", "--level", "1", "--", process.execPath, "-e", silent, "{port}"]);
	expect(await judge.ended).toMatchObject({ code: 1 });
	expect(judge.stdout).toMatch(/^Level 1: answers PING\n {2}FAIL A PING is answered with a PONG on the same link\.\n/);
	expect(judge.stdout).toMatch(
		/no PONG within 3 s {3}\[pong; read docs\/protocol\/base.md, section 3\]\n.*< PING {3}msg_id \d+, forwarder \d+\n/,
	);
	expect(judge.stdout).toContain("\nA node kept running, and wrote:\n  | Traceback: of a thread\n");
	expect(judge.stdout).toMatch(/0 passed, 3 failed, 1 not reached, in \d+ s\n$/);
	expect(judge.stderr).toMatch(/^running 4 checks in parallel: about 3 s/);
});

test("each check belongs to one trial only: otherwise one that ends first would report it as not reached", () => {
	const checkIds = Object.values(TRIALS).flatMap((checks) => Object.keys(checks));
	expect(checkIds).toEqual([...new Set(checkIds)]);
});

test.each([
	[["judge"], /put the command that starts your node after --/],
	[["judge", "--level", "9", "--", "node"], /--level.*from 1 to 7/],
	[["judge", "--check", "redails", "--", "node"], /--check: must be redials, not "redails"/],
	[
		["judge", "--", "node", "node.js", "-encodedCommand", "cABvAHIAdAA="],
		/PowerShell replaced the braces: put them in quotes/,
	],
	[["status", "--", "node"], /unknown argument node after --/],
])("wrong usage gives one line: %j", async (args, expected) => {
	const judge = bed.run(args);
	expect(await judge.ended).toMatchObject({ code: 2 });
	expect(judge.stderr).toMatch(expected);
	expect(judge.stdout).toBe("");
});
