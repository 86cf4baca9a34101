// Runs the shell commands of the README as they stand there, on free ports, and compares what they
// print with the lines that it shows.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { CLI, ROOT } from "./daemon-process.ts";
import { freePorts } from "./ports.ts";
import { TestBed } from "./test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

const canRun = process.platform !== "win32";
if (!canRun) process.stderr.write("skipped: the commands of the README, because they need a Unix shell\n");

/** Does what `nc -w SECONDS HOST PORT` does, on machines that have no nc. */
const NETCAT = `#!/usr/bin/env node
const [seconds, host, port] = process.argv.slice(3);
const socket = require("node:net").connect(port, host).setTimeout(seconds * 1000, () => process.exit());
process.stdin.pipe(socket, { end: false }).pipe(process.stdout);
`;

test.skipIf(!canRun)("the commands of the README print what it shows", async () => {
	const first = await freePorts(3);
	const readme = readFileSync(`${ROOT}README.md`, "utf8").replaceAll(/\b500([123])\b/g, (_, n) =>
		String(first + Number(n) - 1),
	);
	const blocks = (language: string) =>
		[...readme.matchAll(new RegExp(`\`\`\`${language}\\n([^]*?)\\n\`\`\``, "g"))].map(([, code]) => code!);
	const [nodes, tail, ping] = blocks("sh") as [string, string, string];
	const [shownLog, shownWire] = blocks("json") as [string, string];

	const folder = bed.folder();
	symlinkSync(`${ROOT}node_modules`, join(folder, "node_modules"));
	writeFileSync(join(folder, "gimps-node"), `#!/bin/sh\nexec "${process.execPath}" "${CLI}" "$@"\n`, { mode: 0o755 });
	if (spawnSync("nc", ["-h"]).error !== undefined) writeFileSync(join(folder, "nc"), NETCAT, { mode: 0o755 });
	writeFileSync(join(folder, "node.log"), "");
	const env = {
		...process.env,
		GIMPS_NODE_NICE: "0",
		PATH: [folder, dirname(process.execPath), process.env["PATH"]].join(":"),
	};
	/** Returns a function that gives the output so far. */
	const run = (command: string) => {
		const shell = spawn("sh", ["-c", command], {
			cwd: folder,
			env,
			detached: true,
			stdio: ["ignore", "pipe", "inherit"],
		});
		onTestFinished(() => void (shell.exitCode === null && process.kill(-shell.pid!, "SIGKILL")));
		let output = "";
		shell.stdout.on("data", (data) => (output += data));
		return () => output;
	};
	const fieldsOf = (lines: string) =>
		lines
			.split("\n")
			.filter((line) => line.endsWith("}"))
			.map((line) => JSON.parse(line) as Record<string, unknown>)
			.map((line) => [line["msg"] ?? line["msg_type"], ...Object.keys(line)].join());

	for (const command of nodes.split("\n")) run(command);
	await expect
		.poll(() => fieldsOf(readFileSync(join(folder, "node.log"), "utf8")))
		.toEqual(expect.arrayContaining(fieldsOf(shownLog)));
	await expect.poll(run(tail)).toMatch(/INFO.*: \S*prime found/);
	// nc waits only a second, which a busy machine can miss.
	const answers: (() => string)[] = [];
	const ask = () => (answers.push(run(ping)), answers.flatMap((output) => fieldsOf(output())));
	await expect.poll(ask, { interval: 2_000 }).toEqual(expect.arrayContaining(fieldsOf(shownWire)));
});
