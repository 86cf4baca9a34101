/** @module-tag quick */
// Which version a stored result is credited to.
import { expect, it } from "vitest";
import { noteVersion, versionsIn } from "../../src/gimps/authors.ts";
import { VERSION } from "../../src/platform/version.ts";
import type { DecodedBatch } from "../../src/search/batch.ts";
import { statusToWire } from "../../src/search/member-status.ts";
import { provenanceToWire } from "../../src/search/provenance.ts";
import type { JournalRecord } from "../../src/search/record.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";

const batch = (key: string, time: number, ...records: JournalRecord[]) =>
	({ key, time, records }) as unknown as DecodedBatch;
const STATUS = { activity: "working", role: "worker", from: 2, to: null, load: "busy" } as const;

it("a result has the version that its key ran at the time, and never the present one by default", () => {
	const folder = temporaryFolder();
	noteVersion(folder, "own");
	const statuses = [
		batch("bob", 10, statusToWire(STATUS)),
		batch("bob", 20, statusToWire({ ...STATUS, version: "2.5.0" })),
	];
	const versionOf = versionsIn({ batches: () => statuses.values() as never }, [folder]);
	const run = provenanceToWire(9_697, { version: "2.0.0", transformLength: 512, errors: 0, failedChecks: 0 });

	expect(versionOf(batch("bob", 15), 9_697)).toBe("");
	expect(versionOf(batch("bob", 15, run), 9_697)).toBe("2.0.0");
	expect(versionOf(batch("bob", 20, run), 9_719)).toBe("2.5.0");
	expect(versionOf(batch("own", 20), 9_697)).toBe("");
	expect(versionOf(batch("own", Date.now() / 1_000), 9_697)).toBe(VERSION);
});
