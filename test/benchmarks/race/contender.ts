// A program in a race. It runs only during its turns, and has a clock that counts only those.
import { type ChildProcess, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../../src/common/attempt.ts";
import { descendants } from "../../helpers/process-tree.ts";
import type { Work } from "./work.ts";

/**
 * Longer turns feel the drift of a shared machine's speed. Shorter ones penalise Node, whose idle threads all wake up
 * for each signal: that takes 0.4 ms from a turn.
 */
export const TURN_MS = 100;
/**
 * Under this scheduling policy, which any user may choose, a woken program does not displace the race. Otherwise the
 * race would be held up between its signals and its clock whenever no core is idle.
 */
export const WITHOUT_PREEMPTION = ["chrt", "--batch", "0"];
/** Both programs use slower methods for the first few dozen squarings of a test. */
const SLOW_ITERATIONS = 60;

/** The completed share of a worker's work, or of stage 1 of P-1, at a time of the contender's clock. */
interface Sample {
	readonly at: number;
	readonly done: number;
}

export class Contender {
	/** When it finished its work or exited. */
	endedAt: number | undefined;
	/** Set if the program died before finishing, which invalidates its times. */
	failure: string | undefined;
	/** The transform lengths that mprime has chosen, as it prints them, such as "4480K". */
	readonly lengths = new Set<string>();
	readonly #work: Work;
	readonly #child: ChildProcess;
	readonly #samplesByWorker: Sample[][];
	readonly #usesProcessorTime: boolean;
	#processes: number[] = [];
	#secondsOfTurns = 0;
	#turnBeganAt: number | undefined;
	readonly #warmWorkers = new Set<number>();
	readonly #secondsByThread = new Map<string, number>();

	constructor(command: readonly string[], work: Work, usesProcessorTime: boolean) {
		this.#work = work;
		this.#usesProcessorTime = usesProcessorTime;
		this.#samplesByWorker = work.exponents.map(() => []);
		const [program, ...args] = [...WITHOUT_PREEMPTION, ...command];
		this.#child = spawn(program!, args, { stdio: ["ignore", "pipe", "inherit"] });
		createInterface({ input: this.#child.stdout! }).on("line", (line) => this.#onLine(line));
		this.#child.on("close", (code, signal) => {
			if (this.endedAt === undefined && code !== 0) {
				this.failure = `${command.join(" ")} ended with ${signal ?? `exit code ${code}`}`;
			}
			this.endedAt ??= this.clock();
		});
	}

	/** Lets it run alone until all its workers are at full speed. */
	async warmUp(): Promise<void> {
		while (this.#warmWorkers.size < this.#work.exponents.length && this.endedAt === undefined) await sleep(TURN_MS);
		this.#findProcesses();
		this.#send("SIGSTOP");
	}

	async takeTurn(ms = TURN_MS): Promise<void> {
		if (this.endedAt !== undefined) return;

		this.#turnBeganAt = performance.now();
		this.#send("SIGCONT");
		await sleep(ms);
		this.#send("SIGSTOP");
		this.#secondsOfTurns = this.#wallSeconds();
		this.#turnBeganAt = undefined;
	}

	/** Runs without interruption, and returns the seconds for the whole work. Only the reports of this turn count. */
	async runWhole(ms: number): Promise<number> {
		const beganAt = this.clock() + TURN_MS / 1_000;
		await this.takeTurn(ms);

		const rates = this.#samplesByWorker.map((all) => {
			const samples = all.filter(({ at }) => at > beganAt);
			if (samples.length < 2) throw new Error("a whole run reported too little progress: choose longer work");
			return (samples.at(-1).done - samples[0]!.done) / (samples.at(-1).at - samples[0]!.at);
		});
		return 1 / rates.reduce((sum, rate) => sum + rate);
	}

	kill(): void {
		this.#findProcesses();
		this.#send("SIGKILL");
	}

	clock(): number {
		return this.#usesProcessorTime ? this.#processorSeconds() : this.#wallSeconds();
	}

	/** The times between which the progress of all workers is known. */
	get reported(): { readonly from: number; readonly to: number } {
		return {
			from: Math.max(...this.#samplesByWorker.map((samples) => samples[0]?.at ?? Infinity)),
			to: Math.min(...this.#samplesByWorker.map((samples) => samples.at(-1)?.at ?? -Infinity)),
		};
	}

	/** The sum over all workers, interpolated at a time within `reported`. */
	doneAt(time: number): number {
		return this.#samplesByWorker.reduce((sum, samples) => {
			const index = Math.max(
				1,
				samples.findIndex(({ at }) => at >= time),
			);
			const [before, after] = [samples[index - 1]!, samples[index]!];
			return sum + before.done + ((after.done - before.done) * (time - before.at)) / (after.at - before.at);
		}, 0);
	}

	#onLine(line: string): void {
		if (/stage 2 GCD complete|No work to do/i.test(line)) this.endedAt ??= this.clock();
		const [, length] = /FFT length (\d+[KM]?)/.exec(line) ?? [];
		if (length !== undefined) this.lengths.add(length);

		const [, percent] = /([\d.]+)%(?: complete|\])/.exec(line) ?? [];
		if (percent === undefined || line.includes("stage 2")) return;

		const worker = Number(/^\[Worker #(\d+)/.exec(line)?.[1] ?? 1) - 1;
		const exponent = this.#work.exponents[worker]!;

		// At record size, mprime's percentage is too coarse for single iterations.
		const [, iteration] = /Iteration: (\d+)/.exec(line) ?? [];
		const done = iteration === undefined ? Number(percent) / 100 : Number(iteration) / exponent;
		if (this.#work.search !== undefined || done * exponent >= SLOW_ITERATIONS) this.#warmWorkers.add(worker);
		if (this.#secondsOfTurns > 0) this.#samplesByWorker[worker]!.push({ at: this.clock(), done });
	}

	#wallSeconds(): number {
		const inThisTurn = this.#turnBeganAt === undefined ? 0 : performance.now() - this.#turnBeganAt;
		return this.#secondsOfTurns + inThisTurn / 1_000;
	}

	/** The first field of a thread's schedstat is its processor time in nanoseconds. */
	#processorSeconds(): number {
		for (const pid of this.#processes) {
			for (const thread of attempt(() => readdirSync(`/proc/${pid}/task`), [])) {
				const text = attempt(() => readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), "");
				if (text !== "") this.#secondsByThread.set(thread, Number.parseInt(text, 10) / 1e9);
			}
		}
		return this.#secondsByThread.values().reduce((sum, seconds) => sum + seconds, 0);
	}

	#findProcesses(): void {
		const { pid, exitCode, signalCode } = this.#child;
		this.#processes = (exitCode ?? signalCode) === null ? [pid!, ...descendants(pid!)] : [];
	}

	#send(signal: NodeJS.Signals): void {
		for (const pid of this.#processes) attempt(() => process.kill(pid, signal), false);
	}
}
