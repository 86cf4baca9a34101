// npm run bench:mprime -- RIVAL...: races this clone against each rival, which is an mprime (Prime95
// for Linux) or a built clone, and prints the ratios of their times with 95 % intervals. With `.` as
// the rival, it shows the error of the method. mprime runs offline, in a temporary folder. Linux only.
//
// Each program starts alone. Then all stay alive on the same cores, and take short turns through
// SIGSTOP and SIGCONT, so that a change of the machine's speed affects all alike.
//
//   --only workers,tf,p-1     the kinds of work, and the default. workers: a PRP test on every core; prp: one
//                             test; cores: like workers, and also one test with a thread on every core
//   --only sweep              workers from 340,000 to 60 million, with the geometric mean and the worst case
//   --whole 25                checks the race: adds that many rounds, each after a pair of uninterrupted runs of 2 s
//   --exponents P,P           replaces the default exponents
//   --bits 75,77              the depths for tf
//   --seconds 5 --rounds 5    each program's time in a round, and the rounds, each of which gives a ratio
//   --contended               runs a program that streams through memory on each other core, beside one test
//   --avx2                    restricts all programs to AVX2 and FMA
//   --untuned                 default transforms, and no large pages for mprime; RIVAL:untuned for one
//   --processor-time          for a busy machine; implies --untuned, and runs one test
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { Contender, TURN_MS, WITHOUT_PREEMPTION } from "./contender.ts";
import { mean, withInterval } from "./interval.ts";
import { commandFor, lacksBenchmarks, untunedLengths } from "./programs.ts";
import { listWork, type Work } from "./work.ts";

const { values: options, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		only: { type: "string", default: "workers,tf,p-1" },
		exponents: { type: "string" },
		bits: { type: "string" },
		seconds: { type: "string", default: "5" },
		rounds: { type: "string", default: "5" },
		whole: { type: "string", default: "0" },
		contended: { type: "boolean", default: false },
		avx2: { type: "boolean", default: false },
		untuned: { type: "boolean", default: false },
		"processor-time": { type: "boolean", default: false },
	},
});
/** Longer runs would only feel more of the machine's drift, since each is timed between two of its own reports. */
const WHOLE_RUN_MS = 2_000;

const isBusy = options["processor-time"];
// npm runs scripts in the package's folder, and names the user's in INIT_CWD.
const paths = positionals.map((path) => resolve(process.env["INIT_CWD"] ?? ".", path));
const untuned = options.untuned || isBusy ? [] : paths.filter(lacksBenchmarks);
const rivals = paths.map((path) => (untuned.includes(path) ? `${path}:untuned` : path));

/** For each program, ours first: the seconds that the whole work would take, or each stage of P-1. */
type Round = number[][];

const folder = mkdtempSync(join(tmpdir(), "gimps-race-"));
const contenders: Contender[] = [];
const neighbours: ChildProcess[] = [];
const missingLengths = new Set<string>();
// A stopped program would otherwise stay for good.
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => process.exit(130));
process.on("exit", () => {
	killAll();
	for (const neighbour of neighbours) neighbour.kill("SIGKILL");
	rmSync(folder, { recursive: true, maxRetries: 5 });
});
try {
	await main();
} catch (error) {
	process.stderr.write(`bench:mprime: ${error instanceof Error ? error.message : String(error)}\n`);
	process.exit(1);
}

async function main(): Promise<void> {
	if (rivals.length === 0) throw new Error("give mprime or a clone, as in: npm run bench:mprime -- ~/mprime/mprime");
	if (!(Number(options.rounds) >= 1 && Number(options.seconds) > 0)) {
		throw new Error("--rounds and --seconds take positive numbers");
	}

	const hasAllCores = !isBusy && !options.contended;
	const chosen = options.only.split(",");
	const kinds = new Set(chosen.map((kind) => (hasAllCores || !["cores", "workers"].includes(kind) ? kind : "prp")));
	const machine = `${cpus()[0]?.model.trim()}, ${availableParallelism()} cores, Node ${process.versions.node}`;
	console.log(`${machine}${options.avx2 ? ", AVX2 only" : ""}`);
	printMachineSpeed();
	if (options.contended) startNeighbours();

	console.log(`Seconds of ${isBusy ? "processor" : "wall"} time for the whole work.\n`);
	const columns = ["work", "ours", ...rivals.flatMap((path) => [basename(path), `ours : ${basename(path)}`])];
	printRow(columns);
	printRow(columns.map(() => "---"));

	const results: Round[][] = [];
	for (const work of [...kinds].flatMap((kind) => listWork(kind, { ...options, hasAllCores }))) {
		results.push(await measure(work));
	}
	if (options.only === "sweep") printSummary(results);

	if (missingLengths.size > 0) {
		const remedy = "run its Options/Benchmark with all FFT implementations and a worker on each core";
		console.log(
			`\n* mprime is untuned: gwnum.txt has no rows for ${[...missingLengths].join(", ")}. To add them, ${remedy}.`,
		);
	}
}

async function measure(work: Work): Promise<Round[]> {
	const rounds: Round[] = [];
	const wholeRuns: Round[] = [];
	let mark = "";

	while (rounds.length < Number(options.rounds)) {
		const folders = await startAll(work);
		const missing = contenders.flatMap(({ lengths }, i) => untunedLengths(folders[i]!, lengths));
		for (const length of missing) missingLengths.add(length);
		if (missing.length > 0) mark = " *";

		rounds.push(...(await race(work, Number(options.rounds) - rounds.length)));
		// The ratio itself changes with the host's load, so the two methods alternate.
		while (work.search === undefined && wholeRuns.length < Number(options.whole)) {
			wholeRuns.push(await runWhole());
			rounds.push(...(await race(work, 1)));
		}
		for (const { failure } of contenders) {
			if (failure !== undefined) throw new Error(failure);
		}
		killAll();
	}

	printResult({ ...work, name: work.name + mark }, rounds);
	if (wholeRuns.length > 0) printResult({ ...work, name: "the same in whole runs" }, wholeRuns);
	return rounds;
}

async function runWhole(): Promise<Round> {
	const round: Round = [];
	for (const contender of contenders) round.push([await contender.runWhole(WHOLE_RUN_MS)]);
	return round;
}

/** A busy host shows in a low rate of multiply-adds. Without native kernels, there is no such figure. */
function printMachineSpeed(): void {
	const { stdout } = spawnSync(process.execPath, [join(import.meta.dirname, "../profile/main.ts"), "100003", "1"]);
	const [rate] = /^multiply-adds.*/m.exec(String(stdout)) ?? [];
	if (rate !== undefined) console.log(rate);
}

function allowedCores(): number[] {
	const [, list = ""] = /^Cpus_allowed_list:\s*(.*)$/m.exec(readFileSync("/proc/self/status", "utf8"))!;
	return list.split(",").flatMap((range) => {
		const [first = 0, last = first] = range.split("-").map(Number);
		return Array.from({ length: last - first + 1 }, (_, i) => first + i);
	});
}

/** The race itself has the last core. */
function startNeighbours(): void {
	for (const core of allowedCores().slice(0, -1)) {
		const command = [
			"-c",
			String(core),
			...WITHOUT_PREEMPTION,
			process.execPath,
			join(import.meta.dirname, "neighbour.ts"),
		];
		const neighbour = spawn("taskset", command, { stdio: "inherit" });
		neighbour.unref();
		neighbours.push(neighbour);
	}
	console.log(`Other cores that stream through memory: ${neighbours.length}`);
}

/** Returns the folder of each program. */
async function startAll(work: Work): Promise<string[]> {
	const folders: string[] = [];
	const isSingle = work.exponents.length * (work.threads ?? 1) === 1;
	const pinning = isSingle ? ["taskset", "-c", String(allowedCores().at(-1))] : [];
	for (const program of [join(import.meta.dirname, "../../.."), ...rivals]) {
		const path = program.replace(/:untuned$/, "");
		const settings = { avx2: options.avx2, tunes: path === program && !options.untuned && !isBusy };
		folders.push(mkdtempSync(join(folder, "program-")));
		const command = commandFor(path, work, folders.at(-1), settings);
		const contender = new Contender([...pinning, ...command], work, isBusy);
		contenders.push(contender);
		await contender.warmUp();
	}
	return folders;
}

function killAll(): void {
	for (const contender of contenders.splice(0)) contender.kill();
}

/** Long work gives all the rounds. P-1, and any work that ends early, gives one. */
async function race(work: Work, count: number): Promise<Round[]> {
	const allRun = (): boolean => contenders.every(({ endedAt }) => endedAt === undefined);
	if (work.search?.method === "P-1") {
		while (contenders.some(({ endedAt }) => endedAt === undefined)) await takeTurns();
		return [contenders.map(secondsOfStages)];
	}

	while (allRun() && contenders.some(({ reported }) => reported.from === Infinity)) await takeTurns();
	const edges = [contenders.map((each) => each.clock())];
	while (edges.length <= count) {
		for (let ms = 0; ms < 1_000 * Number(options.seconds) && allRun(); ms += TURN_MS) await takeTurns();
		edges.push(contenders.map((each) => each.clock()));
	}

	while (allRun() && contenders.some(({ reported }, i) => reported.to < edges[count]![i]!)) await takeTurns();
	if (!allRun()) return [contenders.map((each) => [secondsForAll(each, each.reported)])];

	return edges
		.slice(1)
		.map((ends, round) =>
			contenders.map((each, i) => [secondsForAll(each, { from: edges[round]![i]!, to: ends[i]! })]),
		);
}

/** The order is fixed, so that no program finds its own data in the caches more often than another. */
async function takeTurns(): Promise<void> {
	for (const contender of contenders) await contender.takeTurn();
}

/** Extrapolates from the progress between two times. */
function secondsForAll(contender: Contender, { from, to }: Contender["reported"]): number {
	if (from >= to) throw new Error("a program ended before it had reported enough progress: choose longer work");
	return (to - from) / (contender.doneAt(to) - contender.doneAt(from));
}

function secondsOfStages(contender: Contender): number[] {
	const { reported, endedAt } = contender;
	const first = secondsForAll(contender, reported);
	const firstEndedAt = reported.to + (1 - contender.doneAt(reported.to)) * first;
	return [first, endedAt! - firstEndedAt];
}

function printResult(work: Work, rounds: readonly Round[]): void {
	const stages = work.search?.method === "P-1" ? [", stage 1", ", stage 2"] : [""];
	const format = (times: number[]): string => Number(mean(times).toPrecision(3)).toLocaleString("en");
	for (const [stage, suffix] of stages.entries()) {
		const timesOf = (program: number): number[] => rounds.map((round) => round[program]![stage]!);
		const ours = timesOf(0);
		const comparisons = rivals.flatMap((_, rival) => {
			const theirs = timesOf(rival + 1);
			return [format(theirs), withInterval(ours.map((seconds, round) => seconds / theirs[round]!))];
		});
		printRow([work.name + suffix, format(ours), ...comparisons]);
	}
}

function printSummary(results: readonly Round[][]): void {
	const ratiosByRival = rivals.map((_, rival) =>
		results.map((rounds) => mean(rounds.map((round) => round[0]![0]! / round[rival + 1]![0]!))),
	);
	const print = (name: string, summarize: (ratios: number[]) => number): void =>
		printRow([name, "", ...ratiosByRival.flatMap((ratios) => ["", summarize(ratios).toFixed(3)])]);
	print("geometric mean", (ratios) => Math.exp(mean(ratios.map(Math.log))));
	print("worst", (ratios) => Math.max(...ratios));
}

function printRow(cells: readonly string[]): void {
	console.log(`| ${cells.join(" | ")} |`);
}
