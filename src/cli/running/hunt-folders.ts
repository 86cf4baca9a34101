// The part of `gimps-node status` that lists all node and job folders, including idle ones: who is using each, its
// unfinished tests, and how to resume tests that no job will continue. It is read-only, so it is safe to use on a
// compute cluster's login host at any time.
import { statSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { sanitize } from "../../common/printable-name.ts";
import { describePauseEnd, hasMarker, pauseEndIn } from "../../control/markers.ts";
import { describeWhereabouts, findOccupants, isRunning } from "../../control/occupants.ts";
import { formatShare } from "../../status/describe/running-tests.ts";
import { abandonedTests, type Folder, withSavedTests } from "../../daemon/abandoned-saves.ts";
import { recordsOf } from "../../search/batch.ts";
import { databasePath } from "../../storage/database.ts";
import { readPublicKey } from "../../storage/identity.ts";
import { DatabaseReader } from "../../storage/reader.ts";
import { StorageError } from "../../storage/types.ts";
import type { NodeChoice } from "../local-nodes.ts";
import { aligned } from "../terminal/overview-lines.ts";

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
	const folders = await Promise.all(occupants.map(withSavedTests));
	forgetFinishedTests(
		folders.filter((folder) => !isRunning(folder)),
		folders,
	);

	const shown = folders.filter(
		(each) => each.host !== undefined || each.job !== undefined || (!isRunning(each) && each.tests.size > 0),
	);
	if (shown.length === 0) return "";

	const rows = shown.map((folder) => [folder.name, describeWhereabouts(folder), describeTests(folder)]);
	const lines = ["Folders, with their saved tests:", ...aligned(rows), ...advice(folders)];
	return lines.map((line) => `${sanitize(line)}\n`).join("");
}

/** Hides leftover saves of tests that another node has finished, according to the most recently changed database. */
function forgetFinishedTests(idle: readonly Folder[], all: readonly Folder[]): void {
	if (idle.every(({ tests }) => tests.size === 0)) return;

	const changedAt = (path: string): number =>
		Math.max(...["", "-wal"].map((suffix) => attempt(() => statSync(databasePath(path) + suffix).mtimeMs, 0)));
	const [newest] = all.map(({ folder: path }) => ({ path, at: changedAt(path) })).toSorted((a, b) => b.at - a.at);
	try {
		using reader = new DatabaseReader(newest!.path);
		const { standing } = reader.values();
		const ownKey = attempt(() => readPublicKey(newest!.path), "");
		const isTrusted = (key: string): boolean =>
			!standing.wrong.includes(key) &&
			(standing.trustsAllKeys === true || key === ownKey || standing.known.includes(key));

		for (const { tests } of idle) {
			for (const [exponent, done] of tests) {
				// A prime is published before it is confirmed.
				if (done === 1) continue;
				const batches = reader.batches({ from: exponent, to: exponent }).filter(({ key }) => isTrusted(key));
				if (batches.some((batch) => recordsOf(batch).some((record) => record.exponent === exponent))) {
					tests.delete(exponent);
				}
			}
		}
	} catch (error) {
		// Ignore an unreadable database. All saved tests are then listed.
		if (!(error instanceof StorageError)) throw error;
	}
}

function describeTests({ tests, folder }: Folder): string {
	const saved =
		Array.from(
			tests,
			([exponent, done]) =>
				`M${exponent} at ${formatShare(done)}${done === 1 ? " (awaits its confirmation or proof)" : ""}`,
		).join(", ") || "none";
	const markers = (["paused", "leaving"] as const).filter((marker) => hasMarker(folder, marker));
	const end = pauseEndIn(folder);
	const describe = (marker: string): string =>
		marker === "paused" && end !== Infinity ? `paused until ${describePauseEnd(end)}` : marker;
	return [saved, ...markers.map(describe)].join("; ");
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
