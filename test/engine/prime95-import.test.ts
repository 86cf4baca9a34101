import { createHash } from "node:crypto";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { proofPoints } from "../../src/engine/proof-points.ts";
import { SaveStore } from "../../src/engine/saves/saves.ts";
import { logUnsupportedWork, importUnfinishedTest } from "../../src/engine/prime95-import.ts";
import { END, prime95File, P, productUpTo, prpSave, residueOf, shiftAt, START, x } from "./saves/prime95-file.ts";
import { powerResidue } from "./reference.ts";

describe("unfinished work of Prime95 in a folder", () => {
	let folder = "";
	let logged: string[] = [];
	const options = () => ({
		folder,
		dataDir: join(folder, "gimps-data"),
		log: (line: string) => {
			logged.push(line);
		},
	});
	const saved = () => new SaveStore(join(folder, "gimps-data", "tests"), `M${P}-prp`, expect.unreachable);
	const put = (name: string, content: Uint8Array): void => writeFileSync(join(folder, name), content);

	const withProof = { exponent: P, kind: "PRP", hasResultWithShift: () => false, needsProof: true } as const;

	beforeEach(() => {
		[folder, logged] = [mkdtempSync(join(tmpdir(), "unfinished-")), []];
	});
	afterEach(() => rmSync(folder, { recursive: true }));

	it("is imported from the most advanced valid save, with its proof's residues, and its files stay in place", async () => {
		const midBlock = prpSave(23, 134, 134, [x(134), x(START), productUpTo(4)]);
		put("p0001279", midBlock.subarray(0, 900));
		put("p0001279.bu", prpSave(22, START, START, [x(START), x(START)]));
		put("p0001279.write", midBlock);

		const points = proofPoints(P, 6);
		const residues = points.map((point) => residueOf(point <= 134 ? powerResidue(P, point, 3n) : 0n));
		const md5 = (bytes: Uint8Array): Buffer => createHash("md5").update(bytes).digest();
		put("p0001279.residues", Buffer.concat(residues.flatMap((bytes) => [md5(bytes), bytes])));

		const before = readdirSync(folder);
		await importUnfinishedTest(options(), withProof);

		const save = await saved().read({ exponent: P, kind: "PRP", iterations: P });
		expect(save?.state.current).toEqual({ iteration: 134, shift: shiftAt(134), residue: residueOf(x(134)) });

		const imported = points.filter((point) => point <= 134).map((point) => `${point}.residue`);
		expect(readdirSync(join(folder, "gimps-data", "tests", `M${P}-prp-residues`)).toSorted()).toEqual(
			imported.toSorted(),
		);
		expect(logged).toEqual([
			`p0001279: Prime95's unfinished test of M${P} cannot be continued here: it is truncated`,
			`M${P}: resuming where Prime95 stopped, at iteration 134 of ${P} (p0001279.write), with ${imported.length} residues for its proof`,
		]);
		expect(readdirSync(folder)).toEqual([...before, "gimps-data"].toSorted());
	});

	it("is not imported if its run already has a result, or for a test of the other kind", async () => {
		put("p0001279", prpSave(22, START, START, [x(START), x(START)]));
		await importUnfinishedTest(options(), {
			exponent: P,
			kind: "PRP",
			hasResultWithShift: (shift) => shift === shiftAt(P),
		});
		await importUnfinishedTest(options(), { exponent: P, kind: "LL", hasResultWithShift: () => false });
		expect(saved().exists).toBe(false);
		expect(logged).toEqual([expect.stringContaining("it is a PRP test, but the assignment is for a different type")]);
	});

	it.each([
		[{ parts: 2 }, "a proof in 2 parts (6x2), which only Prime95 can complete"],
		[{ version: 1 }, "a proof of version 1, which only Prime95 can complete"],
		[{}, "p0001279.residues, which its proof needs, is missing or damaged"],
	])("is left to Prime95 if its proof %j would be lost, unless no proof is wanted", async (proof, reason) => {
		put("p0001279", prpSave(22, START, START, [x(START), x(START)], END, proof));
		await expect(importUnfinishedTest(options(), withProof)).rejects.toThrow(reason);
		expect(readdirSync(folder)).toEqual(["p0001279"]);
		await importUnfinishedTest(options(), { ...withProof, needsProof: false });
		expect(saved().exists).toBe(true);
	});

	it("is logged if it cannot be imported", () => {
		for (const name of ["m0001279", "m0001279.bu", "e0001279", "notes"]) {
			put(name, prime95File({ magic: 1, version: 7, fields: [0], values: [] }));
		}
		logUnsupportedWork(options());
		expect(logged).toEqual([
			`e0001279: Prime95's unfinished ECM of M${P} cannot be continued here`,
			`m0001279: Prime95's unfinished P-1 of M${P} cannot be continued here`,
		]);
	});
});
