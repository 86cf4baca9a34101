// Recognizes errors of the file system, and explains the common ones to the user in one line: what is wrong, and what
// to do about it.
import { existsSync, readlinkSync, statSync } from "node:fs";
import { constants } from "node:os";
import { dirname, resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { shellWord } from "../common/shell-word.ts";
import { FenceError } from "./write-fence.ts";

/**
 * Matches the folders for which chown must not be suggested: it would damage the system, or take over somebody's home.
 */
const SHARED_FOLDER =
	/^\/(|(etc|usr|proc|sys|dev)(\/.*)?|(var|home|Users)(\/[^/]+)?|root|opt|srv|mnt|media|tmp|run|boot)$/;

/** Whether the operating system caused the error, such as a full disk or a missing permission. */
export function isSystemError(error: unknown): error is Error & { readonly code: string } {
	return error instanceof Error && "code" in error && typeof error.code === "string" && "syscall" in error;
}

/** Waits for a file operation. Returns undefined if it succeeds, or the explanation if the system refuses it. */
export async function explainIfRefused(action: Promise<void> | undefined): Promise<string | undefined> {
	try {
		await action;
		return undefined;
	} catch (error) {
		if (isSystemError(error)) return explainFileError(error);
		throw error;
	}
}

export function isMissingFile(error: unknown): boolean {
	return isSystemError(error) && error.code === "ENOENT";
}

/** Whether the disk is full, or the user's quota is used up. */
export function isDiskFull(error: unknown): boolean {
	return isSystemError(error) && ["ENOSPC", "EDQUOT"].includes(codeOf(error) ?? "");
}

/** The error's code, including EDQUOT (quota exceeded), which Node reports only as an unknown error with a number. */
function codeOf({ code, errno }: NodeJS.ErrnoException): string | undefined {
	return errno === -constants.errno.EDQUOT ? "EDQUOT" : code;
}

/**
 * Explains a file system error in one line, naming the path or parent folder at fault if known. Pass `path` if the
 * error may lack it, and `isFolder` if a folder is needed there.
 */
export function explainFileError(error: unknown, path: string | undefined = pathOf(error), isFolder = false): string {
	const { message, syscall } = error as NodeJS.ErrnoException;
	if (path === undefined || error instanceof FenceError) return message;
	const code = codeOf(error as Error);
	const needsFolder = isFolder || syscall === "scandir" || (code === "EACCES" && isDirectory(path));
	return (
		obstacleAt(path, needsFolder) ??
		explainCode(code, path, isFolder) ??
		(message.includes(path) ? message : `${path}: ${message}`)
	);
}

/** Like explainFileError(), for a file that the user has named. If it is a folder, the name is at fault. */
export function explainArgumentError(error: unknown, path: string): string {
	if (isDirectory(path)) return `${path} is a folder where a file is needed: name a file in it`;
	return explainFileError(error, path);
}

function isDirectory(path: string): boolean {
	return attempt(() => statSync(path).isDirectory(), false);
}

/**
 * Explains what blocks this path or one of its parents: a file where a folder is needed, the reverse, or a broken link.
 * Undefined if nothing does.
 */
export function obstacleAt(path: string, isFolder = false): string | undefined {
	const parent = dirname(path);
	const parentObstacle = parent === path ? undefined : obstacleAt(parent, true);
	if (parentObstacle !== undefined) return parentObstacle;

	const stats = attempt(() => statSync(path, { throwIfNoEntry: false }), undefined);
	if (isFolder && stats?.isDirectory() === false) {
		return `${path} is a file where a folder is needed: rename it, or choose another folder`;
	}

	if (!isFolder && stats?.isDirectory() === true) {
		return `${path} is a folder where a file is needed: rename the folder`;
	}

	const target = stats === undefined ? attempt(() => readlinkSync(path), undefined) : undefined;
	return target === undefined
		? undefined
		: `${path} is a link to ${target}, which is missing: mount its disk, or delete the link`;
}

function explainCode(code: string | undefined, path: string, isFolder: boolean): string | undefined {
	switch (code) {
		case "ENOENT":
			if (isFolder) return `the system does not allow a folder at ${path}: choose another one`;
			return existsSync(dirname(path))
				? `there is no ${path}: check the name`
				: `there is no folder ${dirname(path)}: check the name, or create it`;
		case "EACCES":
		case "EPERM":
			return `permission denied for ${path}${process.platform === "win32" ? "" : ownerAdvice(path)}`;
		case "EROFS":
			return `the disk with ${path} is mounted read-only: mount it for writing, or use a folder on another disk`;
		case "ENOSPC":
		case "EDQUOT":
			return `the disk with ${path} is full: make room on it`;
		default:
			return undefined;
	}
}

/**
 * Returns advice on fixing the path's ownership. It uses numeric ids, because for a container the command is typed on
 * the host, by another user.
 */
function ownerAdvice(path: string): string {
	const stats = attempt(() => statSync(path), undefined);
	if (stats === undefined) return dirname(path) === path ? "" : ownerAdvice(dirname(path));

	const user = process.getuid!();
	if (stats.uid === user) {
		const [bits, letters] = stats.isDirectory() ? [0o700, "rwx"] : [0o600, "rw"];
		if ((stats.mode & bits) !== bits) return `: run "chmod u+${letters} ${shellWord(path)}"`;
		// The file's own permissions are fine, so check its folder's, which renaming and deleting depend on.
		return stats.isDirectory() ? "" : ownerAdvice(dirname(path));
	}

	const facts = `: ${path} belongs to user ${stats.uid}, but this process runs as user ${user}`;
	if (SHARED_FOLDER.test(resolve(path))) return `${facts}; use another folder`;

	// The path may be part of another user's node, which chown would lock out.
	const remedies = stats.uid === 0 ? "use another folder" : "run it as the owner, use another folder";
	return `${facts}; ${remedies}, or if this one is meant for gimps-node as user ${user}, run "sudo chown -R ${user} ${shellWord(path)}" (for a Docker bind mount, on the host and with the host's path)`;
}

/**
 * Returns the path that the error is about. For a failed rename that is the destination if something blocks it, or if
 * its own temporary file (atomic-file.ts) could not replace it. Otherwise it is the source.
 */
function pathOf(error: unknown): string | undefined {
	const { path, dest, code } = error as Partial<Record<"path" | "dest" | "code", unknown>>;
	const source = typeof path === "string" ? path : undefined;
	if (typeof dest !== "string") return source;

	const isReplacing = code !== "ENOENT" && source?.startsWith(`${dest}.`) === true;
	return isReplacing || obstacleAt(dest) !== undefined ? dest : source;
}
