// `npm run verify -- soak --minutes N`: runs daemons that search together, some of which are killed and
// restarted all the time, with peers that send floods and false claims. The resources of the others
// are measured every few seconds after a warm-up, and may grow by at most 5 % besides what new
// results need. Prints a table. The exit code is 1 if a value grew too much, if a node ended, or if
// it logged an error.
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePorts } from "../helpers/ports.ts";
import { excessOf, trendOf } from "./flatness.ts";
import { NoisyPeers } from "./noisy-peers.ts";
import { SoakNode } from "./soak-node.ts";
import type { Sample } from "./soak-node.ts";

const { values } = parseArgs({
	options: {
		/** How long to measure, after the warm-up. */
		minutes: { type: "string", default: "10" },
		/**
		 * The minutes of warm-up. For about a quarter of an hour, V8 compiles more code, the set of
		 * seen messages fills up to its limit, and malloc keeps more freed memory. Each looks like a
		 * leak.
		 */
		warmup: { type: "string", default: "16" },
		from: { type: "string", default: "20000" },
		/**
		 * For a busy machine: floods and kills are this many times rarer, and the nodes compute for
		 * only `throttle` percent of the time.
		 */
		slowdown: { type: "string", default: "1" },
		throttle: { type: "string", default: "100" },
		/** A file for all samples, including those of the warm-up, one per line. */
		samples: { type: "string" },
	},
});

const STABLE_NODES = 3;
const CHURNING_NODES = 2;
const SAMPLE_INTERVAL_MS = 5_000;
const MAX_LIFETIME_MS = 20_000;
const MAX_GROWTH = 0.05;
const MIB = 1_048_576;
/** From the difference of two heap snapshots. */
const BYTES_PER_KEPT_MESSAGE = 150;
/** src/status/finds.ts keeps 256 messages for each of 50 records of three kinds. */
const MAX_KEPT_MESSAGES = 3 * 50 * 256;

interface Metric {
	readonly name: string;
	readonly value: (sample: Sample) => number;
	/** The unit of the value; without it the value is shown as a plain number. */
	readonly unit?: number;
	/** The allowed growth for each new result, in bytes. */
	readonly bytesPerRecord?: number;
	/** The value may always grow up to this size, besides what its results need. */
	readonly upTo?: number;
}

const METRICS: readonly Metric[] = [
	// The table for GET /finds takes hours to fill up. It has a limit, and a row of its own here.
	{
		name: "heap after collection, MiB",
		value: ({ heap, keptMessages }) => heap - BYTES_PER_KEPT_MESSAGE * keptMessages,
		unit: MIB,
		bytesPerRecord: 100,
	},
	{ name: "messages for GET /finds", value: ({ keptMessages }) => keptMessages, upTo: MAX_KEPT_MESSAGES },
	{ name: "code, MiB", value: ({ code }) => code, unit: MIB, upTo: 12 * MIB },
	{
		name: "memory outside heap, MiB",
		value: ({ memory, committed }) => memory - committed,
		unit: MIB,
		bytesPerRecord: 100,
	},
	{ name: "external memory, MiB", value: ({ external }) => external, unit: MIB, bytesPerRecord: 100 },
	// V8 changes the size of its heap as it likes: up to 48 MiB for new objects, and some more for
	// old ones.
	{ name: "reserved heap, MiB", value: ({ committed }) => committed, unit: MIB, upTo: 100 * MIB },
	{ name: "compute processes, MiB", value: ({ computeMemory }) => computeMemory, unit: MIB, upTo: 80 * MIB },
	{ name: "file descriptors", value: ({ descriptors }) => descriptors },
	{ name: "threads", value: ({ threads }) => threads },
	{ name: "timers", value: ({ timers }) => timers },
	{ name: "other handles", value: ({ handles }) => handles },
	// A signed batch needs about 300 bytes, and contains few results if tests are slow.
	{ name: "database, MiB", value: ({ database }) => database, unit: MIB, bytesPerRecord: 500, upTo: 0.5 * MIB },
	// SQLite restarts its write-ahead log at 1,000 pages of 4 KiB.
	{ name: "write-ahead log, MiB", value: ({ wal }) => wal, unit: MIB, upTo: 4.5 * MIB },
	// These are saves of running tests, and measurements of the kernels.
	{ name: "other files, MiB", value: ({ otherFiles }) => otherFiles, unit: MIB, upTo: 0.5 * MIB },
	// Eight tests may run side by side, each with two saves, and superseded saves stay for a while.
	{ name: "files", value: ({ files }) => files, upTo: 48 },
];

const folder = mkdtempSync(join(tmpdir(), "gimps-node-soak-"));
const first = await freePorts(STABLE_NODES + CHURNING_NODES);
const ports = Array.from({ length: STABLE_NODES + CHURNING_NODES }, (_, index) => first + index);
const nodes = ports.map((port, index) => {
	const peers = index === 0 ? [] : ["--peers", String(port - 1)];
	const search = ["--from", values.from, "--throttle", values.throttle, "--generate-every", "0"];
	// At the default priority, throttled tests would hardly advance on a busy machine.
	return new SoakNode(port, folder, [...peers, ...search, ...(values.throttle === "100" ? [] : ["--nice", "8"])]);
});
const stableNodes = nodes.slice(0, STABLE_NODES);
const samples = new Map(stableNodes.map((node): [SoakNode, Sample[]] => [node, []]));
let kills = 0;
const stop = new AbortController();
const noise = new NoisyPeers(ports, Number(values.slowdown));
try {
	await Promise.all(nodes.map(({ process: node }) => node.listening()));
	const started = performance.now();
	const churn = nodes.slice(STABLE_NODES).map(killAndRestart);
	const end = started + 60_000 * (Number(values.warmup) + Number(values.minutes));
	while (performance.now() < end) {
		await sleep(SAMPLE_INTERVAL_MS * Math.sqrt(Number(values.slowdown)));
		for (const node of stableNodes) await takeSample(node, (performance.now() - started) / 1_000);
		if (process.stdout.isTTY) {
			process.stdout.write(`\r${Math.round((end - performance.now()) / 1_000)} s to go, ${kills} kills `);
		}
	}

	stop.abort();
	await Promise.all(churn);
	for (const node of stableNodes) checkAndReport(node);
} finally {
	stop.abort();
	noise.close();
	await Promise.all(nodes.map(({ process: node }) => node.end("SIGTERM")));
	rmSync(folder, { recursive: true, maxRetries: 5 });
}

async function takeSample(node: SoakNode, at: number): Promise<void> {
	const sample = await node.sample(at);
	if (at >= 60 * Number(values.warmup)) samples.get(node)!.push(sample);
	if (values.samples !== undefined) {
		appendFileSync(values.samples, `${JSON.stringify({ node: node.port, ...sample })}\n`);
	}
}

async function killAndRestart(node: SoakNode): Promise<void> {
	while (!stop.signal.aborted) {
		await sleep(Math.random() * MAX_LIFETIME_MS * Number(values.slowdown));
		await node.kill();
		kills++;
		node.restart();
	}
}

function checkAndReport(node: SoakNode): void {
	const series = samples.get(node)!;
	const [earliest, latest] = [series[0]!, series[series.length - 1]!];
	const records = latest.records - earliest.records;

	const line = (...texts: readonly string[]): void => {
		process.stdout.write(
			`${texts.map((text, index) => (index === 0 ? text.padEnd(28) : text.padStart(11))).join("")}\n`,
		);
	};

	process.stdout.write(
		`\nnode ${node.port}: ${series.length} samples, ${records} new records, ${kills} kills of other nodes\n`,
	);
	line("", "first", "median", "last", "growth", "allowed", "excess");

	for (const metric of METRICS) {
		const { name, value, unit = 1, bytesPerRecord = 0, upTo } = metric;
		const trend = trendOf(series.map((sample) => ({ at: sample.at, value: value(sample) })));
		const allowed =
			upTo === undefined
				? records * bytesPerRecord
				: Math.max(0, upTo + latest.records * bytesPerRecord - value(earliest));
		const excess = excessOf(trend, allowed);
		const isFlat = excess <= MAX_GROWTH;
		if (!isFlat) process.exitCode = 1;

		const shown = [value(earliest), trend.median, value(latest), trend.growth, allowed].map((each) =>
			(each / unit).toFixed(unit === 1 ? 0 : 1),
		);
		line(name, ...shown, `${(100 * Math.max(0, excess)).toFixed(1)} %`, isFlat ? "" : "grows");
	}

	for (const failure of node.process.log.filter(({ level }) => level === "error")) {
		process.exitCode = 1;
		process.stdout.write(`logged: ${JSON.stringify(failure)}\n`);
	}
}
