// Input that is far too large, endless, or of another program gets one short line, and never a
// stack trace. Clients and pipes that people really use work.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { createServer, get, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { machineProbes } from "../../../src/platform/machine-probes.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { skipIf } from "../../helpers/skip.ts";

const bed = new TestBed();
afterAll(() => bed.close());

async function run(args: readonly string[], env = {}) {
	const command = bed.run(args, { env: { GIMPS_NODE_DATA_DIR: bed.folder(), GIMPS_NODE_NICE: "0", ...env } });
	const { code } = await command.ended;
	return { code, stderr: command.stderr };
}

function fileWith(name: string, content: string | Buffer): string {
	const path = join(bed.folder(), name);
	writeFileSync(path, content);
	return path;
}

const oneLine = (pattern: string) =>
	expect.stringMatching(new RegExp(`^gimps-node: [^\\n]{0,300}${pattern}[^\\n]{0,300}\\n$`));

describe("on the command line", () => {
	test.each([
		["\u2014port 5001", "unknown command \u2014port"],
		["work \u2013user me", "\u2013user"],
		["work --dir . \u2014exit\u2011when\u2011done", "\u2014exit"],
		["--network-key /dev/zero", "larger than the limit of 1 MiB"],
		["--config /dev/urandom", "larger than the limit of 1 MiB"],
	])("%s is refused", async (line, pattern) => {
		expect(await run(line.split(" "))).toEqual({ code: 2, stderr: oneLine(pattern) });
	});

	test("a deeply nested config is refused", async () => {
		const config = fileWith("node.json", `{"peers":${"[".repeat(20_000)}${"]".repeat(20_000)}}`);
		expect(await run(["--config", config])).toEqual({ code: 2, stderr: oneLine('"peers" in') });
	});

	test("a long value is not printed in full", async () => {
		expect(await run(["--port", "9".repeat(100_000)])).toEqual({ code: 2, stderr: oneLine("whole number") });
	});
});

test.each([
	["/nodes", '{"nodes": []}', "another program"],
	["/nodes", "[null, 5]", "no node is responding"],
	["/state", "<html>", "another program"],
	["/state", "[]", "another program"],
])("status explains the answer of another program to %s: %s", async (path, body, pattern) => {
	const server = createServer(({ url }, response) => response.writeHead(url === path ? 200 : 404).end(body)).listen(
		0,
		"127.0.0.1",
	);
	onTestFinished(() => {
		server.close();
	});
	await once(server, "listening");
	expect(await run(["status", String((server.address() as AddressInfo).port)])).toEqual({
		code: 1,
		stderr: oneLine(pattern),
	});
});

describe("work", () => {
	test("quotes only the start of a refused line, without control characters, and does the others", async () => {
		const lines = `Test=${"1,".repeat(40_000)}\nTest=\u0093110527\u0094\u009b2J\nTest=521,99,1\n`;
		const folder = join(fileWith("worktodo.txt", Buffer.from(lines, "latin1")), "..");
		const { stderr } = await run(["work", "--dir", folder, "--exit-when-done"]);
		expect(stderr).toContain("it is longer than 4000 characters");
		expect(stderr.length).toBeLessThan(2_000);
		expect(stderr.replaceAll("\n", "")).not.toMatch(/\p{Cc}/u);
		expect(readFileSync(join(folder, "results.json.txt"), "utf8")).toContain('"exponent":521');
	});

	test("refuses a list without an end", async () => {
		const folder = bed.folder();
		symlinkSync("/dev/zero", join(folder, "worktodo.txt"));
		expect(await run(["work", "--dir", folder, "--exit-when-done"])).toEqual({
			code: 1,
			stderr: oneLine("larger than the limit"),
		});
	});

	test("sees programs by the names that a task manager shows", async () => {
		const script = fileWith("a-game-with-a-long-name.sh", "#!/bin/sh\nread -r line\n");
		spawnSync("chmod", ["+x", script]);
		const children = [spawn(script), spawn("cat", { argv0: String.raw`Z:\games\Some Game.exe` })];
		onTestFinished(() => children.forEach((child) => child.kill()));
		for (const name of ["a-game-with-a-long-name.sh", "some game"]) {
			await expect.poll(() => machineProbes().firstRunning([name])).toBe(name);
		}
	});
});

test("known reads a compressed list from a pipe", () => {
	const args = [CLI, "known", "-", "--data-dir", bed.folder()];
	expect(spawnSync(process.execPath, args, { input: gzipSync("11,1\n23,1\n"), encoding: "utf8" }).stdout).toBe(
		"/dev/stdin: factors: 2\n",
	);
});

test("known counts skipped rows and prints the first rejected one", () => {
	const args = [CLI, "known", "-", "--to", "20", "--data-dir", bed.folder()];
	expect(spawnSync(process.execPath, args, { input: "M11,1\n23,1\n11,2\n11,3\n", encoding: "utf8" })).toMatchObject({
		stdout: "/dev/stdin: factors: 1; skipped: out of range: 1, false factor: 2\n",
		stderr: expect.stringContaining("first rejected row: line 3 (false factor): 11,2\n"),
	});
});

test("a client that offers HTTP/2 gets its answer, and a dashboard has /healthz", async () => {
	const port = await freePorts();
	const dashboard = bed.run(["dashboard", "--nodes", String(await freePorts()), "--http", String(port)]);
	await expect.poll(() => dashboard.stderr).toContain("dashboard:");

	const request = get(`http://127.0.0.1:${port}/healthz`, {
		headers: { connection: "Upgrade, HTTP2-Settings", upgrade: "h2c" },
	});
	const [response] = (await once(request, "response")) as [IncomingMessage];
	response.resume();
	expect(response.statusCode).toBe(200);
});

const hasCompiler = process.platform === "linux" && spawnSync("cc", ["--version"]).status === 0;

test.each([
	["NO_LOCKS", "does not support locking"],
	["NO_MAPS", "cannot map files"],
])(
	"on a file system with %s the message names it, every time",
	skipIf(!hasCompiler, "needs Linux and cc"),
	async (fault, pattern) => {
		const library = join(bed.folder(), "share.so");
		spawnSync("cc", [
			"-shared",
			"-fPIC",
			`-D${fault}`,
			"-o",
			library,
			join(import.meta.dirname, "../../helpers/network-share.c"),
			"-ldl",
		]);
		const args = ["--port", String(await freePorts()), "--workers", "0", "--data-dir", bed.folder()];
		for (const _ of [1, 2]) {
			expect(await run(args, { LD_PRELOAD: library })).toEqual({ code: 1, stderr: oneLine(`${pattern}.*local disk`) });
		}
	},
);
