// Checks that a service's data folder still holds the data of its earlier runs, by a fingerprint (the "mark"). If a
// disk is not mounted, the folder is missing, empty or holds other data, and the service would start over as a new
// node.
import { hash } from "node:crypto";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { readFileSync } from "../../platform/retrying-files.ts";
import { nodeFoldersIn } from "../../storage/idle-folders.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import type { ServiceKind } from "./manager.ts";
import type { Report } from "./report.ts";

/**
 * A wildcard fingerprint that matches any data folder. It is used for a service that has run, but has no key file or
 * never recorded that file's hash.
 */
export const ANY_DATA = "any";
const KEY_FILE = "identity.pem";

/** The fingerprint of a service's data: the hash of the node's key file, or ANY_DATA if there is none. */
export function markOf(nodeFolder: string | undefined): string {
	return (nodeFolder === undefined ? undefined : hashOf(join(nodeFolder, KEY_FILE))) ?? ANY_DATA;
}

/**
 * Returns the data folder's fingerprint from a service's report; undefined if the service has never run. A report in the old
 * format has no fingerprint, and gives ANY_DATA.
 */
export function recordedMark({ mark, state }: Report): string | undefined {
	return mark ?? (state === "running" || state === "ended" ? ANY_DATA : undefined);
}

/** Describes what is missing from the service's data folder, for an error message. Returns undefined if nothing is. */
export function findMissingData(kind: ServiceKind, report: Report): string | undefined {
	const { folder } = report;
	const mark = recordedMark(report);
	if (folder === undefined || mark === undefined) return undefined;
	if (kind === "work") return existsSync(join(folder, DATA_DIR)) ? undefined : `its data is missing from ${folder}`;

	const keys = nodeFoldersIn(folder).flatMap(hashesOfKeysIn);
	const hasKey = mark === ANY_DATA ? keys.length > 0 : keys.includes(mark);
	return hasKey ? undefined : `its key and data are missing from ${folder}`;
}

export const MISSING_DATA_REMEDY =
	"mount that folder's disk, or rerun its command with --service to start from scratch";

/** The hashes of the node's key files, including retired keys, which stay next to the current one. */
function hashesOfKeysIn(nodeFolder: string): string[] {
	const names = attempt(() => readdirSync(nodeFolder), []).filter((name) => name.startsWith(KEY_FILE));
	return names.flatMap((name) => hashOf(join(nodeFolder, name)) ?? []);
}

function hashOf(file: string): string | undefined {
	return attempt(() => hash("sha256", readFileSync(file)), undefined);
}
