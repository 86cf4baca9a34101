// Marker files: files in the data folder that make a user's `pause` or `leave`, a command, or the state of an alert
// survive a restart. Many are empty.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { syncFolderSync } from "../platform/fsync.ts";
import { isOutOfReach } from "../platform/write-fence.ts";
import { formatTime } from "../status/describe/overview-parts.ts";
import { makeFolder } from "../storage/data-folder.ts";
import { describeFileError } from "./channel.ts";

export type Marker = "paused" | "leaving" | "last-command" | "unsent-primes" | `joined-${string}` | `warned-${string}`;

export function hasMarker(folder: string, marker: Marker): boolean {
	return existsSync(join(folder, marker)) && (marker !== "paused" || Date.now() < pauseEndIn(folder));
}

/** When the pause ends, in Unix milliseconds; infinity unless its marker file has a date. */
export function pauseEndIn(folder: string): number {
	return Date.parse(attempt(() => readTextSync(join(folder, "paused")), "").trim()) || Infinity;
}

export function describePauseEnd(end: number, command = "gimps-node resume"): string {
	return end === Infinity ? command : formatTime(end / 1_000);
}

/** The lines of the marker file for a pause that begins now. */
export function pauseLines(forMs: number | undefined): string[] {
	return forMs === undefined ? [] : [new Date(Date.now() + forMs).toISOString()];
}

/** Returns the lines of a marker file; undefined if the marker is not set. */
export function readMarker(folder: string, marker: Marker): string[] | undefined {
	if (!hasMarker(folder, marker)) return undefined;
	return attempt(() => readTextSync(join(folder, marker)), "").match(/[^\r\n]+/g) ?? [];
}

/** Creates a marker file with these lines, or deletes it. Returns the reason if that fails. */
export function setMarker(
	folder: string,
	marker: Marker,
	isSet: boolean,
	lines: readonly string[] = [],
): string | undefined {
	const path = join(folder, marker);
	const hasEnd = marker === "paused" && pauseEndIn(folder) !== Infinity;
	if (existsSync(path) === isSet && lines.length === 0 && !hasEnd && !isOutOfReach(folder)) return undefined;

	try {
		if (isSet) {
			makeFolder(folder);
			writeFileSync(path, "");
			// A full disk may have room only for the empty file, which is enough to set the marker.
			attempt(() => writeFileSync(path, lines.map((line) => `${line}\n`).join(""), { flush: true }), undefined);
		} else {
			rmSync(path, { force: true });
		}
		syncFolderSync(folder);
		return undefined;
	} catch (error) {
		return describeFileError(error);
	}
}
