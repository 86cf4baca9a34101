// Finds a folder's occupants (nodes and `gimps-node work` processes, including Slurm jobs), and where each of them
// runs. All commands and hints rely on this lookup. It changes nothing on the disk, so it can be used on a cluster's
// login host at any time.
import { existsSync, readdirSync, realpathSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { databasePath } from "../storage/database.ts";
import { isSilent, remoteHolder } from "../storage/folder-lease.ts";
import { isInUse } from "../storage/idle-folders.ts";
import { type DataDirChoice, findHostFolder, hasOtherOwner } from "./host-folder.ts";
import { hasMarker } from "./markers.ts";
import { continues, type Job, lastJobIn, type QueuedJob, queuedJobs } from "./slurm-queue.ts";
import { DATA_DIR, STATUS_FILE } from "./work-files.ts";

interface Found {
	readonly kind: "node" | "work";
	/** The occupant's name, such as "node-5001" or "work-3". The work in `dir` itself is called "work". */
	readonly name: string;
	/** The number in `name`: a port, an --id, or the index of a job. */
	readonly number: number | null;
	/**
	 * The folder with the occupant's lock, control channel, markers and saves. For `work`, worktodo.txt is in its parent.
	 */
	readonly folder: string;
}

export interface Occupant extends Found {
	readonly state: "here" | "elsewhere" | "queued" | "stopped";
	/** The remote host that runs the occupant, or has left its folder locked. */
	readonly host: string | undefined;
	/** The Slurm job that used the folder last. */
	readonly job: Job | undefined;
	/**
	 * True if the occupant's Slurm job is not running, and Slurm cannot be queried from this host to see whether it is
	 * queued.
	 */
	readonly mayBeQueued: boolean;
}

export interface Place extends DataDirChoice {
	/** The data folder of nodes, or the folder of one node. */
	readonly "data-dir": string;
	/** The folder of `gimps-node work`, or of a Slurm array of such jobs. Default: the parent of the data folder. */
	readonly dir?: string | undefined;
}

interface Options {
	/**
	 * Whether to confirm that processes on other hosts are alive by waiting for their heartbeats, which takes seconds. If
	 * false, a process that has crashed on another host counts as running.
	 */
	readonly awaitsHeartbeats?: boolean;
	/** Selects which folders to examine. The locks of the other folders are not inspected. */
	readonly only?: (found: Found) => boolean;
}

/**
 * Lists the nodes and `gimps-node work` processes in a folder, whether running or not. The list is empty if the folder
 * is missing or unreadable.
 */
export async function findOccupants(place: Place, options: Options = {}): Promise<Occupant[]> {
	const { "data-dir": dataDir, dir = dirname(dataDir) } = place;
	const { awaitsHeartbeats = false, only = () => true } = options;
	let queue: Promise<Job[] | undefined> | undefined;
	const locate = async (found: Found): Promise<Occupant> => {
		const { folder } = found;
		const host = remoteHolder(folder)?.host;
		const job = lastJobIn(folder);
		const stopped: Occupant = { ...found, state: "stopped", host, job, mayBeQueued: false };
		const hasCrashed = host !== undefined && awaitsHeartbeats && (await isSilent(folder));
		if (!hasCrashed && isInUse(folder)) return { ...stopped, state: host === undefined ? "here" : "elsewhere" };
		if (job === undefined) return stopped;

		const jobs = await (queue ??= queuedJobs());
		if (jobs === undefined) return { ...stopped, mayBeQueued: true };

		return jobs.some((queued) => continues(queued, job)) ? { ...stopped, state: "queued" } : stopped;
	};
	return Promise.all([...findNodes(place), ...workIn(dir)].filter(only).map(locate));
}

/**
 * Finds the Slurm array jobs that were submitted for this data folder but have no folder yet. `unplaced` lists jobs
 * whose folder cannot be inferred from a sibling job or from their command.
 */
export async function findUnstartedJobs(
	{ "data-dir": dataDir }: Place,
	occupants: readonly Occupant[],
): Promise<{ unstarted: Occupant[]; unplaced: Job[] }> {
	const inArrays = occupants.filter(({ job, number }) => job?.index === String(number));
	const byArray = new Map(inArrays.map((occupant) => [occupant.job!.id, occupant]));
	const started = new Set(
		occupants.filter((each) => each.job !== undefined || isRunning(each)).map(({ name }) => name),
	);

	const dir = attempt(() => realpathSync(dirname(dataDir)), undefined);
	const unstarted: Occupant[] = [];
	const unplaced: Job[] = [];
	for (const job of (await queuedJobs()) ?? []) {
		const sibling = byArray.get(job.id);
		if (job.index === null || (sibling === undefined && job.workDir !== dir)) continue;
		const found = sibling === undefined ? folderByCommand(job, dataDir) : folderBeside(sibling, job);
		if (found === undefined) {
			if (!inArrays.some((each) => continues(job, each.job!))) unplaced.push(job);
		} else if (!started.has(found.name)) {
			unstarted.push({ ...found, state: "queued", host: undefined, job, mayBeQueued: false });
		}
	}

	return { unstarted, unplaced };
}

function folderBeside({ kind, folder }: Found, { index }: Job): Found {
	if (kind === "node") return namedAfter(join(folder, "..", `node-${index}`), "node");
	return workOfJob(join(folder, "../..", `work-${index}`));
}

/** Predicts a queued job's folder from its hunt.sbatch command line. Undefined unless the job uses a default folder. */
function folderByCommand({ command, index }: QueuedJob, dataDir: string): Found | undefined {
	if (basename(dataDir) !== DATA_DIR || / --(data-dir|dir|job)\b/.test(command)) return undefined;
	if (/\.sbatch join /.test(command)) return namedAfter(join(dataDir, `node-${index}`), "node");
	if (/\.sbatch work( |$)/.test(command)) return workOfJob(join(dirname(dataDir), `work-${index}`));
	return undefined;
}

export function isRunning({ state }: Occupant): boolean {
	return state === "here" || state === "elsewhere";
}

/** Describes where an occupant is, such as "running on lab7", or "job 3 is in the queue". */
export function describeWhereabouts({ state, host, job, mayBeQueued }: Occupant): string {
	if (state === "here") return "running here";
	if (state === "elsewhere") return `running on ${host}`;
	const silence = host === undefined ? "" : `no heartbeat from ${host}; `;
	if (job === undefined || mayBeQueued) return `${silence}not running`;
	return `${silence}job ${job.index ?? job.id} ${state === "queued" ? "is in the queue" : "is not in the queue"}`;
}

/**
 * Lists the node folders that a command applies to. If this machine has a host folder, these are the nodes in it, and
 * the rest of the shared data folder, except for the nodes of other machines. Slurm jobs belong to no machine.
 */
export function findNodes(choice: DataDirChoice): Found[] {
	const hostFolder = findHostFolder(choice);
	if (hostFolder === undefined) return nodesIn(choice["data-dir"]);

	const own = nodesIn(hostFolder);
	const isOfOtherMachine = (folder: string): boolean =>
		lastJobIn(folder) === undefined && (hasOtherOwner(folder) || remoteHolder(folder) !== undefined);
	const rest = nodesIn(dirname(hostFolder)).filter(
		({ name, folder }) => !own.some((node) => node.name === name) && !isOfOtherMachine(folder),
	);
	return [...own, ...rest];
}

/**
 * Lists the node folders in a data folder. A folder that a user has renamed, such as node-sophie, counts if it has a
 * database.
 */
function nodesIn(dataDir: string): Found[] {
	const hasDatabase = (folder: string): boolean => existsSync(databasePath(folder));
	const nodes = pathsIn(dataDir, /^node-/)
		.map((folder) => namedAfter(folder, "node"))
		.filter(({ number, folder }) => number !== null || hasDatabase(folder));
	return nodes.length === 0 && hasDatabase(dataDir) ? [namedAfter(dataDir, "node")] : nodes;
}

function workIn(dir: string): Found[] {
	const jobs = pathsIn(dir, /^work-\d+$/)
		.map(workOfJob)
		.filter((job) => hasWork(job) || isExpected(job));
	const own: Found = { kind: "work", name: "work", number: null, folder: join(dir, DATA_DIR) };
	return hasWork(own) ? [own, ...jobs] : jobs;
}

function hasWork({ folder }: Found): boolean {
	return existsSync(join(dirname(folder), "worktodo.txt")) || existsSync(join(folder, STATUS_FILE));
}

/** Whether a job is expected in the folder. Before the job starts, there may be only job.json or a marker file. */
function isExpected({ folder }: Found): boolean {
	return lastJobIn(folder) !== undefined || hasMarker(folder, "paused") || hasMarker(folder, "leaving");
}

function workOfJob(path: string): Found {
	return { ...namedAfter(path, "work"), folder: join(path, DATA_DIR) };
}

function namedAfter(folder: string, kind: Found["kind"]): Found {
	const name = basename(folder);
	const digits = /^(?:node|work)-(\d+)$/.exec(name)?.[1];
	return { kind, name, number: digits === undefined ? null : Number(digits), folder };
}

/** Lists a folder's matching entries. Shorter names come first, which orders numbers by their value. */
function pathsIn(parent: string, pattern: RegExp): string[] {
	const names = attempt(() => readdirSync(parent), []).filter((name) => pattern.test(name));
	return names
		.sort()
		.sort((a, b) => a.length - b.length)
		.map((name) => join(parent, name));
}
