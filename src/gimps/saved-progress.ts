// Reads how far the assignments of a work folder have come, from our own saves and from Prime95's. `status` and the
// progress reports to the GIMPS server both use it, so that they agree.
import { attempt } from "../common/attempt.ts";
import { prime95Runs } from "../engine/prime95-import.ts";
import { type SavedRun, savedRuns } from "../engine/saved-work.ts";
import type { Assignment } from "./assignment.ts";
import { parseResult } from "./result.ts";
import { readResultLines } from "./upload-state.ts";

/**
 * Returns the progress recorded in gimps-node's save files. For an assigned test without such a file, it uses the most
 * advanced of Prime95's save files.
 */
export async function savedProgress(
	folder: string,
	dataDir: string,
	assignments: readonly Assignment[],
): Promise<SavedRun[]> {
	const runs = await savedRuns(dataDir);
	const keyOf = ({ exponent, kind }: Pick<SavedRun, "exponent" | "kind">): string => `${exponent} ${kind}`;
	const tests = assignments.filter((assignment) => assignment.type === "test");
	const unsaved = new Map(tests.map((test) => [keyOf(test), test.exponent]));
	for (const run of runs) unsaved.delete(keyOf(run));
	if (unsaved.size === 0) return runs;

	// Ignore unreadable saves here. The worker that starts the test reports them.
	const inherited = attempt(() => prime95Runs(folder, new Set(unsaved.values())), []);
	for (const run of inherited.toSorted((a, b) => b.done - a.done)) {
		if (unsaved.delete(keyOf(run)) && !hasResult(folder, run.exponent, run.finalShift)) runs.push(run);
	}

	return runs;
}

/** The save from which this assignment will resume, if it has one. */
export function saveOf(assignment: Assignment, runs: readonly SavedRun[]): SavedRun | undefined {
	const find = (wanted: SavedRun["kind"]): SavedRun | undefined =>
		runs.find(({ exponent, kind }) => exponent === assignment.exponent && kind === wanted);
	const factoring = find("P-1 stage 2") ?? find("P-1");
	if (assignment.type === "test") return find(assignment.kind) ?? (assignment.testsSaved > 0 ? factoring : undefined);
	if (assignment.type === "Cert") return find("cert");
	return assignment.type === "P-1" ? factoring : undefined;
}

/**
 * Whether the results file already has the run identified by this exponent and shift count. Prime95's save file remains
 * after that run has finished, and must not be counted again.
 */
function hasResult(folder: string, exponent: number, shift: number): boolean {
	return attempt(() => readResultLines(folder), [])
		.filter((line) => line.includes(String(exponent)))
		.map(parseResult)
		.some((result) => Number(result["exponent"]) === exponent && Number(result["shift-count"]) === shift);
}
