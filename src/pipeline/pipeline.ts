// An Engine that keeps devices busy, for a node with --gpu or --program and for `gimps-node work --gpu`. Each stage runs
// where it is fastest. Tests go through the dispatcher. Stage 1 of P-1, certificates and checks of proofs interrupt a
// built-in card's test. Trial factoring and stage 2 have processes of their own, so that they wait for no test.
import { sum } from "../common/sum.ts";
import { exactChoice, unreliableCard } from "../engine/card-choice.ts";
import { createEngine } from "../engine/create-engine.ts";
import type { Engine, EngineOptions, TestResult, WorkOptions } from "../engine/engine.ts";
import { EngineError, type FactorOptions, type FactorResult, type FactorSearch, GpuError } from "../engine/engine.ts";
import { readHeader } from "../engine/proof-header.ts";
import { NORMAL_PRIORITY } from "../platform/priority.ts";
import { BuiltInCard, followKernel } from "./built-in-card.ts";
import { type Device, isInRange, type TrackedDevice } from "./device.ts";
import { type DeviceReport, reportDevices } from "./device-reports.ts";
import { Dispatcher } from "./dispatcher.ts";
import { type Capacity, factoringDepth, secondsForAll, secondsToGo, type Work } from "./estimates.ts";
import type { Emit } from "./events.ts";
import type { ChosenCard } from "./known-cards.ts";
import { type PipelineOptions, type ProgramSteps, stepsOfTest } from "./test-steps.ts";

export interface PipelineEngine extends Engine {
	test(exponent: number, options?: PipelineOptions, programSteps?: ProgramSteps): Promise<TestResult>;
	factor(exponent: number, search: FactorSearch, options?: PipelineFactorOptions): Promise<FactorResult>;
	/** Only an engine with devices has this, and accepts what PipelineOptions adds. */
	readonly pipeline?: Pipeline;
}

interface PipelineFactorOptions extends FactorOptions {
	/** Set if a test of the exponent follows, for which an idle card would wait. */
	readonly isBeforeTest?: boolean;
}

export interface Pipeline {
	readonly dispatcher: Dispatcher;
	readonly devices: () => DeviceReport[];
	/** Whether a built-in card can test this exponent, and whether a ready one can. */
	readonly isForCards: (exponent: number) => boolean;
	readonly hasReadyCard: (exponent: number) => boolean;
	/** Whether a card that can test this exponent would be left without any of the `others`. */
	readonly needsTest: (exponent: number, others: readonly number[]) => boolean;
	/** The duration of a test on the processor. estimateSeconds() gives that on the fastest ready card. */
	readonly processorSeconds: (exponent: number) => number;
	readonly secondsForAll: (work: readonly Work[]) => number;
	/** Checks a proof on a card if possible. Only `processor` may find fault with it. */
	readonly checkProof: (file: string, options: WorkOptions, processor: Engine) => ReturnType<Engine["verifyProof"]>;
}

export interface PipelineSettings extends EngineOptions {
	readonly cards: readonly ChosenCard[];
	/** Whether `nice` also applies to the cards' processes. Default: they have normal priority. */
	readonly isNiceForCards?: boolean;
	/** The number of processes that factor. Default: one for each device. */
	readonly factorers?: number;
}

interface Dependencies {
	readonly emit: Emit;
	readonly programs?: readonly Device[];
	readonly startEngine?: typeof createEngine;
}

export async function createPipeline(
	{ cards: chosen, isNiceForCards = false, factorers, onStarved, ...options }: PipelineSettings,
	{ emit, programs = [], startEngine = createEngine }: Dependencies,
): Promise<Required<PipelineEngine>> {
	const { workers } = options;
	const deviceCount = chosen.length + programs.length;
	const memoryShares = workers + deviceCount;
	// Even with no workers, one process runs the tests that no card supports. Only this pool reports starvation.
	const own = await startEngine({ ...options, workers: Math.max(1, workers), memoryShares, onStarved });
	const factoring = await startEngine({ ...options, workers: factorers ?? deviceCount, memoryShares });
	const cards: BuiltInCard[] = [];
	for (const card of chosen) {
		const device = { gpu: exactChoice(card), ...(!isNiceForCards && { nice: NORMAL_PRIORITY }) };
		const { callbacks, kernel } = followKernel(options);
		const engine = await startEngine({ ...options, ...device, ...callbacks, workers: 1 });
		cards.push(new BuiltInCard(card, { engine, kernel }, emit));
	}

	const engines = [own, factoring, ...cards.map(({ engine }) => engine)];
	const dispatcher = new Dispatcher({
		devices: [...cards, ...programs],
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
	/** The exponents that are being factored before their test on a device. */
	const inFactoring = new Set<number>();
	/** Tests enter the dispatcher in the order of their requests, although reading a save takes time. */
	let entering: Promise<unknown> = Promise.resolve();
	let hasLoggedRange = false;

	const cardsFor = (exponent: number): TrackedDevice<BuiltInCard>[] =>
		dispatcher.devices.filter(isCard).filter(({ device }) => isInRange(device, exponent));
	const readyCards = (exponent: number) => cardsFor(exponent).filter(({ state }) => state === "ready");
	const isForCards = (exponent: number): boolean => cardsFor(exponent).length > 0;
	const processorSeconds = (exponent: number): number => own.estimateSeconds(exponent);
	const capacity = (): Capacity => ({
		devices: dispatcher.devices,
		tests: dispatcher.tests,
		workers,
		processorSeconds,
	});

	/** Runs short work on the least occupied of these cards. Resolves with undefined if there is none, or if it fails. */
	async function onOneOf<Result>(ready: TrackedDevice<BuiltInCard>[], run: (card: BuiltInCard) => Promise<Result>) {
		const [card] = ready.toSorted((a, b) => a.device.interruptions - b.device.interruptions);
		try {
			return card && (await run(card.device));
		} catch (error) {
			if (!(error instanceof GpuError)) throw error;
			if (!closing.signal.aborted) card!.onFailure(error.message);
			return undefined;
		}
	}

	async function onCard<Result>(
		exponent: number,
		{ signal }: WorkOptions,
		run: (card: BuiltInCard) => Promise<Result>,
	) {
		await dispatcher.start(cardsFor(exponent), exponent, signal);
		return onOneOf(readyCards(exponent), run);
	}

	function stageOneOf(exponent: number, jobOptions: WorkOptions) {
		return (b1: number) =>
			onCard(exponent, jobOptions, (card) =>
				card.interrupt(jobOptions, (engine, named) => engine.runStageOne(exponent, b1, named)),
			);
	}

	function factorAhead<Result>(exponent: number, search: Promise<Result>): Promise<Result> {
		inFactoring.add(exponent);
		return search.finally(() => inFactoring.delete(exponent));
	}

	const factorBeforeTest: Engine["factorBeforeTest"] = (exponent, request, { signal, onOverall } = {}) => {
		const onProgress: WorkOptions["onProgress"] = ({ iteration, iterations, card }) =>
			onOverall?.({
				exponent,
				stage: "P-1",
				stageDone: iteration / iterations,
				program: card!,
				done: 0,
				secondsToGo: 0,
			});
		const hasCard = isForCards(exponent);
		const jobOptions = {
			signal,
			onOverall,
			...(hasCard && { onStageOne: stageOneOf(exponent, { signal, onProgress }) }),
		};
		return factorAhead(exponent, factoring.factorBeforeTest(exponent, { ...request, hasCard }, jobOptions));
	};

	const factor: PipelineEngine["factor"] = async (exponent, search, { isBeforeTest = false, ...jobOptions } = {}) => {
		if (!isForCards(exponent)) return factoring.factor(exponent, search, jobOptions);

		// Trial factoring on its own never uses a card, and so does not try one.
		if (isBeforeTest || search.method !== "TF") await onCard(exponent, jobOptions, (card) => card.measure(exponent));

		const isAwaited = isBeforeTest && running.size < cards.length;
		const depth = { ...factoringDepth(exponent, cardsFor(exponent), isAwaited), hasCard: true };
		const onStageOne = stageOneOf(exponent, jobOptions);
		const result = factoring.factor(exponent, search, { ...jobOptions, depth, onStageOne });
		return isBeforeTest ? factorAhead(exponent, result) : result;
	};

	function testOffCard(exponent: number, request: PipelineOptions): Promise<TestResult> {
		if (cards.length > 0 && !hasLoggedRange) {
			const range = `${cards[0]!.exponents.min} to ${Math.max(...cards.map(({ exponents }) => exponents.max))}`;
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
		const estimate = (): number => {
			const tracked = dispatcher.tests.find(({ steps }) => steps.exponent === exponent);
			const seconds = tracked === undefined ? Infinity : secondsToGo(tracked, capacity());
			return Number.isFinite(seconds) ? seconds : 0;
		};
		const parts = { own, factorBeforeTest, programSteps, secondsToGo: estimate };

		// Wait for any earlier, cancelled run of this exponent, because it may still be saving.
		const result: Promise<TestResult> = Promise.allSettled([running.get(exponent) ?? Promise.resolve()])
			.then(() => onOneOf(readyCards(exponent), (card) => card.measure(exponent)))
			.then(() => {
				const steps = entering.then(() => stepsOfTest(exponent, { ...request, signal }, parts));
				entering = steps.catch(() => {});
				return steps;
			})
			.then((steps) => dispatcher.test(steps))
			.finally(() => running.get(exponent) === result && running.delete(exponent));
		running.set(exponent, result);
		return result;
	};

	const checkProof: Pipeline["checkProof"] = async (file, jobOptions, processor) => {
		const { exponent } = await readHeader(file);
		let suspect: BuiltInCard | undefined;
		const first = await onCard(exponent, jobOptions, async (card) => {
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
			const reason = `M${exponent}: a valid proof has failed on the card: ${unreliableCard(suspect.card)}`;
			cardsFor(exponent)
				.find(({ device }) => device === suspect)!
				.onFailure(reason);
		}
		return verdict;
	};

	/** A card needs a test in its range for itself, and one for each card with a smaller range. */
	const needsTest: Pipeline["needsTest"] = (exponent, others) =>
		cardsFor(exponent).some(({ device }) => {
			const rivals = cards.filter(({ exponents }) => exponents.max <= device.exponents.max);
			return others.filter((other) => isInRange(device, other)).length < rivals.length;
		});

	function estimateSeconds(exponent: number): number {
		const onCards = readyCards(exponent).map(({ device }) => device.secondsPerTest(exponent));
		return onCards.length > 0 ? Math.min(...onCards) : processorSeconds(exponent);
	}

	return {
		...own,
		parallel: workers + deviceCount,
		pipeline: {
			dispatcher,
			devices: () => reportDevices(dispatcher, inFactoring),
			isForCards,
			hasReadyCard: (exponent) => readyCards(exponent).length > 0,
			needsTest,
			processorSeconds,
			secondsForAll: (work) => secondsForAll(work, capacity()),
			checkProof,
		},
		test,
		factor,
		certify: async (request, jobOptions = {}) =>
			(await onCard(request.exponent, jobOptions, (card) =>
				card.interrupt(jobOptions, (engine, named) => engine.certify(request, named)),
			)) ?? factoring.certify(request, jobOptions),
		removeSupersededSaves: (isSuperseded) =>
			own.removeSupersededSaves((exponent) => isSuperseded(exponent) && !running.has(exponent)),
		estimateSeconds,
		squarings: () => sum(engines.map((engine) => engine.squarings())),
		cpuSeconds: () => sum(engines.map((engine) => engine.cpuSeconds())),
		hangs: () => engines.flatMap((engine) => engine.hangs?.() ?? []),
		async close() {
			closing.abort();
			const ended = [dispatcher.close(), Promise.allSettled(running.values())];
			await Promise.all([...ended, ...engines.map((engine) => engine.close())]);
		},
	};
}

function isCard(tracked: TrackedDevice): tracked is TrackedDevice<BuiltInCard> {
	return tracked.device instanceof BuiltInCard;
}
