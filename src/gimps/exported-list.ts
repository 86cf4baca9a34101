// The exponents whose results have been exported from a node's folder, one per line in exported.txt. `results --export`
// writes the file, and the node reads it to count what is still to be reported.
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { appendFileSync } from "../platform/retrying-files.ts";

export function exportedListPath(nodeFolder: string): string {
	return join(nodeFolder, "exported.txt");
}

export function readExported(nodeFolder: string): Set<number> {
	const text = attempt(() => readTextSync(exportedListPath(nodeFolder)), "");
	return new Set(text.match(/\d+/g)?.map(Number));
}

/** Adds exponents to exported.txt. If the folder is read-only, their results continue to count as unreported. */
export function noteExported(nodeFolder: string, exponents: readonly number[]): void {
	const added = [...new Set(exponents).difference(readExported(nodeFolder))];
	if (added.length === 0) return;
	attempt(() => appendFileSync(exportedListPath(nodeFolder), `\n${added.join("\n")}`), undefined);
}
