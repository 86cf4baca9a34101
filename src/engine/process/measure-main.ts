// The entry point of the child processes of measure.ts. It receives one order, sends back rows of results, and exits.
import { setImmediate } from "node:timers/promises";
import { blamingCard } from "../card-choice.ts";
import { type BenchRow, EngineError, type GpuChoice, GpuError, type KernelReport, type TortureRow } from "../engine.ts";
import { loadFactorKernel } from "../factoring/factor-kernel.ts";
import { measureNsPerK } from "../factoring/trial-factoring.ts";
import type { CardSquarers } from "../gpu/card-squarers.ts";
import { suspendWithParent, trySetPriority } from "../../platform/priority.ts";
import type { KernelName } from "../kernel/variants.ts";
import { isCardKernel, type KernelChoice, processorKernel } from "../limits.ts";
import { ProbablePrime } from "../sequence/prp.ts";
import { runSequence } from "../sequence/sequence-run.ts";
import { availableKernels, findKernels } from "../squaring/kernels.ts";
import { largestExponent } from "../squaring/lengths.ts";
import { defaultShape } from "../squaring/default-shape.ts";
import { PlanFile } from "../squaring/plan.ts";
import { SquarerSource } from "../squaring/squarer-source.ts";
import { preferChosenKernel } from "../squaring/trusted-kernels.ts";
import type { Squarer } from "../squaring/squarer.ts";
import { SquaringTimer } from "../squaring/squaring-timer.ts";
import { TransformSquarer } from "../squaring/transform-squarer.ts";
import { tune } from "../squaring/tune.ts";
import { LENGTHS } from "../transform/shape.ts";
import type { BenchOrder, MeasureNote, MeasureOrder, TortureOrder } from "./messages.ts";

process.once("message", (order: MeasureOrder) => void answer(order));
process.once("disconnect", () => process.exit());

async function answer(order: MeasureOrder): Promise<void> {
	try {
		for await (const row of await rowsFor(order)) {
			send(row);
			// Lets timers run, and notices if the parent has ended.
			await setImmediate();
		}
	} catch (error) {
		if (!(error instanceof GpuError)) throw error;
		send({ failure: error.message } satisfies MeasureNote);
	}

	// The parent disconnects when it has read this null. Disconnecting here would discard unread messages on Windows.
	process.send?.(null, undefined, undefined, () => {});
}

async function rowsFor(order: MeasureOrder): Promise<Iterable<object> | AsyncIterable<object>> {
	if ("list" in order) {
		const [{ cardOf }, { listDevices }] = [await import("../gpu/card-squarers.ts"), await import("../gpu/devices.ts")];
		return [listDevices().map((info) => cardOf(info, order.kernel))];
	}

	const card = order.gpu === undefined ? undefined : await openCard(order.gpu, order.kernel);
	return "exponents" in order ? bench(order, card) : torture(order, card);
}

function send(message: object): void {
	// If the send fails, the parent has ended and the remaining rows are not needed.
	process.send?.(message, undefined, undefined, (error) => error !== null && process.exit());
}

async function openCard(gpu: GpuChoice, kernel: KernelChoice): Promise<CardSquarers> {
	const { CardSquarers } = await import("../gpu/card-squarers.ts");
	const kernels = preferChosenKernel("auto", findKernels({ native: true }));
	const processor = new SquarerSource({ threads: 1, kernels, plans: new PlanFile({ dataDir: null }) });
	return new CardSquarers({ gpu, kernel }, processor, (line) => send({ line } satisfies MeasureNote));
}

/** The speed of trial factoring is measured from 2^65 to 2^66. */
const FACTOR_BITS = 66;

function* bench(
	{ exponents, threads, kernel: choice }: BenchOrder,
	card?: CardSquarers,
): Generator<KernelReport | BenchRow> {
	const report = kernelsFor(processorKernel(choice));
	const isUsable = report.kernels.length > 0;
	yield card && isUsable ? { ...report, kernels: [card.kernel, ...report.kernels], card: card.card } : report;

	const factorKernel = loadFactorKernel({ choice });
	for (const exponent of isUsable ? exponents : []) {
		const { length, kernel, msPerIteration } =
			card?.measure(exponent) ?? tune(exponent, { threads, kernels: report.kernels });
		if (!isCardKernel(kernel)) card?.tellOutOfRange(exponent);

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

/** A card's row is longer, because its kernels take seconds to compile. */
const CARD_ROW_MS = 10_000;

/** A transform length with one kernel. */
interface Row {
	readonly create: () => Squarer;
	readonly squarings: (squarer: Squarer) => number;
}

async function* torture(order: TortureOrder, card?: CardSquarers): AsyncGenerator<TortureRow> {
	const { worker, workers, seconds, nice, kernel } = order;
	trySetPriority(nice);
	suspendWithParent();

	const rows = card === undefined ? processorRows(kernel) : cardRows(card, Math.min(CARD_ROW_MS, 1_000 * seconds));
	if (rows.length === 0) return send({ failure: `--kernel ${kernel} cannot be used here` } satisfies MeasureNote);

	const started = performance.now();
	for (let i = worker; performance.now() - started < seconds * 1000; i += workers) {
		yield testRow(rows[(i * STRIDE) % rows.length]!).catch((error: Error) => {
			throw blamingCard(error, card?.card);
		});
	}
}

function processorRows(choice: KernelChoice): Row[] {
	const lengths = LENGTHS.filter((length) => length >= MIN_LENGTH && length <= MAX_LENGTH);
	const rowFor = (kernel: KernelName, length: number): Row => {
		const exponent = Math.floor(largestExponent(length, kernel) * EXPONENT_SHARE);
		return {
			create: () => new TransformSquarer({ exponent, shape: defaultShape(length, kernel), kernel, threads: 1 }),
			squarings: () => Math.ceil(ROW_NS / NS_PER_WORD / length),
		};
	};
	const kernels = availableKernels().filter((kernel) => choice === "auto" || kernel.startsWith(choice));
	return kernels.flatMap((kernel) => lengths.map((length) => rowFor(kernel, length)));
}

function cardRows(card: CardSquarers, rowMs: number): Row[] {
	return card.limits.map((limit) => ({
		create: () => card.different(Math.floor(limit * EXPONENT_SHARE), 0),
		squarings: (squarer) => Math.ceil(rowMs / new SquaringTimer(squarer, rowMs / 100).fastest()),
	}));
}

/** Runs the start of a PRP test, whose error check detects practically every wrong result. */
async function testRow(row: Row): Promise<TortureRow> {
	const squarer = row.create();
	const { kernel, transformLength: length, exponent } = squarer;
	const squarings = row.squarings(squarer);

	const sequence = new ProbablePrime({ squarer, iterations: squarings });
	// After an error, retry with fresh tables but the same kernel and length, since those are what this row tests.
	const { history } = await runSequence(sequence, { squarers: { safer: row.create } });
	return { kernel, length, exponent, squarings, roundOff: history.roundOff, errors: history.errors };
}
