// Two files that list exponents, one per line. `results` writes them, and the node reads them:
//   exported.txt, in the node's folder   Their results have been exported. The node counts the others.
//   uploaded.txt, in its proof folder    GIMPS has their proofs. The node tells its club, and may then delete them.
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { appendFileSync, ensureFolder } from "../platform/retrying-files.ts";

const UPLOADED_FILE = "uploaded.txt";

export function exportedListPath(nodeFolder: string): string {
	return join(nodeFolder, "exported.txt");
}

export function readExported(nodeFolder: string): Set<number> {
	return readExponents(exportedListPath(nodeFolder));
}

/** Adds exponents to exported.txt. If the folder is read-only, their results continue to count as unreported. */
export function noteExported(nodeFolder: string, exponents: readonly number[]): void {
	const added = [...new Set(exponents).difference(readExported(nodeFolder))];
	if (added.length === 0) return;
	attempt(() => appendFileSync(exportedListPath(nodeFolder), `\n${added.join("\n")}`), undefined);
}

/** An unreadable file releases no proof. */
export function readUploaded(proofFolder: string): Set<number> {
	return readExponents(join(proofFolder, UPLOADED_FILE));
}

/** Adds exponents to the list. File system errors are passed on to the caller. */
export function noteUploaded(proofFolder: string, exponents: ReadonlySet<number>): void {
	const earlier = readUploaded(proofFolder);
	if (exponents.isSubsetOf(earlier)) return;

	ensureFolder(proofFolder);
	writeAtomicallySync(join(proofFolder, UPLOADED_FILE), Buffer.from(`${[...earlier.union(exponents)].join("\n")}\n`));
}

function readExponents(path: string): Set<number> {
	const text = attempt(() => readTextSync(path), "");
	return new Set(text.match(/\d+/g)?.map(Number));
}
