// Measures the machine for the commands `bench` and `torture`. bench() times squarings and trial factoring. torture()
// looks for hardware errors by running self-checking squarings with many transform lengths and several kernels. The
// work runs in child processes (process/measure-main.ts), because it needs V8 flags. Both functions reject if a child
// dies.
import { fork } from "node:child_process";
import { once } from "node:events";
import { extname } from "node:path";
import { needsOwnSession } from "../platform/priority.ts";
import type { BenchRow, KernelReport, TortureRow } from "./engine.ts";
import { flagsFor } from "./host/flags.ts";
import { childEnvironment } from "./process/environment.ts";
import type { BenchOrder, TortureOrder } from "./process/messages.ts";

/** Exponents of known Mersenne primes, for transforms from 512 words to about 8 million. */
export const BENCH_EXPONENTS = [
	11_213, 44_497, 86_243, 216_091, 1_257_787, 6_972_593, 20_996_011, 57_885_161, 136_279_841,
] as const;

/** The Node flags for benchmarks: those of a compute process with all features enabled. */
export const BENCH_FLAGS: readonly string[] = flagsFor(0);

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
	const runs = Array.from({ length: common.workers }, (_, worker) =>
		runProcess({ ...common, worker }, "a self-test process", onRow, signal),
	);
	const failed = (await Promise.allSettled(runs)).find((run) => run.status === "rejected");
	if (failed !== undefined) throw failed.reason;
}

/**
 * Sends an order to a new process, and calls onAnswer with each answer until the process exits. `description` names it
 * in error messages.
 */
async function runProcess(
	order: BenchOrder | TortureOrder,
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
		stdio: ["ignore", "ignore", "inherit", "ipc"],
	});
	const stop = (): void => void child.kill("SIGKILL");
	signal?.addEventListener("abort", stop);
	child.on("message", (answer: unknown) => {
		// The child sends null after its last answer.
		if (answer === null) child.disconnect();
		else onAnswer(answer as never);
	});
	// Send errors are ignored: they mean that the child has exited, which is handled below.
	child.send(order, () => {});
	const [code, killedBy] = await once(child, "exit").finally(() => signal?.removeEventListener("abort", stop));
	if (code !== 0 && signal?.aborted !== true) {
		throw new Error(`${description} ended with ${killedBy ?? `exit code ${code}`}`);
	}
}
