// Marker files: files in the data folder that make a user's `pause` or `leave` survive a restart. Most are empty.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readTextSync } from "../platform/locked-files.ts";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { syncFolderSync } from "../platform/fsync.ts";
import { isOutOfReach } from "../platform/write-fence.ts";
import { makeFolder } from "../storage/data-folder.ts";
import { describeFileError } from "./channel.ts";

export type Marker = "paused" | "leaving";

export function hasMarker(folder: string, marker: Marker): boolean {
	return existsSync(join(folder, marker));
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
	if (hasMarker(folder, marker) === isSet && lines.length === 0 && !isOutOfReach(folder)) return undefined;

	const path = join(folder, marker);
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
