// The steps of one test with real programs and files, for the dispatcher, and their progress reports.
import { type Engine, type OverallProgress, type TestProgress } from "../../engine/engine.ts";
import { explainFileError, isSystemError } from "../../platform/file-error.ts";
import type { Emit } from "../../reports/events.ts";
import type { SearchOptions } from "../search-engine.ts";
import { ProgramError, type Steps } from "./dispatcher.ts";
import { hasCompleteProof, type ProgramWorker } from "./program-worker.ts";
import type { TestFolder } from "./test-folder.ts";

type Request = SearchOptions & Required<Pick<SearchOptions, "planProof">> & { readonly signal: AbortSignal };

interface Dependencies {
	/** Those that can test this exponent; at least one. */
	readonly programs: readonly ProgramWorker[];
	readonly own: Pick<Engine, "test">;
	readonly factoring: Pick<Engine, "factorBeforeTest">;
	readonly emit: Emit;
}

/** What a progress report says only about our own engine. */
const UNKNOWN = { roundOff: 0, transformLength: 0, errors: 0, resumedAt: 0 };

export async function stepsOfTest(
	folder: TestFolder,
	{ planProof, ...request }: Request,
	{ programs, own, factoring, emit }: Dependencies,
): Promise<Steps<ProgramWorker>> {
	const { exponent } = folder;
	const { signal, triedElsewhere, onOverall, onProgress } = request;
	const saved = folder.read();
	const resuming = programs.filter(({ program }) => program.saveFormat === saved?.saveFormat);
	const isBegun = resuming.length > 0;
	const suitable = isBegun ? resuming : programs;
	const doneBefore = isBegun ? saved!.done : 0;
	let lastRun = { worker: suitable[0]!, ending: "it is from an earlier run" };

	function reportAhead(stage: Pick<OverallProgress, "stage" | "step" | "stageDone">): void {
		const secondsOn = (worker: ProgramWorker): number => {
			const { current } = worker;
			const untilFree = current === undefined ? 0 : (1 - current.done) * worker.secondsPerTest(current.exponent);
			return untilFree + (1 - doneBefore) * worker.secondsPerTest(exponent);
		};
		onOverall?.({
			...stage,
			exponent,
			done: doneBefore,
			// A waiting test makes no reports, but its end comes nearer.
			get secondsToGo() {
				return Math.min(...suitable.map(secondsOn));
			},
		});
	}
	const reportWaiting = (): void => reportAhead({ stage: "PRP", step: "waiting" });

	function reportIteration(worker: ProgramWorker, iteration: number): void {
		const seconds = worker.secondsPerTest(exponent);
		const msPerIteration = (1_000 * seconds) / exponent;
		const done = iteration / exponent;
		onProgress?.({ exponent, kind: "PRP", iteration, iterations: exponent, msPerIteration, ...UNKNOWN });
		onOverall?.({ exponent, stage: "PRP", done, secondsToGo: (1 - done) * seconds, program: worker.name });
	}

	function reportCheck(progress: Pick<TestProgress, "iteration" | "iterations" | "msPerIteration">): void {
		const { iteration, iterations, msPerIteration } = progress;
		const secondsToGo = ((iterations - iteration) * msPerIteration) / 1_000;
		onOverall?.({ exponent, stage: "PRP", step: "proof", done: 1, stageDone: iteration / iterations, secondsToGo });
	}

	/** The proof is planned this late because the residues of the program's last test are gone by now. */
	async function begin({ name, program: { minPower, saveFormat } }: ProgramWorker): Promise<void> {
		await folder.remove();
		const { power = 0 } = (await planProof(minPower)) ?? {};
		if (power < minPower) {
			throw new ProgramError(`${name} has no room for a proof of M${exponent}: free some disk, or raise --proof-disk`);
		}
		folder.write({ saveFormat, power, done: 0, seconds: 0 });
	}

	async function runOn(worker: ProgramWorker): Promise<void> {
		try {
			if (!isBegun || folder.read() === undefined) await begin(worker);
			emit("program-started", { program: worker.name, exponent, folder: folder.path });
			reportIteration(worker, Math.round(doneBefore * exponent));
			lastRun = { worker, ending: await worker.run(folder, signal, (count) => reportIteration(worker, count)) };
		} catch (error) {
			if (!signal.aborted) reportWaiting();
			if (!isSystemError(error)) throw error;
			throw new ProgramError(`${worker.name} cannot test M${exponent}: ${explainFileError(error)}`);
		}
	}

	reportWaiting();
	const unproved = isBegun ? "begun" : "new";
	return {
		exponent,
		signal,
		state: (await hasCompleteProof(folder)) ? "proved" : unproved,
		suits: (worker) => suitable.includes(worker),
		factor: (depth, until) =>
			factoring
				.factorBeforeTest(exponent, { ...depth, triedElsewhere }, { signal: until, onOverall: reportAhead })
				.finally(reportWaiting),
		runOn,
		async verify() {
			const { worker, ending } = lastRun;
			reportCheck({ iteration: 0, iterations: 1, msPerIteration: 0 });
			const result = await worker.verify(folder, ending, { signal, onProgress: reportCheck });
			emit("program-verified", { program: worker.name, exponent, res64: result.res64 });
			return result;
		},
		async runOnProcessor() {
			const proof = await planProof(0);
			return own.test(exponent, { ...request, ...(proof && { proof }) });
		},
	};
}
