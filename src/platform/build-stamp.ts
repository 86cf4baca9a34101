// Each step of the build records a hash of its inputs in dist/. The next build skips a step whose inputs are the same,
// and a program built in a git clone can tell that it is older than its sources.
import { createHash } from "node:crypto";
import { existsSync, lstatSync, readdirSync, readFileSync, statSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { attempt } from "../common/attempt.ts";

const ROOT = fileURLToPath(new URL("../../", import.meta.url));
export const SOURCES: readonly string[] = ["src", "package.json", "package-lock.json"];

/**
 * The path of the file with the hash of a build step's inputs. Its modification time is when the inputs were hashed.
 */
export function stampOf(step: string): string {
	return `${ROOT}dist/.built-${step}`;
}

/** The SHA-256 hash of the names and contents of these files and folders, without hidden files. */
export function hashInputs(inputs: readonly string[]): string {
	const hash = createHash("sha256");
	const add = (path: string, isFolder: boolean): void => {
		if (!isFolder) {
			hash.update(`\0${path}\0`).update(readFileSync(ROOT + path));
			return;
		}
		for (const entry of readdirSync(ROOT + path, { withFileTypes: true })) {
			if (!entry.name.startsWith(".")) add(`${path}/${entry.name}`, entry.isDirectory());
		}
	};
	for (const path of inputs) {
		if (existsSync(ROOT + path)) add(path, statSync(ROOT + path).isDirectory());
	}
	return hash.digest("hex");
}

export function warnIfBuildIsStale(): void {
	// The tests name the clone that they have just built, so that their thousands of processes skip the check.
	if (process.env["GIMPS_TEST_BUILT_CLONE"] === ROOT) return;
	const isBuiltClone = import.meta.url.endsWith(".js") && existsSync(`${ROOT}src/build`);
	if (isBuiltClone && attempt(isProgramStale, false)) {
		process.stderr.write(`gimps-node: this build is older than its sources: run \`npm run build\` in ${ROOT}\n`);
	}
}

/**
 * Whether the sources differ from the hash that the last build recorded. Hashing would slow down every command, so file
 * times are compared first.
 */
function isProgramStale(): boolean {
	const stamp = stampOf("program");
	const { mtimeMs } = statSync(stamp);
	if (!SOURCES.some((path) => hasChangedSince(ROOT + path, mtimeMs))) return false;
	return readFileSync(stamp, "utf8") !== hashInputs(SOURCES);
}

/** Whether a file, or anything in a folder, has changed. This uses ctime, because tools that copy can keep mtime. */
function hasChangedSince(path: string, timeMs: number): boolean {
	const stats = lstatSync(path, { throwIfNoEntry: false });
	if (stats === undefined || stats.isSymbolicLink() || stats.ctimeMs >= timeMs) return true;
	return stats.isDirectory() && readdirSync(path).some((name) => hasChangedSince(`${path}/${name}`, timeMs));
}
