// Reads and rewrites worktodo.txt, the list of assignments, under the lock that GIMPS's programs
// share. Users add assignments by creating a file called worktodo.add. It is renamed to
// worktodo.adding, appended to the list, and deleted, so that no line is lost or added twice if the
// process is killed.
import { statSync, truncateSync } from "node:fs";
import { join } from "node:path";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { readFileSync, renameSync, rmSync } from "../platform/retrying-files.ts";
import { withoutBom } from "./byte-string.ts";
import { type FileLockOptions, withFileLock } from "./file-lock.ts";
import { finishReplacing, readText, replaceText } from "./text-file.ts";
import { Worktodo } from "./worktodo.ts";

/**
 * The files with new lines. Windows hides the last extension, so users may save worktodo.add or
 * worktodo.txt with an extra ".txt" by mistake.
 */
const ADD_FILES = ["worktodo.add", "worktodo.add.txt", "worktodo.txt.txt"];

export interface FolderOptions extends FileLockOptions {
	/** The folder that contains worktodo.txt. */
	readonly folder: string;
	/** The folder for this program's own files. The caller has locked it for this process. */
	readonly dataDir: string;
}

export function openWorktodoFile(options: FolderOptions) {
	const path = join(options.folder, "worktodo.txt");
	const addPaths = ADD_FILES.map((name) => join(options.folder, name));
	const addingPath = join(options.folder, "worktodo.adding");
	/** Lets text-file.ts complete an interrupted overwrite. */
	const redoLog = join(options.dataDir, "worktodo.begun");
	/** The content that was last read or written, and the fingerprint() at the last read(). */
	let cached = new Worktodo("");
	let cachedFingerprint = "";

	/** Returns the content, after merging new lines into it. */
	async function read(): Promise<Worktodo> {
		if (fingerprint() === cachedFingerprint) return cached;
		// Other programs overwrite the file in place, so reading without the lock could return half a
		// line.
		await withLock(() => {
			resumeMerge();
			for (const addPath of addPaths) mergeFrom(addPath);
			cached = load();
			cachedFingerprint = fingerprint();
		});
		return cached;
	}

	/** Returns a text that changes whenever worktodo.txt or a file with new lines changes. */
	function fingerprint(): string {
		const stats = [path, addingPath, ...addPaths].map((file) =>
			statSync(file, { throwIfNoEntry: false, bigint: true }),
		);
		return stats.map((file) => `${file?.ino} ${file?.size} ${file?.mtimeNs} ${file?.ctimeNs}`).join();
	}

	/**
	 * Runs an action while holding the lock, which all functions below need. First completes a write
	 * that a crash or a full disk interrupted.
	 */
	function withLock(action: () => void | Promise<void>): Promise<void> {
		return withFileLock(path, options, () => {
			finishReplacing(path, redoLog);
			return action();
		});
	}

	function load(): Worktodo {
		const text = readText(path);
		return text === cached.text ? cached : new Worktodo(text, cached);
	}

	function save(worktodo: Worktodo): void {
		replaceText(path, worktodo.text, redoLog);
		cached = worktodo;
	}

	function mergeFrom(addPath: string): void {
		if ((statSync(addPath, { throwIfNoEntry: false })?.size ?? 0) === 0) return;
		try {
			// Lines that are added from now on go to a new file, and are not deleted with this one.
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
		const text = readText(addingPath);
		if (text === "") return;
		const isMerged = `\n${readText(path)}`.includes(`\n${withoutBom(text)}`);
		// If the process was killed after copying a mount point and before emptying it, the lines will
		// be merged from there.
		const isCopy = addPaths.some((addPath) => readText(addPath) === text);
		if (!isMerged && !isCopy) save(load().appended(withoutBom(text)));
		rmSync(addingPath, { force: true });
	}

	return { path, read, withLock, load, save, resumeMerge };
}
