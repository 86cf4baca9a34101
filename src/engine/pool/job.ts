// What the parts of the pool (pool.ts) share: a request, a process with its requests, and their names in messages.
import type { TestOptions } from "../engine.ts";
import type { ComputeProcess } from "../process/compute-process.ts";
import type { ComputeSettings, WorkOrder, WorkResult } from "../process/messages.ts";

/** A job fails once this many compute processes have died while running it (see Job.deaths). */
export const MAX_DEATHS = 5;

const ACTIVITY = {
	test: "testing",
	factor: "factoring",
	"factor-before-test": "factoring",
	"stage-one": "factoring",
	verify: "verifying",
	certify: "certifying",
} as const;

/**
 * One request to the engine. It waits in the queue, is then sent to a compute process, and is resolved or rejected
 * exactly once.
 */
export interface Job extends Pick<TestOptions, "signal" | "onStep" | "onOverall" | "onDiskFull"> {
	readonly id: number;
	readonly order: WorkOrder;
	readonly onProgress?: ((progress: never) => void) | undefined;
	readonly resolve: (result: WorkResult) => void;
	readonly reject: (reason: unknown) => void;
	/**
	 * How many compute processes have died while this job was assigned to them. The count is reset whenever the job
	 * resumes from a later iteration than before.
	 */
	deaths: number;
	/** The latest iteration from which the job has been resumed. */
	resumedAt?: number;
	/** Whether the job holds the memory for the second stage of P-1. */
	isInStageTwo?: boolean;
	/**
	 * Undoes ComputeProcess.hurry(), which raises the priority. Set while the job's process has yet to respond to an
	 * abort.
	 */
	stopHurrying?: (() => void) | undefined;
}

/** A compute process and the jobs that were sent to it, oldest first. */
export interface Worker {
	readonly process: ComputeProcess;
	readonly settings: ComputeSettings;
	readonly jobs: Map<number, Job>;
	idleTimer?: NodeJS.Timeout;
	isStarved?: boolean;
}

export function describeActivity(job: Job | undefined): string {
	return job === undefined ? "" : ` while ${ACTIVITY[job.order.type]} ${describeSubject(job.order)}`;
}

export function describeSubject(order: WorkOrder): string {
	return order.type === "verify" ? order.file : `M${order.exponent}`;
}
