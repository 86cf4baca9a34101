// A running cluster notes the address of its dashboard in its data folder, so that `status` finds it on any port. The
// file is named after the cluster's first node, since clusters may share a folder.
import { readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { fieldsOf } from "../common/loose-json.ts";
import { type DataDirChoice, findHostFolder } from "../control/host-folder.ts";
import { atExit } from "../platform/at-exit.ts";
import { makeFolder } from "../storage/data-folder.ts";
import { readTextSync } from "../platform/locked-files.ts";

/** Writes the dashboard's URL to the data folder. The file is only a convenience, so write errors are ignored. */
export function noteDashboard(dataDir: string, basePort: number, url: string): void {
	const file = join(dataDir, `cluster-${basePort}.json`);
	attempt(() => {
		makeFolder(dataDir);
		// Don't overwrite the file of a cluster that is still running. The new cluster wants the same ports, so it is about
		// to fail anyway.
		if (dashboardIn(file) !== undefined) return;
		writeFileSync(file, `${JSON.stringify({ pid: process.pid, dashboard: url })}\n`);
		atExit(() => attempt(() => rmSync(file), undefined));
	}, undefined);
}

/** The URLs of the dashboards of the clusters that run in the data folder, or in this machine's host folder. */
export function findDashboards(choice: DataDirChoice): string[] {
	return [findHostFolder(choice) ?? [], choice["data-dir"]].flat().flatMap(dashboardsIn);
}

function dashboardsIn(dataDir: string): string[] {
	const notes = attempt(() => readdirSync(dataDir), []).filter((name) => /^cluster-\d+\.json$/.test(name));
	return notes.flatMap((name) => dashboardIn(join(dataDir, name)) ?? []);
}

/** The dashboard URL in a note file; undefined if the file is missing or damaged, or if its cluster was killed. */
function dashboardIn(file: string): string | undefined {
	return attempt(() => {
		const { pid, dashboard } = fieldsOf(JSON.parse(readTextSync(file)));
		const isRunning = typeof pid === "number" && pid !== process.pid && process.kill(pid, 0);
		return isRunning ? new URL(String(dashboard)).origin : undefined;
	}, undefined);
}
