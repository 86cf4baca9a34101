// The part of `gimps-node status` that lists all node and job folders, including idle ones: who is using each, its
// unfinished tests, and how to resume tests that no job will continue. It is read-only, so it is safe to use on a
// compute cluster's login host at any time.
import { sanitize } from "../common/printable-name.ts";
import { hasMarker } from "../control/markers.ts";
import { describeWhereabouts, findOccupants, isRunning } from "../control/occupants.ts";
import { abandonedTests, type Folder, withSavedTests } from "../daemon/abandoned-saves.ts";
import { formatShare } from "../status/describe/running-tests.ts";
import type { NodeChoice } from "./local-nodes.ts";

/**
 * Returns a table of node and job folders with their saved tests, or "" if it would add nothing to the nodes' own
 * reports.
 */
export async function huntFoldersReport(choice: NodeChoice): Promise<string> {
	const occupants = await findOccupants(choice, {
		awaitsHeartbeats: true,
		// Exclude `gimps-node work` in the top-level folder, because it has its own report.
		only: ({ name, number }) => (choice.node === null ? name !== "work" : number === choice.node),
	});
	const folders = await withSavedTests(occupants);
	const shown = folders.filter(
		(each) => each.host !== undefined || each.job !== undefined || (!isRunning(each) && each.tests.size > 0),
	);
	if (shown.length === 0) return "";
	const rows = shown.map((folder) => [folder.name, describeWhereabouts(folder), describeTests(folder)]);
	const [nameWidth, stateWidth] = [0, 1].map((column) => Math.max(...rows.map((row) => row[column]!.length)));
	const table = rows.map(
		([name, state, tests]) => `  ${name!.padEnd(nameWidth!)}  ${state!.padEnd(stateWidth!)}  ${tests}`,
	);
	const lines = ["Folders, with their saved tests:", ...table, ...advice(folders)];
	return lines.map((line) => `${sanitize(line)}\n`).join("");
}

function describeTests({ tests, folder }: Folder): string {
	const saved = Array.from(tests, ([exponent, done]) => `M${exponent} at ${formatShare(done)}`).join(", ") || "none";
	const markers = (["paused", "leaving"] as const).filter((marker) => hasMarker(folder, marker));
	return [saved, ...markers].join("; ");
}

function advice(all: readonly Folder[]): string[] {
	const leftIn = (folder: Folder): number[] => abandonedTests(folder, all);
	const lines: string[] = [];
	const abandoned = all.filter((folder) => leftIn(folder).length > 0);
	for (const [isJobGone, folders] of Map.groupBy(
		abandoned,
		({ job, mayBeQueued }) => job !== undefined && !mayBeQueued,
	)) {
		const tests = [...new Set(folders.flatMap(leftIn))].map((exponent) => `M${exponent}`).join(", ");
		const problem = isJobGone ? `No job will continue ${tests}` : `Nothing is working on ${tests}`;
		const condition = folders.some(({ mayBeQueued }) => mayBeQueued) ? "Unless a job is waiting to do so" : "To resume";
		lines.push(`${problem}. ${condition}, ${remedy(folders)}.`);
		const ofNode = folders.find(({ kind }) => kind === "node");
		if (isJobGone && ofNode !== undefined) {
			lines.push(`Or let a running job take over: gimps-node drop ${leftIn(ofNode)[0]} --take-over`);
		}
	}
	return lines;
}

function remedy(folders: readonly Folder[]): string {
	const indexes = folders.flatMap(({ job }) => job?.index ?? []);
	const others = folders.filter(({ job }) => job?.index == null).map(({ name }) => name);
	// A pause outlasts a restart.
	const steps = folders
		.filter(({ kind, folder }) => kind === "node" && hasMarker(folder, "paused"))
		.map(({ number }) => `run gimps-node resume --node ${number}`);
	if (indexes.length > 0) steps.push(`rerun your sbatch command with --array=${indexes.join(",")}`);
	if (others.length > 0) steps.push(`rerun the command that started ${others.join(", ")}`);
	return steps.join(", and ");
}
