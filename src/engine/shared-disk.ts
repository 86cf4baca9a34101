// Lets several gimps-node processes ("jobs"), such as those of a Slurm array, share one disk. Their folders are
// siblings, named node-1, node-2, ... or work-1, work-2, ... A test takes weeks to write the data for its proof, so the
// current free space says little about what is available. Each job therefore lists its reservations ("plans") in
// disk-plans.json, and proof-space.ts subtracts what the other jobs have yet to write. An equal share is set aside for
// each job that has no plan yet. This needs no lock, and treats queued jobs like running ones.
import { stat } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { slurmJob } from "../platform/slurm.ts";
import { namesIn } from "./saves/saved-tests.ts";
import { testsFolder } from "./saves/saves.ts";
import { exponentsAmong } from "./work-file.ts";

const PLANS_FILE = "disk-plans.json";
/** How long disk space is set aside for a new job that has no reservation yet, or for a test that has no save yet. */
const START_MS = 3_600_000;

/** A disk reservation: the total space that a test's proof will need. */
export interface Plan {
	readonly exponent: number;
	readonly bytes: number;
}

export interface OtherJobs {
	/** The plans of the other jobs' unfinished tests. */
	readonly plans: readonly (Plan & { readonly dataDir: string })[];
	/** How many other jobs are new or still queued, and have yet to reserve disk space. */
	readonly newcomers: number;
}

/** Inspects the sibling folders of `dataDir` that are on the same disk. */
export async function otherJobs(dataDir: string): Promise<OtherJobs> {
	const own = await stat(dataDir).catch(() => undefined);
	const plans: OtherJobs["plans"][number][] = [];
	let [planned, justStarted] = [0, 0];
	for (const other of await foldersBeside(dataDir)) {
		const folder = await stat(other).catch(() => undefined);
		if (folder === undefined || folder.dev !== own?.dev) continue;

		const file = await stat(join(other, PLANS_FILE)).catch(() => undefined);
		if (file === undefined) {
			if (isRecent(folder.birthtimeMs)) justStarted++;
			continue;
		}

		planned++;
		const begun = exponentsAmong(await namesIn(testsFolder(other)));
		const isUnfinished = ({ exponent }: Plan): boolean => isRecent(file.mtimeMs) || begun.includes(exponent);
		for (const plan of readPlans(other).filter(isUnfinished)) plans.push({ ...plan, dataDir: other });
	}

	const stillQueued = (slurmJob()?.jobsInArray ?? 1) - 1 - planned;
	return { plans, newcomers: Math.max(justStarted, stillQueued) };
}

/** Reads a folder's disk reservations. Returns an empty list if the file is missing or damaged. */
export function readPlans(dataDir: string): Plan[] {
	const stored: unknown = attempt(() => JSON.parse(readTextSync(join(dataDir, PLANS_FILE))), []);
	const isPlan = (plan: Partial<Plan> | null): plan is Plan =>
		Number.isInteger(plan?.exponent) && Number.isInteger(plan?.bytes);
	return Array.isArray(stored) ? stored.filter(isPlan) : [];
}

/**
 * Adds a disk reservation to the folder's file, keeping only the latest `workers` entries. If the write fails, other
 * jobs merely overestimate the free space.
 */
export function storePlan(dataDir: string, plan: Plan, workers: number): void {
	if (numberedFolder(dataDir) === undefined) return;
	const plans = [...readPlans(dataDir).filter(({ exponent }) => exponent !== plan.exponent), plan];
	const text = `${JSON.stringify(plans.slice(-Math.max(1, workers)))}\n`;
	attempt(() => writeAtomicallySync(join(dataDir, PLANS_FILE), text, { isDurable: false }), undefined);
}

function isRecent(timeMs: number): boolean {
	return Date.now() - timeMs < START_MS;
}

/**
 * The job's numbered folder, such as node-1. For a node it is the data folder itself; for `work` it contains the data
 * folder.
 */
function numberedFolder(dataDir: string): string | undefined {
	const path = resolve(dataDir);
	if (/^node-\d+$/.test(basename(path))) return path;
	return /^work-\d+$/.test(basename(dirname(path))) ? dirname(path) : undefined;
}

async function foldersBeside(dataDir: string): Promise<string[]> {
	const own = numberedFolder(dataDir);
	if (own === undefined) return [];
	const names = await namesIn(dirname(own));
	const others = names.filter((name) => /^(node|work)-\d+$/.test(name) && name !== basename(own));
	return others.map((name) => join(dirname(own), name, relative(own, dataDir)));
}
