// The search engine of a node that runs tests on external GIMPS programs such as PRPLL (--program). It consists of the
// user's programs and three pools of compute processes, one each for the node's own tests, for factoring, and for
// checking the programs' results. The pools are separate so that no kind of work waits for another.
import { statSync } from "node:fs";
import { sum } from "../../../common/sum.ts";
import { createEngine } from "../../../engine/create-engine.ts";
import { type Engine, EngineError, type EngineOptions, type TestResult } from "../../../engine/engine.ts";
import { programExponents, programFolder } from "../../../engine/proof-space.ts";
import { CommandError } from "../../../platform/shutdown.ts";
import { DAY_MS } from "../../../search/limits.ts";
import type { Emit } from "../../logging/events.ts";
import type { SearchEngine, SearchOptions } from "../search-engine.ts";
import { Dispatcher } from "./dispatcher.ts";
import { ProgramError } from "./program-error.ts";
import { ProgramWorker } from "./program-worker.ts";
import type { Program } from "./recognise.ts";
import { TestFolder } from "./test-folder.ts";
import { stepsOfTest } from "./test-steps.ts";

/** How long a test's folder with a finished proof is kept if the result cannot be stored. */
const KEEP_PROOF_MS = 7 * DAY_MS;

export type ProgramEngineOptions = EngineOptions & Required<Pick<EngineOptions, "dataDir" | "nice" | "throttle">>;

interface Dependencies {
	readonly programs: readonly Program[];
	readonly timeoutMs: number | null;
	readonly emit: Emit;
	/** Aborts the self-tests, which makes createProgramEngine() reject. */
	readonly signal: AbortSignal;
}

/** Creates the search engine for a node with --program. Rejects with CommandError if a program fails its self-test. */
export async function createProgramEngine(
	options: ProgramEngineOptions,
	dependencies: Dependencies,
): Promise<SearchEngine> {
	const { programs, timeoutMs, emit } = dependencies;
	const { dataDir } = options;
	const { own, factoring, checking } = await createPools(options, programs.length);
	const pools = [own, factoring, checking];
	// Base time estimates on the CPU's speed, not on the external programs'. The search uses the estimates to predict the
	// cost of checking a result, and to decide how long to wait for other nodes.
	const measured = options.workers > 0 ? own : checking;
	const estimateSeconds = (exponent: number): number => measured.estimateSeconds(exponent);
	const processor = { ...checking, estimateSeconds };
	const workers = programs.map(
		(program) => new ProgramWorker(program, { ...options, name: nameOf(program, programs), timeoutMs, processor }),
	);
	const dispatcher = new Dispatcher({
		programs: workers,
		workers: options.workers,
		emit,
		now: () => performance.now(),
		after: (ms, callback) => {
			setTimeout(callback, ms).unref();
		},
	});
	const closing = new AbortController();
	/** The pending result of the latest test sent to the dispatcher, by exponent. */
	const running = new Map<number, Promise<TestResult>>();
	const folderOf = (exponent: number): TestFolder => new TestFolder(exponent, programFolder(dataDir, exponent));
	const ableTo = (exponent: number): ProgramWorker[] =>
		workers.filter(({ program }) => exponent >= program.minExponent);

	function test(exponent: number, { planProof, isConfirmation, ...request }: SearchOptions = {}): Promise<TestResult> {
		if (isConfirmation === true) return dispatcher.check(() => confirm(checking, exponent, request));
		if (planProof === undefined) return dispatcher.onProcessor(() => own.test(exponent, request));

		const signal = AbortSignal.any([closing.signal, request.signal ?? closing.signal]);
		const parts = { programs: ableTo(exponent), own, factoring, emit };

		// Wait for any earlier, cancelled run of this exponent, because its program may still be saving in the same folder.
		const result: Promise<TestResult> = Promise.allSettled([running.get(exponent) ?? Promise.resolve()])
			.then(() => stepsOfTest(folderOf(exponent), { ...request, planProof, signal }, parts))
			.then((steps) => dispatcher.test(steps))
			.finally(() => running.get(exponent) === result && running.delete(exponent));
		running.set(exponent, result);
		return result;
	}

	const engine: SearchEngine = {
		...own,
		parallel: options.workers + programs.length,
		test,
		estimateSeconds,
		programs: {
			accept: (exponent) => ableTo(exponent).length > 0 && own.resumableKinds(exponent).length === 0,
			testsWanted: () => dispatcher.testsWanted(),
			warnings: () => dispatcher.warnings(),
			resume: () => dispatcher.resume(),
		},
		savedTests: async () => [
			...(await own.savedTests()),
			...(await programExponents(dataDir)).map((exponent) => ({ exponent, done: folderOf(exponent).done })),
		],
		async forgetFinishedTests(exponent) {
			await own.forgetFinishedTests(exponent);

			const folder = folderOf(exponent);
			if (folder.findProof() !== undefined) await folder.discard({ isShort: folder.isShort });
		},
		removeSupersededSaves: (isSuperseded) =>
			own.removeSupersededSaves(
				(exponent) => isSuperseded(exponent) && !running.has(exponent) && !hasRecentProof(folderOf(exponent)),
			),
		squarings: () => sum([...pools.map((pool) => pool.squarings()), ...workers.map(({ squarings }) => squarings)]),
		cpuSeconds: () => sum(pools.map((pool) => pool.cpuSeconds())),
		async close() {
			closing.abort();
			await Promise.all([Promise.allSettled(running.values()), ...pools.map((pool) => pool.close())]);
		},
	};
	try {
		for (const exponent of await programExponents(dataDir)) await folderOf(exponent).untilUnused();
		for (const worker of workers) await prepare(worker, dependencies);
	} catch (error) {
		await engine.close();
		throw error;
	}
	return engine;
}

/**
 * Creates the process pools, which start on demand. Even with --workers 0, one process runs the tests that no program
 * supports.
 */
async function createPools({ onStarved, ...options }: EngineOptions, programCount: number) {
	const memoryShares = options.workers + programCount;
	const create = (workers: number): Promise<Engine> => createEngine({ ...options, workers, memoryShares });
	return {
		// Only the CPU workers report starvation, since the other pools say nothing about the speed of a GPU.
		own: await createEngine({ ...options, workers: Math.max(1, options.workers), memoryShares, onStarved }),
		factoring: await create(programCount),
		// One extra process, because confirming a prime occupies a process for weeks.
		checking: await create(programCount + 1),
	};
}

async function prepare(worker: ProgramWorker, { emit, signal }: Dependencies): Promise<void> {
	const { path, selfTest, minExponent } = worker.program;
	if (worker.needsSelfTest) {
		emit("program-self-test", { program: worker.name, exponent: selfTest });
		await worker.selfTest(signal).catch((error: unknown) => {
			if (!(error instanceof EngineError)) throw error;
			const problem =
				error instanceof ProgramError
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
async function confirm(engine: Engine, exponent: number, request: SearchOptions): Promise<TestResult> {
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
