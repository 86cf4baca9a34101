// Shows the progress of tests and of searches for factors: on a terminal as one line that is updated in place, otherwise as a new line every 30 s.
import { RemainingTime } from "../common/remaining-time.ts";
import type { FactorProgress, TestProgress } from "../engine/engine.ts";
import { duration, plural } from "./terminal/format.ts";
import { canDraw } from "./terminal/style.ts";

/** For output that is not a terminal. The first line comes sooner, to show that the work has started. */
const LINE_INTERVAL_MS = 30_000;
const FIRST_LINE_DELAY_MS = 5_000;
const CLEAR_LINE = "\r\u001B[K";

export interface ProgressOptions {
	readonly stream: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown };
	/** A monotonic clock in milliseconds. */
	readonly now?: (() => number) | undefined;
}

/** Returns extra parts for the line, given the remaining time of the computation (0 if unknown). */
type ExtraParts = (secondsToGo: number) => readonly string[];

export function progressLine({ stream, now = () => performance.now() }: ProgressOptions) {
	/** Smooths the remaining time. It starts afresh for each computation, which the label identifies. */
	let estimate = { label: "", smoother: new RemainingTime() };
	let nextLineAt = now() + FIRST_LINE_DELAY_MS;
	let isDrawn = false;
	let lastResumeMessage = "";

	function show(progress: FactorProgress, extra: ExtraParts = () => []): void {
		if (progress.kind !== "TF" && progress.resumedAt > 0) logResumeOnce(progress);
		if (canDraw({ isTerminal: stream.isTTY === true })) {
			// Some terminals, such as serial lines, report a width of 0.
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
		const message = `${labelOf(progress)} continues from iteration ${resumedAt} of ${iterations} (${percent(resumedAt, iterations)})`;
		if (message !== lastResumeMessage) log(message);
		lastResumeMessage = message;
	}

	/** The most important parts come first, because the line may be cut. */
	function format(progress: FactorProgress, extra: ExtraParts): string {
		if (progress.kind === "TF") {
			const { exponent, done, bits } = progress;
			return [`M${exponent}: ${percent(done, 1)} of the candidates below 2^${bits.toFixed(1)}`, ...extra(0)].join(", ");
		}
		const { iteration, iterations, msPerIteration, roundOff, transformLength, errors, isConfirmation } = progress;
		const label = labelOf(progress);
		if (estimate.label !== label) estimate = { label, smoother: new RemainingTime() };
		const secondsToGo = estimate.smoother.update(now() / 1_000, remainingSeconds(progress));
		return [
			`${label}${isConfirmation ? "," : ""} ${percent(iteration, iterations)}`,
			`${duration(secondsToGo)} to go`,
			...extra(secondsToGo),
			`${msPerIteration >= 100 ? msPerIteration.toFixed(0) : msPerIteration.toPrecision(3)} ms each`,
			`iteration ${iteration} of ${iterations}`,
			plural(errors, "error"),
			...(transformLength > 0 ? [`round-off ${roundOff.toFixed(3)}`, `length ${transformLength}`] : []),
		].join(", ");
	}

	return { show, log, clear };
}

export function remainingSeconds({ iteration, iterations, msPerIteration }: TestProgress): number {
	return (Math.max(0, iterations - iteration) * msPerIteration) / 1_000;
}

/** Shortens a line at a comma or, failing that, at a space, so that it never ends in the middle of a number. */
function cutAtComma(line: string, columns: number): string {
	const end = [",", " "].map((separator) => line.lastIndexOf(separator, columns)).find((index) => index > 0);
	return line.length <= columns ? line : line.slice(0, end ?? 0);
}

function labelOf({ exponent, kind, isConfirmation }: TestProgress): string {
	return `M${exponent} ${kind}${isConfirmation ? ", second run to confirm the prime" : ""}`;
}

function percent(part: number, whole: number): string {
	return `${((100 * part) / whole).toFixed(2)} %`;
}
