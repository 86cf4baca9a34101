// The part of `gimps-node status` that covers all folders of a hunt, also those in which nothing runs:
// who has each one, its half-done tests, and how to resume those that no job will continue. It only
// reads, so it can be used on a cluster's login host at any time.
import { readdirSync, statSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { sanitize } from "../common/printable-name.ts";
import { continues, type Job, lastJobIn, queuedJobs } from "../control/slurm-queue.ts";
import { programExponents, programFolder } from "../engine/proof-space.ts";
import { savedShares } from "../engine/saved-work.ts";
import { formatShare } from "../state/reading.ts";
import { TestFolder } from "../hunting/cards/test-folder.ts";
import { recordsOf } from "../search/batch.ts";
import { databasePath } from "../storage/database.ts";
import { isSilent, remoteHolder } from "../storage/folder-lease.ts";
import { readPublicKey } from "../storage/identity.ts";
import { isInUse } from "../storage/idle-folders.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { StorageError } from "../storage/types.ts";
import { chosenFolders, type NodeChoice } from "./local-nodes.ts";
import { DATA_DIR } from "./work/options.ts";

interface Folder {
	readonly name: string;
	readonly path: string;
	readonly isRunning: boolean;
	/** The other host that runs it, or has left it locked. */
	readonly host: string | undefined;
	readonly job: Job | undefined;
	/** The saved share of each test, by exponent. */
	readonly tests: Map<number, number>;
}

type State = "running" | "waiting" | "gone" | "stopped";

/** Empty if there is nothing to add to what the running nodes say themselves. */
export async function huntFoldersReport(choice: NodeChoice): Promise<string> {
	const nodes = chosenFolders(choice).map((path) => inspect(basename(path), path));
	const works = choice.node === null ? workFoldersIn(dirname(choice["data-dir"])) : [];
	const folders = await Promise.all([...nodes, ...works.map((path) => inspect(basename(path), join(path, DATA_DIR)))]);
	folders.sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }));
	const idle = folders.filter(({ isRunning }) => !isRunning);
	forgetFinishedTests(idle, folders);
	const queue = idle.some(({ job }) => job !== undefined) ? await queuedJobs() : undefined;
	const stateOf = ({ isRunning, job }: Folder): State => {
		if (isRunning) return "running";
		if (job === undefined || queue === undefined) return "stopped";
		return queue.some((queued) => continues(queued, job)) ? "waiting" : "gone";
	};
	const shown = folders.filter(
		({ isRunning, host, job, tests }) => host !== undefined || job !== undefined || (!isRunning && tests.size > 0),
	);
	if (shown.length === 0) return "";
	const rows = shown.map((folder) => [folder.name, describeState(folder, stateOf(folder)), describeTests(folder)]);
	const [nameWidth, stateWidth] = [0, 1].map((column) => Math.max(...rows.map((row) => row[column]!.length)));
	const table = rows.map(
		([name, state, tests]) => `  ${name!.padEnd(nameWidth!)}  ${state!.padEnd(stateWidth!)}  ${tests}`,
	);
	const lines = ["Folders, with their saved tests:", ...table, ...advice(Map.groupBy(folders, stateOf))];
	return lines.map((line) => `${sanitize(line)}\n`).join("");
}

/** Those of a job array of `gimps-node work`. */
function workFoldersIn(parent: string): string[] {
	const names = attempt(() => readdirSync(parent), []).filter((name) => /^work-\d+$/.test(name));
	return names.map((name) => join(parent, name));
}

async function inspect(name: string, path: string): Promise<Folder> {
	const host = remoteHolder(path)?.host;
	const isRunning = (host === undefined || !(await isSilent(path))) && isInUse(path);
	const tests = await savedShares(path);
	for (const exponent of await programExponents(path)) {
		const done = new TestFolder(exponent, programFolder(path, exponent)).read()?.done ?? 0;
		tests.set(exponent, Math.max(done, tests.get(exponent) ?? 0));
	}
	return { name, path, isRunning, host, job: lastJobIn(path), tests };
}

/** A save stays behind if another node finishes its test. The database that changed last knows most. */
function forgetFinishedTests(idle: readonly Folder[], all: readonly Folder[]): void {
	if (idle.every(({ tests }) => tests.size === 0)) return;
	const changedAt = (path: string): number =>
		Math.max(...["", "-wal"].map((suffix) => attempt(() => statSync(databasePath(path) + suffix).mtimeMs, 0)));
	const [newest] = all.map(({ path }) => ({ path, at: changedAt(path) })).toSorted((a, b) => b.at - a.at);
	let reader: DatabaseReader | undefined;
	try {
		reader = new DatabaseReader(newest!.path);
		const { standing } = reader.values();
		const ownKey = attempt(() => readPublicKey(newest!.path), "");
		const isTrusted = (key: string): boolean =>
			!standing.wrong.includes(key) &&
			(standing.trustsAllKeys === true || key === ownKey || standing.known.includes(key));
		for (const { tests } of idle) {
			for (const exponent of tests.keys()) {
				const batches = reader.batches({ from: exponent, to: exponent }).filter(({ key }) => isTrusted(key));
				if (batches.some((batch) => recordsOf(batch).some((record) => record.exponent === exponent))) {
					tests.delete(exponent);
				}
			}
		}
	} catch (error) {
		// Without a database, every save is shown.
		if (!(error instanceof StorageError)) throw error;
	} finally {
		reader?.close();
	}
}

function describeState({ host, job }: Folder, state: State): string {
	if (state === "running") return host === undefined ? "runs here" : `runs on ${host}`;
	const silence = host === undefined ? "" : `no sign of life from ${host}; `;
	if (state === "stopped") return `${silence}not running`;
	const name = job!.index === null ? `job ${job!.id}` : `job ${job!.index}`;
	return `${silence}${name} ${state === "waiting" ? "is in the queue" : "is not in the queue"}`;
}

function describeTests({ tests }: Folder): string {
	return Array.from(tests, ([exponent, done]) => `M${exponent} at ${formatShare(done)}`).join(", ") || "none";
}

function advice(byState: ReadonlyMap<State, readonly Folder[]>): string[] {
	const foldersThat = (...states: readonly State[]): Folder[] => states.flatMap((state) => byState.get(state) ?? []);
	const continued = new Set(foldersThat("running", "waiting").flatMap(({ tests }) => [...tests.keys()]));
	const leftIn = ({ tests }: Folder): number[] => [...tests.keys()].filter((exponent) => !continued.has(exponent));
	const lines: string[] = [];
	for (const state of ["gone", "stopped"] as const) {
		const folders = foldersThat(state).filter((folder) => leftIn(folder).length > 0);
		if (folders.length === 0) continue;
		const tests = [...new Set(folders.flatMap(leftIn))].map((exponent) => `M${exponent}`).join(", ");
		const problem = state === "gone" ? `No job will continue ${tests}` : `Nothing is working on ${tests}`;
		const condition = state === "gone" ? "To resume" : "Unless a job is waiting to do so";
		lines.push(`${problem}. ${condition}, ${remedy(folders)}.`);
	}
	return lines;
}

function remedy(folders: readonly Folder[]): string {
	const indexes = folders.flatMap(({ job }) => job?.index ?? []);
	const others = folders.filter(({ job }) => job?.index == null).map(({ name }) => name);
	const steps: string[] = [];
	if (indexes.length > 0) steps.push(`repeat your sbatch command with --array=${indexes.join(",")}`);
	if (others.length > 0) steps.push(`repeat the command that ran ${others.join(", ")}`);
	return steps.join(", and ");
}
