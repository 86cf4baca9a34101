// Shows the progress of `gimps-node work`. It has a progress line (progress.ts) for each worker, and adds to it which
// assignment of worktodo.txt the worker is on and when all of them will be done: "M86243 LL 25.00 %, 1 min 5 s to go,
// line 2 of 4, all done in 4 min 25 s".
import type { TestProgress } from "../../engine/engine.ts";
import type { Assignment } from "../../gimps/assignment.ts";
import type { QueueState } from "../../gimps/workers.ts";
import type { Pipeline } from "../../pipeline/pipeline.ts";
import { type Progress, type ProgressOptions, progressLine, remainingSeconds } from "../terminal/progress.ts";
import { duration } from "../terminal/format.ts";

/** The usual duration of the search for factors by P-1, as a share of the test (docs/design/engine.md). */
const P_MINUS_1_SHARE = 0.03;
/** Both stages of P-1 together take about as long as this many squarings for each unit of the bound B1. */
const SQUARINGS_PER_B1 = 3.6;
/**
 * If more worktodo.txt lines than this are waiting, the estimate of the total time is cached, because computing it
 * visits every line. The cache lasts 1 ms per line.
 */
const MAX_LINES_ESTIMATED_EACH_TIME = 200;

export type WorkProgress = ReturnType<typeof workProgress>;

export function workProgress({ workers, stream, now }: { readonly workers: number } & ProgressOptions) {
	// On a terminal a single worker updates its line in place. Several workers, numbered from 1, print separate lines
	// with a prefix.
	const prefixed = (worker: number) => ({ write: (text: string) => stream.write(`worker ${worker}: ${text}`) });
	const displays = Array.from({ length: workers }, (_, i) =>
		progressLine({ stream: workers === 1 ? stream : prefixed(i + 1), now }),
	);
	const latestByWorker = new Map<number, Progress>();
	const squaringsByWorker = new Map<number, TestProgress>();
	// Placeholders that track() replaces later, because this display must print messages before the workers and the
	// engine exist.
	let queue = (): QueueState => ({ started: 0, running: new Map(), waiting: [] });
	let testSeconds = (_exponent: number): number => Number.POSITIVE_INFINITY;
	let pipeline: Pipeline | undefined;

	let lastEstimate: { readonly seconds: number | undefined; readonly validUntil: number } | undefined;

	function secondsToGo(): number | undefined {
		const lines = queue().waiting.length;
		const at = performance.now();
		if (lastEstimate === undefined || at >= lastEstimate.validUntil) {
			const validUntil = lines > MAX_LINES_ESTIMATED_EACH_TIME ? at + lines : at;
			lastEstimate = { seconds: estimateSecondsToGo(), validUntil };
		}
		return lastEstimate.seconds;
	}

	/**
	 * Estimates the time until all assignments are done, if each goes to the next free worker. Returns undefined if one
	 * cannot be estimated.
	 */
	function estimateSecondsToGo(): number | undefined {
		const { running, waiting, isUnread } = queue();
		if (isUnread) return undefined;
		if (pipeline !== undefined) return secondsWithCards(pipeline, { running, waiting });

		const busySeconds = displays.map((_, i) => {
			const assignment = running.get(i + 1)?.assignment;
			return assignment === undefined
				? 0
				: secondsLeft(assignment, latestByWorker.get(i + 1), testSeconds(assignment.exponent));
		});
		for (const assignment of waiting) {
			const firstFree = busySeconds.indexOf(Math.min(...busySeconds));
			busySeconds[firstFree]! += totalSeconds(assignment, testSeconds(assignment.exponent));
		}

		const seconds = Math.max(...busySeconds);
		return Number.isFinite(seconds) ? seconds : undefined;
	}

	function secondsWithCards(
		{ secondsForAll, hasReadyCard }: Pipeline,
		{ running, waiting }: Pick<QueueState, "running" | "waiting">,
	): number | undefined {
		const workOf = (line: Assignment, share = 1) => ({ exponent: line.exponent, tests: share * totalSeconds(line, 1) });
		const ofRunning = Array.from(running, ([worker, { assignment }]) => workOf(assignment, 1 - testedShare(worker)));
		const total = secondsForAll([...ofRunning, ...Array.from(waiting, (line) => workOf(line))]);

		// A test on the processor does not count with its own time if a card will take it over.
		const isMoving = (progress: Progress): boolean =>
			isTest(progress) && progress.card === undefined && hasReadyCard(progress.exponent);
		const reports = [...running.keys()].flatMap((worker) => latest(worker) ?? []);
		const seconds = Math.max(total, ...reports.filter((progress) => !isMoving(progress)).map(remainingSeconds));
		return Number.isFinite(seconds) ? seconds : undefined;
	}

	function testedShare(worker: number): number {
		const progress = latest(worker);
		if (progress?.kind === "waiting") return progress.done;

		const squarings = squaringsByWorker.get(worker);
		return squarings !== undefined && isTest(squarings) ? squarings.iteration / squarings.iterations : 0;
	}

	/** Returns the progress of the worker's current assignment, ignoring any stale report from an earlier assignment. */
	function latest(worker: number): Progress | undefined {
		const progress = latestByWorker.get(worker);
		return progress?.exponent === queue().running.get(worker)?.assignment.exponent ? progress : undefined;
	}

	/**
	 * Returns the parts of a progress line that describe the queue, such as "line 2 of 4" and "all done in 4 min", unless
	 * they are redundant. The total time is never less than `workerSeconds`.
	 */
	function describeQueue(worker: number, workerSeconds: number | undefined): readonly string[] {
		const { started, running, waiting } = queue();
		const number = running.get(worker)?.number;
		const total = started + waiting.length;
		if (number === undefined || total < 2) return [];

		const position = `line ${number} of ${total}`;
		if (workerSeconds === undefined) return [position];

		const isLast = waiting.length === 0 && running.size === 1;
		const seconds = isLast ? undefined : secondsToGo();
		return seconds === undefined ? [position] : [position, `all done in ${duration(Math.max(seconds, workerSeconds))}`];
	}

	const clearAll = (): void => displays.forEach((display) => display.clear());
	return {
		track: (getQueue: () => QueueState, estimateTestSeconds: (exponent: number) => number, cards?: Pipeline): void => {
			queue = getQueue;
			pipeline = cards;
			testSeconds = estimateTestSeconds;
		},
		show: (worker: number, progress: Progress): void => {
			latestByWorker.set(worker, progress);
			if ("iteration" in progress) squaringsByWorker.set(worker, progress);
			displays[worker - 1]?.show(progress, (workerSeconds) => describeQueue(worker, workerSeconds));
		},
		latest,
		/** The worker's latest progress report with squarings. It is kept during steps that do no squarings. */
		latestSquarings: (worker: number): TestProgress | undefined => squaringsByWorker.get(worker),
		log: (message: string): void => {
			clearAll();
			stream.write(`${message}\n`);
		},
		clear: (worker: number): void => {
			latestByWorker.delete(worker);
			squaringsByWorker.delete(worker);
			displays[worker - 1]?.clear();
		},
		clearAll,
		areEstimatesSettled: (): boolean =>
			[...latestByWorker.keys()].every((worker) => displays[worker - 1]!.isEstimateSettled()),
		secondsToGo,
	};
}

function isTest(progress: Progress): progress is TestProgress {
	return progress.kind === "LL" || progress.kind === "PRP";
}

/**
 * Estimates the duration of an assignment from that of a test of its exponent. Infinite for trial factoring (TF), for
 * which there is no estimate.
 */
function totalSeconds(assignment: Assignment, testSeconds: number): number {
	const { type, exponent } = assignment;
	if (type === "test") return testSeconds * (assignment.testsSaved > 0 ? 1 + P_MINUS_1_SHARE : 1);
	if (type === "Cert") return (testSeconds * assignment.squarings) / exponent;
	if (type === "TF") return Number.POSITIVE_INFINITY;
	return "b1" in assignment.bound
		? (testSeconds * SQUARINGS_PER_B1 * assignment.bound.b1) / exponent
		: testSeconds * P_MINUS_1_SHARE;
}

/**
 * Estimates the rest of a running assignment: the rest of its current stage, plus the test if that is still to come.
 */
function secondsLeft(assignment: Assignment, progress: Progress | undefined, testSeconds: number): number {
	if (progress?.exponent !== assignment.exponent || progress.kind === "tuning") {
		return totalSeconds(assignment, testSeconds);
	}
	const isBeforeTest = assignment.type === "test" && ["TF", "P-1", "P-1 stage 2", "gcd"].includes(progress.kind);
	return remainingSeconds(progress) + (isBeforeTest ? testSeconds : 0);
}
