// The warnings of `status` and the page, each provoked by its real cause in a real node. Others are
// tested where their causes are: a full disk (end-to-end/storage), the DHT (end-to-end/internet),
// programs (end-to-end/search), and imported lists (cli/control).
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it, vi } from "vitest";
import { formatNetworkKey } from "../../../src/net/network-key.ts";
import { freePorts } from "../../helpers/ports.ts";
import { descendants, HAS_PROC, signalAll } from "../../helpers/process-tree.ts";
import { FAKETIME } from "../../helpers/shared-disk.ts";
import { type RunningNode, TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

vi.setConfig({ testTimeout: 240_000 });

const bed = new TestBed();
afterEach(() => bed.close());

/** Known primes are used, since no factor ends their tests. */
const testOf = (exponent: number): string[] => `--workers 1 --from ${exponent} --to ${exponent}`.split(" ");
const SLOW_TEST = [...testOf(216_091), "--throttle", "5"];

const warningsOf = async (node: RunningNode): Promise<string> => (await node.state()).hunt!.warnings.join("\n");
const untilWarns = (node: RunningNode, text: RegExp): Promise<boolean> =>
	until(`it warns ${text}`, async () => text.test(await warningsOf(node)));
const untilCalm = (node: RunningNode): Promise<boolean> => untilWarns(node, /^$/);
/** The field `done` is above 0 sooner: during factoring and set-up, when a pause may have nothing to save. */
const untilSquaring = (node: RunningNode): Promise<boolean> =>
	until("it squares", async () => {
		const { stage, iteration } = (await node.state()).search.testing[0]!;
		return stage === "PRP" && iteration > 0;
	});
/** `standing` also lists a key that only holds a lease, and drops it when the lease ends. */
const untilHasPeersResult = (node: RunningNode): Promise<boolean> =>
	until("it has a peer's result", async () =>
		(await node.state()).search.standing.some(({ state, records }) => state !== "own" && records > 0),
	);
const folderOf = async (node: RunningNode): Promise<string> => String((await node.logged("listening"))["folder"]);

async function command(node: RunningNode, name: string): Promise<string> {
	const run = bed.run([name, "--data-dir", join(await folderOf(node), "..")]);
	await run.ended;
	return run.stdout + run.stderr;
}

const keyArgs = (byte: number): string[] => {
	const file = join(bed.folder(), "network.key");
	writeFileSync(file, formatNetworkKey(Buffer.alloc(32, byte)), { mode: 0o600 });
	return ["--network-key", file];
};

function replaceWithFile(folder: string): void {
	mkdirSync(folder, { recursive: true });
	renameSync(folder, `${folder}-old`);
	writeFileSync(folder, "");
}

/** Starts a node whose clocks, also the monotonic one, can be set forward. */
async function nodeWithClock(args: readonly string[], variables = {}) {
	const file = join(bed.folder(), "clock");
	let minutes = 0;
	const advance = (more: number): void => {
		writeFileSync(`${file}.new`, `+${(minutes += more)}m`);
		renameSync(`${file}.new`, file);
	};

	advance(0);
	const env = { LD_PRELOAD: FAKETIME!, FAKETIME_TIMESTAMP_FILE: file, FAKETIME_NO_CACHE: "1" };
	return { node: await bed.node(args, { env: { ...env, ...variables } }), advance };
}

it("gives the latest cause for having no peer, while it has none", async () => {
	const port = String(await freePorts());
	const node = await bed.node(["--peers", port, "--stale-after", "600"]);
	await untilWarns(node, /^No peer is connected: could not reach .* \(the connection was refused/);

	const peer = await bed.node(["--port", port, "--peers", String(node.port), "--stale-after", "600"]);
	await untilCalm(node);
	await peer.end("SIGTERM");
	await untilWarns(node, /^No peer is connected: (the last connection ended|could not reach)/);
});

it("does not warn until the first dial to a remembered peer has failed", async () => {
	const peer = await bed.node(testOf(4_253));
	const args = ["--port", String(await freePorts()), "--data-dir", bed.folder()];
	const earlier = await bed.node([...args, "--peers", String(peer.port)]);
	await untilHasPeersResult(earlier);
	await earlier.end("SIGTERM");

	// The system accepts the connection, but the suspended peer does not answer.
	signalAll([peer.pid], "SIGSTOP");
	const node = await bed.node(args);
	const firstWarning = await until("it warns", async () => (await node.state()).hunt!.warnings[0]);
	signalAll([peer.pid], "SIGCONT");
	expect(firstWarning).toContain("could not reach the remembered peer");
});

it.for([
	["always-on", [], /^$/],
	["searching", testOf(4_253), /^No peer is connected/],
] as const)(
	"warns a club's member that the others dial of being alone only if it searches: %s",
	async ([, args, text]) => {
		const key = keyArgs(1);
		const node = await bed.node([...key, ...args]);
		const job = await bed.node([...key, ...testOf(4_423), "--peers", String(node.port)]);
		await untilHasPeersResult(node);
		await job.end("SIGTERM");
		await until("it has failed to reach the job", async () =>
			(await node.state()).addresses!.some(({ state }) => state === "failed"),
		);
		expect(await warningsOf(node)).toMatch(text);
	},
);

it("names a host with another network key", async () => {
	const other = await bed.node(keyArgs(1));
	const node = await bed.node([...keyArgs(2), "--peers", String(other.port)]);
	await untilWarns(node, /^No peer is connected: .*127\.0\.0\.1.*another network key/);
});

it("says that the other nodes search far away", async () => {
	const other = await bed.node([...SLOW_TEST, "--stale-after", "600"]);
	const range = ["--workers", "1", "--throttle", "5", "--from", "3021377", "--to", "3021377"];
	const node = await bed.node([...range, "--peers", String(other.port), "--stale-after", "600"]);
	await untilWarns(node, /The other nodes are searching a distant range, near 21\d{4}/);
});

it("says that another member still searches when its own range is done", async () => {
	const done = await bed.node([...testOf(4_253), ...keyArgs(1), "--name", "Ada", "--stale-after", "600"]);
	const peers = [...keyArgs(1), "--peers", String(done.port), "--stale-after", "600"];
	await bed.node([..."--workers 1 --from 3021377 --to 3021377 --throttle 5 --name Bob".split(" "), ...peers]);
	await untilWarns(done, /This node's range is done, but Bob is searching from 3021377/);
});

it("shows a failed save, as does the answer to pause, whatever the engine reports afterwards", async ({ skip }) => {
	skip(!HAS_PROC, "needs /proc");
	const node = await bed.node([...testOf(216_091), "--throttle", "20"]);
	await untilSquaring(node);
	expect(await warningsOf(node)).toBe("");

	const tests = join(await folderOf(node), "tests");
	replaceWithFile(tests);
	await until("pause has its outcome", async () => (await command(node, "pause")).includes("has paused"));
	expect(await command(node, "pause")).toMatch(/has paused, but could not save \(M216091: cannot save/);

	rmSync(tests);
	const squarings = async (): Promise<number> => (await node.state()).search.squarings_done;
	const before = await squarings();

	await command(node, "resume");
	await until("it squares again", async () => (await squarings()) > before);
	signalAll(descendants(node.pid), "SIGKILL");
	await node.logged("engine", { kind: "process-died" });
	expect(await command(node, "status")).toContain("A save failed within the last hour: M216091: cannot save");
});

it("shows a failed test for an hour", async ({ skip }) => {
	skip(FAKETIME === undefined, "needs libfaketime");
	const [dir, port] = [bed.folder(), String(await freePorts())];
	const tests = join(dir, `node-${port}`, "tests");
	replaceWithFile(tests);

	const { node, advance } = await nodeWithClock([...testOf(9_689), "--data-dir", dir, "--port", port]);
	await untilWarns(node, /^A test failed within the last hour: cannot read the saved test/);
	rmSync(tests);
	await until("it has found the prime", async () => {
		advance(1 / 60);
		return (await node.state()).biggest_prime === 9_689;
	});
	expect(await warningsOf(node)).toContain("A test failed");

	advance(61);
	await untilCalm(node);
});

it("shows that the proof of a peer could not be stored", async () => {
	const node = await bed.node(["--from", "9941", "--to", "9941", "--stale-after", "600"]);
	replaceWithFile(join(await folderOf(node), "proofs"));
	await bed.node([...testOf(9_941), "--prove-above", "0", "--peers", String(node.port), "--stale-after", "600"]);
	await untilWarns(node, /A proof could not be stored or checked within the last hour: .*proofs/);
});

it("says that a test gets no processor time, but not during a pause", async ({ skip }) => {
	skip(FAKETIME === undefined || !HAS_PROC, "needs libfaketime and /proc");
	const { node, advance } = await nodeWithClock(SLOW_TEST);
	await until("it has begun", async () => readdirSync(join(await folderOf(node), "tests")).length > 0);

	const computing = descendants(node.pid);
	signalAll(computing, "SIGSTOP");

	try {
		await until("it warns", async () => {
			advance(10);
			return (await warningsOf(node)).startsWith("Nothing has been computed for over half an hour");
		});
		writeFileSync(join(await folderOf(node), "paused"), "");
		await untilCalm(node);
	} finally {
		signalAll(computing, "SIGCONT");
	}
});

it("alerts once to its finished range and to a dead member, although the command fails twice", async ({ skip }) => {
	skip(FAKETIME === undefined, "needs libfaketime");
	const folder = bed.folder();
	const runsOf = (kind: string): number =>
		existsSync(join(folder, kind)) ? readFileSync(join(folder, kind)).length : 0;
	const hook = `cd ${folder}; echo >> $GIMPS_WARNING_KIND; test $(wc -l < $GIMPS_WARNING_KIND) -gt 2`;
	const club = [...keyArgs(1), "--from", "9700", "--to", "9750"];
	const { node, advance } = await nodeWithClock([...club, "--workers", "1", "--on-warning", hook], {
		GIMPS_TEST_TIMER_SCALE: "0.02",
	});
	await node.logged("range settled");
	advance(5);
	expect(await warningsOf(node)).toBe("");

	const member = (name: string) => bed.node([...club, "--peers", String(node.port), "--name", name]);
	const [sophie] = await Promise.all([member("Sophie"), member("Bob")]);
	await node.logged("member named", { member: "Sophie" });
	await node.logged("on warning failed");
	await until("the alert is sent", () => runsOf("range_finished") === 3);
	await untilWarns(node, /^This machine is idle[^\n]*$/);

	await sophie.end("SIGKILL");
	await until("Sophie is gone", async () => (await node.state()).links.length === 1);
	advance(25 * 60);
	await until("the alert is sent", () => runsOf("member_silent") === 3);
	await untilWarns(node, /^This machine is idle.*\n.*Sophie has been silent for over a day[^\n]*$/);
	expect([runsOf("range_finished"), runsOf("member_silent"), runsOf("alert_failed")]).toEqual([3, 3, 0]);
});
