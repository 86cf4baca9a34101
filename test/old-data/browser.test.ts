// What an earlier release stored in a visitor's browser still opens.
// test/web/engines/visitor.live.test.ts also lets a real browser finish the test that was saved in it.
import { runInThisContext } from "node:vm";
import { afterEach, expect, test, vi } from "vitest";
import { withChecksum } from "../../src/engine/checksums.ts";
import { idOfKey } from "../../src/protocol/links/key-proof.ts";
import { batchText } from "../../src/search/batch.ts";
import { identityOf, verifyText } from "../../src/web/join/signatures.ts";
import { newBrowserProfile, openStorage } from "../web/stored-visitor.ts";
import { importScript, VISITOR_ID } from "./browser-profile.ts";

afterEach(() => {
	vi.unstubAllGlobals();
});

test("0.1.0: a browser keeps its key, journals, notes and unfinished test, also after it has written them again", async () => {
	newBrowserProfile();
	await runInThisContext(importScript("0.1.0"));

	for (let visit = 0; visit < 2; visit++) {
		const storage = await openStorage();
		expect(idOfKey(identityOf(storage.seed).publicKey)).toBe(VISITOR_ID);

		const { node, search } = storage.restoreState();
		const { batches } = storage.readBatches(search!.journals.map(({ key, seq }) => [key, 1, seq]));
		expect(batches.filter((batch) => verifyText(batch.key, batchText(batch), batch.sig))).toHaveLength(17);
		expect(node.primes).toMatchObject([
			{ exponent: 21_701, finder: 34_201, isTested: true, message: { data: 21_701 } },
		]);
		expect(search).toMatchObject({ lease: { cells: [216_096], from: 216_103 }, known: { length: 2 } });
		expect(storage.unfinishedTest).toMatchObject({ exponent: 216_103, current: { iteration: 94_266, shift: 125_599 } });

		storage.saveTest(storage.unfinishedTest!);
		await storage.store({}, true);
	}
});

test("1.2.0: a browser keeps its key, and a test whose checksums hold", async () => {
	newBrowserProfile();
	await runInThisContext(importScript("1.2.0"));

	const { seed, unfinishedTest } = await openStorage();
	expect(idOfKey(identityOf(seed).publicKey)).toBe(5_236_304_278_474_989);

	const { checksum } = withChecksum(unfinishedTest!.current);
	expect(unfinishedTest).toMatchObject({ exponent: 216_103, current: { iteration: 1_826, checksum } });
});
