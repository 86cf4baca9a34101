// A graphics card that the built-in engine drives (--gpu), as a worker of the dispatcher. It has one compute process,
// which mostly runs a test. Short work, such as the check of a proof, comes between two steps of that test: the test
// saves, queues behind the short work, and then resumes.
import { cardName } from "../engine/card-choice.ts";
import { type Card, type Engine, EngineError, GpuError, type TestOptions, type TestResult } from "../engine/engine.ts";
import { CARD_EXPONENTS } from "../engine/limits.ts";
import { type Emit, TYPICAL_CARD_SPEEDUP, type Worker } from "./dispatcher.ts";

/** A trial is this share of a test, which is a few seconds at record size, but at least `min` squarings. */
const TRIAL = { share: 1e-4, min: 1_000 };

export function suitsCards(exponent: number): boolean {
	return exponent >= CARD_EXPONENTS.min && exponent <= CARD_EXPONENTS.max;
}

export class BuiltInCard implements Worker {
	readonly name: string;
	readonly isBuiltIn = true;
	readonly device: Card;
	readonly engine: Engine;
	/** How many requests for short work are running or queued. */
	interruptions = 0;
	readonly #emit: Emit;
	#yielding = new AbortController();
	/** The first trial for each power of two. */
	readonly #trials = new Map<number, Promise<void>>();
	#isMeasured = false;

	constructor(device: Card, engine: Engine, emit: Emit) {
		this.name = cardName(device);
		this.device = device;
		this.engine = engine;
		this.#emit = emit;
	}

	secondsPerTest(exponent: number): number {
		return this.engine.estimateSeconds(exponent) / (this.#isMeasured ? 1 : TYPICAL_CARD_SPEEDUP);
	}

	async test(exponent: number, options: TestOptions & { readonly signal: AbortSignal }): Promise<TestResult> {
		for (;;) {
			this.#yielding = new AbortController();
			const yielding = this.#yielding.signal;
			const signal = AbortSignal.any([options.signal, yielding]);

			try {
				return await this.engine.test(exponent, { ...this.#named(options), signal });
			} catch (error) {
				if (error !== yielding.reason) throw error;
			}
		}
	}

	/** Runs short work as soon as the test has saved. */
	interrupt<Result>(options: TestOptions, run: (engine: Engine, options: TestOptions) => Promise<Result>) {
		const result = run(this.engine, this.#named(options));
		this.#yielding.abort();
		this.interruptions++;
		return result.finally(() => this.interruptions--);
	}

	/** Squares for a moment, which runs the self-test and measures the speed. Rejects with GpuError if that fails. */
	async tryOut(exponent: number): Promise<void> {
		const iterations = Math.max(TRIAL.min, Math.round(TRIAL.share * exponent));
		await this.interrupt({}, (engine) => engine.test(exponent, { kind: "PRP", iterations })).catch((error: unknown) => {
			throw error instanceof EngineError ? new GpuError(error.message) : error;
		});
		this.#isMeasured = true;

		const ms = Number(((1_000 * this.secondsPerTest(exponent)) / exponent).toPrecision(3));
		this.#emit("card-ready", { program: this.name, exponent, ms_per_iteration: ms });
	}

	/** Tries the card out once for exponents of about this size. */
	async measure(exponent: number, onFailure: (error: unknown) => void): Promise<void> {
		const octave = Math.floor(Math.log2(exponent));
		if (!this.#trials.has(octave)) this.#trials.set(octave, this.tryOut(exponent).catch(onFailure));
		await this.#trials.get(octave);
	}

	/** Adds the card's name to the reports of progress. */
	#named({ onProgress, onOverall, ...options }: TestOptions): TestOptions {
		return {
			...options,
			onProgress: (progress) => onProgress?.({ ...progress, card: this.name }),
			onOverall: (progress) => onOverall?.({ ...progress, program: this.name }),
		};
	}
}
