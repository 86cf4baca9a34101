// Follows the progress of a test on the engine, and describes it for GET /state.
import { EstimateCheck } from "../../common/remaining-time.ts";
import type { OverallProgress, TestOptions, TestProgress } from "../../engine/engine.ts";
import type { TestingState } from "../../status/observations.ts";

export interface RunningTest {
	readonly exponent: number;
	/** The engine's latest reports: on the current stage (such as factoring or squaring), and on all stages together. */
	stageProgress?: TestProgress;
	overallProgress?: OverallProgress;
	estimateCheck?: EstimateCheck;
}

export function trackProgress(test: RunningTest): Pick<TestOptions, "onProgress" | "onOverall"> {
	const check = (test.estimateCheck = new EstimateCheck());
	return {
		onProgress: (progress) => {
			test.stageProgress = progress;
			if (test.overallProgress === undefined) check.update(performance.now() / 1_000, secondsLeftIn(progress));
		},
		onOverall: (progress) => {
			test.overallProgress = progress;
			check.update(performance.now() / 1_000, progress.secondsToGo);
		},
	};
}

function secondsLeftIn({ iteration, iterations, msPerIteration }: TestProgress): number {
	return ((iterations - iteration) * msPerIteration) / 1_000;
}

/** Verifying the test's own proof belongs to the step "proof". "confirmation" is the second run that a prime needs. */
function stageOf({ kind, isConfirmation }: TestProgress): Pick<OverallProgress, "stage" | "step"> {
	if (kind === "verify" || kind === "cert") return { stage: "PRP", step: "proof" };
	return { stage: isConfirmation === true ? "confirmation" : kind };
}

/** Describes a running test for GET /state. Returns null before the engine's first report. */
export function testingState(
	{ exponent, stageProgress, overallProgress, estimateCheck }: RunningTest,
	purpose: "search" | "claim",
): TestingState | null {
	if (stageProgress === undefined && overallProgress === undefined) return null;
	// Trial factoring reports only overall progress. API clients divide by `iterations`, so default it to the number of
	// squarings in the upcoming test.
	const { iteration, iterations, msPerIteration } = stageProgress ?? {
		iteration: 0,
		iterations: exponent,
		msPerIteration: 0,
	};
	const eta = stageProgress === undefined ? overallProgress!.secondsToGo : secondsLeftIn(stageProgress);
	// Tests of small exponents report no overall progress, so it is derived from the progress of the current stage.
	const overall: Omit<OverallProgress, "exponent"> = overallProgress ?? {
		...stageOf(stageProgress!),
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
		...(estimateCheck?.isSettled === false && { is_estimate_early: true }),
		...(overallProgress?.program !== undefined && { program: overallProgress.program }),
	};
}
