// Shows the progress of tests and of searches for factors: on a terminal as one line that is updated in place,
// otherwise as a new line every 30 s.
import { plural } from "../../common/plural.ts";
import { EstimateCheck, RemainingTime } from "../../common/remaining-time.ts";
import type { FactorProgress, StepProgress, TestProgress } from "../../engine/engine.ts";
import { duration } from "./format.ts";
import { canDraw } from "./style.ts";
import { isBacklogged } from "../../platform/output.ts";

/**
 * The interval between progress lines when not on a terminal. The first comes sooner, to show that work has started.
 */
const LINE_INTERVAL_MS = 30_000;
const FIRST_LINE_DELAY_MS = 5_000;
/**
 * The progress beyond which a test's tuning or GCD step counts as overdue, and shows no remaining time. These steps
 * only guess their progress from the elapsed time.
 */
const MAX_GUESSED_SHARE = 0.9;
const CLEAR_LINE = "\r\u001B[K";

export type Progress = FactorProgress | StepProgress;

export interface ProgressOptions {
	readonly stream: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown };
	/** A monotonic clock in milliseconds. */
	readonly now?: (() => number) | undefined;
}

/** Returns extra items for the progress line, given the computation's remaining time if it is known. */
type ExtraParts = (secondsToGo: number | undefined) => readonly string[];

export function progressLine({ stream, now = () => performance.now() }: ProgressOptions) {
	/** Smooths the remaining time. It starts afresh for each computation, which the label identifies. */
	let estimate = { label: "", check: new EstimateCheck(), smoother: new RemainingTime() };
	let nextLineAt = now() + FIRST_LINE_DELAY_MS;
	let isDrawn = false;
	let lastResumeMessage = "";

	function show(progress: Progress, extra: ExtraParts = () => []): void {
		if ("iteration" in progress && progress.resumedAt > 0) logResumeOnce(progress);
		const label = labelOf(progress);
		const check = estimate.label === label ? estimate.check : new EstimateCheck();
		if (!check.update(now() / 1_000, remainingSeconds(progress))) {
			estimate = { label, check, smoother: new RemainingTime() };
		}

		if (canDraw({ isTerminal: stream.isTTY === true })) {
			if (isBacklogged(stream)) return;
			// Assume 80 columns if the terminal reports a width of 0, as serial lines do.
			stream.write(CLEAR_LINE + cutAtComma(format(progress, extra), (stream.columns || 80) - 1));
			isDrawn = true;
		} else if (now() >= nextLineAt) {
			nextLineAt = now() + LINE_INTERVAL_MS;
			stream.write(`${format(progress, extra)}\n`);
		}
	}

	function clear(): void {
		if (isDrawn) stream.write(CLEAR_LINE);
		isDrawn = false;
	}

	/** Prints a message on a line of its own. */
	function log(message: string): void {
		clear();
		stream.write(`${message}\n`);
	}

	function logResumeOnce(progress: TestProgress): void {
		const { iterations, resumedAt } = progress;
		const message = `${labelOf(progress)} resumes from iteration ${resumedAt} of ${iterations} (${percent(resumedAt, iterations)})`;
		if (message !== lastResumeMessage) log(message);
		lastResumeMessage = message;
	}

	/** Builds the progress line. The most important parts come first, because the line may be truncated. */
	function format(progress: Progress, extra: ExtraParts): string {
		const label = labelOf(progress);
		const secondsToGo = estimate.smoother.update(now() / 1_000, remainingSeconds(progress));
		const isOverdue = (progress.kind === "gcd" || progress.kind === "tuning") && progress.done > MAX_GUESSED_SHARE;
		const isUnknown = "secondsToGo" in progress && progress.secondsToGo === 0;
		const { isSettled } = estimate.check;
		const times = [
			...(isOverdue || isUnknown || !isSettled ? [] : [`${duration(secondsToGo)} to go`]),
			...extra(isSettled ? secondsToGo : undefined),
		];
		if (progress.kind === "TF") {
			const { exponent, done, bits } = progress;
			return [`M${exponent}: ${percent(done, 1)} of the candidates below 2^${bits.toFixed(1)}`, ...times].join(", ");
		}
		if (!("iteration" in progress)) return [`${label} ${percent(progress.done, 1)}`, ...times].join(", ");

		const { iteration, iterations, msPerIteration, roundOff, transformLength, errors, isConfirmation } = progress;
		return [
			`${label}${isConfirmation ? "," : ""} ${percent(iteration, iterations)}`,
			...times,
			`${msPerIteration >= 100 ? msPerIteration.toFixed(0) : msPerIteration.toPrecision(3)} ms each`,
			...(progress.card === undefined ? [] : [`on ${progress.card}`]),
			`iteration ${iteration} of ${iterations}`,
			plural(errors, "error"),
			...(transformLength > 0 ? [`round-off ${roundOff.toFixed(3)}`, `length ${transformLength}`] : []),
		].join(", ");
	}

	return { show, log, clear, isEstimateSettled: () => estimate.check.isSettled };
}

export function remainingSeconds(progress: Progress): number {
	if ("secondsToGo" in progress) return progress.secondsToGo;
	const { iteration, iterations, msPerIteration } = progress;
	return (Math.max(0, iterations - iteration) * msPerIteration) / 1_000;
}

/** Shortens a line at a comma or, failing that, at a space, so that it never ends in the middle of a number. */
function cutAtComma(line: string, columns: number): string {
	const end = [",", " "].map((separator) => line.lastIndexOf(separator, columns)).find((index) => index > 0);
	return line.length <= columns ? line : line.slice(0, end ?? 0);
}

function labelOf(progress: Progress): string {
	const isConfirmation = "isConfirmation" in progress;
	return `M${progress.exponent} ${progress.kind}${isConfirmation ? ", second run to confirm the prime" : ""}`;
}

function percent(part: number, whole: number): string {
	return `${((100 * part) / whole).toFixed(2)} %`;
}
