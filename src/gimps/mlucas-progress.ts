// AutoPrimeNet, the client of GIMPS's server, reports the progress of tests, but can read it only from the files of
// programs that it knows. So `gimps-node work` writes its progress in the format of one of them, Mlucas.
import { statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import type { FactorProgress, TestProgress } from "../engine/engine.ts";
import type { SavedRun } from "../engine/saved-work.ts";
import { readFileSync, rmSync, writeFileSync } from "../platform/retrying-files.ts";

/**
 * The multiplier that converts our stage 2 iterations to Mlucas's units. Mlucas reports its position in stage 2 of P-1
 * as a number q, which AutoPrimeNet divides by 20 to get iterations.
 */
const STAGE_TWO_STEP = 20;
/**
 * The minimum time between writes of a progress file. Progress arrives twice a second, which would wear the disk over
 * months.
 */
const WRITE_INTERVAL_MS = 30_000;

/** Writes the progress to pEXPONENT.stat. Errors are ignored, because only the progress report depends on it. */
export function writeMlucasProgress(folder: string, progress: FactorProgress): void {
	// Skip trial factoring, and also the second run that confirms a prime, whose result has already been written.
	if (progress.kind === "TF" || progress.isConfirmation === true) return;
	const writtenAt = attempt(() => statSync(pathOf(folder, progress.exponent)).mtimeMs, 0);
	if (Math.abs(Date.now() - writtenAt) >= WRITE_INTERVAL_MS) write(folder, progress);
}

/**
 * Writes the progress file for saved work that is not running yet. If the existing file has a measured speed, that
 * speed is kept instead of `estimatedMsPerIteration`.
 */
export function writeSavedProgress(folder: string, run: SavedRun, estimatedMsPerIteration: number): void {
	const earlier = attempt(() => readFileSync(pathOf(folder, run.exponent)).toString(), "");
	write(folder, {
		...run,
		iteration: Math.round(run.done * run.iterations),
		msPerIteration: Number(/([\d.]+) msec/.exec(earlier)?.[1]) || estimatedMsPerIteration,
		transformLength: Number(/K = (\d+)/.exec(earlier)?.[1] ?? 0),
	});
}

type Position = Pick<
	TestProgress,
	"exponent" | "kind" | "iteration" | "iterations" | "msPerIteration" | "transformLength"
>;

function write(
	folder: string,
	{ exponent, kind, iteration, iterations, msPerIteration, transformLength }: Position,
): void {
	// Write nothing at 0%, because AutoPrimeNet divides by the percentage.
	if (iteration === 0) return;
	const isStage2 = kind === "P-1 stage 2";
	const position = isStage2
		? `S2 at q = ${STAGE_TWO_STEP * iteration}`
		: `${kind === "P-1" ? "S1 bit" : "Iter#"} = ${iteration}`;
	// The "q0" line tells AutoPrimeNet where stage 2 of P-1 starts. It is ignored in other stages.
	const lines = [
		`FFT length ${Math.round(transformLength / 1024)}K = ${transformLength}`,
		`Stage 2 q0 = 0`,
		`${position} [ ${((100 * iteration) / iterations).toFixed(6)}% complete] [ ${msPerIteration.toFixed(4)} msec/iter]`,
	];
	attempt(() => writeFileSync(pathOf(folder, exponent), `${lines.join("\n")}\n`), undefined);
}

export function removeMlucasProgress(folder: string, exponent: number): void {
	attempt(() => rmSync(pathOf(folder, exponent), { force: true }), undefined);
}

function pathOf(folder: string, exponent: number): string {
	return join(folder, `p${exponent}.stat`);
}
