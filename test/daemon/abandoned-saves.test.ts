// Which saves of a stopped node matter. `status` and the warning "tests left behind" must agree on that.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { huntFoldersReport } from "../../src/cli/running/hunt-folders.ts";
import { foldersWithAbandonedSaves } from "../../src/daemon/abandoned-saves.ts";
import { SaveStore, testsFolder } from "../../src/engine/saves/saves.ts";
import { openIdentity } from "../../src/storage/identity.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import type { Change } from "../../src/storage/types.ts";

const LONG = 756_839;
const PUBLISHED: Change = { primes: [{ exponent: LONG, finder: 1, message: null, isTested: true }] };
const CONFIRMING: Change = {
	...PUBLISHED,
	agenda: {
		tests: [{ exponent: LONG, reason: "confirmation", done: 0 }],
		lostShare: 0,
		checks: [],
		disputes: [],
		mistakes: [],
	},
};

const save = (exponent: number, iteration: number) => (tests: string) => {
	const point = { iteration, shift: 1, residue: new Uint8Array(Math.ceil(exponent / 8)) };
	return new SaveStore(tests, `M${exponent}-ll`, expect.unreachable).write({
		iterations: exponent - 2,
		state: { kind: "LL", exponent, current: point, verified: point },
		history: { seconds: 1, errors: 0, roundOff: 0 },
	});
};
const factoring = async (tests: string) => writeFileSync(join(tests, `M${LONG}-factoring.json`), "{}");

it.for([
	["a finished brief test", false, save(3_631, 3_629), {}],
	["an unfinished brief test", false, save(23_719, 100), {}],
	["an unfinished long test", true, save(LONG, 100), {}],
	["a dropped test", false, save(LONG, 100), { agenda: { ...CONFIRMING.agenda!, tests: [], dropped: [LONG] } }],
	["a long test that is being factored", true, factoring, {}],
	["a prime that is not published yet", true, save(LONG, LONG - 2), {}],
	["a published prime that awaits its confirmation", true, save(LONG, LONG - 2), CONFIRMING],
	["a confirmed prime", false, save(LONG, LONG - 2), PUBLISHED],
] as const)("%s matters: %s", async ([, matters, writeFiles, change]) => {
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-node-test-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	const folder = join(dataDir, "node-1");
	const database = await openNodeDatabase({ folder, onReport: expect.unreachable, hasThread: false });
	openIdentity({ folder, whyRetired: () => null, onReport: expect.unreachable });
	await database.write(change, { durable: false });
	await database.close();
	mkdirSync(testsFolder(folder));
	await writeFiles(testsFolder(folder));

	const choice = { "data-dir": dataDir, dir: dataDir, given: new Set(["data-dir"]), node: null };
	expect(await foldersWithAbandonedSaves(choice, join(dataDir, "node-2"))).toEqual(matters ? [folder] : []);
	expect(await huntFoldersReport(choice)).toMatch(matters ? `Nothing is working on M${LONG}` : /^$/);
});
