// A graphics card that the built-in engine drives (--gpu), as a device of the pipeline. It has one compute process,
// which mostly runs a test. Short work, such as the check of a proof, comes between two steps of that test: the test
// saves, queues behind the short work, and then resumes.
import { cardName } from "../engine/card-choice.ts";
import {
	type Engine,
	EngineError,
	type EngineOptions,
	GpuError,
	type TestOptions,
	type TestResult,
} from "../engine/engine.ts";
import { CARD_EXPONENTS, CARD_KERNELS } from "../engine/limits.ts";
import type { Device } from "./device.ts";
import { TYPICAL_CARD_SPEEDUP } from "./estimates.ts";
import type { Emit } from "./events.ts";
import type { ChosenCard } from "./known-cards.ts";

/** A trial is this share of a test, which is a few seconds at record size, but at least `min` squarings. */
const TRIAL = { share: 1e-4, min: 1_000 };

/** Returns callbacks for a card's engine, and a function that tells which kernel the card is using. */
export function followKernel({ onReady, onLog }: EngineOptions) {
	let kernel = "";
	const callbacks: Pick<EngineOptions, "onReady" | "onLog"> = {
		onReady(report) {
			kernel = report.kernels[0]!;
			onReady?.(report);
		},
		onLog(line, kind) {
			if (kind === "other-format") kernel = Object.values(CARD_KERNELS).find((other) => other !== kernel)!;
			onLog?.(line, kind);
		},
	};
	return { callbacks, kernel: (): string => kernel };
}

export class BuiltInCard implements Device {
	readonly name: string;
	readonly isBuiltIn = true;
	readonly exponents: Device["exponents"];
	readonly absence: string | undefined;
	readonly card: ChosenCard;
	readonly engine: Engine;
	msPerIteration: number | undefined;
	/** How many requests for short work are running or queued. */
	interruptions = 0;
	readonly #kernel: () => string;
	readonly #emit: Emit;
	#yielding = new AbortController();
	/** The latest trial for each power of two, unless it has failed. */
	readonly #trials = new Map<number, Promise<void>>();

	constructor(card: ChosenCard, { engine, kernel }: { engine: Engine; kernel: () => string }, emit: Emit) {
		// Another card may have taken over the number of a missing one.
		this.name = card.absence && card.pciAddress ? `${cardName(card)} at ${card.pciAddress}` : cardName(card);
		this.exponents = { min: CARD_EXPONENTS.min, max: card.maxExponent };
		this.absence = card.absence && `it is missing: ${card.absence.cause}; ${card.absence.remedy}`;
		this.card = card;
		this.engine = engine;
		this.#kernel = kernel;
		this.#emit = emit;
	}

	secondsPerTest(exponent: number): number {
		return this.engine.estimateSeconds(exponent) / (this.msPerIteration === undefined ? TYPICAL_CARD_SPEEDUP : 1);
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
	tryOut(exponent: number): Promise<void> {
		const trial = this.#square(exponent).catch((error: unknown) => {
			this.#trials.delete(octaveOf(exponent));
			if (!(error instanceof EngineError)) throw error;

			const absence = this.msPerIteration === undefined ? this.card.absence : undefined;
			throw new GpuError(absence === undefined ? error.message : `${error.message}; ${absence.remedy}`);
		});
		this.#trials.set(octaveOf(exponent), trial);
		return trial;
	}

	/** Tries the card out once for exponents of about this size, since a small one does not saturate it. */
	measure(exponent: number): Promise<void> {
		return this.#trials.get(octaveOf(exponent)) ?? this.tryOut(exponent);
	}

	async #square(exponent: number): Promise<void> {
		const iterations = Math.max(TRIAL.min, Math.round(TRIAL.share * exponent));
		await this.interrupt({}, (engine) => engine.test(exponent, { kind: "PRP", iterations, isTrial: true }));

		this.msPerIteration = Number(((1_000 * this.engine.estimateSeconds(exponent)) / exponent).toPrecision(3));
		this.#emit("card-ready", {
			program: this.name,
			kernel: this.#kernel(),
			exponent,
			ms_per_iteration: this.msPerIteration,
		});
	}

	/** Adds the card's name to the reports of progress, and takes its speed from them. */
	#named({ onProgress, onOverall, ...options }: TestOptions): TestOptions {
		return {
			...options,
			onProgress: (progress) => {
				if (progress.msPerIteration > 0) this.msPerIteration = progress.msPerIteration;
				onProgress?.({ ...progress, card: this.name });
			},
			onOverall: (progress) => onOverall?.({ ...progress, program: this.name }),
		};
	}
}

function octaveOf(exponent: number): number {
	return Math.floor(Math.log2(exponent));
}
