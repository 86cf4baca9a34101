/** @module-tag quick */
// Runs the shell commands of the README as they stand there, on free ports, and compares what they
// print with the lines that it shows.
import { spawn, spawnSync } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { CLI, ROOT } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

const canRun = process.platform !== "win32";

/** Does what `nc -w SECONDS HOST PORT` does, on machines that have no nc. */
const NETCAT = `#!/usr/bin/env node
const [seconds, host, port] = process.argv.slice(3);
const socket = require("node:net").connect(port, host).setTimeout(seconds * 1000, () => process.exit());
process.stdin.pipe(socket, { end: false }).pipe(process.stdout);
`;

function parse(output: string): Record<string, unknown>[] {
	const completeLines = output.split("\n").slice(0, -1);
	return completeLines.map((line) => JSON.parse(line) as Record<string, unknown>);
}

const fieldsOf = (log: string): string[] => parse(log).map((line) => [line["msg"], ...Object.keys(line)].join());

/** The first two messages, without what differs between runs: counters, the largest prime and its finder. */
function openingOf(output: string): string[] {
	const messages = parse(output).slice(0, 2);
	return messages.map((line) => [line["msg_type"], line["ttl"], line["data"] === 2, ...Object.keys(line)].join());
}

test("the commands of the README print what it shows", async ({ skip }) => {
	skip(!canRun, "needs Unix");
	const first = await freePorts(3);
	const readme = readFileSync(`${ROOT}README.md`, "utf8").replaceAll(/\b500([123])\b/g, (_, n) =>
		String(first + Number(n) - 1),
	);
	const blocks = (language: string) =>
		[...readme.matchAll(new RegExp(`\`\`\`${language}\\n([^]*?)\\n\`\`\``, "g"))].map(([, code]) => code!);
	const [nodes, tail, ping] = blocks("sh") as [string, string, string];
	const [shownLog, shownWire] = blocks("json").map((lines) => `${lines}\n`) as [string, string];

	const folder = bed.folder();
	symlinkSync(`${ROOT}node_modules`, join(folder, "node_modules"));
	writeFileSync(join(folder, "gimps-node"), `#!/bin/sh\nexec "${process.execPath}" "${CLI}" "$@"\n`, { mode: 0o755 });
	if (spawnSync("nc", ["-h"]).error !== undefined) writeFileSync(join(folder, "nc"), NETCAT, { mode: 0o755 });
	writeFileSync(join(folder, `${first}.log`), "");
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
		onTestFinished(() => {
			if (shell.exitCode === null) process.kill(-shell.pid!, "SIGKILL");
		});
		let output = "";
		shell.stdout.on("data", (data) => (output += data));
		return () => output;
	};

	for (const command of nodes.split("\n")) run(command);
	await expect
		.poll(() => fieldsOf(readFileSync(join(folder, `${first}.log`), "utf8")))
		.toEqual(expect.arrayContaining(fieldsOf(shownLog)));
	await expect.poll(run(tail)).toMatch(/INFO.*: \S*gossip/);
	// nc waits only a second, which a busy machine can miss, and in which a routine PING may arrive too.
	const answers: (() => string)[] = [];
	const ask = () => (answers.push(run(ping)), answers.map((output) => openingOf(output())));
	await expect.poll(ask, { interval: 2_000 }).toContainEqual(openingOf(shownWire));
});
