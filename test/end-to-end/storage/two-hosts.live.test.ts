// One folder never has two writers, even on a shared disk whose locks are local to each host, and
// whatever the clocks of the hosts say.
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, type TestContext, test, vi } from "vitest";
import { CLI, type DaemonProcess, type ProcessOptions } from "../../helpers/daemon-process.ts";
import { FAST_TIMERS } from "../../helpers/fast-timers.ts";
import { suspend } from "../../helpers/process-tree.ts";
import { SharedDisk, sharedDiskSkipReason } from "../../helpers/shared-disk.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { skipFor } from "../../helpers/skip.ts";

const skipReason = sharedDiskSkipReason();

vi.setConfig({ testTimeout: 240_000 });

/** A known prime whose test takes about a minute under the throttle. A larger one needs long factoring first. */
const EXPONENT = 216_091;
const HUNT = `--from ${EXPONENT} --to ${EXPONENT} --prove-above 0 --generate-every 0 --throttle 10`;

/** A host that shares this one's file locks. */
function withSharedLocks(name: string): ProcessOptions {
	const script = `echo ${name} >/proc/sys/kernel/hostname; ip link set lo up; exec "$@"`;
	return { program: ["unshare", "--uts", "--net", "sh", "-ec", script, "sh", process.execPath, CLI] };
}

function setUp({ onTestFinished }: TestContext, timers = {}) {
	const bed = new TestBed();
	const dir = bed.folder();
	const disk = new SharedDisk(dir);
	onTestFinished(async () => {
		await bed.close();
		await disk.close();
	});

	const run = (host: ProcessOptions, line: string): DaemonProcess =>
		bed.run(line.split(" "), { ...host, env: { ...host.env, ...timers } });
	const node = (host: ProcessOptions, options = "--workers 0"): DaemonProcess =>
		run(host, `--port 5001 --data-dir ${dir} ${options}`);
	return { dir, folder: join(dir, "node-5001"), disk, run, node };
}

const isTemporary = (name: string): boolean => /\.(tmp|new)$/.test(name);
const namesIn = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: "utf8" });

/** Chooses a moment without a half-written file. platform/atomic-file.test.ts covers the others. */
function suspendBetweenWrites({ pid }: DaemonProcess, folder: string): Promise<() => void> {
	return until("no write is under way", async () => {
		const wake = await suspend(pid);
		return namesIn(folder).some(isTemporary) ? void wake() : wake;
	});
}

/**
 * Each file with its inode and the time of its last change. FUSE hides the deleted ones that are open.
 * A process that is suspended just after it has read the lease can still create a temporary one.
 */
function filesIn(folder: string): string[] {
	return namesIn(folder)
		.filter((name) => !isTemporary(name) && !name.includes(".fuse_hidden"))
		.map((name) => ({ name, stats: statSync(join(folder, name), { bigint: true }) }))
		.filter(({ stats }) => stats.isFile())
		.map(({ name, stats }) => `${name} ${stats.ino} ${stats.mtimeNs}`);
}

describe.concurrent("a folder on a shared disk", skipFor(skipReason), () => {
	test("refuses other hosts by name, and is free at once after an orderly stop", async (context) => {
		const { disk, node } = setUp(context);
		const first = await node(await disk.host("n1")).listening();

		// Pods of Kubernetes keep their name on any host.
		const hosts = [await disk.host("n2", "+2h"), await disk.host("n1", "-2h")];
		for (const other of hosts.map((host) => node(host))) {
			context.expect(await other.ended).toMatchObject({ code: 1 });
			context.expect(other.stderr).toMatch(new RegExp(`^.* is in use by process ${first.pid} on n1: .*\n$`));
		}

		context.expect(await first.end("SIGTERM")).toMatchObject({ code: 0 });
		const second = await node(hosts[0]!).listening();
		context.expect(second.log.filter(({ level }) => level !== "info")).toEqual([]);
	});

	test("of a crashed host goes to one of those that want it, with its key and results", async (context) => {
		const { dir, disk, node, run } = setUp(context);
		const first = node(await disk.host("n1", "+2h"), "--from 9680 --to 9700 --generate-every 0");
		const { key } = await first.logged("listening");
		const hosts = await Promise.all(["n2", "n3", "n4"].map((name) => disk.host(name)));
		const results = async (): Promise<string> => {
			const command = run(hosts[0]!, `results --data-dir ${dir}`);
			await command.ended;
			return command.stdout + command.stderr;
		};

		await first.logged("range settled");
		// The log can be ahead of the disk, and a test as short as this has no save.
		await until("the result is stored", async () => (await results()).includes('"exponent":9689'));
		await first.end("SIGKILL");

		const [impatient, ...rivals] = hosts.map((host) => node(host));
		await impatient!.logged("folder locked", { holder: `process ${first.pid} on n1` });
		context.expect(await impatient!.end("SIGTERM")).toMatchObject({ code: 0 });

		const loser = await Promise.race(rivals.map((rival) => rival.ended.then(() => rival)));
		const winner = rivals.find((rival) => rival !== loser)!;
		context.expect(loser.stderr).toContain(`in use by process ${winner.pid}`);
		await winner.logged("listening", { key });
		await winner.end("SIGTERM");
		context.expect(winner.log.filter(({ msg }) => msg === "storage problem")).toEqual([]);
		context.expect(await results()).toContain('"exponent":9689');
	});

	test("goes to a requeued job, which waits while its holder lives, although a hung host keeps its lock", async (context) => {
		const { node } = setUp(context, FAST_TIMERS);
		const first = node(withSharedLocks("n1"));
		const { key } = await first.logged("listening");
		const second = node({ ...withSharedLocks("n2"), env: { SLURM_RESTART_COUNT: "1" } });
		await until("it waits", () => second.stdout.includes("this requeued job will wait"));

		const wake = await suspend(first.pid);
		await second.logged("folder locked");
		await second.logged("listening", { key });
		wake();
		context.expect(await first.ended).toMatchObject({ code: 1 });
		context.expect(await second.end("SIGTERM")).toMatchObject({ code: 0 });
	});

	test("is not written to by a node that wakes up after it has lost it", async (context) => {
		const { folder, disk, node } = setUp(context, FAST_TIMERS);
		const first = node(await disk.host("n1"), HUNT);
		await until("the test has a file", () => readdirSync(join(folder, "tests")).length > 0);

		const wake = await suspendBetweenWrites(first, folder);
		const second = await node(await disk.host("n2")).listening();
		await second.logged("node started");

		const wakeSecond = await suspend(second.pid);
		const before = filesIn(folder);
		wake();

		const { code } = await first.ended;
		const after = filesIn(folder);
		wakeSecond();
		context.expect([code, first.stderr]).toEqual([1, context.expect.stringContaining(`${second.pid} on n2`)]);
		context.expect(after).toEqual(before);
		context.expect(await second.end("SIGTERM")).toMatchObject({ code: 0 });
	});

	test("is kept by gimps-node work in the same way, with its worktodo.txt", async (context) => {
		const { dir, disk, run } = setUp(context, FAST_TIMERS);
		const [n1, n2] = [await disk.host("n1"), await disk.host("n2")];
		writeFileSync(join(dir, "worktodo.txt"), "PRP=1,2,86243,-1,99,0\n");

		const first = run(n1, `work --dir ${dir} --exit-when-done`);
		await until("it has begun", () => existsSync(join(dir, "gimps-data", "tests")));

		const wake = await suspendBetweenWrites(first, dir);
		const second = run(n2, `work --dir ${dir} --exit-when-done`);
		context.expect(await second.ended).toMatchObject({ code: 0 });
		context.expect(second.stderr).toContain("on n1 has locked");

		const before = filesIn(dir);
		wake();
		context.expect(await first.ended).toMatchObject({ code: 1 });
		context.expect(first.stderr).toContain("its lock.lease was deleted");
		context.expect(filesIn(dir)).toEqual(before);
		context.expect(readFileSync(join(dir, "results.json.txt"), "utf8").match(/"status":"P"/g)).toHaveLength(1);
	});
});
