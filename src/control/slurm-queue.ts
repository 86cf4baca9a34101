// Determines whether a folder's Slurm job is still queued. Each job records its id in job.json, and `status` looks for
// that job in the output of squeue.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { rmSync } from "../platform/retrying-files.ts";
import { readTextSync } from "../platform/locked-files.ts";

const JOB_FILE = "job.json";
const SQUEUE_TIMEOUT_MS = 10_000;

export interface Job {
	/** The Slurm job id, or the array's id if the job is part of an array. */
	readonly id: string;
	/** The job's place in its array. */
	readonly index: string | null;
	readonly workDir: string;
}

export interface QueuedJob extends Job {
	/** The job's script, followed by the arguments if this Slurm shows them. */
	readonly command: string;
}

/**
 * Records the current Slurm job in the folder, which must be locked. Failures are ignored, since they only make
 * `status` less detailed.
 */
export function noteJob(folder: string): void {
	const { SLURM_JOB_ID, SLURM_ARRAY_JOB_ID, SLURM_ARRAY_TASK_ID: index = null } = process.env;
	const id = SLURM_ARRAY_JOB_ID ?? SLURM_JOB_ID;
	if (id === undefined) attempt(() => rmSync(join(folder, JOB_FILE), { force: true }), undefined);
	else storeJob(folder, { id, index, workDir: process.cwd() });
}

export function storeJob(folder: string, { id, index, workDir }: Job): void {
	attempt(
		() =>
			writeAtomicallySync(join(folder, JOB_FILE), `${JSON.stringify({ id, index, workDir })}\n`, { isDurable: false }),
		undefined,
	);
}

/** Returns the Slurm job that last used the folder; undefined if the last run was outside Slurm. */
export function lastJobIn(folder: string): Job | undefined {
	const job: Job = Object(attempt(() => JSON.parse(readTextSync(join(folder, JOB_FILE))), undefined));
	return typeof job.id === "string" ? job : undefined;
}

/**
 * Lists this user's pending, running and completing jobs (which may be requeued). Undefined if Slurm cannot be queried
 * from here.
 */
export async function queuedJobs(): Promise<QueuedJob[] | undefined> {
	// Drop filter variables such as SQUEUE_ACCOUNT, and pass --all for hidden partitions, so that squeue omits no jobs.
	const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("SQUEUE_")));
	const args = ["--me", "--all", "--noheader", "--array", "--states=PD,R,S,CF,CG,RQ,RH", "--format=%F|%K|%Z\t%o"];
	const options = { env, timeout: SQUEUE_TIMEOUT_MS, maxBuffer: 2 ** 26 };
	const answer = await promisify(execFile)("squeue", args, options).catch(() => undefined);
	return answer?.stdout
		.split("\n")
		.filter((line) => line !== "")
		.map((line) => {
			const [fields = "", command = ""] = line.split("\t");
			const [id = "", index = "", ...workDir] = fields.split("|");
			return { id, index: /^\d+$/.test(index) ? index : null, workDir: workDir.join("|"), command };
		});
}

/**
 * Whether `queued` continues the work of `last`. A requeued job keeps its id. An array that was submitted again has a
 * new id, but the same directory.
 */
export function continues(queued: Job, last: Job): boolean {
	if (queued.index !== last.index) return false;
	return queued.id === last.id || (last.index !== null && queued.workDir === last.workDir);
}
