// Implements the steps of one test (`Steps` in dispatcher.ts) with the built-in engine, on a card or on the processor,
// and reports their progress. An external program may take the test instead, as long as the engine has no save of it.
import type { Engine, OverallProgress, ProofOptions, TestOptions, TestResult } from "../engine/engine.ts";
import { BuiltInCard, suitsCards } from "./built-in-card.ts";
import type { Dispatcher, Steps, Worker } from "./dispatcher.ts";

export interface PipelineOptions extends TestOptions {
	/** Replaces `proof` for a test that a card can run. It is called when the squarings begin, once the previous test has freed its disk space. */
	readonly planProof?: (minPower: number) => Promise<ProofOptions | undefined>;
	/** Set for the second run that confirms a prime, which goes before other tests. */
	readonly isConfirmation?: boolean;
}

export type Request = PipelineOptions & { readonly signal: AbortSignal };

/** The steps that differ for an external program. `onWaiting` reports that the test waits for a card again. */
export type ProgramSteps = (
	request: Request,
	onWaiting: () => void,
) => Promise<Omit<Steps<Worker>, "exponent" | "signal" | "factor" | "runOnProcessor">>;

interface Dependencies {
	readonly dispatcher: Dispatcher<Worker>;
	/** The processor's workers. */
	readonly own: Engine;
	readonly factorBeforeTest: Engine["factorBeforeTest"];
	readonly programSteps: ProgramSteps | undefined;
}

export async function stepsOfTest(
	exponent: number,
	fullRequest: Request,
	{ dispatcher, own, factorBeforeTest, programSteps }: Dependencies,
): Promise<Steps<Worker>> {
	const { planProof, isConfirmation = false, ...request } = fullRequest;
	const { signal, kind = "LL", factorFirst = true, triedElsewhere, onOverall, onProgress } = request;
	const isSaved = (): boolean => isConfirmation || own.resumableKinds(exponent).includes(kind);
	const saves = isSaved() ? await own.savedTests() : [];
	let done = Math.max(
		Number(isConfirmation),
		...saves.flatMap((save) => (save.exponent === exponent ? save.done : [])),
	);
	let resultOfCard: TestResult | undefined;

	function reportAhead(stage: Pick<OverallProgress, "stage" | "step" | "stageDone">): void {
		onOverall?.({
			...stage,
			exponent,
			done: steps.done,
			// A getter, because a waiting test sends no new reports while its remaining time shrinks.
			get secondsToGo() {
				return dispatcher.secondsToGo(steps);
			},
		});
	}

	function reportWaiting(): void {
		reportAhead({ stage: kind, step: "waiting" });
		request.onStep?.({ exponent, kind: "waiting", done: steps.done, secondsToGo: dispatcher.secondsToGo(steps) });
	}

	async function runOn(tester: Pick<BuiltInCard, "test">, until: AbortSignal): Promise<TestResult> {
		request.onStep?.({ exponent, kind: "tuning", done: 0, secondsToGo: 0 });
		const proof = await planProof?.(0);
		const track: Request["onProgress"] = (progress) => {
			if (progress.kind === kind) done = Math.max(done, progress.iteration / progress.iterations);
			onProgress?.(progress);
		};

		// Only the processor's workers do their own factoring.
		const options = { ...request, ...(proof && { proof }), factorFirst: factorFirst && tester === own };
		return tester.test(exponent, { ...options, signal: until, onProgress: track }).catch((error: unknown) => {
			if (!signal.aborted) reportWaiting();
			throw error;
		});
	}

	const program = await programSteps?.(fullRequest, reportWaiting);
	const hasProgramBegun = (): boolean => program !== undefined && program.state !== "new";
	const steps: Steps<Worker> = {
		exponent,
		signal,
		get state() {
			if (hasProgramBegun()) return program!.state;
			return isSaved() ? "saved" : "new";
		},
		get done() {
			return hasProgramBegun() ? program!.done : done;
		},
		suits: (card) =>
			card instanceof BuiltInCard
				? suitsCards(exponent) && !hasProgramBegun()
				: program?.suits(card) === true && !isSaved(),
		async factor(depth, until) {
			if (!factorFirst) return undefined;
			const options = { signal: until, onOverall: reportAhead };
			return factorBeforeTest(exponent, { ...depth, triedElsewhere }, options).finally(reportWaiting);
		},
		async runOn(card, until) {
			if (card instanceof BuiltInCard) resultOfCard = await runOn(card, until);
			else await program!.runOn(card, until);
		},
		tryOut: (card) => (card instanceof BuiltInCard ? card.tryOut(exponent) : program!.tryOut(card)),
		// The engine has verified its own proof.
		verify: async () => resultOfCard ?? program!.verify(),
		runOnProcessor: (until) => runOn(own, until),
	};

	reportWaiting();
	return steps;
}
