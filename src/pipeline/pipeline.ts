// An Engine that keeps cards busy, for a node with --gpu or --program and for `gimps-node work --gpu`. Each stage runs
// where it is fastest. Tests go through the dispatcher. Stage 1 of P-1, certificates and checks of proofs interrupt a
// built-in card's test. Trial factoring and stage 2 have processes of their own, so that they wait for no test.
import { sum } from "../common/sum.ts";
import { exactChoice, matchingCards, unreliableCard } from "../engine/card-choice.ts";
import { createEngine } from "../engine/create-engine.ts";
import type { Card, Engine, EngineOptions, GpuChoice, TestResult, WorkOptions } from "../engine/engine.ts";
import { EngineError, type FactorOptions, type FactorResult, type FactorSearch, GpuError } from "../engine/engine.ts";
import { CARD_EXPONENTS } from "../engine/limits.ts";
import { listCards } from "../engine/measure.ts";
import { readHeader } from "../engine/proof-header.ts";
import { NORMAL_PRIORITY } from "../platform/priority.ts";
import { BuiltInCard, suitsCards } from "./built-in-card.ts";
import { DEEP_FACTORING_TESTS, Dispatcher, type Emit, type Worker } from "./dispatcher.ts";
import { type PipelineOptions, type ProgramSteps, stepsOfTest } from "./test-steps.ts";

export interface PipelineEngine extends Engine {
	test(exponent: number, options?: PipelineOptions, programSteps?: ProgramSteps): Promise<TestResult>;
	factor(exponent: number, search: FactorSearch, options?: PipelineFactorOptions): Promise<FactorResult>;
	/** Only an engine with cards has this, and accepts what PipelineOptions adds. */
	readonly pipeline?: Pipeline;
}

interface PipelineFactorOptions extends FactorOptions {
	/** Set if a test of the exponent follows, for which an idle card would wait. */
	readonly isBeforeTest?: boolean;
}

export interface Pipeline {
	readonly dispatcher: Dispatcher<Worker>;
	/** The number of built-in cards and external programs. */
	readonly cardCount: number;
	/** Whether a built-in card can test this exponent. */
	readonly isForCards: (exponent: number) => boolean;
	/** The duration of a test on the processor. estimateSeconds() gives that on the fastest built-in card. */
	readonly processorSeconds: (exponent: number) => number;
	/** Checks a proof on a card if possible. Only `processor` may find fault with it. */
	readonly checkProof: (file: string, options: WorkOptions, processor: Engine) => ReturnType<Engine["verifyProof"]>;
}

export interface PipelineSettings extends EngineOptions {
	readonly cards: readonly Card[];
	/** Whether `nice` also applies to the cards' processes. Default: they have normal priority. */
	readonly isNiceForCards?: boolean;
	/** The number of processes that factor. Default: one for each card. */
	readonly factorers?: number;
}

/** The cards that the values of --gpu stand for; true stands for all usable ones. Rejects with GpuError. */
export async function findCards(choices: readonly GpuChoice[]): Promise<Card[]> {
	const all = choices.length === 0 ? [] : await listCards();
	const chosen = choices.flatMap((choice) => matchingCards(all, choice));
	return all.filter((card) => chosen.includes(card));
}

export async function createPipeline(
	{ cards: chosen, isNiceForCards = false, factorers, onStarved, ...options }: PipelineSettings,
	emit: Emit,
	programs: readonly Worker[] = [],
): Promise<Required<PipelineEngine>> {
	const { workers } = options;
	const cardCount = chosen.length + programs.length;
	const memoryShares = workers + cardCount;
	// Even with no workers, one process runs the tests that no card supports. Only this pool reports starvation.
	const own = await createEngine({ ...options, workers: Math.max(1, workers), memoryShares, onStarved });
	const factoring = await createEngine({ ...options, workers: factorers ?? cardCount, memoryShares });
	const cards: BuiltInCard[] = [];
	for (const card of chosen) {
		const device = { gpu: exactChoice(card), ...(!isNiceForCards && { nice: NORMAL_PRIORITY }) };
		cards.push(new BuiltInCard(card, await createEngine({ ...options, ...device, workers: 1 }), emit));
	}

	const engines = [own, factoring, ...cards.map(({ engine }) => engine)];
	const dispatcher = new Dispatcher<Worker>({
		cards: [...cards, ...programs],
		workers,
		emit,
		now: () => performance.now(),
		after: (ms, callback) => {
			setTimeout(callback, ms).unref();
		},
	});
	const closing = new AbortController();
	/** The pending result of the latest request for a test, by exponent. */
	const running = new Map<number, Promise<TestResult>>();
	let hasLoggedRange = false;

	const isForCards = (exponent: number): boolean => cards.length > 0 && suitsCards(exponent);
	const processorSeconds = (exponent: number): number => own.estimateSeconds(exponent);
	const cardSeconds = (exponent: number): number => Math.min(...cards.map((card) => card.secondsPerTest(exponent)));
	const workingCards = (exponent: number): BuiltInCard[] =>
		cards.filter((card) => suitsCards(exponent) && dispatcher.isWorking(card));

	/** Returns a handler that pauses the card if it is at fault. */
	const pausing =
		(card: BuiltInCard) =>
		(error: unknown): undefined => {
			if (!(error instanceof GpuError)) throw error;
			if (!closing.signal.aborted) dispatcher.onCardFailure(card, error);
		};

	async function measureCards(exponent: number): Promise<void> {
		await Promise.all(workingCards(exponent).map((card) => card.measure(exponent, pausing(card))));
	}

	/** Runs short work on the least occupied card. Resolves with undefined if there is none, or if it fails. */
	async function onCard<Result>(exponent: number, run: (card: BuiltInCard) => Promise<Result>) {
		const [card] = workingCards(exponent).toSorted((a, b) => a.interruptions - b.interruptions);
		return card && run(card).catch(pausing(card));
	}

	function stageOneOf(exponent: number, jobOptions: WorkOptions) {
		return (b1: number) =>
			onCard(exponent, (card) =>
				card.interrupt(jobOptions, (engine, named) => engine.runStageOne(exponent, b1, named)),
			);
	}

	const factorBeforeTest: Engine["factorBeforeTest"] = (exponent, request, { signal, onOverall } = {}) => {
		if (!isForCards(exponent)) return factoring.factorBeforeTest(exponent, request, { signal, onOverall });

		const onProgress: WorkOptions["onProgress"] = ({ iteration, iterations, card }) =>
			onOverall?.({
				exponent,
				stage: "P-1",
				stageDone: iteration / iterations,
				program: card!,
				done: 0,
				secondsToGo: 0,
			});
		const onStageOne = stageOneOf(exponent, { signal, onProgress });
		return factoring.factorBeforeTest(exponent, { ...request, hasCard: true }, { signal, onOverall, onStageOne });
	};

	function testOffCard(exponent: number, request: PipelineOptions): Promise<TestResult> {
		if (cards.length > 0 && !hasLoggedRange) {
			const range = `${CARD_EXPONENTS.min} to ${CARD_EXPONENTS.max}`;
			options.onLog?.(`graphics cards take exponents from ${range}: M${exponent} runs on the processor`, "off-card");
			hasLoggedRange = true;
		}

		return own.test(exponent, request);
	}

	const test: PipelineEngine["test"] = (exponent, request = {}, programSteps) => {
		if (programSteps === undefined && !isForCards(exponent)) {
			return dispatcher.onProcessor(() => testOffCard(exponent, request));
		}

		const signal = AbortSignal.any([closing.signal, request.signal ?? closing.signal]);
		const parts = { dispatcher, own, factorBeforeTest, programSteps };

		// Wait for any earlier, cancelled run of this exponent, because it may still be saving.
		const result: Promise<TestResult> = Promise.allSettled([running.get(exponent) ?? Promise.resolve()])
			.then(() => measureCards(exponent))
			.then(() => stepsOfTest(exponent, { ...request, signal }, parts))
			.then((steps) => dispatcher.test(steps))
			.finally(() => running.get(exponent) === result && running.delete(exponent));
		running.set(exponent, result);
		return result;
	};

	const checkProof: Pipeline["checkProof"] = async (file, jobOptions, processor) => {
		const { exponent } = await readHeader(file);
		let suspect: BuiltInCard | undefined;
		const first = await onCard(exponent, async (card) => {
			const checked = card.interrupt(jobOptions, (engine, named) => engine.verifyProof(file, named));
			const verdict = await checked.catch((error: unknown) => {
				if (!(error instanceof EngineError) || error instanceof GpuError) throw error;
			});
			suspect = card;
			return verdict;
		});
		if (first?.refusal === null) return first;

		const verdict = await processor.verifyProof(file, jobOptions);
		if (suspect !== undefined && verdict.refusal === null) {
			const reason = `M${exponent}: a valid proof has failed on the card: ${unreliableCard(suspect.device)}`;
			dispatcher.onCardFailure(suspect, new GpuError(reason));
		}
		return verdict;
	};

	return {
		...own,
		parallel: workers + cardCount,
		pipeline: { dispatcher, cardCount, isForCards, processorSeconds, checkProof },
		test,
		async factor(exponent, search, { isBeforeTest = false, ...jobOptions } = {}) {
			if (!isForCards(exponent)) return factoring.factor(exponent, search, jobOptions);

			await measureCards(exponent);
			const isAwaited = isBeforeTest && running.size < cards.length;
			const testSeconds = (isAwaited ? 1 : DEEP_FACTORING_TESTS) * cardSeconds(exponent);
			const depth = { testSeconds, isTrialOnly: false, hasCard: true };
			return factoring.factor(exponent, search, { ...jobOptions, depth, onStageOne: stageOneOf(exponent, jobOptions) });
		},
		certify: async (request, jobOptions = {}) =>
			(await onCard(request.exponent, (card) =>
				card.interrupt(jobOptions, (engine, named) => engine.certify(request, named)),
			)) ?? factoring.certify(request, jobOptions),
		removeSupersededSaves: (isSuperseded) =>
			own.removeSupersededSaves((exponent) => isSuperseded(exponent) && !running.has(exponent)),
		estimateSeconds: (exponent) => (isForCards(exponent) ? cardSeconds(exponent) : processorSeconds(exponent)),
		squarings: () => sum(engines.map((engine) => engine.squarings())),
		cpuSeconds: () => sum(engines.map((engine) => engine.cpuSeconds())),
		hangs: () => engines.flatMap((engine) => engine.hangs?.() ?? []),
		async close() {
			closing.abort();
			await Promise.all([Promise.allSettled(running.values()), ...engines.map((engine) => engine.close())]);
		},
	};
}
