// Tells a folder whose Slurm job waits in the queue from one whose job is gone. A job notes in its
// folder which job it is, and `status` looks for that note in the answer of squeue.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { attempt } from "../../common/attempt.ts";
import { writeAtomicallySync } from "../../platform/atomic-file.ts";
import { rmSync } from "../../platform/retrying-files.ts";
import { readTextSync } from "../../platform/locked-files.ts";

const JOB_FILE = "job.json";
const SQUEUE_TIMEOUT_MS = 10_000;

export interface Job {
	/** That of the whole array, if the job is part of one. */
	readonly id: string;
	/** The job's place in its array. */
	readonly index: string | null;
	readonly workDir: string;
}

export interface QueuedJob extends Job {
	/** Its script, followed by the arguments if this Slurm shows them. */
	readonly command: string;
}

/** Call this with the folder locked. Without the note `status` says less, so a failure is ignored. */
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

/** The job that used the folder last; undefined if that was not a job. */
export function lastJobIn(folder: string): Job | undefined {
	const job: Job = Object(attempt(() => JSON.parse(readTextSync(join(folder, JOB_FILE))), undefined));
	return typeof job.id === "string" ? job : undefined;
}

/** This user's jobs that wait, run or are ending, as before a requeueing. Undefined if Slurm cannot be asked from here. */
export async function queuedJobs(): Promise<QueuedJob[] | undefined> {
	// Jobs would be missing without --all if their partition is hidden, and with filters like SQUEUE_ACCOUNT.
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

/** A requeued job keeps its id. An array that was submitted again has a new one, but the same directory. */
export function continues(queued: Job, last: Job): boolean {
	if (queued.index !== last.index) return false;
	return queued.id === last.id || (last.index !== null && queued.workDir === last.workDir);
}
