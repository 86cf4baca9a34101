// When --on-warning and --on-prime run their commands. The clock is simulated, and the commands are real.
import { type ChildProcess, execFileSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { createReadStream, existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { Alerts } from "../../src/control/alerts.ts";
import { Isolation } from "../../src/daemon/peers/isolation.ts";
import { runInShell } from "../../src/control/shell-command.ts";
import { NODE_WARNING_KINDS, WORK_WARNING_KINDS } from "../../src/status/warning-kinds.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "Date"] }));
afterEach(() => void vi.useRealTimers());

const KINDS = Object.keys({ ...NODE_WARNING_KINDS, ...WORK_WARNING_KINDS });

/** The kinds of warnings that last for some minutes, a restart, or the exponent of a prime. */
type Step = readonly [number, ...string[]] | "restart" | number;

/** Returns the minute and the subject of each run of a command that fails the first `failures` times. */
async function runsAfter(steps: readonly Step[], failures = 0): Promise<string[]> {
	const folder = temporaryFolder();
	const file = join(folder, "runs");
	const command = `echo "$MINUTE $GIMPS_WARNING$GIMPS_EXPONENT" >> ${file}; test $(wc -l < ${file}) -gt ${failures}`;
	const config = { "on-warning": command, "on-prime": command };
	let kinds: readonly string[] = [];
	const read = () => {
		const present = [...kinds, ...alerts.failures.map(() => "alert_failed")];
		const byKind = KINDS.map((kind) => present.filter((each) => each === kind).map(() => `$(${kind})`));
		return {
			texts: byKind.flat(),
			counts: Object.fromEntries(KINDS.map((kind, index) => [kind, byKind[index]!.length])),
		};
	};

	// The clock stands still until each command has ended.
	const ends: Promise<unknown>[] = [];
	const onSpawn = (message: unknown): void =>
		void ends.push(once((message as { process: ChildProcess }).process, "close"));
	subscribe("child_process", onSpawn);
	onTestFinished(() => void unsubscribe("child_process", onSpawn));
	const startedAt = Date.now();
	const check = async (): Promise<void> => {
		await Promise.all(ends.splice(0));
		await nextTurn();
		vi.stubEnv("MINUTE", String(Math.floor((Date.now() + 10_000 - startedAt) / 60_000)));
		vi.advanceTimersByTime(10_000);
	};

	const create = () => new Alerts({ config, folder, read, onFailure: () => {} });
	let alerts = create();
	alerts.start();
	vi.stubEnv("MINUTE", "0");
	onTestFinished(() => void vi.unstubAllEnvs());
	for (const step of steps) {
		if (typeof step === "number") {
			alerts.onPrime(step);
		} else if (step === "restart") {
			alerts.stop();
			(alerts = create()).start();
		} else {
			kinds = step.slice(1) as string[];
			for (let checks = 0; checks < 6 * step[0]; checks++) await check();
		}
	}
	alerts.stop();

	await Promise.all(ends);
	return existsSync(file)
		? readFileSync(file, "utf8")
				.replaceAll(/\$\((\w+)\)/g, "$1")
				.trim()
				.split("\n")
		: [];
}

const FLAP: Step[] = [[3, "hung"], [3]];
test.for<[string, Step[], string[], number?]>([
	["a short warning", [[1, "hung"], [1], [1, "hung"]], []],
	["a peer's reboot", [[9, "no_peers"]], []],
	["a lost club", [[600, "no_peers"]], ["10 no_peers"]],
	[
		"a hung worker that is then killed",
		[
			[3, "hung", "computation_failed"],
			[57, "computation_failed"],
		],
		["2 hung"],
	],
	[
		"a full disk",
		[
			[20, "storage_failing"],
			[60, "storage_failing", "save_failed"],
		],
		["2 storage_failing"],
	],
	[
		"a full disk that stops a test first",
		[
			[1, "proof_disk_full"],
			[90, "proof_disk_full", "save_failed"],
		],
		["3 save_failed"],
	],
	[
		"a full disk that fails a save first",
		[
			[9, "save_failed"],
			[90, "save_failed", "storage_failing"],
		],
		["2 save_failed"],
	],
	[
		"a full disk soon after a full quota",
		[
			[5, "proof_disk_full"],
			[9, "proof_disk_full", "storage_failing"],
		],
		["2 proof_disk_full", "7 storage_failing"],
	],
	[
		"a second dead card",
		[
			[5, "card"],
			[9, "card", "card"],
			[9, "card"],
		],
		["2 card", "7 card card"],
	],
	["a warning that clears and returns", [...FLAP, ...FLAP], ["2 hung", "8 hung"]],
	["a warning that outlasts a restart", [[3, "hung"], "restart", [1], [90, "hung"]], ["2 hung"]],
	["a warning that returns after a restart", [[3, "hung"], "restart", [3], [3, "hung"]], ["2 hung", "8 hung"]],
	[
		"a flapping warning",
		Array.from({ length: 25 }, (): Step[] => [...FLAP, "restart"]).flat(),
		["2 hung", "8 hung", "68 hung", "128 hung"],
	],
	[
		"a second silent member",
		[
			[3, "member_silent"],
			[9, "member_silent", "member_silent"],
			[9, "member_silent"],
		],
		["2 member_silent", "5 member_silent member_silent"],
	],
	["a command that fails twice", [[600, "hung"]], ["2 hung", "2 hung", "3 hung"], 2],
	[
		"a command that fails before a restart",
		[[2, "hung"], [0.1, "hung"], "restart", [9, "hung"]],
		["2 hung", "4 hung"],
		1,
	],
	["a failing command whose warning clears", [[3, "hung"], [600]], ["2 hung", "2 hung"], 99],
	[
		"a new prime whose command fails before a restart",
		[160_000_003, [0.1], "restart", [1], "restart", [9]],
		["0 160000003", "0 160000003"],
		1,
	],
	["a known prime whose command always fails", [127, [600]], ["0 127", "0 127", "1 127", "3 127", "7 127"], 99],
])("%s", async ([, steps, runs, failures]) => {
	expect(await runsAfter(steps, failures)).toEqual(runs);
});

test.for(KINDS.filter((kind) => kind !== "alert_failed"))("%s hides no warning of an hour later", async (first) => {
	const others = KINDS.filter((kind) => kind !== first && kind !== "alert_failed");
	const subjects = async (later: readonly string[]) =>
		(
			await runsAfter([
				[60, first],
				[11, first, ...later],
			])
		).map((run) => run.split(" ")[1]);

	// Those that begin together may hide each other, and are tried again by themselves.
	const sent = await subjects(others);
	for (const second of others.filter((kind) => !sent.includes(kind))) {
		expect(await subjects([second])).toEqual([first, second]);
	}
	expect(sent.filter((kind) => kind === first)).toEqual([first]);
});

test("a command that times out leaves no process", async () => {
	const cwd = temporaryFolder();
	execFileSync("mkfifo", ["pipe"], { cwd });
	vi.useFakeTimers({ toFake: ["setTimeout"] });
	const end = runInShell("(echo started; sleep 600) > pipe | cat", { variables: {}, cwd, timeoutMs: 5_000 });

	// The pipe ends only when every process that holds it has ended.
	const pipe = createReadStream(join(cwd, "pipe"));
	const closed = once(pipe, "end");
	await once(pipe, "data");
	vi.advanceTimersByTime(5_000);
	expect(await end).toBe("timed out after 5 s");
	await closed;
});

test.for([
	[50, {}, []],
	[600, {}, ["peer-away"]],
	[600, { has_left: true }, []],
	[600, { source: "remembered" }, []],
] as const)("a peer that is away for %i s (%j) gives the warnings %j", ([seconds, fields, expected]) => {
	const address = { address: "lab2:5001", source: "configured", state: "failed", cause: "refused", ...fields };
	const events: string[] = [];
	const state = () => ({ awake: true, addresses: [address] }) as never;
	const isolation = new Isolation({ patienceMs: 30_000, state, emit: (name) => void events.push(name), now: () => 0 });

	isolation.start();
	isolation.observe("link-opened", { peer: 2, address: "lab3:5001", direction: "dialled" });
	vi.advanceTimersByTime(1_000 * seconds);
	isolation.stop();
	expect(events).toEqual(expected);
});
