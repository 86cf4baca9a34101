// A node and `work` explain a search that other programs starve, and say nothing if it is slow for another reason.
import { readFileSync, writeFileSync } from "node:fs";
import { getPriority } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { seededProgram } from "../helpers/daemon-process.ts";
import { FAST_TIMERS, TIMER_SCALE } from "../helpers/fast-timers.ts";
import { test } from "../helpers/test-with-bed.ts";

const NOTE = "other programs are using the CPU. With --nice 0";
const SEARCH = ["--workers", "1", "--from", "400000"];

test.concurrent("a busy program is named in the log and in status, but not in a pause", async ({ bed, skip }) => {
	skip(process.platform !== "linux", "only Linux has taskset");
	skip(getPriority() !== 0, "the tests do not run at normal priority");
	const core = /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync("/proc/self/status", "utf8"))![1]!;
	const options = { env: FAST_TIMERS, program: ["taskset", "-c", core, ...seededProgram()] } as const;
	const [dataDir, dir] = [bed.folder(), bed.folder()];
	const output = async (...args: string[]): Promise<string> => {
		const command = bed.run(args);
		await command.ended;
		return command.stdout;
	};
	writeFileSync(join(dir, "worktodo.txt"), "Test=1257787,70,1\n");
	const work = bed.run(["work", "--dir", dir, "--nice", "19"], options);
	const node = await bed.node([...SEARCH, "--nice", "19", "--data-dir", dataDir], options);
	// In a session of its own, the loop does not share its CPU time with other tests.
	const loop = "for (const end = Date.now() + 200_000; Date.now() < end; );";
	const busy = bed.run(["-e", loop], { tied: false, program: ["taskset", "-c", core, process.execPath] });

	expect(await node.logged("cpu busy")).toMatchObject({ level: "info", hint: expect.stringContaining(NOTE) });
	await work.printed(NOTE);
	expect(await output("status", "--dir", dir)).toContain(NOTE);
	const status = await output("status", "--data-dir", dataDir);
	expect(status).toContain(NOTE);
	expect(status).not.toContain("Warning");

	await busy.end("SIGKILL");
	await output("pause", "--data-dir", dataDir);
	expect((await node.state()).hunt?.notes).toEqual([]);
	expect(node.log.filter(({ msg }) => msg === "cpu busy")).toHaveLength(1);
});

test.concurrent("--throttle is not taken for a busy program", async ({ bed }) => {
	const node = await bed.node([...SEARCH, "--throttle", "1"], { env: FAST_TIMERS });
	await sleep(TIMER_SCALE * 90_000);
	expect(node.stdout).not.toContain("cpu busy");
});
