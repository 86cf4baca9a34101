// The nodes of an assignment are reset once they all report the same version of the student's file.
import { chmodSync, mkdtempSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { SourceFiles } from "../../src/respond/respond-sources.ts";

test("the version of a file changes only together with a reload", () => {
	const folder = mkdtempSync(join(tmpdir(), "gimps-node-sources-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	const file = join(folder, "respond.py");
	writeFileSync(file, "");
	const sources = new SourceFiles();
	sources.add(file);
	const version = sources.changedAt;
	const { ctimeMs } = statSync(file);
	// The clock of a file system is coarse.
	for (let step = 0; step < 10_000 && statSync(file).ctimeMs === ctimeMs; step++) chmodSync(file, 0o600);
	expect([sources.hasChanged(), sources.changedAt]).toEqual([false, version]);
	utimesSync(file, 1e9, 1e9);
	expect(sources.hasChanged()).toBe(true);
	expect(sources.changedAt).not.toBe(version);
});
