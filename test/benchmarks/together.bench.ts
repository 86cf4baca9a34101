// npm run benchmark -- together --nodes 1,2,4: measures how long 1, 2 and 4 nodes take to complete a
// range, from their start to their end. Each run uses new folders. Prints the time, the processor
// time, and how many tests were repeated. With --apart it also measures nodes that are not
// connected, each with the whole range. Their time, divided by their number, is what perfect
// sharing would take, since several busy processors are often slower than a single one.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { DatabaseReader } from "../../src/storage/reader.ts";
import { recordsOf } from "../../src/search/batch.ts";
import { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";

const { values } = parseArgs({
	options: {
		nodes: { type: "string", default: "1,2" },
		from: { type: "string", default: "20000" },
		to: { type: "string", default: "40000" },
		rounds: { type: "string", default: "1" },
		apart: { type: "boolean", default: false },
	},
});

/** The length of a clock tick in /proc/PID/stat, in seconds. */
const TICK_SECONDS = 1 / Number(execFileSync("getconf", ["CLK_TCK"], { encoding: "utf8" }));

interface Outcome {
	readonly seconds: number;
	/** The time from the first log line to "range settled", for all nodes together. */
	readonly settledSeconds: number;
	readonly records: number;
	readonly exponents: number;
	readonly tests: number;
}

/**
 * Counts the records in the first node's database, their different exponents, and the records that
 * are test results rather than factors.
 */
function recorded(folders: readonly string[]): {
	readonly records: number;
	readonly exponents: number;
	readonly tests: number;
} {
	const [first] = folders;
	if (first === undefined) throw new Error("no node");

	const reader = new DatabaseReader(first);
	try {
		const records = [...reader.batches()].flatMap(recordsOf);
		const exponents = new Set(records.map(({ exponent }) => exponent)).size;
		return { records: records.length, exponents, tests: records.filter((record) => record.kind !== "factor").length };
	} finally {
		reader.close();
	}
}

async function runNodes(count: number, { isApart = false } = {}): Promise<Outcome> {
	const folder = mkdtempSync(join(tmpdir(), "together-"));
	const first = await freePorts(count);
	const started = performance.now();
	const nodes = Array.from({ length: count }, (_, index) => {
		const port = first + index;
		const peers = Array.from({ length: index }, (__, other) => first + other).join(",");
		const range = ["--from", values.from, "--to", values.to, "--exit-when-done"];
		const common = ["--workers", "1", "--data-dir", folder];
		return new DaemonProcess([
			"--port",
			String(port),
			...(peers === "" || isApart ? [] : ["--peers", peers]),
			...common,
			...range,
		]);
	});

	try {
		const ends = await Promise.all(nodes.map((node) => node.ended));
		const seconds = (performance.now() - started) / 1_000;

		for (const [index, { code }] of ends.entries()) {
			if (code !== 0) throw new Error(`node ${first + index}: ${nodes[index]?.stderr}`);
		}

		const times = nodes.flatMap(({ log }) => log.filter(({ msg }) => msg === "range settled").map(({ time }) => time));
		const begun = Math.min(...nodes.map(({ log }) => log[0]?.time ?? Number.NaN));
		const folders = nodes.map((_, index) => join(folder, `node-${first + index}`));
		return { seconds, settledSeconds: (Math.max(...times) - begun) / 1_000, ...recorded(folders) };
	} finally {
		for (const node of nodes) {
			if (!node.hasEnded) await node.end("SIGKILL");
		}
		rmSync(folder, { recursive: true });
	}
}

/**
 * Returns the processor time of all child processes that have ended, including their children, in
 * seconds.
 */
function childSeconds(): number {
	const fields = readFileSync("/proc/self/stat", "utf8").split(") ")[1]?.split(" ") ?? [];
	return (Number(fields[13]) + Number(fields[14])) * TICK_SECONDS;
}

const counts = values.nodes.split(",").map(Number);
let base: number | undefined;
for (let round = 1; round <= Number(values.rounds); round++) {
	for (const count of counts) {
		const before = childSeconds();
		const { seconds, settledSeconds, records, exponents, tests } = await runNodes(count);
		if (count === counts[0]) base = seconds;

		const ratio = (seconds / (base ?? seconds)).toFixed(3);
		const busy = (childSeconds() - before).toFixed(1);
		console.log(
			`${count} node${count === 1 ? "" : "s"}: ${seconds.toFixed(1)} s (${ratio}), settled after ${settledSeconds.toFixed(1)} s; ` +
				`processor ${busy} s; ${records} records, ${tests} tests of ${exponents} exponents`,
		);

		if (values.apart && count > 1) {
			const apart = (await runNodes(count, { isApart: true })).seconds / count;
			console.log(
				`${count} nodes apart: their time divided by ${count} is ${apart.toFixed(1)} s (${(apart / (base ?? apart)).toFixed(3)})`,
			);
		}
	}
}
