/** @module-tag quick */
// What a node's folder says about its tests and proofs, without the record of its deletions. 3.0.0 kept none.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { readOutcomes } from "../../src/gimps/outcomes.ts";
import { uploadToWire } from "../../src/search/notices.ts";
import type { JournalRecord } from "../../src/search/record.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { markPrivate } from "../../src/storage/private-network.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { JournalMaker } from "../storage/journal-maker.ts";
import { noteUploaded } from "./server-answers.ts";

const P = 20_011;
const RESULT: JournalRecord = [P, "R", "0123456789ABCDEF", 7];

interface Folder {
	readonly records?: readonly JournalRecord[];
	/** Why the test is on the agenda. */
	readonly reason?: "own-block" | "double-check" | "confirmation";
	readonly dropped?: readonly number[];
	readonly hasRun?: true;
	readonly isReported?: true;
	readonly isPublic?: true;
}

it.for<[string, Folder, isOver: boolean, isReleased: boolean]>([
	["nothing", {}, false, false],
	["a result", { records: [RESULT] }, true, false],
	["a result that is not stored yet", { reason: "own-block", hasRun: true }, true, false],
	["a double check in progress", { records: [RESULT], reason: "double-check" }, false, false],
	["a prime's second run", { records: [RESULT], reason: "confirmation", hasRun: true }, false, false],
	["a dropped test", { dropped: [P] }, true, false],
	["a factor", { records: [[P, "F", "40023"]] }, true, true],
	["its own upload", { records: [RESULT], isReported: true }, true, true],
	["another member's upload", { records: [RESULT, uploadToWire(P)] }, true, true],
	["an upload that 2.0.0 has guessed", { records: [RESULT, [P, "U"]] }, true, false],
	["a stranger's upload", { records: [RESULT, uploadToWire(P)], isPublic: true }, true, false],
])("a folder with %s", async ([, { records, reason, dropped, hasRun, isReported, isPublic }, isOver, isReleased]) => {
	const folder = temporaryFolder();
	const database = await openNodeDatabase({ folder, onReport: expect.unreachable, hasThread: false });
	const tests = reason === undefined ? [] : [{ exponent: P, reason, done: 0 }];
	const agenda = { tests, dropped, checks: [], disputes: [], mistakes: [] };
	const batches = records === undefined ? [] : [new JournalMaker().batch(records)];
	await database.write({ agenda, batches }, { durable: false });
	await database.close();

	if (!isPublic) markPrivate(folder, "key");
	if (hasRun) writeFileSync(join(folder, "runs.jsonl"), `{"run":"${P} 0123456789ABCDEF 7"}\n`);
	if (isReported) noteUploaded(folder, [P]);

	const { over, released } = readOutcomes(folder, folder, [P]);
	expect([over.has(P), released.has(P)]).toEqual([isOver, isReleased]);
});
