// Finds the saved tests that no node or job is continuing, without changing any folder. `status` lists them. A new node
// warns of them at startup, because a folder is named after its node's port or id, so another --port starts a new node.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import type { DataDirChoice } from "../control/host-folder.ts";
import { findOccupants, type Occupant } from "../control/occupants.ts";
import { programExponents, programFolder } from "../engine/proof-space.ts";
import { savedShares } from "../engine/saved-work.ts";

export interface Folder extends Occupant {
	/** The saved progress of each test, from 0 to 1, by exponent. */
	readonly tests: Map<number, number>;
}

/** Lists the other node folders with unfinished tests that no node or queued job will resume. */
export async function foldersWithAbandonedSaves(choice: DataDirChoice, ownFolder: string): Promise<string[]> {
	const hasFiles = (folder: string): boolean => attempt(() => readdirSync(join(folder, "tests")).length > 0, false);
	const occupants = await findOccupants(choice, {
		only: ({ kind, folder }) => kind === "node" && folder !== ownFolder && hasFiles(folder),
	});
	const others = await Promise.all(occupants.map(withSavedTests));
	// The final save of a prime remains after its test.
	const hasUnfinished = (each: Folder): boolean => abandonedTests(each, others).some((p) => each.tests.get(p)! < 1);
	return others.filter((each) => !each.mayBeQueued && hasUnfinished(each)).map(({ folder }) => folder);
}

/** The exponents of a folder's saved tests that no running or queued occupant has a save of. */
export function abandonedTests({ tests }: Folder, all: readonly Folder[]): number[] {
	const active = all.filter(({ state }) => state !== "stopped");
	return [...tests.keys()].filter((exponent) => !active.some((other) => other.tests.has(exponent)));
}

export async function withSavedTests(occupant: Occupant): Promise<Folder> {
	const { folder: path } = occupant;
	const tests = await savedShares(path);
	for (const exponent of await programExponents(path)) {
		// Imported here so that a node without --program does not load it at every start.
		const { TestFolder } = await import("./compute/cards/test-folder.ts");
		const done = new TestFolder(exponent, programFolder(path, exponent)).read()?.done ?? 0;
		tests.set(exponent, Math.max(done, tests.get(exponent) ?? 0));
	}
	return { ...occupant, tests };
}
