// Runs the primality tests of several small exponents at once, one in each SIMD lane. With short
// transforms, this takes 0.75 to 0.9 of the time of separate tests. It is the counterpart of
// sequence/sequence-run.ts for a group: it squares in short steps, reports progress and saves.
// Unlike that file, it does not repair errors, but returns the affected tests to the caller.
import type { History } from "../engine.ts";
import { now } from "../host/machine.ts";
import { yieldToEventLoop } from "../host/thread-task.ts";
import { explainIfRefused } from "../../platform/file-error.ts";
import { saveName, saveStoreFor } from "../saves/saves.ts";
import { LaneSequences } from "../sequence/lane-sequences.ts";
import { residueResult, unshifted, fullTestIterations } from "../sequence/sequence.ts";
import { PROGRESS_INTERVAL_MS, STEP_MS } from "../sequence/sequence-run.ts";
import { ROUND_OFF_LIMIT } from "../squaring/squarer.ts";
import type { LaneSquarer } from "../squaring/transform-squarer.ts";
import type { TestContext } from "../task/exponent-test.ts";
import { kindOf, type TestTask } from "./lane-groups.ts";
import type { Report } from "./messages.ts";

/** The time of the first step determines how many squarings the next one has. */
const FIRST_STEP_SQUARINGS = 256;

interface GroupDependencies {
	readonly createSquarer: (exponents: readonly number[]) => LaneSquarer;
	readonly contextFor: (test: TestTask) => Omit<TestContext, "squarers" | "factoring">;
	/** Called once for each test that has a result or was aborted and saved. */
	readonly finish: (test: TestTask, report: Report) => void;
}

/**
 * All tests must be of the same kind. Returns the tests to repeat alone: apparent primes or, after
 * an error, all that were not aborted.
 */
export async function testGroup(
	group: readonly TestTask[],
	dependencies: GroupDependencies,
): Promise<readonly TestTask[]> {
	const { createSquarer, contextFor, finish } = dependencies;
	const kind = kindOf(group[0]!);
	const tests = group.map((task) => {
		const { exponent } = task.order;
		const context = contextFor(task);
		const store = saveStoreFor(context.dataDir, saveName(exponent, kind), context.onWarning);
		return { task, exponent, context, iterations: fullTestIterations(exponent, kind), store, isAborted: false };
	});
	const saveIntervalMs = Math.min(...tests.map(({ context }) => context.saveIntervalMs));
	const { progressIntervalMs = PROGRESS_INTERVAL_MS } = tests[0]!.context;
	const squarer = createSquarer(tests.map(({ exponent }) => exponent));
	const { transformLength } = squarer;
	const sequences = new LaneSequences(kind, squarer);
	const started = now();
	let lastReportAt = started;
	let lastSaveAt = started;
	let roundOff = 0;
	/** Squarings until the longest test ends. Aborted tests do not count. */
	const squaringsLeft = (): number =>
		sequences.squaringsTo(Math.max(...tests.map((test) => (test.isAborted ? 0 : test.iterations))));

	/** Each test is charged with its share of the time. */
	const history = (): History => ({ seconds: (now() - started) / 1000 / tests.length, errors: 0, roundOff });

	const save = async (): Promise<void> => {
		lastSaveAt = now();
		const states = sequences.states();
		for (const [i, { store, iterations, context }] of tests.entries()) {
			const refusal = await explainIfRefused(store?.write({ iterations, state: states[i]!, history: history() }));
			if (refusal !== undefined) return context.onWarning(`cannot save tests side by side: ${refusal}`);
		}
	};

	/** Finishes the tests that were aborted, and saves and reports progress when that is due. */
	const betweenSteps = async (msPerSquaring: number): Promise<void> => {
		const newlyAborted = tests.filter(({ context, isAborted }) => context.signal.aborted && !isAborted);
		if (newlyAborted.length > 0 || now() - lastSaveAt >= saveIntervalMs) await save();
		for (const test of newlyAborted) {
			test.isAborted = true;
			finish(test.task, { type: "aborted", id: test.task.id });
		}
		if (now() - lastReportAt < progressIntervalMs) return;
		lastReportAt = now();
		for (const { exponent, iterations, context, isAborted } of tests) {
			if (isAborted) continue;
			// A lane keeps squaring after its own test has ended.
			const iteration = Math.min(sequences.iteration, iterations);
			const position = { exponent, kind, iteration, iterations, msPerIteration: msPerSquaring / tests.length };
			context.onProgress({ ...position, roundOff, transformLength, errors: 0, resumedAt: 0 });
			// The results are reported together, when the longest test has ended.
			const secondsToGo = (squaringsLeft() * msPerSquaring) / 1_000;
			context.onOverall?.({ exponent, stage: kind, done: iteration / iterations, secondsToGo });
		}
	};

	let isReliable = true;
	try {
		for (let count = FIRST_STEP_SQUARINGS; isReliable && squaringsLeft() > 0;) {
			const before = now();
			const done = sequences.advance(count);
			const msPerSquaring = Math.max(1e-6, (now() - before) / done);
			// The growth is limited because a step during which the machine was suspended may seem to
			// take no time.
			count = Math.max(1, Math.min(count * 4, Math.floor(STEP_MS / msPerSquaring)));
			for (const { context } of tests) context.onSquarings(done);
			roundOff = Math.max(roundOff, squarer.takeRoundOff());
			// NaN fails this comparison too.
			isReliable = roundOff <= ROUND_OFF_LIMIT;
			await yieldToEventLoop();
			if (isReliable) await betweenSteps(msPerSquaring);
		}
		if (tests.every(({ isAborted }) => isAborted)) return [];
		isReliable &&= sequences.check();
	} finally {
		squarer.close();
	}
	const toRepeat: TestTask[] = [];
	for (const [i, { task, exponent, iterations, store, isAborted }] of tests.entries()) {
		if (isAborted) continue;
		const end = isReliable ? sequences.finalPoints[i] : undefined;
		const result =
			end && residueResult(unshifted(end, exponent), { kind, exponent, iterations, transformLength, ...history() });
		if (result === undefined || result.prime) toRepeat.push(task);
		else {
			await store?.remove();
			finish(task, { type: "result", id: task.id, result });
		}
	}
	return toRepeat;
}
