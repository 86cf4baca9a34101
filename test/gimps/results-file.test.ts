// The results file is kept in memory, but other programs and users change it, too.
import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ResultsFile } from "../../src/gimps/results-file.ts";

it("follows its own lines and those of others, and writes a line once", () => {
	const folder = mkdtempSync(join(tmpdir(), "results-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));

	const file = new ResultsFile(join(folder, "results.json.txt"));
	for (const _ of [1, 2]) file.appendOnce('{"exponent":11}\n', 0);
	appendFileSync(file.path, '{"exponent": "11", "by": "another"}');
	expect(file.linesAbout(11)).toHaveLength(2);
	expect(file.end).toEqual({ offset: readFileSync(file.path).length, isTerminated: false });

	writeFileSync(file.path, "");
	expect(file.linesAbout(11)).toEqual([]);
});
