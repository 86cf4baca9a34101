// A running cluster notes the address of its dashboard in its data folder, so that `status` and `dashboard`
// find it on any port. The file is named after the cluster's first node, since clusters may share a folder.
import { readdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { fieldsOf, listOf } from "../common/loose-json.ts";
import { type DataDirChoice, findHostFolder } from "../control/host-folder.ts";
import type { Dashboard } from "../http/serve.ts";
import { atExit } from "../platform/at-exit.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { makeFolder } from "../storage/data-folder.ts";
import { readTextSync } from "../platform/locked-files.ts";

/** The data folder of `npm start` (build/start.js). */
export const DEMO_DIR = "gimps-demo";

/** Notes the dashboard's URL and its nodes. The file is only a convenience, so write errors are ignored. */
export function noteDashboard(dataDir: string, basePort: number, { url, nodes }: Dashboard): void {
	const file = join(dataDir, `cluster-${basePort}.json`);
	attempt(() => {
		makeFolder(dataDir);
		// Don't overwrite the file of a cluster that is still running. The new cluster wants the same ports, so it is about
		// to fail anyway.
		if (readNote(file) !== undefined) return;
		const note = { pid: process.pid, dashboard: url, ids: nodes.list.map(({ id }) => id) };
		writeAtomicallySync(file, `${JSON.stringify(note)}\n`, { isShared: true, isDurable: false });
		atExit(() => attempt(() => rmSync(file), undefined));
	}, undefined);
}

interface ClusterNote {
	readonly pid: number;
	/** The dashboard's URL. */
	readonly dashboard: string;
	readonly ids: readonly number[];
	/** The data folder that has the note. */
	readonly folder: string;
}

/** The clusters that run in the data folder or in this machine's host folder. The default folder includes the demo. */
export function findClusters(choice: DataDirChoice): ClusterNote[] {
	const demo = choice.given?.has("data-dir") === false ? DEMO_DIR : [];
	return [findHostFolder(choice) ?? [], choice["data-dir"], demo].flat().flatMap(clustersIn);
}

export function describeCluster({ pid, dashboard }: ClusterNote): string {
	// On Windows, kill ends a process without letting it save.
	const stop = process.platform === "win32" ? "Ctrl-C" : `Ctrl-C or kill ${pid}`;
	return `a cluster is running with PID ${pid}: control its nodes at ${dashboard}, or stop it with ${stop}`;
}

function clustersIn(dataDir: string): ClusterNote[] {
	const notes = attempt(() => readdirSync(dataDir), []).filter((name) => /^cluster-\d+\.json$/.test(name));
	return notes.flatMap((name) => readNote(join(dataDir, name)) ?? []);
}

/** Returns undefined if the file is missing or damaged, or if its cluster was killed. */
function readNote(file: string): ClusterNote | undefined {
	return attempt(() => {
		const { pid, dashboard, ids } = fieldsOf(JSON.parse(readTextSync(file)));
		const isRunning = typeof pid === "number" && pid !== process.pid && process.kill(pid, 0);
		if (!isRunning) return undefined;
		return { pid, dashboard: new URL(String(dashboard)).origin, ids: listOf(ids).map(Number), folder: dirname(file) };
	}, undefined);
}
