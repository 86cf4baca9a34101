// Measures the machine for the commands `bench` and `torture`. bench() times squarings and trial factoring. torture()
// looks for hardware errors by running self-checking squarings with many transform lengths and several kernels. The
// work runs in child processes (process/measure-main.ts), because it needs V8 flags, and a card's driver may crash.
// All functions reject as soon as a child dies or hangs, and with GpuError if its card fails.
import { fork } from "node:child_process";
import { once, setMaxListeners } from "node:events";
import { extname } from "node:path";
import { needsOwnSession } from "../platform/priority.ts";
import {
	type BenchRow,
	type Card,
	type EngineOptions,
	GpuError,
	type KernelReport,
	type TortureRow,
} from "./engine.ts";
import { flagsFor } from "./host/flags.ts";
import { childEnvironment } from "./process/environment.ts";
import { HANG_LIMITS, HangDetector } from "./process/hangs.ts";
import type { BenchOrder, MeasureNote, MeasureOrder, TortureOrder } from "./process/messages.ts";

/** Exponents of known Mersenne primes, for transforms from 512 words to about 8 million. */
export const BENCH_EXPONENTS = [
	11_213, 44_497, 86_243, 216_091, 1_257_787, 6_972_593, 20_996_011, 57_885_161, 136_279_841,
] as const;

/** The Node flags for benchmarks: those of a compute process with all features enabled. */
export const BENCH_FLAGS: readonly string[] = flagsFor(0);

/** A row of torture() takes about a second, so even a very slow machine stays far below this limit. */
const TORTURE_HANG_LIMITS = { ...HANG_LIMITS, busySeconds: 300 };

/** The devices that OpenCL offers. Rejects with GpuError if there is none. */
export async function listCards({ kernel = "auto" }: Pick<EngineOptions, "kernel"> = {}): Promise<Card[]> {
	const cards: Card[] = [];
	await runProcess({ list: "cards", kernel }, "the process that asks the cards' drivers", (all: Card[]) =>
		cards.push(...all),
	).catch((error: Error) => {
		throw error instanceof GpuError ? error : new GpuError(`${error.message}: update or reload the drivers`);
	});
	return cards;
}

/**
 * Runs the benchmark in a child process. Calls onKernels with the kernels to be measured, and then onRow with each
 * measurement. Rejects if the chosen kernel cannot be used.
 */
export async function bench(
	order: BenchOrder,
	onRow: (row: BenchRow) => void,
	onKernels: (report: KernelReport) => void = () => {},
): Promise<void> {
	let reasons: readonly string[] = [];
	await runProcess(order, "the benchmark process", (message: BenchRow | KernelReport) => {
		if (!("kernels" in message)) onRow(message);
		else if (message.kernels.length > 0) onKernels(message);
		else reasons = message.refused;
	});
	if (reasons.length > 0) throw new Error(reasons.join("; "));
}

/** Calls onRow after each run of one kernel with one transform length. Aborting discards the runs in progress. */
export async function torture(
	{ signal, ...common }: Omit<TortureOrder, "worker"> & { readonly signal: AbortSignal },
	onRow: (row: TortureRow) => void,
): Promise<void> {
	const failed = new AbortController();
	const stop = AbortSignal.any([signal, failed.signal]);
	setMaxListeners(0, stop);

	const runs = Array.from({ length: common.workers }, (_, worker) =>
		runProcess({ ...common, worker }, "a self-test process", onRow, stop).catch((error) => failed.abort(error)),
	);
	await Promise.all(runs);
	failed.signal.throwIfAborted();
}

/**
 * Sends an order to a new process, and calls onAnswer with each answer until the process exits. `description` names it
 * in error messages.
 */
async function runProcess(
	order: MeasureOrder,
	description: string,
	onAnswer: (answer: never) => void,
	signal?: AbortSignal,
): Promise<void> {
	if (signal?.aborted) return;

	const file = new URL(`./process/measure-main${extname(import.meta.url)}`, import.meta.url);
	const detached = "nice" in order && needsOwnSession(order.nice);
	const child = fork(file, {
		detached,
		env: childEnvironment(),
		execArgv: [...BENCH_FLAGS],
		stdio: ["ignore", "ignore", "pipe", "ipc"],
	});
	child.stderr?.on("data", (text: Buffer) => process.stderr.write(text));
	// A failed fork has no pid, and is reported by the "error" event.
	if (child.pid === undefined) await once(child, "spawn");

	const failed = Promise.withResolvers<never>();
	const limits = "exponents" in order ? HANG_LIMITS : TORTURE_HANG_LIMITS;
	const hangs = new HangDetector(child.pid!, limits, () => {
		failed.reject(new Error(`${description} has stopped responding`));
	});
	hangs.start();

	const stop = (): boolean => child.kill("SIGKILL");
	signal?.addEventListener("abort", stop);
	child.on("message", (answer: MeasureNote | null) => {
		hangs.onMessage();
		// The child sends null after its last answer.
		if (answer === null) child.disconnect();
		else if ("failure" in answer) failed.reject(new GpuError(answer.failure));
		else if ("line" in answer) process.stderr.write(`${answer.line}\n`);
		else onAnswer(answer);
	});
	// Send errors are ignored: they mean that the child has exited, which is handled below.
	child.send(order, () => {});

	try {
		const [code, killedBy] = await Promise.race([once(child, "exit"), failed.promise]);
		if (code !== 0 && signal?.aborted !== true) {
			throw new Error(`${description} ended with ${killedBy ?? `exit code ${code}`}`);
		}
	} finally {
		signal?.removeEventListener("abort", stop);
		hangs.stop();
		stop();
	}
}
