// npm run benchmark -- peer [CLONE]: the processor time that a node with --workers 0 and without --http
// needs to listen, when idle, and for each relayed PRIME. CLONE is the built clone of another version,
// which is measured in turns with this one. It reads the times of all threads from /proc, on Linux.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { parseArgs } from "node:util";
import { DaemonProcess, ROOT } from "../helpers/daemon-process.ts";
import { PlainPeer, type Wire } from "../helpers/plain-peer.ts";
import { freePorts } from "../helpers/ports.ts";
import { descendants } from "../helpers/process-tree.ts";

/** The idle time begins after the start has settled, and includes the garbage collection at 30 s. */
const SETTLE_MS = 10_000;
const IDLE_SECONDS = 30;
const RECEIVERS = 3;
/** A link forwards 800 PRIMEs at once, so each group of this many gets new links. */
const PRIMES_PER_GROUP = 700;
const GROUPS = 2;

interface Usage {
	readonly ms: number;
	readonly wakeUps: number;
}

function usageOf(pid: number): Usage {
	let ms = 0;
	let wakeUps = 0;
	for (const each of [pid, ...descendants(pid)]) {
		for (const thread of readdirSync(`/proc/${each}/task`)) {
			const read = (file: string): string => readFileSync(`/proc/${each}/task/${thread}/${file}`, "utf8");
			ms += Number.parseInt(read("schedstat"), 10) / 1e6;
			wakeUps += Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(read("status"))![1]);
		}
	}

	return { ms, wakeUps };
}

/** Runs a node with a new data folder, as a user would start it. */
async function withNode<Result>(clone: string, use: (pid: number, port: number) => Promise<Result>): Promise<Result> {
	const cwd = mkdtempSync(join(tmpdir(), "peer-cost-"));
	const port = await freePorts(1);

	const program = [process.execPath, join(clone, "bin/gimps-node.js")] as const;
	const node = new DaemonProcess(["--port", String(port), "--workers", "0"], {
		program,
		cwd,
		env: { GIMPS_NODE_NICE: undefined },
	});
	try {
		await new Promise((done, fail) => {
			node.child.stdout!.on("data", () => node.stdout.includes('"listening"') && done(null));
			void node.ended.then(() => fail(new Error(`the node of ${clone} ended: ${node.stderr}`)));
		});
		return await use(node.pid, port);
	} finally {
		await node.end("SIGTERM");
		rmSync(cwd, { recursive: true, force: true });
	}
}

async function idle(pid: number): Promise<Figures> {
	await delay(SETTLE_MS);
	const before = usageOf(pid);
	await delay(1_000 * IDLE_SECONDS);
	const after = usageOf(pid);
	return {
		"idle, ms a second": (after.ms - before.ms) / IDLE_SECONDS,
		"idle, wake-ups a second": (after.wakeUps - before.wakeUps) / IDLE_SECONDS,
	};
}

/** Returns the microseconds for each PRIME. The next `atOnce` are sent when the last have arrived. */
async function relay(pid: number, port: number, atOnce: number): Promise<number> {
	let ms = 0;
	for (let group = 0; group < GROUPS; group++) {
		const ids = Array.from({ length: 1 + RECEIVERS }, (_, index) => 100_000 + 10 * group + index);
		const peers = await Promise.all(ids.map((id) => PlainPeer.dial(port, id)));
		const [sender, last] = [peers[0]!, peers[RECEIVERS]!];
		await Promise.all(peers.map((peer) => peer.ping()));
		const before = usageOf(pid);

		for (let sent = 0; sent < PRIMES_PER_GROUP; sent += atOnce) {
			sender.socket.cork();
			const primes = Array.from({ length: atOnce }, () => sender.send("PRIME", { ttl: 2, data: 127 }));
			sender.socket.uncork();
			await arrivalOf(primes[atOnce - 1]!, last);
		}

		ms += usageOf(pid).ms - before.ms;
		for (const peer of peers) peer.close();
	}

	return (1_000 * ms) / (GROUPS * PRIMES_PER_GROUP);
}

function arrivalOf({ msg_originator, msg_id }: Wire, peer: PlainPeer): Promise<void> {
	return new Promise((done, fail) => {
		const timer = setTimeout(() => fail(new Error(`PRIME ${msg_id} of ${msg_originator} was not relayed`)), 20_000);
		peer.onMessage = (message) => {
			if (message.msg_originator !== msg_originator || message.msg_id !== msg_id) return;
			clearTimeout(timer);
			done();
		};
	});
}

type Figures = Readonly<Record<string, number>>;

const MEASUREMENTS: Readonly<Record<string, { rounds: number; run: (pid: number, port: number) => Promise<Figures> }>> =
	{
		listen: { rounds: 9, run: (pid) => Promise.resolve({ "to listen, ms": usageOf(pid).ms }) },
		idle: { rounds: 1, run: idle },
		relay: { rounds: 3, run: async (pid, port) => ({ "a PRIME alone, us": await relay(pid, port, 1) }) },
		burst: { rounds: 3, run: async (pid, port) => ({ "a PRIME among 50, us": await relay(pid, port, 50) }) },
	};

const { positionals, values } = parseArgs({ allowPositionals: true, options: { only: { type: "string" } } });
const clones = [ROOT, ...positionals.slice(0, 1).map((path) => resolve(process.env["INIT_CWD"] ?? "", path))];
const print = (name: string, cells: readonly string[]): boolean =>
	process.stdout.write(`${name.padEnd(26)}${cells.map((cell) => cell.padStart(10)).join("")}\n`);
print("median", clones.length > 1 ? ["this", "other", "ratio"] : ["this"]);
for (const [name, measurement] of Object.entries(MEASUREMENTS)) {
	if (values.only?.split(",").includes(name) === false) continue;
	const results = clones.map((): Figures[] => []);
	for (let round = 0; round < measurement.rounds; round++) {
		for (const [index, clone] of clones.entries()) results[index]!.push(await withNode(clone, measurement.run));
	}
	for (const figure of Object.keys(results[0]![0]!)) {
		const medians = results.map((all) => all.map((one) => one[figure]!).toSorted((a, b) => a - b)[all.length >> 1]!);
		const ratio = medians.length > 1 ? [medians[0]! / medians[1]!] : [];
		print(
			figure,
			[...medians, ...ratio].map((value) => value.toFixed(2)),
		);
	}
}
