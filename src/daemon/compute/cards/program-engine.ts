// The search engine of a node that runs tests on external GIMPS programs such as PRPLL (--program). It adds the user's
// programs to the pipeline, with a pool of compute processes that checks their results.
import { statSync } from "node:fs";
import { sum } from "../../../common/sum.ts";
import { createEngine } from "../../../engine/create-engine.ts";
import { type Engine, EngineError, type EngineOptions, type TestResult } from "../../../engine/engine.ts";
import { programExponents, programFolder } from "../../../engine/proof-space.ts";
import { DiskError, ProgramError } from "../../../pipeline/errors.ts";
import { createPipeline, type PipelineEngine, type PipelineSettings } from "../../../pipeline/pipeline.ts";
import type { PipelineOptions } from "../../../pipeline/test-steps.ts";
import { CommandError } from "../../../platform/shutdown.ts";
import { DAY_MS } from "../../../search/limits.ts";
import type { Emit } from "../../logging/events.ts";
import type { SearchEngine } from "../search-engine.ts";
import { ProgramWorker } from "./program-worker.ts";
import type { Program } from "./recognise.ts";
import { TestFolder } from "./test-folder.ts";
import { stepsOnPrograms } from "./test-steps.ts";

/** How long a test's folder with a finished proof is kept if the result cannot be stored. */
const KEEP_PROOF_MS = 7 * DAY_MS;

export type ProgramEngineOptions = PipelineSettings & Required<Pick<EngineOptions, "dataDir" | "nice" | "throttle">>;

interface Dependencies {
	readonly programs: readonly Program[];
	readonly timeoutMs: number | null;
	readonly emit: Emit;
}

export async function createProgramEngine(
	options: ProgramEngineOptions,
	{ programs, timeoutMs, emit }: Dependencies,
): Promise<Required<SearchEngine>> {
	const { dataDir } = options;
	// One extra process, because confirming a prime occupies a process for weeks.
	const checking = await createEngine({ ...options, workers: programs.length + 1, onStarved: undefined });
	const processorSeconds = (exponent: number): number =>
		options.workers > 0 ? engine.pipeline.processorSeconds(exponent) : checking.estimateSeconds(exponent);
	const processor = { ...checking, estimateSeconds: processorSeconds };
	const workers = programs.map(
		(program) => new ProgramWorker(program, { ...options, name: nameOf(program, programs), timeoutMs, processor }),
	);
	const engine: Required<PipelineEngine> = await createPipeline(options, { emit, programs: workers });
	const { dispatcher, isForCards, hasReadyCard } = engine.pipeline;

	let inSelfTest: ProgramWorker[] = [];
	const folderOf = (exponent: number): TestFolder => new TestFolder(exponent, programFolder(dataDir, exponent));
	const ableTo = (exponent: number): ProgramWorker[] =>
		workers.filter(({ program }) => exponent >= program.minExponent);
	const accept = (exponent: number): boolean =>
		ableTo(exponent).length > 0 && engine.resumableKinds(exponent).length === 0;

	function test(exponent: number, request: PipelineOptions = {}): Promise<TestResult> {
		if (request.isConfirmation === true) {
			if (isForCards(exponent)) return confirm(engine, exponent, request);
			return dispatcher.check(() => confirm(checking, exponent, request));
		}
		if (request.planProof === undefined || !accept(exponent)) return engine.test(exponent, request);

		return engine.test(exponent, request, (withSignal, reportWaiting) =>
			stepsOnPrograms(folderOf(exponent), withSignal, { programs: ableTo(exponent), reportWaiting, emit }),
		);
	}

	async function selfTest(signal: AbortSignal): Promise<void> {
		for (const worker of workers) {
			inSelfTest = worker.needsSelfTest ? [worker] : [];
			await prepare(worker, emit, signal).catch((error: unknown) => {
				if (!signal.aborted) throw error;
			});
			if (signal.aborted) return;
			worker.onSelfTested();
		}
		inSelfTest = [];
	}

	for (const exponent of await programExponents(dataDir)) await folderOf(exponent).untilUnused();
	return {
		...engine,
		test,
		// The search is not told a program's speed, because it predicts from this how long the check of a proof takes.
		estimateSeconds: (exponent) =>
			hasReadyCard(exponent) ? engine.estimateSeconds(exponent) : processorSeconds(exponent),
		pipeline: { ...engine.pipeline, processorSeconds },
		programs: { accept, selfTest },
		notes: () => [...inSelfTest.map(({ name }) => `${name} is running its self-test.`), ...engine.notes()],
		savedTests: async () => [
			...(await engine.savedTests()),
			...(await programExponents(dataDir)).map((exponent) => ({ exponent, done: folderOf(exponent).done })),
		],
		async forgetFinishedTests(exponent) {
			await engine.forgetFinishedTests(exponent);

			const folder = folderOf(exponent);
			if (folder.findProof() !== undefined) await folder.discard({ isShort: folder.isShort });
		},
		removeSupersededSaves: (isSuperseded) =>
			engine.removeSupersededSaves((exponent) => isSuperseded(exponent) && !hasRecentProof(folderOf(exponent))),
		squarings: () => engine.squarings() + checking.squarings() + sum(workers.map(({ squarings }) => squarings)),
		cpuSeconds: () => engine.cpuSeconds() + checking.cpuSeconds(),
		async close() {
			await Promise.all([engine.close(), checking.close()]);
		},
	};
}

async function prepare(worker: ProgramWorker, emit: Emit, signal: AbortSignal): Promise<void> {
	const { path, selfTest, minExponent } = worker.program;
	if (worker.needsSelfTest) {
		emit("program-self-test", { program: worker.name, exponent: selfTest });
		await worker.selfTest(signal).catch((error: unknown) => {
			if (!(error instanceof EngineError)) throw error;
			const problem =
				error instanceof ProgramError || error instanceof DiskError
					? "failed its self-test, so check its driver and arguments"
					: "produced a proof in its self-test that the node could not check";
			throw new CommandError(`${path} ${problem}: ${error.message}`);
		});
	}
	emit("program-ready", { program: worker.name, path, from: minExponent });
}

/**
 * Confirms a prime with a Lucas-Lehmer test. Our engine has no save of the program's PRP run, so it repeats that run
 * only if the two tests disagree.
 */
async function confirm(engine: Engine, exponent: number, request: PipelineOptions): Promise<TestResult> {
	if (!engine.resumableKinds(exponent).includes("PRP")) {
		const result = await engine.test(exponent, { ...request, kind: "LL", confirm: false });
		if (result.prime) return result;
	}
	return engine.test(exponent, request);
}

function nameOf(program: Program, all: readonly Program[]): string {
	const ofKind = all.filter(({ name }) => name === program.name);
	return ofKind.length === 1 ? program.name : `${program.name} ${ofKind.indexOf(program) + 1}`;
}

function hasRecentProof(folder: TestFolder): boolean {
	const file = folder.findProof();
	return file !== undefined && Date.now() - statSync(file).mtimeMs < KEEP_PROOF_MS;
}
