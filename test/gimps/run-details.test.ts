import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { gimpsRecordResult, gimpsResult } from "../../src/gimps/result.ts";
import { readRunDetails, storeRunDetails } from "../../src/gimps/run-details.ts";
import type { ResultRecord } from "../../src/search/record.ts";

const folder = mkdtempSync(join(tmpdir(), "run-details-"));
afterAll(() => rmSync(folder, { recursive: true }));

const options = { time: new Date(0) };
const exported = async (record: ResultRecord): Promise<string> =>
	JSON.stringify(gimpsRecordResult(record, options, (await readRunDetails(folder))(record)));

it("an exported test has the values of its own run, even after a torn line, and no others", async () => {
	const record = { kind: "PRP", exponent: 9_697, res64: "00000000000000AB", shift: 5 } as const;
	const run = { ...record, prime: false, iterations: 9_697, seconds: 1, roundOff: 0.1 };
	const result = { ...run, res2048: "AB", transformLength: 512, errors: 3, failedChecks: 1 };

	appendFileSync(join(folder, "runs.jsonl"), '{"run":"96');
	storeRunDetails(folder, result);
	expect(await exported(record)).toBe(JSON.stringify(gimpsResult(result, options)));
	expect(await exported(record)).toContain('"error-code":"00100200"');
	expect(await exported({ ...record, shift: 6 })).not.toMatch(/error|fft-length|res2048/);
});

it("an exported factor of P-1 has both bounds", async () => {
	const found = { exponent: 24_151, factor: "216922398223", b1: 100 };
	storeRunDetails(folder, { ...found, prime: false, b2: 2_000_000, transformLength: 1_280, seconds: 1 });
	expect(JSON.parse(await exported({ kind: "factor", ...found }))).toMatchObject({
		b2: 2_000_000,
		"fft-length": 1_280,
	});
});
