// The commands that compute must say so when one of their processes crashes or hangs, and only then.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, describe, expect, it } from "vitest";
import { attempt } from "../../../src/common/attempt.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { HANG_LIMITS, HangDetector } from "../../../src/engine/process/hangs.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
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

	it("that hangs is reported by work, until it is replaced", async () => {
		const dir = bed.folder();
		writeFileSync(join(dir, "worktodo.txt"), "Test=1257787\n");
		const work = bed.run(["work", "--dir", dir, "--throttle", "10"]);
		const [worker] = await workersOf(work);
		await suspend(worker!);
		const warnings = () => JSON.parse(readFileSync(join(dir, "gimps-data", "status.json"), "utf8")).warnings.join();

		await work.printed(`has stopped responding while testing M1257787: kill -9 ${worker} restarts it`);
		await until("the status has the warning", () => warnings().includes("has stopped responding"));

		process.kill(worker!, "SIGKILL");
		await until("the warning has ended", () => !warnings().includes("has stopped responding"));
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
