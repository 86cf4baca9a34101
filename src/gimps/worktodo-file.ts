// Reads and rewrites worktodo.txt, the list of assignments, under the lock that GIMPS's programs share. Users add
// assignments by creating a file called worktodo.add. It is renamed to worktodo.adding, appended to the list, and
// deleted, so that no line is lost or added twice if the process is killed.
//
// Removing a line means rewriting the file. So in a long list of short assignments, finished lines are commented out
// ("crossed out") in place, and removed together from time to time.
import { statSync } from "node:fs";
import { join } from "node:path";
import { EngineError } from "../engine/engine.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readFileSync, renameSync, rmSync, truncateSync } from "../platform/retrying-files.ts";
import { type ByteString, withoutBom } from "./byte-string.ts";
import { type FileLockOptions, withFileLock } from "./file-lock.ts";
import { fingerprintOf, finishReplacing, overwriteStart, readText, replaceText } from "./text-file.ts";
import { CROSSED_OUT, Worktodo } from "./worktodo.ts";

/**
 * The files whose lines are merged into worktodo.txt. Windows hides the last extension, so users may save worktodo.add
 * or worktodo.txt with an extra ".txt" by mistake.
 */
const ADD_FILES = ["worktodo.add", "worktodo.add.txt", "worktodo.txt.txt"];

/** Enough for the million lines that a list may have. */
const MAX_LIST_MIB = 100;
/** Real lines reach a few thousand bytes, with known factors. */
const MAX_LINE_BYTES = 100_000;

/**
 * In a worktodo.txt of at least this size, finished lines are commented out in place. A smaller file is simply
 * rewritten, which costs no more than recording the result.
 */
const LONG_LIST_BYTES = 32_768;
/** The average rate at which a long worktodo.txt may be rewritten: about every 20 seconds for 100,000 lines. */
const REWRITTEN_BYTES_PER_MS = 100;

export interface FolderOptions extends FileLockOptions {
	/** The folder that contains worktodo.txt. */
	readonly folder: string;
	/** The folder for this program's own files. The caller has locked it for this process. */
	readonly dataDir: string;
}

/** Reads worktodo.txt or a file like it. Throws if it exceeds a limit, and returns "" if it does not exist. */
export function readWorkList(path: string): ByteString {
	const text = readText(path, MAX_LIST_MIB);
	for (const { 0: line } of text.matchAll(/[^\r\n]+/g)) {
		if (line.length <= MAX_LINE_BYTES) continue;
		throw new EngineError(
			`${path} has a line beyond the limit of ${MAX_LINE_BYTES} bytes: check that it is the right file`,
		);
	}
	return text;
}

export function openWorktodoFile(options: FolderOptions) {
	const path = join(options.folder, "worktodo.txt");
	const addPaths = ADD_FILES.map((name) => join(options.folder, name));
	const addingPath = join(options.folder, "worktodo.adding");
	/** The path of the redo log from which text-file.ts completes an interrupted overwrite of worktodo.txt. */
	const redoLog = join(options.dataDir, "worktodo.begun");
	/** The content that was last read or written, and the file's fingerprint at that time. */
	let cached = new Worktodo("");
	let cachedFingerprint = "";
	let rewrittenAt = performance.now();

	const isRewriteDue = (): boolean =>
		cached.bytes < LONG_LIST_BYTES || performance.now() - rewrittenAt > cached.bytes / REWRITTEN_BYTES_PER_MS;

	/** Merges worktodo.add into worktodo.txt, and returns the content. */
	async function read(): Promise<Worktodo> {
		if (fingerprintOf(path) !== cachedFingerprint || [addingPath, ...addPaths].some(hasContent)) {
			// Other programs overwrite the file in place, so reading without the lock could return half a line.
			await withLock(() => {
				resumeMerge();
				for (const addPath of addPaths) mergeFrom(addPath);
				load();
			});
		}
		if (isRewriteDue()) await removeCrossedOut();
		return cached;
	}

	async function removeCrossedOut(): Promise<void> {
		if (cached.hasCrossedOutLines) await withLock(() => save(load().removeCrossedOut()));
	}

	/**
	 * Runs an action while holding the lock on worktodo.txt, which is required to load or change the file. Any write that
	 * a crash or a full disk interrupted is completed first.
	 */
	function withLock(action: () => void | Promise<void>): Promise<void> {
		return withFileLock(path, options, () => {
			finishReplacing(path, redoLog);
			return action();
		});
	}

	function load(): Worktodo {
		const before = fingerprintOf(path);
		const text = readWorkList(path);
		if (text !== cached.text) cached = new Worktodo(text, cached);
		cachedFingerprint = before;
		return cached;
	}

	/** Like load(), but returns the cached content if worktodo.txt is long and appears unchanged. */
	function current(): Worktodo {
		return isRewriteDue() || fingerprintOf(path) !== cachedFingerprint ? load() : cached;
	}

	/** Replaces or removes the line that best matches the key. */
	function replace(key: string, replacement: ByteString | undefined): void {
		const write = (line: ByteString, offset: number): boolean => overwriteStart(path, offset, line, CROSSED_OUT);
		if (replacement === undefined && !isRewriteDue() && current().crossOut(key, write)) {
			cachedFingerprint = fingerprintOf(path);
		} else {
			save(load().replace(key, replacement));
		}
	}

	/** Rewrites worktodo.txt. The cache is invalidated first, so the next read() reloads the file even if this fails. */
	function save(worktodo: Worktodo): void {
		cachedFingerprint = "";
		replaceText(path, worktodo.text, redoLog);
		cached = worktodo;
		rewrittenAt = performance.now();
	}

	function mergeFrom(addPath: string): void {
		if (!hasContent(addPath)) return;
		// Refuse a wrong file while it still has its name.
		readWorkList(addPath);

		try {
			// Rename the file first, so that lines added during the merge go to a new file and are not deleted.
			renameSync(addPath, addingPath);
		} catch (error) {
			if (!["EBUSY", "EXDEV"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
			// The file is a mount point, so it is copied and emptied instead.
			writeAtomicallySync(addingPath, readFileSync(addPath));
			truncateSync(addPath);
		}

		save(load().appended(withoutBom(readText(addingPath))));
		rmSync(addingPath, { force: true });
	}

	/** Merges the lines that a crash or a full disk has left in worktodo.adding. */
	function resumeMerge(): void {
		const text = readWorkList(addingPath);
		if (text === "") return;
		const isMerged = `\n${readText(path)}`.includes(`\n${withoutBom(text)}`);

		// worktodo.adding may be a copy of a mounted worktodo.add that was not emptied before the process was killed. Skip
		// the copy then, since the original will be merged.
		const isCopy = addPaths.some((addPath) => readText(addPath) === text);
		if (!isMerged && !isCopy) save(load().appended(withoutBom(text)));
		rmSync(addingPath, { force: true });
	}

	return { path, read, withLock, load, save, current, replace, removeCrossedOut, resumeMerge };
}

function hasContent(path: string): boolean {
	return (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0;
}
