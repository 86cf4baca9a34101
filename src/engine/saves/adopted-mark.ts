// Marks a PRP test whose save came from another node (adopt-test.ts). Anybody can forge a save with valid checksums, so
// a test with this mark has no result until its proof has been verified.
import { join } from "node:path";
import { saveName, testsFolder } from "./saves.ts";

/** Returns the path of the empty marker file which records that a test's save came from another node. */
export function adoptedMark(dataDir: string, exponent: number): string {
	return join(testsFolder(dataDir), `${saveName(exponent, "PRP")}.adopted`);
}
