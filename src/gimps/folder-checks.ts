// Checks of the folder in which `gimps-node work` runs. They find problems that would otherwise show up only at the end
// of a test, or never: files that are not writable, lists of assignments under the wrong name, missing input files, and
// temporary files of a killed process.
import { accessSync, constants, existsSync, lstatSync, readdirSync, readlinkSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { EngineError } from "../engine/engine.ts";
import { MD5_DIGITS } from "../engine/limits.ts";
import { rmSync } from "../platform/retrying-files.ts";
import type { CertAssignment } from "./assignment.ts";
import { readWorkList } from "./worktodo-file.ts";
import { Worktodo } from "./worktodo.ts";

/** Matches the files to which PRPLL, another GIMPS program, moves the lines of worktodo.txt that it starts. */
const PRPLL_LIST = /^worktodo-\d+\.txt$/;
/** Matches file names that were probably meant to be worktodo.txt: worktodo.ini, worktodo (1).txt, work-to-do.txt. */
const SIMILAR_LIST = /^work[ _-]?to[ _-]?do(?!.*\.(lck|new)$)/i;
/** A file that has not changed for this long is assumed to be no longer downloading. */
const DOWNLOAD_STALL_MS = 5_000;

/** Whether worktodo.txt exists, even if only as a broken symlink. */
function hasWorktodo(folder: string): boolean {
	return lstatSync(join(folder, "worktodo.txt"), { throwIfNoEntry: false }) !== undefined;
}

/**
 * Returns a warning if worktodo.txt is missing but a file has a similar name, or if PRPLL has moved assignments out of
 * it.
 */
export function ignoredListsWarning(folder: string): string | undefined {
	const names = readdirSync(folder);
	if (!hasWorktodo(folder)) {
		const similar = names.filter((name) => SIMILAR_LIST.test(name)).join(", ");
		return similar === ""
			? undefined
			: `there is no worktodo.txt here, only ${similar}: rename the list that you want to use`;
	}

	const hasLines = (name: string): boolean => new Worktodo(readWorkList(join(folder, name))).size > 0;
	const started = names.filter((name) => PRPLL_LIST.test(name) && attempt(() => hasLines(name), false)).join(", ");
	if (started === "") return undefined;

	return `${started} contains work started by PRPLL and is being ignored: rename the file to worktodo.add if PRPLL is no longer running`;
}

/**
 * Looks for a certificate's start value: the number, downloaded from GIMPS's server, that is squared repeatedly to
 * verify another user's proof. In the result, `problem` says why the file cannot be used yet, and `fingerprint` changes
 * when the file does.
 */
export function findStartValue(
	folder: string,
	{ exponent }: CertAssignment,
): { file: string; fingerprint: string; problem?: string } {
	const file = join(folder, `M${exponent}.cert`);
	const { size, mtimeMs = 0 } = statSync(file, { throwIfNoEntry: false }) ?? {};
	const found = { file, fingerprint: `${size} ${mtimeMs}` };
	const expected = Math.ceil(exponent / 8);
	if (size === expected || size === MD5_DIGITS + expected) return found;

	const isDownloading = size === undefined || (size < expected && Date.now() - mtimeMs < DOWNLOAD_STALL_MS);
	if (isDownloading) return { ...found, problem: `waiting for its start value, ${file}` };

	return {
		...found,
		problem: `cannot start: ${file} has ${size} bytes instead of ${expected}, or ${MD5_DIGITS + expected} with a leading MD5`,
	};
}

/**
 * Deletes temporary files of a killed process. Safe because only one gimps-node works in a folder, and no computation
 * has started yet.
 */
export function removeTemporaryFiles(folder: string, dataDir: string): void {
	const patterns = [
		[folder, /^worktodo\.(txt|adding)\.new$|\.txt\.lck\.new$/],
		[join(folder, "proof"), /\.(new|tmp)$/],
		[dataDir, /\.(new|tmp)$/],
	] as const;
	for (const [dir, pattern] of patterns) {
		for (const name of existsSync(dir) ? readdirSync(dir) : []) {
			if (pattern.test(name)) rmSync(join(dir, name), { force: true });
		}
	}
}

/**
 * Throws EngineError if worktodo.txt is a link into a folder that does not exist, for example on a disk that is not
 * mounted.
 */
export function checkLink(folder: string): void {
	const worktodo = join(folder, "worktodo.txt");
	if (!hasWorktodo(folder) || existsSync(worktodo)) return;
	const target = resolve(folder, readlinkSync(worktodo));
	if (!existsSync(dirname(target))) {
		throw new EngineError(
			`worktodo.txt is a link to ${target}, which is missing: mount the disk or delete the link, then try again`,
		);
	}
}

/**
 * Checks that the work list, the results and the saves are writable, which they may not be after a run as root. Throws
 * the system's error otherwise.
 */
export function checkWritable(folder: string, dataDir: string): void {
	const worktodo = join(folder, "worktodo.txt");
	// Skip the check for a worktodo.txt that this user owns, since it can be replaced even if it is read-only.
	const isOwnedByUser = statSync(worktodo, { throwIfNoEntry: false })?.uid === process.getuid?.();
	const written = [join(folder, "results.json.txt"), join(dataDir, "tests"), ...(isOwnedByUser ? [] : [worktodo])];
	for (const path of written) {
		if (existsSync(path)) accessSync(path, constants.W_OK);
	}
}
