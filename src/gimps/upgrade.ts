// Converts the old formats of a work folder. WorkFolder.recover() runs this at opening, so that the other code knows one
// format. Each step does nothing if the data is already current.
import { join } from "node:path";
import { rmSync } from "../platform/retrying-files.ts";
import { parseLine, Refusal } from "./assignment.ts";
import type { ByteString } from "./byte-string.ts";
import { checksumOfRecording, type Recording } from "./recording.ts";
import { readJson } from "./text-file.ts";
import type { openWorktodoFile } from "./worktodo-file.ts";
import { Worktodo } from "./worktodo.ts";

/** A write-ahead log with a single entry. */
const OLD_LOG = "recording.json";
/** A prefix that hides a line of worktodo.txt from AutoPrimeNet. It may follow a byte-order mark. */
const HIDING_PREFIX = /(?<=^(?:\u00EF\u00BB\u00BF)?); set aside by gimps-node: /gm;

/** An entry without a checksum may have a whole line of worktodo.txt as `rest`, and null as `used`. */
type StoredRecording = Omit<Recording, "rest" | "used" | "checksum"> & {
	readonly rest: Recording["rest"] | string;
	readonly used?: string | null;
	readonly checksum?: number;
};

/** Reads the write-ahead log at `path` and the old one in `dataDir`, with all entries in the current format. */
export function readRecordings(dataDir: string, path: string): Recording[] {
	const stored = [join(dataDir, OLD_LOG), path].flatMap((file) => (readJson(file) ?? []) as StoredRecording[]);
	return stored.map((entry) => {
		if (entry.checksum !== undefined) return entry as Recording;

		const rest = typeof entry.rest === "string" ? factoringIn(entry.rest) : entry.rest;
		const recording = { ...entry, rest, used: entry.used ?? undefined };
		return { ...recording, checksum: checksumOfRecording(recording) };
	});
}

function factoringIn(line: string): Recording["rest"] {
	const parsed = parseLine(line);
	if (parsed instanceof Refusal || parsed?.type !== "test") return null;
	return { tfBits: parsed.tfBits, testsSaved: parsed.testsSaved };
}

/** Call this once the entries of readRecordings() have been applied. */
export function removeOldLog(dataDir: string): void {
	rmSync(join(dataDir, OLD_LOG), { force: true });
}

/** Returns the text of worktodo.txt in the current format. Commands that may not write the file need this too. */
export function withHiddenLines(text: ByteString): ByteString {
	return text.replaceAll(HIDING_PREFIX, "");
}

/** The caller must hold the file's lock. */
export function restoreHiddenLines(file: ReturnType<typeof openWorktodoFile>): void {
	const list = file.load();
	const text = withHiddenLines(list.text);
	if (text.length < list.bytes) file.save(new Worktodo(text, list));
}
