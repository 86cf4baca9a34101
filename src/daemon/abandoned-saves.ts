// A node's folder is named after its port or id, so another --port starts a new node. This file finds unfinished tests
// in the old node's folder, so that the new node can warn about them at startup.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import type { DataDirChoice } from "../control/host-folder.ts";
import { findOccupants } from "../control/occupants.ts";

/** Lists the other node folders with saved tests that no node or queued job will resume. */
export async function foldersWithAbandonedSaves(choice: DataDirChoice, ownFolder: string): Promise<string[]> {
	const hasSaves = (folder: string): boolean => attempt(() => readdirSync(join(folder, "tests")).length > 0, false);
	const others = await findOccupants(choice, {
		only: ({ kind, folder }) => kind === "node" && folder !== ownFolder && hasSaves(folder),
	});
	return others.filter(({ state, mayBeQueued }) => state === "stopped" && !mayBeQueued).map(({ folder }) => folder);
}
