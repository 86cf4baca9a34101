// How nodes and clusters end: cleanly if they are asked to, with complete log lines, and without
// remaining processes.
import { afterEach, describe, expect, test } from "vitest";
import { CLI, type DaemonProcess } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, isAlive, signalAll } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { skipIf } from "../../helpers/skip.ts";

const bed = new TestBed();
afterEach(() => bed.close());

/** Smaller exponents need no compute process. */
const ON_ENGINE = ["--from", "2200"];
const ONE_WORKER = ["--workers", "1", "--throttle", "25", ...ON_ENGINE];

async function allGone(pids: readonly number[]): Promise<void> {
	if (HAS_PROC) expect(pids).not.toEqual([]);
	await until(`the processes ${pids.join(", ")} have ended`, () => !pids.some(isAlive));
}

function children(parent: DaemonProcess): number[] {
	return HAS_PROC ? descendants(parent.pid) : [];
}

/**
 * Starts a cluster of two nodes, and waits until both listen and one has found a prime, so that a
 * compute process is running.
 */
async function cluster(options: { tied: boolean }): Promise<DaemonProcess> {
	const port = await freePorts(2);
	const args = ["--nodes", "2", "--base-port", String(port), "--http", "0", "--data-dir", bed.folder(), ...ON_ENGINE];
	const started = bed.run(["cluster", ...args, "--generate-every", "0.3", "--throttle", "25", "--nice", "0"], options);
	await until("the dashboard is up", () => {
		if (started.hasEnded) throw new Error(started.stderr);
		return started.stderr.includes("dashboard: ");
	});
	for (const node of [port, port + 1]) await started.logged("listening", { node });
	await started.logged("prime found");
	return started;
}

describe("a node", () => {
	test.for(["SIGTERM", "SIGINT", "SIGHUP"] as const)("shuts down cleanly on %s", async (signal) => {
		const node = await bed.node(ONE_WORKER, { tied: false });
		const peer = await bed.peer(node, 44_001);
		await node.logged("prime found");

		const started = children(node);
		expect(await node.end(signal)).toEqual({ code: 0, signal: null });
		expect(node.stdout.endsWith("\n")).toBe(true);

		expect(node.log.at(-1)).toMatchObject({ level: "info", node: expect.any(Number), msg: "node stopped" });
		expect(node.stderr).toBe("");

		await until("its peer's connection is closed", () => peer.isClosed);
		await allGone(started);
	});

	test.for([
		["nohup", 'nohup "$0" "$@"'],
		["a script that ignores SIGHUP", `trap "" HUP; "$0" "$@" & echo $! >&2; wait`],
	])(
		"keeps running when its terminal is closed if it was started by %s",
		skipIf(!HAS_PROC, "needs /proc"),
		async ([, script]) => {
			const node = await bed.node([], { tied: false, program: ["bash", "-c", script!, process.execPath, CLI] });
			const pid = Number(node.stderr || node.pid);
			await bed.peer(node, 44_003);
			process.kill(pid, "SIGHUP");

			const { msg_id: before } = await node.state();
			await until("it has sent more PINGs", async () => (await node.state()).msg_id > before + 5);
			process.kill(pid, "SIGTERM");
			await node.logged("node stopped");
		},
	);

	test("does not open a debugger on SIGUSR1, and does not end", async ({ skip }) => {
		skip(process.platform === "win32", "needs Unix");
		const node = await bed.node(ONE_WORKER, { tied: false });
		await node.logged("prime found");

		signalAll([node.pid, ...children(node)], "SIGUSR1");
		await node.post("sleep");
		await node.logged("node asleep");
		expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
		expect(node.stderr).toBe("");
		expect(node.log.filter(({ msg }) => msg === "engine")).toEqual([]);
	});

	test(
		"ends by itself when its range is done, and does not pause after primes before that",
		{ tags: "long" },
		async () => {
			const where = ["--port", String(await freePorts()), "--data-dir", bed.folder()];
			// The node is first stopped before it has any result.
			await (await bed.run([...where, "--workers", "0"]).listening()).end("SIGTERM");

			const node = bed.run([
				...where,
				"--workers",
				"1",
				"--nice",
				"0",
				"--from",
				"2",
				"--to",
				"2300",
				"--exit-when-done",
			]);
			expect(await node.ended).toEqual({ code: 0, signal: null });

			// With the default pause all finds would be ten seconds apart. The shortest gap is checked,
			// because a busy machine may stretch the others.
			const foundAt = node.log.filter(({ msg }) => msg === "prime found").map(({ time }) => time);
			expect(Math.min(...foundAt.slice(1).map((time, index) => time - foundAt[index]!))).toBeLessThan(5_000);
			expect(node.log.filter(({ msg }) => msg === "range settled")).toHaveLength(1);
		},
	);

	test("shuts down cleanly if it is asked to twice", async () => {
		const node = await bed.node(ONE_WORKER, { tied: false });
		await node.logged("prime found");
		node.child.kill("SIGINT");
		expect(await node.end("SIGINT")).toEqual({ code: 0, signal: null });
		expect(node.log.filter(({ msg }) => msg === "node stopped")).toHaveLength(1);
	});

	test("shuts down cleanly while it is asleep", async () => {
		const node = await bed.node(ONE_WORKER, { tied: false });
		await node.post("sleep");
		expect(await node.end("SIGTERM")).toEqual({ code: 0, signal: null });
	});

	test("leaves no compute process behind if it is killed", async ({ skip }) => {
		skip(!HAS_PROC, "needs /proc");

		// Without a throttle, the compute process is busy when its parent dies.
		const node = await bed.node(["--workers", "1", ...ON_ENGINE], { tied: false });
		await node.logged("prime found");

		const started = children(node);
		await node.end("SIGKILL");
		await allGone(started);
	});

	test("continues if nobody reads its log any more", async () => {
		const node = await bed.node(["--log-level", "debug"], { tied: false });
		const { url } = node;
		node.child.stdout!.destroy();

		const peer = await bed.peer(node, 44_002);
		for (let count = 0; count < 50; count++) await peer.ping();
		expect((await fetch(`${url}/healthz`)).status).toBe(200);
		expect(node.hasEnded).toBe(false);

		node.child.kill("SIGTERM");
		expect((await node.ended).code).toBe(0);
	});

	test("ends together with the process that started it with an IPC channel", async () => {
		const node = await bed.node(ONE_WORKER);
		await node.logged("prime found");

		const started = children(node);
		node.child.disconnect();
		expect(await node.ended).toEqual({ code: 0, signal: null });
		await allGone(started);
	});
});

describe("a cluster", () => {
	test("shuts down cleanly on SIGINT, the signal of Ctrl-C", async () => {
		const started = await cluster({ tied: false });
		const nodes = children(started);
		expect(await started.end("SIGINT")).toEqual({ code: 0, signal: null });
		expect(started.log.filter(({ msg }) => msg === "node stopped")).toHaveLength(2);
		expect(started.log.filter(({ level }) => level === "error")).toEqual([]);
		await allGone(nodes);
	});

	test("leaves no process behind if it is killed", async ({ skip }) => {
		skip(!HAS_PROC, "needs /proc");
		const started = await cluster({ tied: false });
		const nodes = children(started);
		await started.end("SIGKILL");
		await allGone(nodes);
	});

	test.each([{ unread: ["stdout"] }, { unread: ["stdout", "stderr"] }] as const)(
		"keeps running when nobody reads its $unread any more",
		async ({ unread }) => {
			const started = await cluster({ tied: false });
			const url = /dashboard: (\S+)/.exec(started.stderr)![1]!;
			const nodes = (await (await fetch(`${url}/nodes`)).json()) as readonly { readonly id: number }[];

			// The state is missing if the node does not answer the dashboard in time.
			const messageId = async (): Promise<number | undefined> => {
				const state = (await (await fetch(`${url}/${nodes[0]!.id}/state`)).json()) as { readonly msg_id?: number };
				return state.msg_id;
			};

			for (const name of unread) started.child[name]!.destroy();
			const before = await until("a node answers", messageId);
			await until("the node has sent more messages", async () => ((await messageId()) ?? 0) > before + 3);
			started.child.kill("SIGTERM");
			expect((await started.ended).code).toBe(0);
			expect(started.stderr).toEqual(expect.not.stringContaining("EPIPE"));
		},
	);
});

test("a cluster exits with 0 on a SIGTERM right after it has announced its dashboard", async () => {
	const port = await freePorts(4);
	const started = bed.run(["cluster", "--base-port", String(port), "--http", "0", "--data-dir", bed.folder()]);
	started.child.stderr!.on("data", (text: string) => text.includes("dashboard: ") && started.child.kill("SIGTERM"));
	expect(await started.ended, started.stderr).toEqual({ code: 0, signal: null });
});
