// Finds the files of unfinished work that is no longer in worktodo.txt. They can take gigabytes, but may represent
// weeks of computation, so `status` lists them and only the user deletes them.
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import { workFileAt } from "../../engine/work-file.ts";

export interface Leftover {
	readonly exponent: number;
	readonly bytes: number;
	readonly paths: readonly string[];
}

/** The leftover files grouped by exponent, largest group first. */
export function findLeftovers(folder: string, isNeeded: (exponent: number) => boolean): Leftover[] {
	const tests = join(folder, DATA_DIR, "tests");
	const names = attempt(() => readdirSync(tests), []).toSorted();
	return [...Map.groupBy(names, (name) => workFileAt(name).exponent)]
		.filter(([exponent]) => exponent > 0 && !isNeeded(exponent))
		.map(([exponent, files]) => ({
			exponent,
			bytes: totalSize(tests, files),
			paths: files.map((name) => join(tests, name)),
		}))
		.filter(({ bytes }) => bytes > 0)
		.toSorted((a, b) => b.bytes - a.bytes);
}

/** The total size of these files and folders in bytes. Files that disappear during the scan count as empty. */
function totalSize(folder: string, names: readonly string[]): number {
	const sizeOf = (path: string): number => {
		const stats = lstatSync(path);
		return stats.isDirectory() ? totalSize(path, readdirSync(path)) : stats.size;
	};
	return names.reduce((total, name) => total + attempt(() => sizeOf(join(folder, name)), 0), 0);
}
