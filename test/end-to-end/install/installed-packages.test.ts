// Tests when a clone reinstalls its packages because an optional dependency is missing.
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { arePackagesInstalled } from "../../../src/build/installed-packages.ts";

function cloneWithoutAddon({ os = process.platform as string, isUpdated = true }): string {
	const root = mkdtempSync(join(tmpdir(), "gimps-packages-"));
	onTestFinished(() => rmSync(root, { recursive: true }));
	mkdirSync(join(root, "node_modules/tool"), { recursive: true });

	const installed = { "node_modules/tool": { version: "1.0.0", optional: true } };
	const added = {
		"": { optionalDependencies: { addon: "1.0.0" } },
		"node_modules/addon": { version: "1.0.0", optional: true, os: [os] },
	};

	const lockFile = join(root, "package-lock.json");
	const record = join(root, "node_modules/.package-lock.json");
	writeFileSync(lockFile, JSON.stringify({ packages: { ...installed, ...added } }));
	writeFileSync(record, JSON.stringify({ packages: installed }));
	utimesSync(isUpdated ? record : lockFile, 0, 0);
	return root;
}

it("installs an optional dependency that an update adds", () => {
	expect(arePackagesInstalled(cloneWithoutAddon({}))).toBe(false);
});

it("ignores an optional dependency for another platform", () => {
	expect(arePackagesInstalled(cloneWithoutAddon({ os: "aix" }))).toBe(true);
});

it("does not retry an optional dependency that npm left out", () => {
	expect(arePackagesInstalled(cloneWithoutAddon({ isUpdated: false }))).toBe(true);
});
