// `npm run soak -- --minutes N`: runs daemons that search together, some of which are killed and restarted all the time, with peers that send floods and
// false claims. The resources of the others are measured every few seconds after a warm-up, and may grow by at most 5 % besides what new results need.
// Prints a table. The exit code is 1 if a value grew too much, if a node ended, or if it logged an error.
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { freePorts } from "../end-to-end/ports.ts";
import { excessOf, trendOf } from "./flatness.ts";
import { NoisyPeers } from "./noisy-peers.ts";
import { SoakNode } from "./soak-node.ts";
import type { Sample } from "./soak-node.ts";

const { values } = parseArgs({
	options: {
		/** The nodes that are measured. */
		minutes: { type: "string", default: "10" },
		/** The warm-up, during which tables reach their maximum size and V8 compiles the code. */
		warmup: { type: "string", default: "4" },
		from: { type: "string", default: "20000" },
		/** A file for all samples, one per line. */
		samples: { type: "string" },
	},
});

const STAYING = 3;
const COMING_AND_GOING = 2;
const SAMPLE_EACH_MS = 5_000;
const LONGEST_LIFE_MS = 20_000;
const MOST_GROWTH = 0.05;
const MIB = 1_048_576;

interface Figure {
	readonly name: string;
	readonly value: (sample: Sample) => number;
	/** The unit of the value; without it the value is shown as a plain number. */
	readonly unit?: number;
	/** The allowed growth for each new result, in bytes. */
	readonly eachRecord?: number;
	/** The value may always grow up to this size, besides what its results need. */
	readonly upTo?: number;
}

const FIGURES: readonly Figure[] = [
	{ name: "heap after collection, MiB", value: ({ heap }) => heap, unit: MIB, eachRecord: 100 },
	{ name: "code, MiB", value: ({ code }) => code, unit: MIB, upTo: 12 * MIB },
	{ name: "memory beside it, MiB", value: ({ memory, committed }) => memory - committed, unit: MIB, eachRecord: 100 },
	{ name: "buffers and the like, MiB", value: ({ external }) => external, unit: MIB, eachRecord: 100 },
	// V8 changes the size of its heap as it likes: up to 48 MiB for new objects, and some more for old ones.
	{ name: "room of the heap, MiB", value: ({ committed }) => committed, unit: MIB, upTo: 100 * MIB },
	{ name: "compute processes, MiB", value: ({ computing }) => computing, unit: MIB, upTo: 80 * MIB },
	{ name: "file descriptors", value: ({ descriptors }) => descriptors },
	{ name: "threads", value: ({ threads }) => threads },
	{ name: "timers", value: ({ timers }) => timers },
	{ name: "other handles", value: ({ handles }) => handles },
	// A signed batch needs about 300 bytes, and contains few results if tests are slow.
	{ name: "ledger, MiB", value: ({ ledger }) => ledger, unit: MIB, eachRecord: 500, upTo: 0.5 * MIB },
	// SQLite restarts its write-ahead log at 1,000 pages of 4 KiB.
	{ name: "its log, MiB", value: ({ log }) => log, unit: MIB, upTo: 4.5 * MIB },
	// These are saves of running tests, and measurements of the kernels.
	{ name: "other files, MiB", value: ({ otherFiles }) => otherFiles, unit: MIB, upTo: 0.5 * MIB },
	{ name: "files", value: ({ files }) => files, upTo: 16 },
];

const folder = mkdtempSync(join(tmpdir(), "gimps-node-soak-"));
const first = await freePorts(STAYING + COMING_AND_GOING);
const ports = Array.from({ length: STAYING + COMING_AND_GOING }, (_, index) => first + index);
const nodes = ports.map((port, index) => {
	const peers = index === 0 ? [] : ["--peers", String(port - 1)];
	return new SoakNode(port, folder, [...peers, "--from", values.from, "--generate-every", "0"]);
});
const staying = nodes.slice(0, STAYING);
const samples = new Map(staying.map((node): [SoakNode, Sample[]] => [node, []]));
let kills = 0;
const over = new AbortController();
const noise = new NoisyPeers(ports);
try {
	await Promise.all(nodes.map(({ process: node }) => node.listening()));
	const started = performance.now();
	const churn = nodes.slice(STAYING).map(comeAndGo);
	const end = started + 60_000 * (Number(values.warmup) + Number(values.minutes));
	for (let next = started + 60_000 * Number(values.warmup); next < end; next += SAMPLE_EACH_MS) {
		await sleep(Math.max(0, next - performance.now()));
		for (const node of staying) await look(node, (performance.now() - started) / 1_000);
		if (process.stdout.isTTY) process.stdout.write(`\r${Math.round((end - performance.now()) / 1_000)} s to go, ${kills} kills `);
	}
	over.abort();
	await Promise.all(churn);
	for (const node of staying) judge(node);
} finally {
	over.abort();
	noise.close();
	await Promise.all(nodes.map(({ process: node }) => node.end("SIGTERM")));
	rmSync(folder, { recursive: true, maxRetries: 5 });
}

async function look(node: SoakNode, at: number): Promise<void> {
	const sample = await node.sample(at);
	samples.get(node)!.push(sample);
	if (values.samples !== undefined) appendFileSync(values.samples, `${JSON.stringify({ node: node.port, ...sample })}\n`);
}

async function comeAndGo(node: SoakNode): Promise<void> {
	while (!over.signal.aborted) {
		await sleep(Math.random() * LONGEST_LIFE_MS);
		await node.kill();
		kills++;
		node.startAgain();
	}
}

function judge(node: SoakNode): void {
	const seen = samples.get(node)!;
	const [earliest, latest] = [seen[0]!, seen[seen.length - 1]!];
	const records = latest.records - earliest.records;
	const line = (...texts: readonly string[]): void =>
		void process.stdout.write(`${texts.map((text, index) => (index === 0 ? text.padEnd(28) : text.padStart(11))).join("")}\n`);
	process.stdout.write(`\nnode ${node.port}: ${seen.length} samples, ${records} records more, ${kills} kills beside it\n`);
	line("", "first", "median", "last", "growth", "allowed", "beyond");
	for (const figure of FIGURES) {
		const { name, value, unit = 1, eachRecord = 0, upTo } = figure;
		const trend = trendOf(seen.map((sample) => ({ at: sample.at, value: value(sample) })));
		const allowed = upTo === undefined ? records * eachRecord : Math.max(0, upTo + latest.records * eachRecord - value(earliest));
		const excess = excessOf(trend, allowed);
		const isFlat = excess <= MOST_GROWTH;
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
