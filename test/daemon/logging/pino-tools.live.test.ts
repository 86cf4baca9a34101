// The log of a real node, read by pino's own tools.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import pino from "pino";
import { afterEach, expect, it } from "vitest";
import { VERSION } from "../../../src/platform/version.ts";
import { preloadArgs } from "../../cli/gimps-node.ts";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

/** Runs gimps-node as with 2>&1. */
const WITH_STDERR = { program: ["sh", "-c", 'exec "$0" "$@" 2>&1', process.execPath, CLI] } as const;

const bed = new TestBed();
afterEach(() => bed.close());

it("pino-pretty and a transport select the lines of the default log by their level", async () => {
	const node = await bed.node();
	connect(node.port, "127.0.0.1")
		.on("error", () => {})
		.end("hello\n")
		.resume();
	await node.logged("protocol violation");
	await node.end("SIGTERM");

	const pretty = [`${ROOT}node_modules/pino-pretty/bin.js`, "-L", "warn"];
	const shown = execFileSync(process.execPath, pretty, { input: node.stdout, encoding: "utf8" });
	expect(shown).toMatch(/WARN.*protocol violation/);
	expect(shown).not.toContain("INFO");

	const folder = bed.folder();
	const targets = ["info", "warn"].map((level) => ({
		target: "pino/file",
		level,
		options: { destination: join(folder, level) },
	}));
	const transport = pino.transport({ targets });
	await once(transport, "ready");
	const closed = once(transport, "close");
	transport.write(node.stdout);
	transport.end();
	await closed;
	expect(readFileSync(join(folder, "info"), "utf8")).toBe(node.stdout);
	const warnings = readFileSync(join(folder, "warn"), "utf8")
		.trim()
		.split("\n")
		.map((line) => JSON.parse(line));
	expect(warnings).toEqual([expect.objectContaining({ msg: "protocol violation" })]);
	expect(warnings[0]).toMatchObject({ level: 40, time: expect.any(Number), pid: node.child.pid, hostname: hostname() });
});

it.for([
	["", /^\{"level":30,"time":\d+,"pid":\d+,"hostname":/],
	["--log-format json", /^\{"level":"info","time":"[\d-]+T[\d:.]+Z",/],
] as const)("a cluster's log has one format, even with its stderr: %s", async ([format, start]) => {
	const options = `--nodes 1 --workers 0 --http 0 --base-port ${await freePorts()} ${format}`.trim();
	const cluster = bed.run(["cluster", ...options.split(" "), "--data-dir", bed.folder()], WITH_STDERR);
	await cluster.logged("node started");

	expect(await cluster.logged("dashboard listening")).toMatchObject({ url: expect.stringMatching(/^http:/) });
	const { node, folder } = await cluster.logged("listening");
	const spawned = { node, node_pid: expect.any(Number), file: `${String(folder)}.log` };
	expect(await cluster.logged("node spawned")).toMatchObject(spawned);
	expect(cluster.stdout).not.toContain('"msg":"stderr"');
	for (const line of cluster.stdout.split("\n").slice(0, -1)) expect(line).toMatch(start);
});

it("a failed start is a fatal line, and a sentence only on a separate stderr", async () => {
	const folder = bed.folder();
	const { port } = await bed.node(["--data-dir", folder]);
	const cases = [
		[bed.folder(), /port \d+ is in use/],
		[folder, /data folder .* is in use/],
	] as const;

	for (const [dataDir, reason] of cases) {
		const args = ["--port", String(port), "--data-dir", dataDir];
		const apart = bed.run(args);
		expect((await apart.ended).code).toBe(1);
		const merged = bed.run(args, WITH_STDERR);
		expect((await merged.ended).code).toBe(1);

		const line = { level: "fatal", msg: "cannot run", node: port, reason: expect.stringMatching(reason) };
		expect([apart.log, merged.log]).toMatchObject([[line], [line]]);
		expect(apart.stderr).toBe(`gimps-node: ${String(apart.log[0]!["reason"])}\n`);
	}
});

it("a log that includes stderr has only JSON after a notice and wrong usage", async () => {
	const node = bed.run(["--network-key", "missing.key"], { ...WITH_STDERR, env: { GIMPS_NODE_COLOUR: "1" } });
	expect((await node.ended).code).toBe(2);
	expect(node.log).toMatchObject([
		{ level: "warn", text: expect.stringContaining("GIMPS_NODE_COLOUR") },
		{ level: "fatal", reason: expect.stringContaining("missing.key") },
	]);
});

it("the log has the version, the stay of a configured peer, one warning about being alone, and the stop", async () => {
	const patience = ["--stale-after", "3"];
	const [peer, other] = await Promise.all([bed.node(), bed.node()]);
	const node = await bed.node(["--peers", `${peer.port},${other.port}`, ...patience]);
	const lonely = await bed.node(patience);
	(await bed.peer(lonely, 9)).close();
	expect(await node.logged("listening")).toMatchObject({ version: VERSION });
	await node.logged("peer joined", { peer: other.port });
	expect(await node.logged("peer joined", { peer: peer.port })).toMatchObject({ peers: expect.any(Array) });

	await peer.end("SIGKILL");
	await node.logged("peer evicted", { peer: peer.port });
	const lostAt = Date.now();
	await other.end("SIGKILL");
	expect((await node.logged("no peers")).time).toBeGreaterThan(lostAt);

	await node.end("SIGTERM");
	expect(node.log.filter(({ level }) => level !== "info")).toHaveLength(1);
	expect(node.log.at(-1)).toMatchObject({ msg: "node stopped", reason: "SIGTERM" });
	expect(lonely.log.filter(({ level }) => level !== "info")).toEqual([]);
});

it.for([
	["json", "throw error"],
	["pino", "Promise.reject(error)"],
] as const)("a crash leaves its stack in a log of the format %s", async ([format, failure]) => {
	const bug = `import { subscribe } from "node:diagnostics_channel";
		subscribe("net.server.socket", function faulty() { const error = new Error("a bug"); ${failure}; });`;
	const node = await bed.node(["--log-format", format], { program: [process.execPath, ...preloadArgs(bug), CLI] });
	connect(node.port, "127.0.0.1")
		.on("error", () => {})
		.end()
		.resume();
	expect((await node.ended).code).toBe(1);

	const err = { message: "a bug", stack: expect.stringContaining("faulty") };
	expect(node.log.at(-1)).toMatchObject({ level: "fatal", node: node.port, msg: "crashed", err });
	expect(node.stderr).toContain("Error: a bug");
});
