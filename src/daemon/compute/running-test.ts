// Follows the progress of a test on the engine, and describes it for GET /state.
import type { OverallProgress, Stage, TestOptions, TestProgress } from "../../engine/engine.ts";
import type { TestingState } from "../logging/observations.ts";

export interface RunningTest {
	readonly exponent: number;
	/**
	 * The engine's latest reports: on the current stage (such as factoring or squaring), and on all
	 * stages together.
	 */
	stageProgress?: TestProgress;
	overallProgress?: OverallProgress;
}

export function trackProgress(test: RunningTest): Pick<TestOptions, "onProgress" | "onOverall"> {
	return {
		onProgress: (progress) => (test.stageProgress = progress),
		onOverall: (progress) => (test.overallProgress = progress),
	};
}

/** Describes a running test for GET /state. Returns null before the engine's first report. */
export function testingState(
	{ exponent, stageProgress, overallProgress }: RunningTest,
	purpose: "search" | "claim",
): TestingState | null {
	if (stageProgress === undefined && overallProgress === undefined) return null;
	// The search for small factors has only an overall report. Clients divide by `iterations`, so we
	// give the number of squarings that will follow.
	const { iteration, iterations, msPerIteration } = stageProgress ?? {
		iteration: 0,
		iterations: exponent,
		msPerIteration: 0,
	};
	const eta =
		stageProgress === undefined ? overallProgress!.secondsToGo : ((iterations - iteration) * msPerIteration) / 1_000;
	// A small exponent has only reports on its stage, which then stand for the whole test.
	// "confirmation" is the second run that a prime needs.
	const stage = stageProgress?.isConfirmation === true ? "confirmation" : (stageProgress?.kind as Stage);
	const overall: Omit<OverallProgress, "exponent"> = overallProgress ?? {
		stage,
		done: iteration / iterations,
		secondsToGo: eta,
	};
	return {
		exponent,
		purpose,
		iteration,
		iterations,
		ms_per_iteration: msPerIteration,
		eta: Number(eta.toFixed(1)),
		stage: overall.stage,
		step: overall.step ?? null,
		stage_done: Number((overall.stageDone ?? overall.done).toFixed(6)),
		done: Number(overall.done.toFixed(6)),
		to_go: Number(overall.secondsToGo.toFixed(1)),
		...(overallProgress?.program !== undefined && { program: overallProgress.program }),
	};
}
