// Lists the begun tests in a data folder without starting an engine, so that `status` can describe a
// folder that is idle, or that another host uses.
import { savedTests } from "./saves/saved-tests.ts";
import { testsFolder } from "./saves/saves.ts";

/** The completed share of each test that has a save, by exponent. */
export async function savedShares(dataDir: string): Promise<Map<number, number>> {
	const shares = new Map<number, number>();
	for (const { exponent, done } of await savedTests(testsFolder(dataDir))) {
		shares.set(exponent, Math.max(done, shares.get(exponent) ?? 0));
	}
	return shares;
}
