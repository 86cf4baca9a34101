// Writes the status file of `gimps-node work`, a JSON object that `gimps-node status` and monitoring programs read.
// docs/reference/status.md lists its fields. With --metrics, the same status is also written for Prometheus.
import { readlinkSync } from "node:fs";
import { hostname } from "node:os";
import { attempt } from "../../common/attempt.ts";
import type { TestProgress } from "../../engine/engine.ts";
import type { Held } from "../../gimps/primenet-rules.ts";
import type { UnusableLine } from "../../gimps/worktodo.ts";
import type { DeviceReport } from "../../pipeline/device-reports.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { explainFileError } from "../../platform/file-error.ts";
import { processExists } from "../../platform/process-exists.ts";
import { VERSION } from "../../platform/version.ts";
import { countsOf, textsOf, type Warnings, type WorkWarningKind } from "../../status/warning-kinds.ts";
import { type Progress, remainingSeconds } from "../terminal/progress.ts";
import type { WorkProgress } from "./work-progress.ts";

export const STATUS_TIMING = { writeEveryMs: 5_000 };
/** The age at which a status file is assumed to be left over from a process that no longer runs. */
const STALE_AFTER_MS = 4 * STATUS_TIMING.writeEveryMs;
/**
 * How long a failure stays among the warnings, as for a node. A save that keeps failing is retried within this time, so
 * its warning stays visible.
 */
const FAILURE_SHOWN_MS = 3_600_000;

/** The latest failure of each kind, with its performance.now() timestamp. */
export type Failures = Map<
	"A save" | "A computation" | "An assignment" | "AutoPrimeNet",
	{ readonly at: number; readonly cause: string }
>;

interface StatusFileOptions {
	readonly files: readonly string[];
	/** Writes the file of --metrics. It may throw an error of the file system. */
	readonly writeMetrics?: (status: WorkStatus) => void;
	readonly timing?: Readonly<typeof STATUS_TIMING>;
	readonly workers: number;
	readonly progress: WorkProgress;
	readonly pauses: { readonly reason: string | undefined };
	readonly resultCount: () => number;
	readonly isComputing: () => boolean;
	/**
	 * Returns the worktodo.txt lines that have failed or must wait. Lines that the parser refuses are omitted, since
	 * readers can find them in worktodo.txt itself.
	 */
	readonly setAside: () => readonly UnusableLine[];
	/** The exponents of the assignments that are waiting for disk space. */
	readonly waitingForDisk?: () => readonly number[];
	readonly held?: () => Held | undefined;
	/** Returns the warnings to show in addition to `failures`. */
	readonly warnings: () => Warnings<"hung" | "card" | "deleted_line" | "primenet" | "old_lock" | "alert_failed">;
	readonly notes?: () => readonly string[];
	readonly devices?: (() => readonly DeviceReport[]) | undefined;
	readonly failures: Failures;
	readonly log: (line: string) => void;
}

export type WorkStatus = ReturnType<typeof statusOf>;

/**
 * Starts writing the status files atomically every few seconds. Returns a function that writes them immediately and
 * returns the status; pass it false for the final write.
 */
export function startStatusFile(options: StatusFileOptions): (isRunning: boolean) => WorkStatus {
	/** Whether the last write of each file failed, so that repeated failures are reported only once. */
	const hasFailed = { status: false, metrics: false };
	const tryWriting = (what: keyof typeof hasFailed, write: () => void): string | undefined => {
		try {
			write();
			hasFailed[what] = false;
			return undefined;
		} catch (error) {
			const failure = `cannot write the ${what}: ${explainFileError(error)}`;
			if (!hasFailed[what]) options.log(failure);
			hasFailed[what] = true;
			return failure;
		}
	};

	let hasEnded = false;
	const write = (isRunning: boolean): WorkStatus => {
		const intact = statusOf(options, isRunning);
		if (hasEnded) return intact;
		hasEnded = !isRunning;
		if (hasEnded) clearInterval(timer);

		const failure = tryWriting("status", () => {
			for (const file of options.files) writeAtomicallySync(file, `${JSON.stringify(intact)}\n`, { isDurable: false });
		});
		const status = failure === undefined ? intact : statusOf(options, isRunning, [failure]);

		// The metrics may be on another disk, where they can report that this one is full.
		tryWriting("metrics", () => options.writeMetrics?.(status));
		return status;
	};

	const timer = setInterval(() => write(true), (options.timing ?? STATUS_TIMING).writeEveryMs).unref();
	write(true);
	return write;
}

/**
 * Whether the process that wrote this status is still running. A killed process leaves `running: true` behind, and its
 * pid means nothing in another container or after a reboot. So the timestamp decides, and the pid only detects the end
 * of a local process sooner.
 */
export function isStillRunning(status: WorkStatus): boolean {
	const isFresh = Date.now() - Date.parse(status.time) < STALE_AFTER_MS;
	return status.running && isFresh && (status.pidScope !== pidScope() || processExists(status.pid));
}

/** Names the machine, and on Linux the container, in which this process's id is valid. */
function pidScope(): string {
	return `${hostname()} ${attempt(() => readlinkSync("/proc/self/ns/pid"), "")}`.trim();
}

function statusOf(options: StatusFileOptions, running: boolean, writeFailures: readonly string[] = []) {
	const { workers, progress, pauses, resultCount, failures } = options;
	const ifRecent = (what: Parameters<Failures["get"]>[0]): string[] => {
		const { at = Number.NEGATIVE_INFINITY, cause } = failures.get(what) ?? {};
		return performance.now() - at < FAILURE_SHOWN_MS ? [`${what} failed within the last hour: ${cause}`] : [];
	};
	const warnings: Warnings<WorkWarningKind> = {
		save_failed: ifRecent("A save"),
		computation_failed: ifRecent("A computation"),
		assignment_failed: ifRecent("An assignment"),
		autoprimenet_failed: ifRecent("AutoPrimeNet"),
		...options.warnings(),
		status_unwritable: writeFailures,
	};

	const devices = options.devices?.();
	const secondsToGo = progress.secondsToGo();
	// With cards, a test on the processor ends with the others at the latest, because an idle card takes it over.
	const limited = (shown: ShownProgress): ShownProgress =>
		devices && secondsToGo && (shown.secondsToGo ?? 0) > secondsToGo ? { ...shown, secondsToGo } : shown;

	return {
		program: { name: "gimps-node", version: VERSION },
		pid: process.pid,
		pidScope: pidScope(),
		time: new Date().toISOString(),
		running,
		paused: pauses.reason ?? null,
		results: resultCount(),
		secondsToGo: secondsToGo ?? null,
		...(!progress.areEstimatesSettled() && { isEstimateEarly: true }),
		computing: running && options.isComputing(),
		setAside: options.setAside(),
		waitingForDisk: running ? (options.waitingForDisk?.() ?? []) : [],
		held: options.held?.() ?? null,
		warnings: textsOf(warnings),
		warningCounts: countsOf(warnings),
		notes: options.notes?.() ?? [],
		workers: Array.from({ length: workers }, (_, i) => ({
			worker: i + 1,
			...limited(describe(running ? progress.latest(i + 1) : undefined, progress.latestSquarings(i + 1))),
		})),
		...(devices && { devices }),
	};
}

type ShownProgress = Readonly<Record<string, unknown>> & {
	readonly exponent?: number;
	readonly kind?: string;
	readonly card?: string;
	readonly msPerIteration?: number;
	readonly percent?: number;
	readonly secondsToGo?: number;
};

const NO_SQUARINGS_YET = {
	iteration: 0,
	msPerIteration: 0,
	roundOff: 0,
	errors: 0,
	transformLength: 0,
	resumedAt: 0,
	isConfirmation: false,
} as const;

/**
 * Returns a worker's entry in the status file; empty if the worker is idle or has reported no progress yet. Monitoring
 * programs expect iteration counts in every stage but trial factoring, and divide by `iterations`. Stages without
 * counts therefore reuse those in `squarings`, the latest report that had any.
 */
function describe(progress: Progress | undefined, squarings: TestProgress | undefined): ShownProgress {
	if (progress === undefined) return {};
	if (!("iteration" in progress)) {
		const { done, ...rest } = progress;
		const step = { ...rest, percent: 100 * done };
		if (progress.kind === "TF") return step;
		const soFar = squarings?.exponent === progress.exponent ? squarings : { iterations: progress.exponent };
		return { ...NO_SQUARINGS_YET, ...soFar, ...step };
	}

	const { iteration, iterations, isConfirmation = false } = progress;
	return {
		...progress,
		isConfirmation,
		percent: (100 * iteration) / iterations,
		secondsToGo: remainingSeconds(progress),
	};
}
