// Deletes files on purpose, and records that in the node's discarded.txt, so that `backup` can tell them from lost ones.
// Each row has the path of a file or folder, relative to the node's folder, and the time of its last change in Unix
// milliseconds. A later file at the same path is not covered by the row.
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { appendFileSync, renameSync, rm } from "../platform/retrying-files.ts";

const FILE = "discarded.txt";
const PREVIOUS_FILE = "discarded.previous.txt";
/** At this size the file replaces the previous one. So the last 7,000 deletions or more are known. */
const MAX_BYTES = 512 * 1_024;
/** Splits the path of a test's file, a proof or the password into the node's folder and the rest. */
const WORK_FILE = /^(.*[\\/])?((?:tests[\\/]M\d|proofs[\\/]).*|http-password\.txt)$/;

interface DiscardOptions {
	/** True at the end of a short test. It gets no row, because such tests are many, and its result says enough. */
	readonly isShort?: boolean;
	readonly remove?: (path: string) => Promise<void>;
}

/** Deletes a file or folder that the node no longer wants. It may be missing. */
export async function discard(path: string, { isShort = false, remove = removeAll }: DiscardOptions = {}) {
	const append = isShort ? undefined : rowFor(path);

	// The row comes first, for a backup that runs meanwhile. On a full disk, only the deletion makes room for it.
	const isRecorded = append?.();
	await remove(path);
	if (isRecorded === false) append?.();
}

/** For a file that the caller is about to replace, move away, or delete synchronously. */
export function recordDiscard(path: string): void {
	rowFor(path)?.();
}

/** Returns a function that says up to which time of change the node has discarded a relative path, if at all. */
export function readDiscards(nodeFolder: string): (path: string) => number {
	// The current file is read first, since it may become the previous one meanwhile.
	const texts = [FILE, PREVIOUS_FILE].map((name) => attempt(() => readTextSync(join(nodeFolder, name)), ""));
	const times = new Map<string, number>();
	for (const [, path, time] of texts.join("\n").matchAll(/^(\S+) (\d+)$/gm)) {
		times.set(path!, Math.max(Number(time), times.get(path!) ?? 0));
	}

	return (path) => {
		const names = path.split(/[\\/]/);
		return Math.max(...names.map((_, last) => times.get(names.slice(0, last + 1).join("/")) ?? -Infinity));
	};
}

/**
 * Returns a function that appends the path's row, and says whether that worked. Undefined if the path is missing, or is
 * not in the folder of a node: `work` and the library have no backups.
 */
function rowFor(path: string): (() => boolean) | undefined {
	const [, nodeFolder = "", relative] = WORK_FILE.exec(path) ?? [];
	const stats = attempt(() => statSync(path, { throwIfNoEntry: false }), undefined);
	if (relative === undefined || stats === undefined || !existsSync(join(nodeFolder, "identity.pem"))) return undefined;

	const changedAt = Math.ceil(stats.isDirectory() ? Math.max(stats.mtimeMs, Date.now()) : stats.mtimeMs);
	const file = join(nodeFolder, FILE);
	const append = (): boolean => {
		const size = statSync(file, { throwIfNoEntry: false })?.size ?? 0;
		if (size >= MAX_BYTES) renameSync(file, join(nodeFolder, PREVIOUS_FILE));

		// The line break comes first, in case a row was cut off.
		appendFileSync(file, `\n${relative.replaceAll("\\", "/")} ${changedAt}`);
		return true;
	};
	return () => attempt(append, false);
}

function removeAll(path: string): Promise<void> {
	return rm(path, { recursive: true, force: true });
}
