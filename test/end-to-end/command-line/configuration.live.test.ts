// Options from the command line, the environment and a file, tested with real processes.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { COMMAND_NAMES } from "../../../src/cli/commands.ts";
import { NODE_OPTIONS } from "../../../src/options/options.ts";
import type { NodeState } from "../../../src/status/node-state.ts";
import { CLI, idleClusterArgs, ROOT } from "../../helpers/daemon-process.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { freePorts } from "../../helpers/ports.ts";

const bed = new TestBed();
let folder = "";
beforeAll(() => {
	folder = bed.folder();
});
afterAll(() => bed.close());

function configFile(name: string, options: Readonly<Record<string, unknown>>): string {
	const path = join(folder, name);
	writeFileSync(path, JSON.stringify(options));
	return path;
}

test("the command line has precedence over the environment, then the file, then the default", async () => {
	const port = await freePorts();
	const config = configFile("all.json", {
		port: 1,
		name: "of the file",
		"stale-after": 7,
		id: 70_000,
		workers: 0,
		peers: "5999",
	});

	const env = {
		GIMPS_NODE_CONFIG: config,
		GIMPS_NODE_PORT: "2",
		GIMPS_NODE_NAME: "of the environment",
		GIMPS_NODE_HTTP: "0",
		GIMPS_NODE_DATA_DIR: folder,
	};
	const node = await bed.run(["--port", String(port)], { env }).listening();
	const state = await node.state();
	expect(state).toMatchObject({ port, name: "of the environment", stale_after: 7, id: 70_000, search: { workers: 0 } });
	expect(Object.keys(state.peers)).toEqual(["5999"]);
	expect(new Set(node.log.map(({ node: id }) => id))).toEqual(new Set([70_000]));
});

test("--config has precedence over its variable, and the file can contain numbers, strings and lists", async () => {
	const port = await freePorts();
	const env = { GIMPS_NODE_CONFIG: configFile("other.json", { name: "of the other file" }) };
	const config = configFile("one.json", {
		port,
		name: "of the one file",
		http: 0,
		"data-dir": folder,
		workers: "0",
		peers: [5998, "127.0.0.1:5997"],
	});
	const node = await bed.run(["--config", config], { env }).listening();
	const state = await node.state();
	expect(state.name).toBe("of the one file");
	expect(Object.keys(state.peers)).toEqual(["5997", "5998"]);
});

test("status prints the state of a node as a table and as JSON", async () => {
	const node = await bed.node(["--name", "Sophie Germain"]);
	const http = new URL(node.url).port;
	// Options can precede the command.
	const [table, json] = [bed.run(["status", "--http", http]), bed.run(["--http", http, "status", "--json"])];
	expect((await table.ended).code).toBe(0);
	expect((await json.ended).code).toBe(0);
	expect(table.stdout).toMatch(
		new RegExp(`^Largest prime +none found yet\\nThis node +${node.port} Sophie Germain is not searching`),
	);

	const state: NodeState = JSON.parse(json.stdout);
	expect(state).toMatchObject({ id: node.port, biggest_prime: 2, awake: true });
});

/** Log files are written with a delay. */
const ON_SLOW_DISK = `data:text/javascript,${encodeURIComponent(`
	import fs from "node:fs";
	import { syncBuiltinESMExports } from "node:module";
	for (const name of ["write", "writev"]) {
		const write = fs[name];
		fs[name] = (file, ...rest) => void setTimeout(write, file > 2 ? 100 : 0, file, ...rest);
	}
	syncBuiltinESMExports();`)}`;

test("a cluster passes shared options to its nodes, and writes a log file for each", async () => {
	const port = await freePorts(2);
	const args = idleClusterArgs(port, folder);
	const cluster = bed.run([...args, "--stale-after", "3"], {
		env: { GIMPS_NODE_LOG_LEVEL: "debug", GIMPS_NODE_PING_EVERY: "0.2" },
		program: [process.execPath, "--import", ON_SLOW_DISK, CLI],
	});
	await cluster.logged("message received", { node: port, msg_type: "PONG" });
	await cluster.logged("message received", { node: port + 1, msg_type: "PONG" });

	const url = /dashboard: (\S+)/.exec(cluster.stderr)?.[1];
	const state = (await (await fetch(`${url}/${port}/state`)).json()) as NodeState;
	expect(state).toMatchObject({ id: port, stale_after: 3, search: { workers: 0 } });

	// The system uses ports from 32,768 on for outgoing connections, so a node's HTTP port must be
	// lower.
	const nodes = (await (await fetch(`${url}/nodes`)).json()) as readonly { readonly url: string }[];
	expect(nodes.filter((node) => Number(new URL(node.url).port) >= 32_768)).toEqual([]);
	expect(await cluster.end("SIGTERM")).toEqual({ code: 0, signal: null });

	for (const id of [port, port + 1]) {
		const lines = readFileSync(join(folder, `node-${id}.log`), "utf8")
			.trimEnd()
			.split("\n");
		expect(lines).toEqual(cluster.stdout.split("\n").filter((line) => line.includes(`"node":${id},`)));
	}
});

test("--help opens with the daemon's command, and names every command within 60 lines", async () => {
	const help = bed.run(["--help"]);
	expect((await help.ended).code).toBe(0);

	const lines = help.stdout.trimEnd().split("\n");
	expect(lines[0]).toBe("Usage: gimps-node --port 5001 --peers 5002,5003");
	expect(lines.length).toBeLessThanOrEqual(60);
	expect(lines.filter((line) => line.length > 80)).toEqual([]);
	expect(lines.flatMap((line) => /^ {2}([a-z][\w-]*) /.exec(line)?.[1] ?? [])).toEqual(COMMAND_NAMES);
	expect(help.stderr).toBe("");
});

test.for(["run --help", "help run", "--port 5001 -h"])("%s has every option of a node, and examples", async (line) => {
	const help = bed.run(line.split(" "));
	expect((await help.ended).code).toBe(0);
	expect(Object.keys(NODE_OPTIONS).filter((name) => !help.stdout.includes(`--${name} `))).toEqual([]);
	expect(help.stdout).toContain("gimps-node --port 5002 --peers 5001");
});

test.for(COMMAND_NAMES)("the help of %s is a summary that points to the manual", async (name) => {
	const help = bed.run(["help", name]);
	expect((await help.ended).code).toBe(0);
	expect(help.stdout).toContain(`docs/reference/commands.md#${name}`);
	const takesNodeOptions = ["run", "join", "cluster"].includes(name);
	expect(help.stdout.trimEnd().split("\n").length).toBeLessThanOrEqual(takesNodeOptions ? 150 : 80);
});

test("--version prints the version of this package", async () => {
	const version = bed.run(["--version"]);
	expect(await version.ended).toEqual({ code: 0, signal: null });
	expect(version.stdout.trim()).toBe(JSON.parse(readFileSync(`${ROOT}package.json`, "utf8")).version);
});

test("completion prints a shell script that completes the options of a command", async () => {
	const script = bed.run(["completion"]);
	const options = bed.run(["--get-yargs-completions", "gimps-node", "run", "--pe"]);
	expect((await script.ended).code).toBe(0);
	expect(script.stderr).toBe("");
	expect(script.stdout).toContain("--get-yargs-completions");
	expect((await options.ended).code).toBe(0);
	expect(options.stdout.split("\n")).toContain("--peers");
});

test.for<[string, unknown]>([
	["--pe", expect.arrayContaining(["--peers"])],
	["--port 5001 --", expect.arrayContaining(["--peers"])],
	["sta", expect.arrayContaining(["status"])],
	["--search ", ["shared", "alone"]],
	["cluster --search = a", ["shared", "alone"]],
	// Without choices, the shell completes a file name.
	["--config ", []],
	["judge -- python3 ", []],
	["status --data-dir ", []],
	["status --dir ", []],
	["judge --feedback ", []],
	["judge --template ", []],
	["judge --hints ", ["1", "2", "3"]],
	["judge --layout ", expect.arrayContaining(["canvas"])],
	["judge --layout misspelt --js", expect.any(Array)],
	["verify ", expect.any(Array)],
])("Tab completes 'gimps-node %s'", async ([typed, choices]) => {
	const command = bed.run(["--get-yargs-completions", "gimps-node", ...typed.split(" ")]);
	expect((await command.ended).code).toBe(0);
	expect(command.stdout.split("\n").slice(0, -1)).toEqual(choices);
	expect(command.stderr).toBe("");
});

test("--cores chooses the workers of a node, and logs its choice", async () => {
	const place = ["--port", String(await freePorts()), "--http", "0", "--data-dir", bed.folder()];
	const node = await bed.run([...place, "--cores", "2", "--to", "200"]).listening();
	expect(await node.logged("cores divided")).toMatchObject({ workers: 2, threads: 1 });
	expect((await node.state()).search.workers).toBe(2);
	await node.end("SIGTERM");
});

test("status asks the HTTP port in the environment, and the node in its data folder if that fails", async () => {
	const dataDir = bed.folder();
	const other = await bed.node(["--name", "other"]);
	await (await bed.node(["--name", "mine", "--data-dir", dataDir])).logged("node started");

	const env = { GIMPS_NODE_HTTP: new URL(other.url).port, GIMPS_NODE_DATA_DIR: dataDir };
	const shown = async (): Promise<unknown> => {
		const status = bed.run(["status", "--json"], { env, tied: false });
		await status.ended;
		return JSON.parse(status.stdout).name;
	};
	expect(await shown()).toBe("other");

	await other.end("SIGTERM");
	expect(await shown()).toBe("mine");
});

test("a new node opens its port only once, because scripts wait for the port before they connect", async () => {
	const node = await bed.node([], { env: { NODE_DEBUG: "net" } });
	await node.end("SIGTERM");
	expect(node.stderr.match(new RegExp(`setupListenHandle \\S+ ${node.port} `, "g"))).toHaveLength(1);
});
