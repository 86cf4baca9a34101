// Finds the saved tests that no node or job is continuing, without changing any folder. `status` lists them. A new node
// warns of them at startup, because a folder is named after its node's port or id, so another --port starts a new node.
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import type { DataDirChoice } from "../control/host-folder.ts";
import { findOccupants, isRunning, type Occupant } from "../control/occupants.ts";
import { programExponents, programFolder } from "../engine/proof-space.ts";
import { savedShares } from "../engine/saved-work.ts";
import { recordsOf } from "../search/batch.ts";
import { databasePath } from "../storage/database.ts";
import { readPublicKey } from "../storage/identity.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { StorageError } from "../storage/types.ts";
import { TestFolder } from "./compute/cards/test-folder.ts";

export interface Folder extends Occupant {
	/** The saved progress of each test, from 0 to 1, by exponent. */
	readonly tests: Map<number, number>;
}

/** Lists the other node folders with saved tests that no node or queued job will resume. */
export async function foldersWithAbandonedSaves(choice: DataDirChoice, ownFolder: string): Promise<string[]> {
	const hasFiles = (folder: string): boolean => attempt(() => readdirSync(join(folder, "tests")).length > 0, false);
	const others = await withSavedTests(
		await findOccupants(choice, {
			only: ({ kind, folder }) => kind === "node" && folder !== ownFolder && hasFiles(folder),
		}),
	);
	return others
		.filter((each) => !each.mayBeQueued && abandonedTests(each, others).length > 0)
		.map(({ folder }) => folder);
}

/** The exponents of a folder's saved tests that no running or queued occupant has a save of. */
export function abandonedTests({ tests }: Folder, all: readonly Folder[]): number[] {
	const active = all.filter(({ state }) => state !== "stopped");
	return [...tests.keys()].filter((exponent) => !active.some((other) => other.tests.has(exponent)));
}

export async function withSavedTests(occupants: readonly Occupant[]): Promise<Folder[]> {
	const folders = await Promise.all(occupants.map(async (each) => ({ ...each, tests: await testsIn(each.folder) })));
	forgetFinishedTests(folders);
	return folders;
}

async function testsIn(folder: string): Promise<Map<number, number>> {
	const tests = await savedShares(folder);
	for (const exponent of await programExponents(folder)) {
		const done = new TestFolder(exponent, programFolder(folder, exponent)).read()?.done ?? 0;
		tests.set(exponent, Math.max(done, tests.get(exponent) ?? 0));
	}
	return tests;
}

/** Omits the saves of idle folders whose tests have a result, according to the most recently changed database. */
function forgetFinishedTests(all: readonly Folder[]): void {
	const idle = all.filter((folder) => !isRunning(folder));
	if (idle.every(({ tests }) => tests.size === 0)) return;
	const changedAt = (path: string): number =>
		Math.max(...["", "-wal"].map((suffix) => attempt(() => statSync(databasePath(path) + suffix).mtimeMs, 0)));
	const [newest] = all.map(({ folder: path }) => ({ path, at: changedAt(path) })).toSorted((a, b) => b.at - a.at);
	let reader: DatabaseReader | undefined;
	try {
		reader = new DatabaseReader(newest!.path);
		const { standing } = reader.values();
		const ownKey = attempt(() => readPublicKey(newest!.path), "");
		const isTrusted = (key: string): boolean =>
			!standing.wrong.includes(key) &&
			(standing.trustsAllKeys === true || key === ownKey || standing.known.includes(key));
		for (const { tests } of idle) {
			for (const exponent of tests.keys()) {
				const batches = reader.batches({ from: exponent, to: exponent }).filter(({ key }) => isTrusted(key));
				if (batches.some((batch) => recordsOf(batch).some((record) => record.exponent === exponent))) {
					tests.delete(exponent);
				}
			}
		}
	} catch (error) {
		// Ignore an unreadable database. All saved tests are then listed.
		if (!(error instanceof StorageError)) throw error;
	} finally {
		reader?.close();
	}
}
