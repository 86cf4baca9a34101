// The log of a real node, read by pino's own tools.
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import pino from "pino";
import { afterEach, expect, it } from "vitest";
import { preloadArgs } from "../../cli/gimps-node.ts";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("pino-pretty and a transport select the lines of --log-format pino by their level", async () => {
	const node = await bed.node(["--log-format", "pino"]);
	connect(node.port, "127.0.0.1")
		.on("error", () => {})
		.end("hello\n")
		.resume();
	await node.logged("fault");
	await node.end("SIGTERM");

	const pretty = [`${ROOT}node_modules/pino-pretty/bin.js`, "-L", "warn"];
	const shown = execFileSync(process.execPath, pretty, { input: node.stdout, encoding: "utf8" });
	expect(shown).toMatch(/WARN.*fault/);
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
	expect(warnings).toEqual(node.log.filter(({ level }) => Number(level) >= 40));
	expect(warnings[0]).toMatchObject({ level: 40, time: expect.any(Number), pid: node.child.pid, hostname: hostname() });
});

it("a cluster passes that format on to its nodes", async () => {
	const options = `--nodes 1 --workers 0 --http 0 --log-format pino --base-port ${await freePorts()}`;
	const cluster = bed.run(["cluster", ...options.split(" "), "--data-dir", bed.folder()]);
	expect(await cluster.logged("node started")).toMatchObject({ level: 30 });
});

it.for([
	["json", "fatal", "throw error"],
	["pino", 60, "Promise.reject(error)"],
] as const)("a crash leaves its stack in a log of the format %s", async ([format, level, failure]) => {
	const bug = `import { subscribe } from "node:diagnostics_channel";
		subscribe("net.server.socket", function faulty() { const error = new Error("a bug"); ${failure}; });`;
	const node = await bed.node(["--log-format", format], { program: [process.execPath, ...preloadArgs(bug), CLI] });
	connect(node.port, "127.0.0.1")
		.on("error", () => {})
		.end()
		.resume();
	expect((await node.ended).code).toBe(1);

	const err = { message: "a bug", stack: expect.stringContaining("faulty") };
	expect(node.log.at(-1)).toMatchObject({ level, node: node.port, msg: "crashed", err });
	expect(node.stderr).toContain("Error: a bug");
});
