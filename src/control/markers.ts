// A wish of the user that must survive a restart is an empty file in the data folder.
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { rmSync } from "../platform/retrying-files.ts";
import { makeFolder } from "../storage/data-folder.ts";

type Marker = "paused" | "leaving";

export function hasMarker(folder: string, marker: Marker): boolean {
	return existsSync(join(folder, marker));
}

export function setMarker(folder: string, marker: Marker, isSet: boolean): void {
	if (!isSet) return rmSync(join(folder, marker), { force: true });
	makeFolder(folder);
	writeFileSync(join(folder, marker), "");
}
