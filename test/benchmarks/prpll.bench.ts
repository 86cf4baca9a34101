// npm run benchmark -- prpll PRPLL: races `test --gpu` against PRPLL on one card, and prints the ratio of their times
// with a 95 % interval. PRPLL is the path of that program. It runs offline, in a temporary folder, with the config.txt
// and tune.txt that lie beside it. A card cannot be paused, so the two alternate in whole runs. Linux only.
//
//   --exponents P,P           replaces the default exponents
//   --gpu 0 --device 0        the card's number here, and in PRPLL
//   --kernel opencl-fixed     our number format; default: the faster one
//   --fft 1:512:8:512         PRPLL's transform; default: its own choice
//   --seconds 30 --rounds 3   the length of a run after its first report, and the pairs of runs
//
// Both run a PRP test with its checks, saves and proof residues, timed by the wall clock between two of their reports.
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";
import { gpuChoice } from "../../src/common/gpu-choice.ts";
import { cardName, chooseCard } from "../../src/engine/card-choice.ts";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { BenchRow } from "../../src/engine/engine.ts";
import { KERNEL_CHOICES } from "../../src/engine/limits.ts";
import { bench, listCards } from "../../src/engine/measure.ts";
import { defaultPower } from "../../src/engine/proof-power.ts";
import { oneOf } from "../../src/options/values.ts";
import { mean, withInterval } from "./race/interval.ts";

const { values: options, positionals } = parseArgs({
	allowPositionals: true,
	options: {
		exponents: { type: "string", default: "25000009,83000011,136279841,160000003" },
		gpu: { type: "string", default: "true" },
		device: { type: "string", default: "0" },
		kernel: { type: "string", default: "auto" },
		fft: { type: "string" },
		seconds: { type: "string", default: "30" },
		rounds: { type: "string", default: "3" },
	},
});
if (positionals.length !== 1) {
	console.error("give the path of PRPLL, as in: npm run benchmark -- prpll ~/prpll/prpll");
	process.exit(2);
}

const prpll = resolve(process.env["INIT_CWD"] ?? ".", positionals[0]!);
const gpu = gpuChoice(options.gpu);
const kernel = oneOf(KERNEL_CHOICES)(options.kernel);

/** Measures the speed between the first report and the first one that comes --seconds later. */
class Stopwatch {
	readonly #stop = new AbortController();
	readonly signal = this.#stop.signal;
	#first: { ms: number; iteration: number; cpuSeconds: number } | undefined;
	microseconds = Number.NaN;
	cores = Number.NaN;

	report(iteration: number, cpuSeconds = 0): void {
		const first = (this.#first ??= { ms: performance.now(), iteration, cpuSeconds });
		const ms = performance.now() - first.ms;
		if (this.signal.aborted || ms < 1_000 * Number(options.seconds)) return;

		this.microseconds = (1_000 * ms) / (iteration - first.iteration);
		this.cores = (1_000 * (cpuSeconds - first.cpuSeconds)) / ms;
		this.#stop.abort();
	}
}

async function timeBareSquarings(exponent: number): Promise<BenchRow> {
	const rows: BenchRow[] = [];
	await bench({ exponents: [exponent], threads: 1, kernel, gpu }, (row) => rows.push(row));
	return rows[0]!;
}

async function timeOurs(exponent: number): Promise<Stopwatch> {
	using folder = mkdtempDisposableSync(join(tmpdir(), "gimps-race-"));
	const engine = await createEngine({
		workers: 1,
		threads: 1,
		gpu,
		kernel,
		dataDir: folder.path,
		onLog: console.error,
	});
	const watch = new Stopwatch();
	try {
		await engine.test(exponent, {
			kind: "PRP",
			factorFirst: false,
			proof: { power: defaultPower(exponent), file: join(folder.path, "proof") },
			signal: watch.signal,
			onProgress: ({ iteration }) => watch.report(iteration, engine.cpuSeconds()),
		});
	} catch (error) {
		if (!watch.signal.aborted) throw error;
	} finally {
		await engine.close();
	}
	return watch;
}

async function timePrpll(exponent: number): Promise<number> {
	using folder = mkdtempDisposableSync(join(tmpdir(), "gimps-race-"));
	for (const name of ["config.txt", "tune.txt"].filter((each) => existsSync(join(dirname(prpll), each)))) {
		cpSync(join(dirname(prpll), name), join(folder.path, name));
	}

	// A tuned PRPLL would log only every million squarings.
	const args = ["-dir", folder.path, "-device", options.device, "-prp", exponent, "-proof", defaultPower(exponent)];
	args.push("-log", 20_000, ...(options.fft === undefined ? [] : ["-fft", options.fft]));

	// Into a pipe, PRPLL would write its lines late.
	const child = spawn("stdbuf", ["-oL", prpll, ...args.map(String)], { stdio: ["ignore", "pipe", "inherit"] });
	const watch = new Stopwatch();
	watch.signal.addEventListener("abort", () => child.kill("SIGKILL"));

	let lastLine = "";
	createInterface({ input: child.stdout }).on("line", (line) => {
		lastLine = line;
		// Its first reports include the set-up.
		const iteration = Number(/ (\d+) [\da-f]{16} +[\d.]+/.exec(line)?.[1]);
		if (iteration >= 20_000) watch.report(iteration);
	});

	await once(child, "close");
	if (!watch.signal.aborted) throw new Error(`PRPLL ended too early: ${lastLine}`);
	return watch.microseconds;
}

/** PRPLL's help lists its devices. */
function prpllCard(): string {
	using folder = mkdtempDisposableSync(join(tmpdir(), "gimps-race-"));
	const { stdout, error } = spawnSync(prpll, ["-h"], { cwd: folder.path, encoding: "utf8" });
	if (error !== undefined) throw error;

	// A long name continues on the next line.
	const entry = new RegExp(`^ *${options.device} : .*(\\n {4}.*)?`, "m").exec(stdout)?.[0];
	return entry?.trim().replaceAll(/\s+/g, " ") ?? `${options.device}, which its help does not list`;
}

console.log(`We use ${cardName(chooseCard(await listCards(), gpu))}. PRPLL uses device ${prpllCard()}.`);
if (!existsSync(join(dirname(prpll), "tune.txt"))) console.log("PRPLL is untuned: run it with -tune in its folder.");
console.log("Microseconds per squaring.\n");
console.log(
	"| exponent | kernel | bare squarings | our test | its cores | PRPLL | ours : PRPLL |\n|---|---|---|---|---|---|---|",
);
for (const exponent of options.exponents.split(",").map(Number)) {
	const bare = await timeBareSquarings(exponent);
	const rounds = [];
	while (rounds.length < Number(options.rounds)) {
		const { microseconds: ours, cores } = await timeOurs(exponent);
		rounds.push({ ours, cores, theirs: await timePrpll(exponent) });
	}

	const [ours, cores, theirs] = ["ours", "cores", "theirs"].map((name) => mean(rounds.map((round) => round[name])));
	const ratio = withInterval(rounds.map((round) => round.ours / round.theirs));
	const times = [(1_000 * bare.msPerIteration).toFixed(1), ours.toFixed(1), cores.toFixed(3), theirs.toFixed(1)];
	const cells = [exponent, bare.kernel, ...times, ratio];
	console.log(`| ${cells.join(" | ")} |`);
}
