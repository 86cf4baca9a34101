/** @module-tag quick */
// The record of the files that a node deletes on purpose.
import { existsSync, mkdirSync, readdirSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, it } from "vitest";
import { sum } from "../../src/common/sum.ts";
import { discard, readDiscards, recordDiscard } from "../../src/engine/discards.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";

const SAVE = "tests/M20011-prp.save";

/** A folder with these files, all last changed 1,000 s after the epoch. */
function folderWith(...paths: string[]): string {
	const folder = temporaryFolder();
	for (const path of paths.map((each) => join(folder, each))) {
		mkdirSync(dirname(path), { recursive: true });
		writeFileSync(path, "");
		utimesSync(path, 1_000, 1_000);
	}
	return folder;
}

it("a row covers the deleted version of a file, and all that a folder had", async () => {
	const node = folderWith("identity.pem", SAVE, "tests/M20011-prp-residues/1.residue");
	const before = Date.now();
	await discard(join(node, SAVE));
	await discard(join(node, "tests", "M20011-prp-residues"));

	const discardedUpTo = readDiscards(node);
	expect(readdirSync(join(node, "tests"))).toEqual([]);
	expect(discardedUpTo(SAVE)).toBe(1_000_000);
	expect(discardedUpTo("tests/M20011-prp-residues/1.residue")).toBeGreaterThanOrEqual(before);
	expect(discardedUpTo("tests/M20011-prp.previous.save")).toBe(-Infinity);
});

it.for([
	["a file that was lost already", ["identity.pem"], {}],
	["a short test", ["identity.pem", SAVE], { isShort: true }],
	["a folder without a node", [SAVE], {}],
] as const)("%s gets no row", async ([, paths, options]) => {
	const folder = folderWith(...paths);
	await discard(join(folder, SAVE), options);
	expect([SAVE, "discarded.txt"].filter((path) => existsSync(join(folder, path)))).toEqual([]);
});

it("the record stays near 1 MB, and has the last 7,000 proofs", () => {
	const [marked, other] = ["a", "b"].map((letter) => `proofs/${letter.repeat(43)}.proof`) as [string, string];
	const node = folderWith("identity.pem", marked, other);
	for (let count = 0; count < 24_000; count++) recordDiscard(join(node, count === 17_000 ? marked : other));

	const names = readdirSync(node).filter((name) => name.startsWith("discarded"));
	expect(sum(names.map((name) => statSync(join(node, name)).size))).toBeLessThan(1_100_000);
	expect(readDiscards(node)(marked)).toBe(1_000_000);
});
