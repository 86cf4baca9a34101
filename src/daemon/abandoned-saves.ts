// Finds the saved tests that no node or job is continuing, without changing any folder. `status` lists them. A new node
// warns of them at startup, because a folder is named after its node's port or id, so another --port starts a new node.
import type { DataDirChoice } from "../control/host-folder.ts";
import { findOccupants, isRunning, type Occupant } from "../control/occupants.ts";
import { programExponents, programFolder } from "../engine/proof-space.ts";
import { begunExponents, savedShares } from "../engine/saved-work.ts";
import { recordsOf } from "../search/batch.ts";
import { mayBeLong } from "../status/describe/running-tests.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { StorageError } from "../storage/types.ts";

export interface Folder extends Occupant {
	/** The saved progress of each test, from 0 to 1, by exponent. At 1, its confirmation or proof is still missing. */
	readonly tests: Map<number, number>;
}

/** Lists the other node folders with unfinished tests that no node or queued job will resume. */
export async function foldersWithAbandonedSaves(choice: DataDirChoice, ownFolder: string): Promise<string[]> {
	const occupants = await findOccupants(choice, {
		only: ({ kind, folder }) => kind === "node" && folder !== ownFolder && begunExponents(folder).length > 0,
	});
	const others = await Promise.all(occupants.map(withSavedTests));
	return others
		.filter((each) => !each.mayBeQueued && abandonedTests(each, others).length > 0)
		.map(({ folder }) => folder);
}

/** The exponents of a folder's saved tests that no running or queued occupant has a save of. */
export function abandonedTests({ tests }: Folder, all: readonly Folder[]): number[] {
	const active = all.filter(({ state }) => state !== "stopped");
	return [...tests.keys()].filter((exponent) => !active.some((other) => other.tests.has(exponent)));
}

/** Adds the occupant's unfinished long tests. The save of a brief test is not worth the user's attention. */
export async function withSavedTests(occupant: Occupant): Promise<Folder> {
	const { folder: path } = occupant;
	const shares = await savedShares(path);
	for (const exponent of await programExponents(path)) {
		// Imported here so that a node without --program does not load it at every start.
		const { TestFolder } = await import("./compute/cards/test-folder.ts");
		const { done } = new TestFolder(exponent, programFolder(path, exponent));
		shares.set(exponent, Math.max(done, shares.get(exponent) ?? 0));
	}

	// A test that is still in its search for factors has files, but no share.
	const long = begunExponents(path).filter((exponent) => mayBeLong({ exponent }));
	const tests = new Map(long.map((exponent) => [exponent, shares.get(exponent) ?? 0]));
	if (!isRunning(occupant) && tests.size > 0) {
		for (const exponent of endedAmong(tests, path)) tests.delete(exponent);
	}

	return { ...occupant, tests };
}

/**
 * The tests that a restart would not resume, because they were dropped or nothing remains after their last iteration.
 * Only the database knows, because the files of a prime are kept both before and after its confirmation.
 */
function endedAmong(tests: Folder["tests"], folder: string): number[] {
	try {
		using reader = new DatabaseReader(folder);
		const { agenda, primes } = reader.values();

		const complete = new Set([...tests].flatMap(([exponent, done]) => (done < 1 ? [] : exponent)));
		for (const { exponent, reason } of agenda?.tests ?? []) {
			if (reason === "confirmation") complete.delete(exponent);
		}

		const isComplete = ({ exponent }: { readonly exponent: number }): boolean => complete.has(exponent);
		const results = [
			...primes.filter(isComplete),
			...reader.batchesFor(complete).flatMap(recordsOf).filter(isComplete),
		];
		return [...(agenda?.dropped ?? []), ...results.map(({ exponent }) => exponent)];
	} catch (error) {
		if (!(error instanceof StorageError)) throw error;
		return [];
	}
}
