// The main loop of a compute process. A "task" is an order from the parent process: a primality test, a factor search
// or a proof check. The loop runs the queued tasks one after another, except that tests of small exponents are
// collected and run side by side, one in each SIMD lane. A task ends with one report to the parent: result, aborted or
// failed. Its states are:
//
//     most tasks:     waiting -> running
//     a small test:   waiting -> running (search for factors) -> grouping -> running (with its group)
import { codeOfFailure } from "./failures.ts";
import { trySetPriority } from "../../platform/priority.ts";
import { FenceError, isOutOfReach, retryAfterOutage } from "../../platform/write-fence.ts";
import { blamingCard } from "../card-choice.ts";
import { checksumOfResult } from "../checksums.ts";
import { EngineError } from "../engine.ts";
import { StageOneDeferred } from "../factoring/factoring.ts";
import { cpuSeconds } from "../host/machine.ts";
import { describeShortage } from "../requirements.ts";
import { hasSave, SHORT_TEST_SECONDS } from "../saves/saves.ts";
import { lengthFor } from "../squaring/lengths.ts";
import { ExponentTest, type TestContext } from "../task/exponent-test.ts";
import type { Capabilities } from "./capabilities.ts";
import { chooseGroup, fitsLanes, kindOf, type TestTask } from "./lane-groups.ts";
import type { ComputeSettings, FactoringOrder, Report, StageOneDue, WorkOrder, WorkResult } from "./messages.ts";
import { testGroup } from "./side-by-side.ts";
import type { Task, Tasks } from "./tasks.ts";

/** A card's minutes are worth more than the wear that its saves cause. */
const MAX_CARD_SAVE_INTERVAL_MS = 25 * 60_000;

/** Runs tasks until none is left. It rejects only on an unexpected error, which ends the process. */
export type OrderRunner = () => Promise<void>;

export function createOrderRunner(
	{ dataDir, saveIntervalMs, saveBytesPerDay, progressIntervalMs, nice, workers }: ComputeSettings,
	{ report: { card }, squarers, factoring, costs, lanes }: Capabilities,
	tasks: Tasks,
	send: (report: Report) => void,
	slowdown: TestContext["slowdown"],
): OrderRunner {
	let unreportedSquarings = 0;
	let reportedCpuSeconds = 0;

	async function run(): Promise<void> {
		for (;;) {
			const [next] = tasks.inState("waiting");
			const isSmallTest = next !== undefined && lanes !== undefined && fitsLanes(next);
			if (isSmallTest) await prepareSmallTest(next);
			// While more small tests may follow, start a group only if it fills all SIMD lanes.
			const group = chooseGroup(tasks.inState("grouping").filter(fitsLanes), lanes?.count ?? 1, isSmallTest);
			if (group.length > 0) await testTogether(group);
			else if (next === undefined) return;
			else if (!isSmallTest) await runStep(next, (context) => execute(next.order, context));
		}
	}

	/**
	 * Searches for a factor. If there is none, the test waits to run side by side with other small tests, unless it has a
	 * save from which to resume.
	 */
	async function prepareSmallTest(task: TestTask): Promise<void> {
		const isFinished = await runStep(task, (context) => new ExponentTest(task.order, context).findFactor());
		if (isFinished) return;
		if (hasSave(dataDir, task.order.exponent, kindOf(task))) return testAlone(task);
		task.transformLength = lengthFor(task.order.exponent);
		task.state = "grouping";
	}

	/** Runs the tests side by side if possible. Tests that are still unfinished after that are run alone. */
	async function testTogether(group: readonly TestTask[]): Promise<void> {
		for (const task of group) task.state = "running";
		const length = Math.max(...group.map((task) => task.transformLength));
		const usesLanes = group.length > 1 && lanes !== undefined && lanes.passesCheck(length);
		const remaining = usesLanes
			? await testGroup(group, { createSquarer: lanes.createSquarer, contextFor, finish })
			: group;
		for (const task of remaining) await testAlone(task);
	}

	async function testAlone(task: TestTask): Promise<void> {
		await runStep(task, (context) => new ExponentTest(task.order, context).test(task.hasFailedCheck ? 1 : 0));
	}

	/**
	 * Runs one step of a task. Returns true if that finished the task, because the step had a result, failed or was
	 * aborted.
	 */
	async function runStep(
		task: Task,
		step: (context: TestContext) => Promise<WorkResult | undefined>,
	): Promise<boolean> {
		const { id, abort } = task;
		task.state = "running";

		try {
			abort.signal.throwIfAborted();
			const result = await retryAfterOutage(dataDir, abort.signal, () =>
				step({ ...contextFor(task), dataDir: folderFor(task) }),
			);
			if (result === undefined) return false;
			finish(task, { type: "result", id, result });
		} catch (error) {
			if (error instanceof EngineError) {
				const failure = blamingCard(error, card);
				finish(task, { type: "failed", id, reason: failure.message, code: codeOfFailure(failure) });
			} else if (abort.signal.aborted && error === abort.signal.reason) {
				finish(task, { type: "aborted", id });
			} else {
				throw error;
			}
		}

		return true;
	}

	/**
	 * Returns the folder for the task's saves. Throws if it is unreachable, except for a short test, which can run
	 * without saves.
	 */
	function folderFor({ order }: Task): string | null {
		if (dataDir === null || !isOutOfReach(dataDir)) return dataDir;
		const needsNoFiles = order.type === "test" && order.proof === undefined;
		if (needsNoFiles && costs.testSeconds(order.exponent) < SHORT_TEST_SECONDS) return null;
		throw new FenceError(dataDir, "out-of-reach");
	}

	function contextFor({ id, abort }: Task): TestContext {
		return {
			dataDir,
			saveIntervalMs,
			saveBytesPerDay,
			card,
			maxSaveIntervalMs: card && MAX_CARD_SAVE_INTERVAL_MS,
			progressIntervalMs,
			signal: abort.signal,
			squarers,
			factoring,
			slowdown,
			onProgress: (measured) => {
				costs.recordProgress(measured);
				const progress =
					measured.kind === "TF" ? measured : { ...measured, msPerIteration: measured.msPerIteration * slowdown() };
				sendWithUsage({ type: "progress", id, progress });
			},
			onStep: (progress) => sendWithUsage({ type: "step", id, progress }),
			checkRequirements: async (exponent) => {
				const line = await describeShortage(exponent, { dataDir, workers });
				if (line !== undefined) send({ type: "log", line });
			},
			onStageTwo: () => send({ type: "stage-two", id }),
			onDiskFull: () => send({ type: "disk-full", id }),
			onOverall: (progress) => sendWithUsage({ type: "overall", id, progress }),
			onSquarings: (count) => {
				unreportedSquarings += count;
			},
			onWarning: (line, kind) => send({ type: "log", line, kind }),
		};
	}

	function finish(task: Task, report: Report): void {
		if (report.type === "result") costs.recordResult(report.result, 1 / slowdown());
		tasks.remove(task);
		// Add a checksum to results that lack one. A result derived from a residue keeps the checksum that it was created
		// with.
		sendWithUsage(
			report.type === "result"
				? { ...report, result: { checksum: checksumOfResult(report.result), ...report.result } }
				: report,
		);
		// Return to the configured priority, which may have been raised so that an aborted task could save quickly.
		trySetPriority(nice);
	}

	/** Sends a report, preceded by the resource usage since the last one, to keep metrics current during long work. */
	function sendWithUsage(report: Report): void {
		const totalCpuSeconds = cpuSeconds();
		send({ type: "spent", squarings: unreportedSquarings, cpuSeconds: totalCpuSeconds - reportedCpuSeconds });
		unreportedSquarings = 0;
		reportedCpuSeconds = totalCpuSeconds;
		send(report);
	}

	return run;
}

/** Runs an order. Rarely needed modules are imported on demand, so that small tests start sooner. */
async function execute(order: WorkOrder, context: TestContext): Promise<WorkResult> {
	const isTrialFactoring = order.type === "factor" && order.search.method === "TF";
	// A verification's exponent is unknown until its proof file is read.
	if (order.type !== "verify" && !isTrialFactoring) await context.checkRequirements?.(order.exponent);
	switch (order.type) {
		case "test": {
			const test = new ExponentTest(order, context);
			return (await test.findFactor()) ?? test.test();
		}
		case "factor-before-test":
		case "factor":
			return factor(order, context);
		case "stage-one":
			return (await import("../factoring/p-minus-1.ts")).saveStageOne(order.exponent, order.b1, context);
		case "verify":
			return (await import("../proof/verify-proof.ts")).verifyProof(order.file, context);
		case "certify":
			return (await import("../proof/certify.ts")).certify(order, context);
	}
}

async function factor(order: FactoringOrder, usual: TestContext): Promise<WorkResult> {
	const factoring = order.depth === undefined ? usual.factoring : usual.factoring.withDepth(order.depth);
	const context = { ...usual, factoring, defersStageOne: order.defersStageOne };

	try {
		if (order.type !== "factor") return (await new ExponentTest(order, context).findFactor()) ?? { factor: null };
		return await (await import("../factoring/factor-search.ts")).searchFactor(order, context);
	} catch (error) {
		if (!(error instanceof StageOneDeferred)) throw error;
		return { factor: null, dueB1: error.b1 } as StageOneDue;
	}
}
