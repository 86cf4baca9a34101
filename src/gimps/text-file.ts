// Reads and changes text files that users and other programs also edit. A changed file keeps its encoding, its links,
// and if possible its permissions and owner. Changes are synced to disk, except those of truncateText(). To change a
// file, the caller must hold its lock (file-lock.ts).
import {
	closeSync,
	existsSync,
	fsyncSync,
	lstatSync,
	readlinkSync,
	readSync,
	realpathSync,
	statSync,
	writeSync,
} from "node:fs";
import { dirname, resolve } from "node:path";
import { attempt } from "../common/attempt.ts";
import { EngineError } from "../engine/engine.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { isMissingFile } from "../platform/file-error.ts";
import { readStart } from "../platform/read-up-to.ts";
import { openSync, readLimitedSync, rmSync, truncateSync, writeFileSync } from "../platform/retrying-files.ts";
import { syncFolderSync } from "../platform/fsync.ts";
import { type ByteString, codecFor, fromByteString } from "./byte-string.ts";

/** Errors for files that can be written but not replaced: the file is a mount point, or its folder is not writable. */
const NOT_REPLACEABLE = new Set(["EBUSY", "EXDEV", "EACCES", "EPERM", "EROFS"]);

/** The size limit for reading a file, enough for about a million results. */
const MAX_FILE_MIB = 400;

/** The bytes of a file before and after it is overwritten, in Node's encoding "latin1". */
interface RedoLog {
	readonly before: string;
	readonly after: string;
}

/** Reads a text file as a byte string. Returns "" if the file does not exist. */
export function readText(path: string, maxMib = MAX_FILE_MIB): ByteString {
	const bytes = readBytes(path, maxMib);
	return codecFor(bytes).decode(bytes);
}

/** Returns a text that changes whenever the file does. */
export function fingerprintOf(path: string): string {
	const stats = statSync(path, { throwIfNoEntry: false, bigint: true });
	return `${stats?.ino} ${stats?.size} ${stats?.mtimeNs} ${stats?.ctimeNs}`;
}

/** Reads one of this program's JSON files; undefined if it is missing or empty. Throws EngineError if it is damaged. */
export function readJson(path: string): unknown {
	const text = fromByteString(readText(path));
	try {
		return text === "" ? undefined : JSON.parse(text);
	} catch {
		throw new EngineError(`${path} is damaged: copy out any readable results, delete the file, and try again`);
	}
}

export function appendText(path: string, text: ByteString): void {
	const isNew = !existsSync(path);
	// The first two bytes are enough to detect the encoding.
	const codec = codecFor(isNew ? Buffer.alloc(0) : readStart(path, 2, openSync));
	writeFileSync(path, codec.encode(text), { flag: "a", flush: true });
	if (isNew) syncFolderSync(dirname(path));
}

/**
 * Overwrites the file at `offset` with `start`, provided that it still contains `expected` there. Returns false if the
 * file is read-only or its bytes differ, as they always do in a UTF-16 file.
 */
export function overwriteStart(path: string, offset: number, expected: ByteString, start: ByteString): boolean {
	const file = attempt(() => openSync(path, "r+"), undefined);
	if (file === undefined) return false;

	try {
		const found = Buffer.alloc(expected.length);
		readSync(file, found, { position: offset });
		if (found.toString("latin1") !== expected) return false;

		writeSync(file, start, offset, "latin1");
		fsyncSync(file);
		return true;
	} finally {
		closeSync(file);
	}
}

/** Truncates the text, as readText() returns it, to this length. */
export function truncateText(path: string, length: number): void {
	truncateSync(path, encodeLike(readBytes(path), readText(path).slice(0, length)).length);
}

/**
 * Replaces a file's text, atomically if possible. Some files must be overwritten in place: a mount point, or a file
 * with several hard links, whose other names would keep the old text. In that case the change is first written to the
 * file `redoLog`, so that finishReplacing() can complete it after a crash.
 */
export function replaceText(path: string, text: ByteString, redoLog: string): void {
	const before = readBytes(path);
	const after = encodeLike(before, text);
	const target = followLinks(path);
	const stats = statSync(target, { throwIfNoEntry: false });
	const hasHardLinks = stats !== undefined && stats.nlink > 1;
	try {
		if (!hasHardLinks) return writeAtomicallySync(target, after, { mustKeepOwner: true });
	} catch (error) {
		if (stats === undefined || !NOT_REPLACEABLE.has((error as NodeJS.ErrnoException).code ?? "")) throw error;
	}

	const change: RedoLog = { before: before.toString("latin1"), after: after.toString("latin1") };
	writeAtomicallySync(redoLog, JSON.stringify(change));
	finishReplacing(path, redoLog);
}

/**
 * Applies the redo log, if there is one, and deletes it. If another program has changed the file since the log was
 * written, the file is left as it is.
 */
export function finishReplacing(path: string, redoLog: string): void {
	const change = readJson(redoLog) as RedoLog | undefined;
	if (change === undefined) return;

	const { before, after } = change;
	const current = readBytes(path);

	// After an interrupted overwrite, every byte matches either the old or the new content.
	const isUntouchedByOthers =
		existsSync(path) &&
		current.length >= Math.min(before.length, after.length) &&
		current.every((byte, i) => byte === before.charCodeAt(i) || byte === after.charCodeAt(i));
	if (isUntouchedByOthers) {
		truncateSync(path, Math.min(current.length, after.length));
		writeFileSync(path, after, { encoding: "latin1", flag: "r+", flush: true });
	}
	rmSync(redoLog, { force: true });
}

/** Like realpathSync(), but the file that the links lead to need not exist. */
function followLinks(path: string): string {
	const existing = attempt(() => realpathSync(path), undefined, isMissingFile);
	if (existing !== undefined) return existing;
	const isLink = lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() === true;
	return isLink ? followLinks(resolve(realpathSync(dirname(path)), readlinkSync(path))) : path;
}

function readBytes(path: string, maxMib = MAX_FILE_MIB): Buffer {
	return attempt(() => readLimitedSync(path, maxMib), Buffer.alloc(0), isMissingFile);
}

function encodeLike(existing: Buffer, text: ByteString): Buffer {
	const { bom, encode } = codecFor(existing);
	return Buffer.concat([bom, encode(text)]);
}
