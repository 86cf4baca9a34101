// Marker files: empty files in the data folder that make a user's `pause` or `leave` survive a restart.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { rmSync, writeFileSync } from "../platform/retrying-files.ts";
import { syncFolderSync } from "../platform/fsync.ts";
import { isOutOfReach } from "../platform/write-fence.ts";
import { makeFolder } from "../storage/data-folder.ts";
import { describeFileError } from "./channel.ts";

export type Marker = "paused" | "leaving";

export function hasMarker(folder: string, marker: Marker): boolean {
	return existsSync(join(folder, marker));
}

/** Creates or deletes a marker file. Returns the reason if that fails. */
export function setMarker(folder: string, marker: Marker, isSet: boolean): string | undefined {
	if (hasMarker(folder, marker) === isSet && !isOutOfReach(folder)) return undefined;
	try {
		if (isSet) {
			makeFolder(folder);
			writeFileSync(join(folder, marker), "");
		} else rmSync(join(folder, marker), { force: true });
		syncFolderSync(folder);
		return undefined;
	} catch (error) {
		return describeFileError(error);
	}
}
