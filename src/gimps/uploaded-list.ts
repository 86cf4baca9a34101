// The exponents whose proofs GIMPS has, one per line in uploaded.txt in a node's proof folder. `results` writes the
// file. The node reads it, tells its club, and may then delete those proofs.
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { ensureFolder } from "../platform/retrying-files.ts";

const FILE = "uploaded.txt";

/** An unreadable file releases no proof. */
export function readUploaded(proofFolder: string): Set<number> {
	const text = attempt(() => readTextSync(join(proofFolder, FILE)), "");
	return new Set(text.match(/\d+/g)?.map(Number));
}

/** Adds exponents to the list. File system errors are passed on to the caller. */
export function noteUploaded(proofFolder: string, exponents: ReadonlySet<number>): void {
	const earlier = readUploaded(proofFolder);
	if (exponents.isSubsetOf(earlier)) return;

	ensureFolder(proofFolder);
	writeAtomicallySync(join(proofFolder, FILE), Buffer.from(`${[...earlier.union(exponents)].join("\n")}\n`));
}
