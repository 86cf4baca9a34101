// When a node reloads the user's file, and which version it reports to its cluster.
import { chmodSync, mkdtempSync, renameSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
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

	renameSync(file, `${file}.old`);
	expect(sources.hasChanged()).toBe(false);

	// A load may have failed while the file was missing.
	renameSync(`${file}.old`, file);
	expect(sources.hasChanged()).toBe(true);
});
