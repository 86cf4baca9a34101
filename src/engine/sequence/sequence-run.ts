// The loop that drives a long sequence of squarings (sequence.ts) to its end. It squares in short
// steps, so that the process can handle messages in between. After each step it checks the rounding
// error of the floating-point arithmetic. After an error it rolls back and retries with a safer
// squarer. It also reports progress, and saves the state regularly and when aborted.
import { EngineError, type History, type StepProgress, type TestProgress, UNRELIABLE } from "../engine.ts";
import { now } from "../host/machine.ts";
import { yieldToEventLoop } from "../host/thread-task.ts";
import { explainIfRefused } from "../../platform/file-error.ts";
import type { SaveStore } from "../saves/saves.ts";
import { ROUND_OFF_LIMIT } from "../squaring/squarer.ts";
import type { RunError, SquarerSource } from "../squaring/squarer-source.ts";
import type { Sequence } from "./sequence.ts";

/** The target duration of one step. */
export const STEP_MS = 60;
/** The first step squares about this many bits in total, which takes a few milliseconds. */
const FIRST_STEP_BITS = 2e7;
export const PROGRESS_INTERVAL_MS = 500;
/** The weight of the earlier steps in the moving average of the speed. */
const OLD_WEIGHT = 0.8;
/** The largest share of the time that regular saves may take, unless `saveIntervalMs` is 0. */
const MAX_SAVE_SHARE = 0.01;
/** Most saves hold up to three residues (save-file.ts). */
const RESIDUES_PER_SAVE = 3;
const DAY_MS = 86_400_000;
/** After more errors than this in one test, the machine is considered unreliable. */
const MAX_ERRORS = 20;

/**
 * The settings, collaborators and callbacks that every computation in a compute process receives.
 */
export interface WorkContext {
	/** The data folder, or null if nothing is saved. */
	readonly dataDir: string | null;
	/**
	 * Time between two saves, or 0 to save after each step. If a save itself takes long, there is
	 * more time between them.
	 */
	readonly saveIntervalMs: number;
	/**
	 * If regular saves would write more than this, there is more time between them too. Default: no
	 * limit.
	 */
	readonly saveBytesPerDay?: number;
	/** Time between two reports of a sequence. Default: PROGRESS_INTERVAL_MS. */
	readonly progressIntervalMs?: number | undefined;
	/**
	 * When this is aborted, the work rejects with the signal's reason. If it can be resumed, it saves
	 * its state first.
	 */
	readonly signal: AbortSignal;
	/** The Pick drops the private members, so that tests can pass a plain object. */
	readonly squarers: Pick<SquarerSource, keyof SquarerSource>;
	readonly onProgress: (progress: TestProgress) => void;
	readonly onStep?: (progress: StepProgress) => void;
	/** Called before the second stage of P-1 takes its memory. */
	readonly onStageTwo?: () => void;
	readonly onSquarings: (count: number) => void;
	/** Called with one line for the log, for example when an error was repaired. */
	readonly onWarning: (line: string) => void;
}

/**
 * Without `signal`, the run cannot be aborted. Without `saveIntervalMs`, it does not save
 * regularly.
 */
interface RunContext extends Partial<Omit<WorkContext, "squarers">> {
	readonly squarers: Pick<SquarerSource, "safer">;
	/** Where to save the state, or undefined if nothing is saved. */
	readonly store?: Pick<SaveStore, "write"> | undefined;
	/** Time and errors of earlier processes that worked on the sequence. Default: none. */
	readonly history?: History | undefined;
}

/**
 * Runs the sequence to its end; its result() is then the final residue. Returns the time and
 * errors, and a function that saves the final state for a later process. Rejects with the signal's
 * reason when aborted and saved, and with EngineError after too many errors. In both cases the
 * squarer is closed.
 */
export async function runSequence(sequence: Sequence, context: RunContext) {
	const { signal, squarers, onProgress, onSquarings, onWarning, store } = context;
	const { progressIntervalMs = PROGRESS_INTERVAL_MS } = context;
	const earlier = context.history ?? { seconds: 0, errors: 0, roundOff: 0 };
	const { exponent, iterations, kind } = sequence;
	const saveIntervalMs = saveIntervalFor(exponent, context);
	const resumedAt = sequence.iteration;
	const started = now();
	let lastReportAt = started;
	let lastSaveAt = started;
	let currentSaveIntervalMs = saveIntervalMs;
	let { errors, failedChecks = 0, roundOff } = earlier;
	let errorsInARow = 0;
	let msPerIteration = 0;

	const history = (): History => ({
		seconds: earlier.seconds + (now() - started) / 1000,
		errors,
		failedChecks,
		roundOff,
	});

	/**
	 * If a save fails, for example because the disk is full, this is logged and the work continues.
	 * The next save may succeed.
	 */
	const save = async (): Promise<void> => {
		lastSaveAt = now();
		const refusal = await explainIfRefused(store?.write({ iterations, state: sequence.state(), history: history() }));
		if (refusal !== undefined) onWarning?.(`M${exponent}: cannot save: ${refusal}`);
		if (saveIntervalMs > 0) currentSaveIntervalMs = Math.max(saveIntervalMs, (now() - lastSaveAt) / MAX_SAVE_SHARE);
	};

	/** Lets the event loop run once, and reports progress and saves when that is due. */
	const pause = async (): Promise<void> => {
		await yieldToEventLoop();
		const time = now();
		if (signal?.aborted) {
			await save();
			throw signal.reason;
		}
		// After an error, the speed is unknown until the next step.
		if (time - lastReportAt >= progressIntervalMs && msPerIteration > 0) {
			lastReportAt = time;
			// A PRP test continues after its end to complete the last block of the Gerbicz error check.
			const iteration = Math.min(sequence.iteration, iterations);
			const { transformLength } = sequence.squarer;
			onProgress?.({
				exponent,
				kind,
				iteration,
				iterations,
				msPerIteration,
				roundOff,
				transformLength,
				errors,
				resumedAt,
			});
		}
		if (time - lastSaveAt >= currentSaveIntervalMs) await save();
	};

	/**
	 * Does up to `count` squarings. Returns the count for the next step: enough to take STEP_MS, but
	 * at most four times this one.
	 */
	const step = (count: number): number => {
		const before = now();
		const done = sequence.advance(count);
		const tookMs = Math.max(now() - before, 1e-3);
		onSquarings?.(done);
		if (done === 0) return count;
		const ms = tookMs / done;
		msPerIteration = msPerIteration === 0 ? ms : OLD_WEIGHT * msPerIteration + (1 - OLD_WEIGHT) * ms;
		return Math.max(1, Math.min(count * 4, Math.floor(STEP_MS / ms)));
	};

	const recover = (cause: RunError["cause"], description: string): void => {
		const failedAt = sequence.iteration;
		errors++;
		if (cause === "check") failedChecks++;
		errorsInARow++;
		if (errors > MAX_ERRORS) throw new EngineError(`M${exponent}: ${errors} errors in one test: ${UNRELIABLE}`);
		const failed = sequence.squarer;
		const squarer = squarers.safer(failed, { cause, errorsInARow });
		if (squarer !== failed) failed.close();
		sequence.rollBack(squarer);
		squarer.takeRoundOff();
		msPerIteration = 0;
		const retry = `back to ${sequence.iteration} with ${squarer.kernel}, length ${squarer.transformLength}`;
		onWarning?.(`M${exponent}: ${description} at iteration ${failedAt}, ${retry}`);
	};

	try {
		let count = Math.max(1, Math.floor(FIRST_STEP_BITS / exponent));
		while (!sequence.finished) {
			if (sequence.checkDue) {
				const passed = await sequence.check(pause);
				// Discards the round-off error of the check's own multiplications.
				sequence.squarer.takeRoundOff();
				if (passed) errorsInARow = 0;
				else recover("check", "check failed");
			} else {
				count = step(count);
				const latest = sequence.squarer.takeRoundOff();
				// NaN fails this comparison too.
				if (latest <= ROUND_OFF_LIMIT) roundOff = Math.max(roundOff, latest);
				else recover("round-off", `round-off ${latest.toFixed(3)}`);
			}
			await pause();
		}
		return { history: history(), save };
	} catch (error) {
		sequence.squarer.close();
		throw error;
	}
}

export function saveIntervalFor(
	exponent: number,
	{ saveIntervalMs = Infinity, saveBytesPerDay = Infinity }: Pick<RunContext, "saveBytesPerDay" | "saveIntervalMs">,
): number {
	const saveBytes = RESIDUES_PER_SAVE * Math.ceil(exponent / 8);
	return Math.max(saveIntervalMs, (DAY_MS * saveBytes) / saveBytesPerDay);
}
