// Runs the job script for Slurm with the real program, without Slurm: the test sets a job's variables,
// sends its signals, and stands in for scontrol. `npm run verify -- slurm` uses the real scheduler.
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { join } from "node:path";
import { describe, expect } from "vitest";
import { savedTests } from "../../../src/engine/saves/saved-tests.ts";
import { CLI, type DaemonProcess, ROOT } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { descendants, signalAll } from "../../helpers/process-tree.ts";
import type { TestBed } from "../../helpers/test-bed.ts";
import { test } from "../../helpers/test-with-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipIf } from "../../helpers/skip.ts";

const SCRIPT = `${ROOT}docs/clusters/hunt.sbatch`;
/** The fields of `scontrol show job` that matter, as Slurm 22.05 prints them while a job stops. */
const STATES = {
	warned: "JobState=RUNNING Reason=None PreemptTime=None",
	cancelled: "JobState=COMPLETING Reason=None PreemptTime=None",
	timedOut: "JobState=COMPLETING Reason=TimeLimit PreemptTime=None",
	preempted: "JobState=COMPLETING Reason=None PreemptTime=2026-01-01T10:00:00",
};
/** Primes whose tests take long enough to be interrupted: under a throttle, and without one. */
const [SHORT, LONG] = [216_091, 1_257_787];

/** Creates the folder from which one test submits its jobs, and the functions that act on it. */
function openCluster(bed: TestBed) {
	const folder = bed.folder();
	mkdirSync(join(folder, "bin"));
	install("gimps-node", `exec "${process.execPath}" "${CLI}" "$@"`);
	// Slurm's signal to the whole job may come at any time, and then reaches scontrol too.
	install(
		"scontrol",
		'kill -TERM $$; if [ "$1" = requeue ]; then shift; echo "$*" >>requeued; else echo "$JOB_STATE"; fi',
	);

	function install(name: string, script: string): void {
		writeFileSync(join(folder, "bin", name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
	}

	function submit(args: readonly string[], variables: Readonly<Record<string, string>> = {}): DaemonProcess {
		const env = {
			PATH: `${join(folder, "bin")}:${process.env["PATH"]}`,
			SLURM_JOB_ID: "70",
			SLURM_ARRAY_JOB_ID: "70",
			SLURM_ARRAY_TASK_ID: "3",
			SLURM_CPUS_ON_NODE: "1",
			JOB_STATE: STATES.warned,
			...FAST_TIMERS,
			...variables,
		};
		return bed.run(args, { program: ["bash", SCRIPT], cwd: folder, env, tied: false });
	}

	function invite(exponent: number): void {
		const range = ["--from", String(exponent), "--to", String(exponent)];
		const invited = spawnSync(process.execPath, [CLI, "invite", "club.txt", ...range, "--peers", "127.0.0.1:1"], {
			cwd: folder,
		});
		expect(invited.status).toBe(0);
	}

	/** Runs a command as on the login host, and returns its exit code and its output. */
	async function command(line: string): Promise<string> {
		const env = { PATH: `${join(folder, "bin")}:${process.env["PATH"]}` };
		const run = bed.run(line.split(" "), { cwd: folder, env });
		return `${(await run.ended).code} ${run.stdout}${run.stderr}`;
	}

	function setQueue(...indexes: readonly number[]): void {
		install("squeue", indexes.map((index) => `echo '70|${index}|${folder}'`).join("\n"));
	}

	function requeued(): string[] {
		const file = join(folder, "requeued");
		return existsSync(file) ? readFileSync(file, "utf8").trim().split("\n") : [];
	}

	async function savedShare(dataDir: string): Promise<number> {
		return Math.max(0, ...(await savedTests(join(folder, dataDir, "tests"))).map(({ done }) => done));
	}

	return { folder, install, submit, invite, command, setQueue, requeued, savedShare };
}

/** At a preemption, at the time limit and for scancel, Slurm sends SIGTERM to every process of a job. */
function terminateAll(job: DaemonProcess): void {
	signalAll([job.pid, ...descendants(job.pid)], "SIGTERM");
}

/** Resolves with the first iteration that the node reports of its Lucas-Lehmer test. */
function untilTesting(node: DaemonProcess): Promise<number> {
	return until("the test runs", async () => {
		const { testing } = (await node.state()).search;
		return testing.find(({ stage, iteration }) => stage === "LL" && iteration > 0)?.iteration;
	});
}

describe.concurrent("the job script", skipIf(process.platform !== "linux", "needs Linux"), () => {
	test("keeps the folder, key and name of an index, and requeues it before its time limit", async ({ bed }) => {
		const { folder, submit, invite, requeued, savedShare } = openCluster(bed);
		invite(SHORT);
		const args = ["join", "club.txt", "--kind", "ll", "--http", "0", "--throttle", "20"];
		const first = await submit(args).listening();
		const before = await first.logged("listening");
		expect(await first.logged("cores divided")).toMatchObject({ workers: 1, threads: 1 });
		await untilTesting(first);
		expect(await first.end("SIGUSR1")).toEqual({ code: 0, signal: null });
		expect(first.log.at(-1)?.msg).toBe("node stopped");
		// The plain id of this job would requeue the whole array.
		expect(requeued()).toEqual(["incomplete 70_3"]);
		const saved = await savedShare("gimps-data/node-3");
		expect(saved).toBeGreaterThan(0);

		await using squatter = createServer().listen(Number(before["port"]), "127.0.0.1");
		const second = await submit(args, { JOB_STATE: STATES.cancelled }).listening();
		const after = await second.logged("listening");
		expect(after).toMatchObject({ key: before["key"], folder: before["folder"], node_name: "job-3" });
		expect(after["port"]).not.toBe((squatter.address() as AddressInfo).port);
		expect(await untilTesting(second)).toBeGreaterThanOrEqual(Math.floor(saved * (SHORT - 2)));
		terminateAll(second);
		await second.ended;
		expect(await savedShare("gimps-data/node-3")).toBeGreaterThan(saved);
		expect(requeued()).toEqual(["incomplete 70_3"]);
		expect(readdirSync(join(folder, "gimps-data"))).toEqual(["node-3"]);
	});

	test("ends for good when the range is done, or when the program fails", async ({ bed }) => {
		const { submit, invite, requeued } = openCluster(bed);
		invite(9_689);

		const job = submit(["join", "club.txt"]);
		expect((await job.ended).code).toBe(0);
		expect(job.log.map(({ msg }) => msg)).toContain("range settled");
		expect((await submit(["join", "missing.txt"]).ended).code).toBe(1);
		expect(requeued()).toEqual([]);
	});

	test("requeues `work` after a preemption, and leaves no pause for the next job", async ({ bed }) => {
		const { folder, submit, requeued, savedShare } = openCluster(bed);
		mkdirSync(join(folder, "work-3"));
		writeFileSync(join(folder, "work-3/worktodo.txt"), `Test=${LONG},70,1\n`);
		const status = (): string => readFileSync(join(folder, "work-3/gimps-data/status.json"), "utf8");
		const job = submit(["work"], { JOB_STATE: STATES.preempted });
		await until("the test runs", () => /"iteration":[1-9]/.test(status()));
		// This is what `scancel --full --signal=USR1` does to the program, and --signal under srun.
		process.kill(descendants(job.pid)[0]!, "SIGUSR1");
		await until("it pauses", () => job.stderr.includes("paused and saved"));
		terminateAll(job);
		expect((await job.ended).code).toBe(0);
		const saved = await savedShare("work-3/gimps-data");

		const next = submit(["work"], { JOB_STATE: STATES.timedOut });
		await until("the test continues", () => /"resumedAt":[1-9]/.test(status()));
		terminateAll(next);
		await next.ended;
		expect(next.stderr).not.toContain("pausing");
		expect(await savedShare("work-3/gimps-data")).toBeGreaterThan(saved);
		expect(requeued()).toEqual(["70_3", "70_3"]);
	});

	test("pause, resume and status reach an array of `work` in the queue, also before its first start", async ({
		bed,
	}) => {
		const { folder, submit, command, setQueue } = openCluster(bed);
		await submit(["work"]).ended;
		setQueue(3, 4);
		expect(await command("pause")).toMatch(/^0 work-3: job 3 is in the queue.*\nwork-4: job 4 is in the queue.*\n$/);
		expect(await command("status")).toMatch(/^0 folder +work-3: job 3 is in the queue; paused/);

		for (const index of [3, 4]) writeFileSync(join(folder, `work-${index}/worktodo.txt`), "Test=607\n");
		const late = submit(["work"], { SLURM_ARRAY_TASK_ID: "4" });
		await until("it pauses", () => late.stderr.includes("paused and saved"));
		await command("resume");

		for (const job of [late, submit(["work"])]) {
			await job.ended;
			expect(job.stdout).toContain('"exponent":607');
		}
	});

	test("pause and leave reach an array of which no job has started, or say that they do not", async ({ bed }) => {
		const { folder, install, submit, invite, command } = openCluster(bed);
		invite(9_689);

		const queue = [
			`70|3|${folder}\t${SCRIPT} join club.txt`,
			`71|4|${folder}\t${SCRIPT} work`,
			`72|5|${folder}\t${SCRIPT}`,
			`73|6|/other\t${SCRIPT} join club.txt`,
		];
		install("squeue", `echo '${queue.join("\n")}'`);
		expect(await command("pause")).toMatch(
			/^0 warning: .* array 72 .*\nnode-3: job 3 is in .*\nwork-4: job 4 is in .*\n$/,
		);
		expect(await command("resume --node 3")).toContain("the next time it starts, it continues");
		expect(await command("leave --node 3")).toMatch(/^0 node-3: job 3 is in the queue/);

		await submit(["join", "club.txt"]).logged("node left");
		const work = submit(["work"], { SLURM_ARRAY_TASK_ID: "4" });
		await until("it pauses", () => work.stderr.includes("paus"));
	});

	test("asks a busy controller again, and undoes no scancel if it cannot learn its state", async ({ bed }) => {
		const { install, submit, requeued } = openCluster(bed);
		install("gimps-node", "kill -USR1 $PPID; exec sleep 100");
		install("scontrol", '[ "$1" = requeue ] && ! mkdir asked && shift && echo "$*" >>requeued');
		expect((await submit(["work"]).ended).code).toBe(0);
		expect(requeued()).toEqual(["incomplete 70_3"]);
	});

	test("says at its start if its host has no scontrol", async ({ bed }) => {
		const { folder, install, submit } = openCluster(bed);
		rmSync(join(folder, "bin/scontrol"));
		for (const name of ["bash", "date", "hostname"]) install(name, `exec /bin/${name} "$@"`);

		const job = submit(["join", "--help"], { PATH: join(folder, "bin") });
		await job.ended;
		expect(job.stderr).toContain("scontrol is not on the PATH");
	});

	test("another job takes over the test of a cancelled job, but not of a queued one", async ({ bed }) => {
		const { folder, submit, invite, command, setQueue, savedShare } = openCluster(bed);
		// The heir finishes this test, so the prime is a small one.
		const exponent = 86_243;
		invite(exponent);

		const args = ["join", "club.txt", "--prove-above", "0", "--nice", "0"];
		const first = submit([...args, "--throttle", "10"]);
		const residues = join(folder, `gimps-data/node-3/tests/M${exponent}-prp-residues`);
		await until("a residue is stored", () => readdirSync(residues).length > 0);
		await first.end("SIGUSR1");
		setQueue(3, 4);
		await command("pause --node 4");

		const heir = submit(args, { SLURM_ARRAY_TASK_ID: "4" });
		await until("it takes commands", () => existsSync(join(folder, "gimps-data/node-4/control")));
		expect(await command("drop node-3 --take-over")).toMatch(/^1 .*job 3 is in the queue/);

		setQueue(4);
		expect(await command("drop node-3 --take-over")).toContain(`M${exponent} resumes at`);
		expect(await savedShare("gimps-data/node-4")).toBe(await savedShare("gimps-data/node-3"));

		await command("resume");
		await until("the prime has its proof", () =>
			existsSync(join(folder, `gimps-data/node-4/proofs/primes/M${exponent}.proof`)),
		);
		expect(heir.stdout).not.toContain("from the beginning");
	});

	test("the always-on member does not end with the range, but leaves if it is told so in the queue", async ({
		bed,
	}) => {
		const { submit, invite, command, setQueue } = openCluster(bed);
		invite(9_689);
		await submit(["join", "club.txt"]).ended;

		const member = await submit(["join", "club.txt", "--workers=0", "--http", "0"]).listening();
		await member.logged("range settled");
		expect(await command("status --node 3")).toContain("relaying");

		await member.end("SIGUSR1");
		setQueue(3);
		expect(await command("leave")).toMatch(/^0 node-3: job 3 is in the queue/);
		await submit(["join", "club.txt", "--workers", "0"]).logged("node left");
	});

	test.for([
		[["join", "a b.txt"], {}, "join|a b.txt|--cores|all"],
		[["work", "--threads=4"], {}, "work|--threads=4"],
		[["work", "--gpu"], { SLURM_GPUS_ON_NODE: "2", SLURM_CPUS_ON_NODE: "6" }, "work|--gpu|--cores|4"],
		[["join", "c", "--gpu"], { SLURM_GPUS_ON_NODE: "1" }, "join|c|--gpu|--workers|0"],
		[["join", "c", "--program", "prpll"], {}, "join|c|--program|prpll|--workers|0"],
		[
			["join", "c", "--program=prpll -device {card}"],
			{ SLURM_GPUS_ON_NODE: "2", SLURM_CPUS_ON_NODE: "6" },
			"join|c|--program|prpll -device 0|--program|prpll -device 1|--cores|4",
		],
	] as const)("turns %j with %j into %s", async ([args, variables, expected], { bed }) => {
		const { install, submit } = openCluster(bed);
		install("gimps-node", 'IFS="|"; echo "$*"');
		const job = submit(args, variables);
		await job.ended;
		expect(job.stdout.trim()).toBe(expected);
	});

	test.for([
		[{ ROCR_VISIBLE_DEVICES: "2", GPU_DEVICE_ORDINAL: "2" }, "2/"],
		[{ GPU_DEVICE_ORDINAL: "2" }, "/2"],
	] as const)("lets only one of %j choose AMD's cards", async ([variables, expected], { bed }) => {
		const { install, submit } = openCluster(bed);
		install("gimps-node", 'echo "$ROCR_VISIBLE_DEVICES/$GPU_DEVICE_ORDINAL"');
		const job = submit(["work", "--gpu"], { SLURM_GPUS_ON_NODE: "1", ...variables });
		await job.ended;
		expect(job.stdout.trim()).toBe(expected);
	});

	test.for([
		[[], {}, "give a command"],
		[["join", "c"], { SLURM_ARRAY_TASK_ID: "" }, "submit it with sbatch"],
		[["join", "c", "--program", "prpll -device {card}"], {}, "no card"],
		[["work", "--gpu"], {}, "no card"],
	] as const)("refuses %j with %j", async ([args, variables, reason], { bed }) => {
		const { submit } = openCluster(bed);
		const job = submit(args, variables);
		expect((await job.ended).code).toBe(2);
		expect(job.stderr).toContain(reason);
	});
});
