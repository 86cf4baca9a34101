// The entry point of the child processes of bench() and torture() (see measure.ts). It receives one order, sends back
// rows of results, and exits.
import { setImmediate } from "node:timers/promises";
import { type BenchRow, EngineError, type KernelReport, type TortureRow } from "../engine.ts";
import { loadFactorKernel } from "../factoring/factor-kernel.ts";
import { measureNsPerK } from "../factoring/trial-factoring.ts";
import { suspendWithParent, trySetPriority } from "../../platform/priority.ts";
import type { KernelName } from "../kernel/variants.ts";
import type { KernelChoice } from "../limits.ts";
import { ProbablePrime } from "../sequence/prp.ts";
import { runSequence } from "../sequence/sequence-run.ts";
import { availableKernels, findKernels } from "../squaring/kernels.ts";
import { largestExponent } from "../squaring/lengths.ts";
import { defaultShape } from "../squaring/default-shape.ts";
import { preferChosenKernel } from "../squaring/trusted-kernels.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { TransformSquarer } from "../squaring/transform-squarer.ts";
import { tune } from "../squaring/tune.ts";
import { LENGTHS } from "../transform/shape.ts";
import type { BenchOrder, TortureOrder } from "./messages.ts";

process.once("message", (order: BenchOrder | TortureOrder) => void answer(order));
process.once("disconnect", () => process.exit());

async function answer(order: BenchOrder | TortureOrder): Promise<void> {
	for await (const row of "exponents" in order ? bench(order) : torture(order)) {
		// If the send fails, the parent has ended and the remaining rows are not needed.
		process.send?.(row, undefined, undefined, (error) => error !== null && process.exit());
		// Lets timers run, and notices if the parent has ended.
		await setImmediate();
	}
	// The parent disconnects when it has read this null. Disconnecting here would discard unread messages on Windows.
	process.send?.(null, undefined, undefined, () => {});
}

/** The speed of trial factoring is measured from 2^65 to 2^66. */
const FACTOR_BITS = 66;

function* bench({ exponents, threads, kernel: choice }: BenchOrder): Generator<KernelReport | BenchRow> {
	const report = kernelsFor(choice);
	yield report;
	const factorKernel = loadFactorKernel({ choice });
	for (const exponent of report.kernels.length === 0 ? [] : exponents) {
		const { length, kernel, msPerIteration } = tune(exponent, { threads, kernels: report.kernels });
		// The candidates are 2kp + 1, so the range from 2^65 to 2^66 contains 2^64 / p values of k.
		const factoringSeconds =
			(measureNsPerK(factorKernel, exponent, FACTOR_BITS) * 2 ** (FACTOR_BITS - 2)) / exponent / 1e9;
		yield { exponent, length, kernel, threads, msPerIteration, factoringSeconds };
	}
}

/** Returns the kernels to measure. If the named kernel cannot be used, there are none, and `refused` has the reason. */
function kernelsFor(choice: KernelChoice): KernelReport & { readonly kernels: readonly KernelName[] } {
	try {
		const trusted = preferChosenKernel(choice, findKernels({ native: true }));
		const kernels = choice === "auto" ? trusted.all() : trusted.all().slice(0, 1);
		return { kernels, refused: choice === "auto" ? trusted.refused : [] };
	} catch (error) {
		if (error instanceof EngineError) return { kernels: [], refused: [error.message] };
		throw error;
	}
}

/**
 * The transform lengths that torture() tests: from one that fits into the first-level cache to the one for the largest
 * known prime.
 */
const MIN_LENGTH = 1_024;
const MAX_LENGTH = 7.5 * 2 ** 20;
/** The target duration of a run of one kernel with one transform length, on a typical machine. */
const ROW_NS = 1e9;
const NS_PER_WORD = 3;
/**
 * torture() uses this fraction of the largest exponent that a transform length supports. With this margin, a large
 * rounding error points to a hardware error.
 */
const EXPONENT_SHARE = 0.995;
/**
 * The stride through the list of (kernel, length) pairs. It is coprime to the list's length, so a long run covers every
 * pair, and a short run a mix of sizes.
 */
const STRIDE = 61;

async function* torture({ worker, workers, seconds, nice }: TortureOrder): AsyncGenerator<TortureRow> {
	trySetPriority(nice);
	suspendWithParent();

	const lengths = LENGTHS.filter((length) => length >= MIN_LENGTH && length <= MAX_LENGTH);
	const rows = availableKernels().flatMap((kernel) => lengths.map((length) => ({ kernel, length })));
	const started = performance.now();
	for (let i = worker; performance.now() - started < seconds * 1000; i += workers) {
		yield testRow(rows[(i * STRIDE) % rows.length]!);
	}
}

/** Runs the start of a PRP test, whose error check detects practically every wrong result. */
async function testRow({
	kernel,
	length,
}: {
	readonly kernel: KernelName;
	readonly length: number;
}): Promise<TortureRow> {
	const exponent = Math.floor(largestExponent(length, kernel) * EXPONENT_SHARE);
	const squarings = Math.ceil(ROW_NS / NS_PER_WORD / length);
	const create = (): Squarer =>
		new TransformSquarer({ exponent, shape: defaultShape(length, kernel), kernel, threads: 1 });
	const sequence = new ProbablePrime({ squarer: create(), iterations: squarings });
	// After an error, retry with fresh tables but the same kernel and length, since those are what this row tests.
	const { history } = await runSequence(sequence, { squarers: { safer: create } });
	return { kernel, length, exponent, squarings, roundOff: history.roundOff, errors: history.errors };
}
