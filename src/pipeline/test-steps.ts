// Implements the steps of one test (`Steps` in tracked-test.ts) with the built-in engine, on a card or on the processor,
// and reports their progress. An external program may take the test instead, as long as the engine has no save of it.
import type { Engine, OverallProgress, ProofOptions, TestOptions, TestResult } from "../engine/engine.ts";
import { BuiltInCard } from "./built-in-card.ts";
import { DiskError } from "./errors.ts";
import type { Steps } from "./tracked-test.ts";

export interface PipelineOptions extends TestOptions {
	/**
	 * Replaces `proof` for a test that a device can run. It is called when the squarings begin, once the previous test
	 * has freed its disk space. It calls `onWait` if it must wait for more.
	 */
	readonly planProof?: (minPower: number, onWait?: () => void) => Promise<ProofOptions | undefined>;
	/** Set for the second run that confirms a prime, which goes before other tests. */
	readonly isConfirmation?: boolean;
}

export type Request = PipelineOptions & { readonly signal: AbortSignal };

/** The steps that differ for an external program. `onWaiting` reports that the test waits for a device again. */
export type ProgramSteps = (
	request: Request,
	onWaiting: () => void,
) => Promise<Pick<Steps, "saves" | "done" | "suits" | "runOn" | "verify">>;

interface Dependencies {
	/** The processor's workers. */
	readonly own: Engine;
	readonly factorBeforeTest: Engine["factorBeforeTest"];
	readonly programSteps: ProgramSteps | undefined;
	/** Estimates when the test will end; 0 if that is unknown. */
	readonly secondsToGo: () => number;
}

export async function stepsOfTest(
	exponent: number,
	{ planProof, isConfirmation = false, ...request }: Request,
	{ own, factorBeforeTest, programSteps, secondsToGo }: Dependencies,
): Promise<Steps> {
	const { signal, kind = "LL", factorFirst = true, triedElsewhere, onOverall, onProgress } = request;
	const isSaved = (): boolean => isConfirmation || own.resumableKinds(exponent).includes(kind);
	let done = await savedShare();
	let resultOfCard: TestResult | undefined;

	/** A confirmation counts from 0, because the listed save is that of the first run. */
	async function savedShare(): Promise<number> {
		const saves = isSaved() && !isConfirmation ? await own.savedTests() : [];
		return Math.max(0, ...saves.flatMap((save) => (save.exponent === exponent ? save.done : [])));
	}

	function reportAhead(stage: Pick<OverallProgress, "stage" | "step" | "stageDone">): void {
		onOverall?.({
			...stage,
			exponent,
			done: steps.done,
			// A getter, because a waiting test sends no new reports while its remaining time changes.
			get secondsToGo() {
				return secondsToGo();
			},
		});
	}

	function reportWaiting(): void {
		reportAhead({ stage: kind, step: "waiting" });
		request.onStep?.({
			exponent,
			kind: "waiting",
			done: steps.done,
			get secondsToGo() {
				return secondsToGo();
			},
		});
	}

	/** Rejects with DiskError rather than wait for disk space, so that the test gives up its place. */
	function planAtOnce(minPower: number): Promise<ProofOptions | undefined> {
		return new Promise((resolve, reject) => {
			const onWait = (): void => reject(new DiskError("the disk has no room for its proof", plan));
			const plan = Promise.resolve().then(() => planProof?.(minPower, onWait));
			plan.then(resolve, reject);
		});
	}

	async function runOn(tester: Pick<BuiltInCard, "test">, until: AbortSignal): Promise<TestResult> {
		const track: Request["onProgress"] = (progress) => {
			if (progress.kind === kind || progress.isConfirmation) done = progress.iteration / progress.iterations;
			onProgress?.(progress);
		};

		try {
			reportAhead({ stage: kind, step: "tuning", stageDone: 0 });
			request.onStep?.({ exponent, kind: "tuning", done: 0, secondsToGo: 0 });
			const proof = await planAtOnce(0);

			// Only the processor's workers do their own factoring.
			const options = { ...request, ...(proof && { proof }), factorFirst: factorFirst && tester === own };
			return await tester.test(exponent, { ...options, signal: until, onProgress: track });
		} catch (error) {
			if (signal.aborted) throw error;

			// The test continues from its save, which is behind the last report after a failure, or else the final one.
			done = await savedShare();
			reportWaiting();
			throw error;
		}
	}

	const program = await programSteps?.({ ...request, planProof: planAtOnce }, reportWaiting);
	const hasProgramBegun = (): boolean => program !== undefined && program.saves !== "none";
	const steps: Steps = {
		exponent,
		signal,
		isConfirmation,
		get saves() {
			if (hasProgramBegun()) return program!.saves;
			return isSaved() ? "engine" : "none";
		},
		get done() {
			return hasProgramBegun() ? program!.done : done;
		},
		suits: (device) => (device.isBuiltIn ? !hasProgramBegun() : program?.suits(device) === true && !isSaved()),
		async factor(depth, until) {
			if (!factorFirst) return undefined;
			const options = { signal: until, onOverall: reportAhead };
			return factorBeforeTest(exponent, { ...depth, triedElsewhere }, options).finally(reportWaiting);
		},
		async runOn(device, until) {
			if (device instanceof BuiltInCard) resultOfCard = await runOn(device, until);
			else await program!.runOn(device, until);
		},
		// The engine has verified its own proof.
		verify: async () => resultOfCard ?? program!.verify(),
		runOnProcessor: (until) => runOn(own, until),
	};

	reportWaiting();
	return steps;
}
