// A node publishes only the parts of a result that its peers need. GIMPS wants more: the transform length for the
// credit, the error counts, a longer residue, and both P-1 bounds. The node appends these details to the file
// runs.jsonl in its folder, where `results --export` finds them.
import { createReadStream, existsSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { attempt } from "../common/attempt.ts";
import type { FactoredResult, ResidueResult, TestResult } from "../engine/engine.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { appendFileSync } from "../platform/retrying-files.ts";
import { MIN_SHARED_EXPONENT } from "../search/limits.ts";
import type { ResultRecord } from "../search/record.ts";

export type RunDetails = Partial<
	Pick<ResidueResult, "transformLength" | "errors" | "failedChecks" | "res2048" | "programLine"> &
		Pick<FactoredResult, "b2">
>;

const FILE = "runs.jsonl";
/** The fields of a line in runs.jsonl. `run` identifies the result. */
const FIELDS = ["run", "transformLength", "errors", "failedChecks", "res2048", "b2", "programLine"];
/** runs.jsonl is synced to disk only for tests that took at least this long. */
const MIN_SYNCED_SECONDS = 60;

/** Appends a test's details to runs.jsonl. If that fails, the result will be exported without them. */
export function storeRunDetails(nodeFolder: string, result: TestResult): void {
	const isFromTrialFactoring = "factor" in result && result.b1 === undefined;
	if (isFromTrialFactoring || result.exponent < MIN_SHARED_EXPONENT) return;
	const line = `${JSON.stringify({ ...result, run: runOf(result) }, FIELDS)}\n`;
	const flush = result.seconds >= MIN_SYNCED_SECONDS || "programLine" in result;
	attempt(() => appendFileSync(join(nodeFolder, FILE), line, { flush }), undefined);
}

/** Returns a function that looks up the details of the run that gave a result. */
export async function readRunDetails(nodeFolder: string): Promise<(record: ResultRecord) => RunDetails | undefined> {
	const path = join(nodeFolder, FILE);
	const byRun = new Map<unknown, RunDetails>();
	for await (const line of existsSync(path) ? createInterface(createReadStream(path)) : []) {
		// Parse only the last record on the line: a crash or a full disk may have left an incomplete one before it.
		const { run, ...details } = attempt(() => JSON.parse(line.slice(line.lastIndexOf('{"run"'))), {});
		byRun.set(run, details);
	}
	return (record) => byRun.get(runOf(record));
}

/** The exponents that the node has tested to the end, or has factored by P-1. Empty if the file is unreadable. */
export function exponentsWithRuns(nodeFolder: string): Set<number> {
	const text = attempt(() => readTextSync(join(nodeFolder, FILE)), "");
	return new Set(text.matchAll(/"run":"(\d+) /g).map(([, exponent]) => Number(exponent)));
}

/** A string that identifies a run. Two tests of the same exponent differ in their random shift. */
function runOf(result: TestResult | ResultRecord): string {
	const outcome = "factor" in result ? [result.factor, result.b1] : [result.res64, result.shift];
	return [result.exponent, ...outcome].join(" ");
}
