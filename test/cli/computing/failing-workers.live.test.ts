// The commands that compute must act when one of their processes crashes or hangs, and only then.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, it } from "vitest";
import { attempt } from "../../../src/common/attempt.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { HANG_LIMITS, HangDetector } from "../../../src/engine/process/hangs.ts";
import { DUPLICATE_SIGNAL_MS } from "../../../src/platform/shutdown.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, isAlive, suspend } from "../../helpers/process-tree.ts";
import { skipFor } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterAll(() => bed.close());

function workersOf({ pid }: DaemonProcess, count = 1): Promise<number[]> {
	const isWorker = (id: number) => /-main\.js/.test(attempt(() => readFileSync(`/proc/${id}/cmdline`, "utf8"), ""));
	return until("the workers run", () => {
		const workers = descendants(pid).filter(isWorker);
		return workers.length === count && workers;
	});
}

/** Stops the worker for good, and returns its process id. */
async function hangWorkerOf(command: DaemonProcess): Promise<number> {
	const [worker] = await workersOf(command);
	await suspend(worker!);
	return worker!;
}

/** The throttle leaves time to catch a worker. It also multiplies every delay of a busy machine. */
const NODE = ["--workers", "1", "--throttle", "30", "--proof-disk", "0"];
/** The Lucas-Lehmer residue of M86249, which has no small factor. */
const RES64 = "422C56C4F9E3F2E3";
const PRP_RES64 = "56050B5B17AB3DB5";

describe.concurrent("a failing worker", skipFor(HAS_PROC ? undefined : "needs /proc"), () => {
	it("that dies ends torture, with its other workers", async () => {
		const torture = bed.run(["torture", "--workers", "2", "--json"]);
		const [first, second] = await workersOf(torture, 2);
		process.kill(first!, "SIGKILL");

		expect((await torture.ended).code).toBe(1);
		expect(torture.stderr).toMatch(/because a self-test process ended with SIGKILL.*does not compute reliably/);
		expect(JSON.parse(torture.stdout).failure).toContain("SIGKILL");
		expect(isAlive(second!)).toBe(false);
	});

	it.for([["torture", "--workers", "1"], ["bench"]])("that hangs ends %s", async (args) => {
		const command = bed.run(args);
		const [worker] = await workersOf(command);
		await suspend(worker!);

		expect((await command.ended).code).toBe(1);
		expect(command.stderr).toContain("process has stopped responding");
		expect(command.stderr).not.toContain("no errors");
		await until("the worker has ended", () => !isAlive(worker!));
	});

	it("that hangs is replaced by test", async () => {
		const command = bed.run(["test", "110503", "--data-dir", bed.folder()]);
		const worker = await hangWorkerOf(command);

		await command.printed("compute process has stopped responding while testing M110503");
		expect((await command.ended).code).toBe(0);
		expect(command.stdout).toMatch(/is prime|"status":"P"/);
		expect(isAlive(worker)).toBe(false);
	});

	it.for([
		["SIGSTOP", 2, false],
		["SIGILL", 1, true],
	] as const)("that gets %s %i times is replaced by a slower one: %s", async ([signal, times, isSlower]) => {
		const dir = bed.folder();
		writeFileSync(join(dir, "worktodo.txt"), "Test=3021377,99,1\n");
		const command = bed.run(["work", "--dir", dir, "--throttle", "10"]);
		const hasKernel = (id: number) =>
			/kernels\/native/.test(attempt(() => readFileSync(`/proc/${id}/maps`, "utf8"), ""));
		await command.printed("iteration ");
		const wasNative = (await workersOf(command)).some(hasKernel);
		for (let count = 1; count <= times; count++) {
			process.kill((await workersOf(command))[0]!, signal);
			await until("it has died", () => command.stderr.split("process died").length > count);
		}

		const [worker] = await workersOf(command);
		if (wasNative && !isSlower) await until("it loads a native kernel", () => hasKernel(worker!));
		expect(command.stderr.includes("slower but safer code")).toBe(isSlower);
		await command.end("SIGTERM");
	});

	it("that hangs is replaced by work, which reports it", async () => {
		const dir = bed.folder();
		writeFileSync(join(dir, "worktodo.txt"), "Test=86249,70,1\n");
		const work = bed.run(["work", "--dir", dir, "--throttle", "30", "--exit-when-done"]);
		await hangWorkerOf(work);

		expect((await work.ended).code).toBe(0);
		expect(JSON.parse(work.stdout).res64).toBe(RES64);
		const { warningCounts } = JSON.parse(readFileSync(join(dir, "gimps-data", "status.json"), "utf8"));
		expect(warningCounts).toMatchObject({ hung: 1, computation_failed: 1 });
	});

	it("that hangs is replaced by a node, which reports it", async () => {
		const dir = bed.folder();
		const node = await bed.node([...NODE, "--from", "86249", "--to", "86249", "--data-dir", dir]);
		expect((await node.state()).hunt!.warnings).toEqual([]);
		await hangWorkerOf(node);

		await until("the range is settled", () => node.stdout.includes("range settled"), 200_000);
		expect((await node.state()).hunt!.warning_counts).toMatchObject({ hung: 1, computation_failed: 1 });
		await node.end("SIGTERM");
		const results = bed.run(["results", "--data-dir", dir]);
		await results.ended;
		expect(results.stdout).toContain(PRP_RES64);
	});

	it("that hangs does not keep a node from stopping", async () => {
		const node = await bed.node([...NODE, "--from", "1257787", "--to", "1257787"]);
		const worker = await hangWorkerOf(node);

		expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
		expect(isAlive(worker)).toBe(false);
	});

	it.for([
		["test", "1257787"],
		[...NODE, "--port", "PORT", "--from", "1257787", "--to", "1257787"],
	])("that hangs is not left behind by the second Ctrl-C: %s", async (args) => {
		const port = String(await freePorts());
		const command = bed.run([...args.map((each) => each.replace("PORT", port)), "--data-dir", bed.folder()]);
		const worker = await hangWorkerOf(command);

		command.child.kill("SIGINT");
		await sleep(3 * DUPLICATE_SIGNAL_MS);
		await command.end("SIGINT");
		expect(command.stdout + command.stderr).not.toContain("stopped responding");
		await until("the worker has ended", () => !isAlive(worker));
	});

	it.for(["fg", "kill -CONT"])("is told from one whose whole program is suspended until %s", async (how) => {
		const command = bed.run(["test", "110503", "--data-dir", bed.folder()]);
		await workersOf(command);
		const resume = await suspend(command.pid);
		await sleep(1_000 * (HANG_LIMITS.idleSeconds + 5));
		if (how === "fg") resume();
		else command.child.kill("SIGCONT");

		expect((await command.ended).code).toBe(0);
		expect(command.stderr).not.toMatch(/stopped responding|died/);
	});

	it("is told from one that only waits, here for a file", async () => {
		const pipe = join(bed.folder(), "proof");
		spawnSync("mkfifo", [pipe]);
		const lines: string[] = [];
		const engine = await createEngine({ workers: 1, threads: 1, nice: 0, onLog: (line) => lines.push(line) });
		const verdict = engine.verifyProof(pipe).catch(() => "refused");

		expect(await Promise.race([verdict, sleep(1_000 * (HANG_LIMITS.idleSeconds + 8), "waiting")])).toBe("waiting");
		await writeFile(pipe, "");
		await engine.close();
		expect(lines.join()).not.toContain("stopped responding");
	});

	it.for([
		["spins", "for (;;);", true],
		["is deadlocked", "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)", true],
		[
			"is in a long step",
			"for (;;) { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100); for (const end = process.threadCpuUsage().user + 12_000; process.threadCpuUsage().user < end; ); }",
			false,
		],
	] as const)("is told from a slow one: it %s", async ([, script, isHung]) => {
		const child = spawn(process.execPath, ["-e", script]);
		const hangs = new HangDetector(child.pid!, { idleSeconds: 3, busySeconds: isHung ? 2 : 1_000 }, () => {});
		hangs.start();

		try {
			await (isHung ? until("it counts as hung", () => hangs.isHung) : sleep(6_000));
			expect(hangs.isHung).toBe(isHung);
		} finally {
			hangs.stop();
			child.kill("SIGKILL");
		}
	});
});
