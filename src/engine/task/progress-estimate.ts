// Combines the progress of a test's stages (factoring, the test itself, the run that confirms a prime) into one
// completed share and one remaining time. If factoring is expected to take 1 hour and the test 9, the middle of the
// test is reported as 55 %. The remaining time also uses the speed that the current stage really has.
import type { OverallProgress, Stage, StepProgress } from "../engine.ts";
import { now } from "../host/machine.ts";

/**
 * The time estimate gradually switches from the predicted speed to the measured one. The switch is complete after this
 * fraction of a stage or this many seconds, whichever comes first.
 */
const MEASURED_SHARE = 1 / 50;
const MEASURED_SECONDS = 600;

export class ProgressEstimate {
	readonly #exponent: number;
	readonly #onOverall: (progress: OverallProgress) => void;
	/**
	 * The expected duration of each stage, in order. It is not corrected by measurements, which could make the completed
	 * share jump back.
	 */
	readonly #expectedSeconds: Map<Stage, number>;
	/** The duration of each resumed stage at its speed so far, which is a better prediction than the expected one. */
	readonly #resumedSeconds = new Map<Stage, number>();
	/** The first update of the current stage, from which its speed is measured. */
	#baseline: { readonly stage: Stage; readonly done: number; readonly at: number } | undefined;
	/** The overall progress at the last update. */
	#latest: Pick<OverallProgress, "stage" | "done" | "secondsToGo">;

	constructor(
		exponent: number,
		expected: readonly (readonly [Stage, number])[],
		onOverall: (progress: OverallProgress) => void,
	) {
		this.#exponent = exponent;
		this.#expectedSeconds = new Map(expected);
		this.#onOverall = onOverall;
		const secondsToGo = expected.reduce((total, [, seconds]) => total + seconds, 0);
		this.#latest = { stage: expected[0]![0], done: 0, secondsToGo };
	}

	/** Call this when a stage is resumed on the device of its save, with its completed share and the time so far. */
	resume(stage: Stage, done: number, seconds: number): void {
		this.#resumedSeconds.set(stage, seconds / done);
	}

	/** Reports the overall progress, given the completed share of this stage (0 to 1). */
	update(stage: Stage, done: number): void {
		// The confirmation of a prime is not planned in advance. It is expected to take as long as the test before it.
		if (!this.#expectedSeconds.has(stage)) {
			this.#expectedSeconds.set(stage, [...this.#expectedSeconds.values()].at(-1) ?? 0);
		}

		if (this.#baseline?.stage !== stage) this.#baseline = { stage, done, at: now() };
		const stages = [...this.#expectedSeconds.keys()];
		const sum = (names: readonly Stage[]): number =>
			names.reduce((total, name) => total + this.#expectedSeconds.get(name)!, 0);
		const before = sum(stages.slice(0, stages.indexOf(stage)));

		const expected = this.#expectedSeconds.get(stage)!;
		const after = sum(stages.slice(stages.indexOf(stage) + 1));
		const predicted = this.#resumedSeconds.get(stage) ?? expected;
		const seconds = stageSeconds(predicted, done - this.#baseline.done, (now() - this.#baseline.at) / 1_000);
		this.#latest = {
			stage,
			done: (before + done * expected) / (before + expected + after),
			secondsToGo: (1 - done) * seconds + after,
		};
		this.#onOverall({ exponent: this.#exponent, stageDone: done, ...this.#latest });
	}

	/**
	 * Reports progress in tuning, a gcd or a proof. These steps are short compared with the test, so the overall share
	 * does not change.
	 */
	updateStep({ kind, done, secondsToGo }: StepProgress): void {
		const overall =
			kind === "proof"
				? { done: 1, secondsToGo }
				: { ...this.#latest, secondsToGo: this.#latest.secondsToGo + secondsToGo };
		this.#onOverall({ exponent: this.#exponent, stage: this.#latest.stage, step: kind, stageDone: done, ...overall });
	}
}

/** Estimates the duration of a whole stage, of which `shareSeen` has taken `secondsSeen`. */
function stageSeconds(expected: number, shareSeen: number, secondsSeen: number): number {
	if (!(shareSeen > 0)) return expected;
	const measured = secondsSeen / shareSeen;
	const weight = Math.min(1, Math.max(shareSeen / MEASURED_SHARE, secondsSeen / MEASURED_SECONDS));
	return weight * measured + (1 - weight) * expected;
}
