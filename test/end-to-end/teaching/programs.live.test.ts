// A cluster of other programs. The page shows and controls it like one of gimps-node's own nodes.
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ClusterState } from "../../../src/http/contract.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import type { Find } from "../../../src/status/merge-finds.ts";
import { canConnect } from "../../../src/teaching/classroom/program-process.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { isAlive } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";

const NODES = 6;
const PROGRAM = [
	process.execPath,
	fileURLToPath(new URL("../../teaching/classroom/flood-node.js", import.meta.url)),
	"{port}",
	"{peers}",
];
/** The difference between the port of a program and the number by which the other nodes know it. */
const PORT_OFFSET = 100;

let folder: string;
let cluster: DaemonProcess;
let first: number;
let url: string;

const get = async <T>(path: string): Promise<T> => (await (await fetch(`${url}/${path}`)).json()) as T;
const post = async (path: string): Promise<number> => (await fetch(`${url}/${path}`, { method: "POST" })).status;
const ids = (): number[] => Array.from({ length: NODES }, (_, index) => first + index);

/** Starts a rumour, and returns its record once `receivers` nodes have received it. */
async function broadcast(node: number, receivers: number): Promise<Find> {
	const { msg_id } = (await (await fetch(`${url}/${node}/rumour?hops=4`, { method: "POST" })).json()) as {
		msg_id: number;
	};
	return until(`${receivers} nodes have received the broadcast of ${node}`, async () => {
		const rumours = await get<Find[]>("nodes/rumours");
		const own = rumours.find((one) => one.finder === node && one.msg_id === msg_id);
		return own !== undefined && own.hops.filter(({ news }) => news).length === receivers ? own : undefined;
	});
}

beforeAll(async () => {
	folder = temporaryFolder();
	first = await freePorts(PORT_OFFSET + NODES);

	const http = await freePorts();
	url = `http://localhost:${http}`;

	const options = ["--nodes", String(NODES), "--ours", "1", "--links", "2", "--log-level", "error"];
	const where = ["--base-port", String(first), "--http", String(http), "--data-dir", folder];
	cluster = new DaemonProcess(["cluster", ...options, ...where, "--", ...PROGRAM]);
	await until("each has two links", async () => {
		const states = await Promise.all(ids().map((id) => get<NodeState>(`${id}/state`)));
		return states.every(({ links }) => links.length >= 2);
	});
});

afterAll(async () => {
	await cluster?.end("SIGTERM");
});

test("a rumour reaches all programs, and the page shows the same path as their own logs", async () => {
	const started = first + 1;
	const { msg_id } = await broadcast(started, NODES - 1);
	for (const id of ids().slice(0, -1)) {
		const name = `${id === started ? first + PORT_OFFSET - 1 : started}:${msg_id}`;
		await until(`the page shows what ${id} has logged`, async () => {
			const { hops } = (await get<Find[]>("nodes/rumours")).find((one) => one.msg_id === msg_id)!;
			const lines = (await readFile(join(folder, `node-${id}.log`), "utf8"))
				.split("\n")
				.filter((line) => line.includes(` ${name} `));
			const sent = lines.flatMap((line) => (line.startsWith("sent") ? (line.split(" ").at(-1) ?? []) : []));
			return (
				sent.toSorted().join() ===
				hops
					.flatMap(({ from, to }) => (from === id ? String(to) : []))
					.toSorted()
					.join()
			);
		});
	}
});

test("no message crosses a cut link, and messages in a pause wait for a step", async () => {
	const [one, other, ...rest] = ids();
	for (const id of rest) expect(await post(`cluster/cut/${one}/${id}`)).toBe(200);

	// The node receives it over its only remaining link.
	const { hops } = await broadcast(rest[0]!, NODES - 1);
	expect(hops.find(({ to, news }) => to === one && news)?.from).toBe(other);
	for (const id of rest) expect(await post(`cluster/mend/${one}/${id}`)).toBe(200);

	await post("cluster/pause");
	await post(`${one}/rumour`);

	const held = await until(
		"messages are held",
		async () => (await get<ClusterState>("cluster")).under_way || undefined,
	);
	expect(held).toBeGreaterThan(0);

	const latest = async (): Promise<Find> => (await get<Find[]>("nodes/rumours")).find(({ finder }) => finder === one)!;
	expect(
		(await until("the page lists the broadcast", latest)).hops.filter(({ received }) => received !== null),
	).toEqual([]);

	await post("cluster/step");
	await until("the first hop is over", async () => (await latest()).hops.filter(({ news }) => news).length >= 1);
	await post("cluster/resume");
	await until(
		"all have received it",
		async () => (await latest()).hops.filter(({ news }) => news).length === NODES - 1,
	);
});

test("a program that has ended is shown with its last output, and can be restarted", async () => {
	const nodeOf = async (id: number) => (await get<ClusterState>("cluster")).nodes.find((node) => node.id === id)!;
	const { pid } = await nodeOf(first + 2);
	process.kill(pid!, "SIGUSR2");

	const { last_words } = await until("its restart is scheduled", async () => {
		const node = await nodeOf(first + 2);
		return node.starts_at !== null && node;
	});
	expect(last_words).toContain("my table is broken");
	expect(await post(`cluster/start/${first + 2}`)).toBe(200);
	await until("it is back", async () => (await get<NodeState>(`${first + 2}/state`)).links.length > 0);
});

test("an unknown command and a port in use are each reported in one line", async () => {
	const port = String(await freePorts(PORT_OFFSET + 1));
	const where = ["--nodes", "1", "--base-port", port, "--http", "0", "--data-dir", folder];
	const wrong = new DaemonProcess(["cluster", ...where, "--", "no-such-program", "{port}"]);
	expect((await wrong.ended).code).toBe(1);
	expect(wrong.stderr).toContain(`gimps-node: node ${port} did not start: the command "no-such-program" was not found`);

	const taken = new DaemonProcess([
		"cluster",
		"--base-port",
		String(first),
		"--http",
		"0",
		"--data-dir",
		folder,
		"--",
		...PROGRAM,
	]);
	expect((await taken.ended).code).toBe(1);
	expect(taken.stderr).toMatch(/^gimps-node: port \d+ is in use: choose another first port with --base-port \d+$/m);
});

test("copies whose command builds the program do not build concurrently", async ({ skip, onTestFinished }) => {
	skip(process.platform === "win32", "needs sh");
	const port = await freePorts(PORT_OFFSET + 3);
	const where = ["--nodes", "3", "--base-port", String(port), "--http", "0", "--data-dir", folder];

	// mkdir fails if another build is running.
	const script = 'cd "$0"; mkdir building; sleep 0.5; rmdir building; exec "$@"';
	const building = new DaemonProcess(["cluster", ...where, "--", "sh", "-ec", script, folder, ...PROGRAM]);
	onTestFinished(async () => {
		await building.end("SIGTERM");
	});
	await until("all copies listen, or one has failed", async () => {
		const listening = await Promise.all([0, 1, 2].map((index) => canConnect(port + PORT_OFFSET + index)));
		return listening.every(Boolean) || building.stderr.includes("did not start");
	});
	expect(building.stderr).not.toContain("did not start");
});

test("all programs end if their cluster is killed", async () => {
	const pids = (await get<ClusterState>("cluster")).nodes.flatMap(({ pid }) => pid ?? []);
	expect(pids.length).toBe(NODES);
	cluster.child.kill("SIGKILL");
	await until("all have ended", () => !pids.some(isAlive));
});
