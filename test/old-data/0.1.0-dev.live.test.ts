// Saves, proofs, ledgers and work folders from before 0.1.0 keep their results, and their tests continue.
import { cpSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { Engine } from "../../src/engine/engine.ts";
import { readPublicKey } from "../../src/storage/identity.ts";
import { DatabaseReader } from "../../src/storage/reader.ts";
import { recordsOf } from "../../src/search/batch.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { freePorts } from "../helpers/ports.ts";

const bed = new TestBed();
afterAll(() => bed.close());

function copyOf(...folders: readonly string[]): string {
	const copy = bed.folder();
	for (const folder of folders) cpSync(fileURLToPath(new URL(folder, import.meta.url)), copy, { recursive: true });
	return copy;
}

describe("tests that an earlier version started", () => {
	const options = { factorFirst: false } as const;
	const logged: string[] = [];
	let dataDir = "";
	let engine: Engine;

	beforeAll(async () => {
		dataDir = copyOf("0.1.0-dev1/data", "0.1.0-dev2/data", "0.1.0-dev3/data", "0.1.0-dev5/data");
		engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir, onLog: (line) => logged.push(line) });
	});
	afterAll(async () => {
		await engine.close();
		expect(logged).toEqual([]);
	});

	it("continue as Lucas-Lehmer tests", async () => {
		expect(await engine.test(44_501, options)).toMatchObject({ kind: "LL", res64: "40755C45A05FA7C0", shift: 43_451 });
	});

	it("continue as PRP tests, with the highest proof power that is still possible", async () => {
		const proof = { power: 4, file: join(dataDir, "made.proof") };
		const result = await engine.test(44_501, { ...options, kind: "PRP", proof });
		expect(result).toMatchObject({ kind: "PRP", res64: "B9FA0F7B6B06B4BB", shift: 26_889, proof: { power: 1 } });
		expect(logged.splice(0)).toEqual(["M44501: the residues stored so far allow only a proof of power 1"]);
	});

	it("continue as PRP tests, with the residues that were stored for a proof", async () => {
		const proof = { power: 2, file: join(dataDir, "made.proof") };
		const result = await engine.test(30_011, { ...options, kind: "PRP", proof });
		const expectedProof = { power: 2, md5: "4927e23016a49d5e9cac98bf1c117d4e" };
		expect(result).toMatchObject({ kind: "PRP", res64: "065219DFEAF9CA8F", shift: 4_916, proof: expectedProof });
	});

	it("continue in both stages of P-1", async () => {
		const first = await engine.factor(24_107, { method: "P-1", b1: 30_000 });
		expect(first).toMatchObject({ factor: "7358107062308171756907161" });
		const second = await engine.factor(24_151, { method: "P-1", b1: 100, b2: 2_000_000 });
		expect(second).toMatchObject({ factor: "216922398223" });
	});

	it.each([
		[1_000_003, 50],
		// The save also records that P-1 was done without the second stage.
		[1_500_073, 52],
	])("still know that trial factoring of M%i reached %i bits", async (exponent, bits) => {
		const onProgress = (): void => expect.unreachable("it was done before");
		expect(await engine.factor(exponent, { method: "TF", bits }, { onProgress })).toMatchObject({ factor: null, bits });
	});

	it("have valid proofs", async () => {
		const verdict = await engine.verifyProof(fileURLToPath(new URL("0.1.0-dev2/M10007-3.proof", import.meta.url)));
		expect(verdict).toMatchObject({ refusal: null, res64: "81FDA3E5F3D030EF" });
	});
});

describe("databases of earlier versions", () => {
	it.each([
		["0.1.0-dev2", 235, 3, "H9VKUenS413zXFNrIs1UKC4afN1765X7kTpg1tcvfsk"],
		["0.1.0-dev3", 195, 2, "1NPZ1ouPGHBA8pHMmNr-Fg7DmZfS8--l0rfhf7jspfo"],
		["0.1.0-dev4", 149, 1, "NNTAqwBb22HsHAeSsNYj-BbhBxuKWg81s0pGEywtymw"],
		["0.1.0-dev5", 587, 6, "nxMGKdBsoCACbPYZRjGon3F1fJaQRQe2IlNORXldBVk"],
	])("of %s are read completely", (commit, records, ownBatches, key) => {
		const folder = join(copyOf(`${commit}/data`), "node-24060");
		const reader = new DatabaseReader(folder);
		const batches = [...reader.batches()];
		reader.close();
		expect(batches.flatMap(recordsOf)).toHaveLength(records);
		expect(batches.filter((batch) => batch.key === key)).toHaveLength(ownBatches);
		expect(readPublicKey(folder)).toBe(key);
	});
});

describe.concurrent("nodes of earlier versions", () => {
	async function searchRange(
		folder: string,
		range: readonly [from: number, to: number],
		extraArgs: readonly string[] = [],
	) {
		const args = [
			"--data-dir",
			folder,
			"--id",
			"24060",
			"--port",
			`${await freePorts()}`,
			"--workers",
			"1",
			"--nice",
			"0",
		];
		const node = bed.run([
			"run",
			...args,
			"--from",
			`${range[0]}`,
			"--to",
			`${range[1]}`,
			"--exit-when-done",
			...extraArgs,
		]);
		expect(await node.ended, node.stderr + node.stdout).toEqual({ code: 0, signal: null });

		const reader = new DatabaseReader(join(folder, "node-24060"));
		const records = [...reader.batches()].flatMap(recordsOf);
		reader.close();
		return records;
	}

	it("continue the test that they had started, even if this version would choose another kind", async () => {
		const records = await searchRange(copyOf("0.1.0-dev2/data"), [44_501, 44_501], ["--prove-above", "0"]);
		expect(records).toHaveLength(236);
		expect(records.at(-1)).toMatchObject({ exponent: 44_501, kind: "LL", res64: "40755C45A05FA7C0", shift: 38_032 });
	});

	it("keep their database after a user has opened it with SQLite", async () => {
		const folder = copyOf("0.1.0-dev4/data");
		const database = new DatabaseSync(join(folder, "node-24060", "ledger.sqlite"));
		database.exec("ANALYZE; CREATE INDEX mine ON pages (high)");
		database.close();

		const records = await searchRange(folder, [44_501, 44_501]);
		expect(records).toHaveLength(150);
		expect(records.at(-1)).toMatchObject({ exponent: 44_501, kind: "LL", res64: "40755C45A05FA7C0", shift: 2_099 });
	});

	it("that were stopped before their first signed batch can sign it without peers, and still accept their network key", async () => {
		const key = fileURLToPath(new URL("0.1.0-dev3/club.key", import.meta.url));
		const records = await searchRange(copyOf("0.1.0-dev4-first/data"), [20_000, 20_100], ["--network-key", key]);
		expect(records).toHaveLength(7);
	});

	it("left work lists that can be completed", async () => {
		const folder = copyOf("0.1.0-dev3-work");
		renameSync(join(folder, "data"), join(folder, "gimps-data"));

		const args = ["--dir", folder, "--user", "me", "--computer", "lab7", "--nice", "0"];
		const work = bed.run(["work", ...args, "--proof-power", "2", "--exit-when-done"]);
		expect(await work.ended, work.stderr).toEqual({ code: 0, signal: null });
		expect(readFileSync(join(folder, "worktodo.txt"), "utf8")).toBe("# mine\n");

		const results = readFileSync(join(folder, "results.json.txt"), "utf8").trimEnd().split("\n");
		// On a busy machine tests take long, so that it is worth searching for factors first. That adds
		// a result.
		const [first, ...tests] = results.map((line): Record<string, unknown> => JSON.parse(line));
		expect(first).toMatchObject({ status: "NF" });
		expect(tests.filter(({ worktype }) => worktype !== "TF")).toMatchObject([
			{ exponent: 30_011, res64: "4E48E5888CB73BA9", "shift-count": 7_807 },
			{ exponent: 24_151, res64: "A1931042D6634158" },
		]);
	});

	it(
		"left a prime in its confirmation run, which is resumed; the result is written only once",
		{ tags: "long" },
		async () => {
			const folder = copyOf("0.1.0-dev6-work");
			renameSync(join(folder, "data"), join(folder, "gimps-data"));

			const work = bed.run(["work", "--dir", folder, "--exit-when-done", "--nice", "0"]);
			expect(await work.ended, work.stderr).toEqual({ code: 0, signal: null });
			expect(readFileSync(join(folder, "worktodo.txt"), "utf8")).toBe("# my own list\n");

			const results = readFileSync(join(folder, "results.json.txt"), "utf8").trimEnd().split("\n");
			expect(results.map((line): unknown => JSON.parse(line))).toMatchObject([{ status: "P", exponent: 216_091 }]);
			expect(work.stderr).toMatch(
				/second run to confirm the prime resumes from iteration 1932[^]*confirmed by a second run/,
			);
			expect(readFileSync(join(folder, "gimps-data", "confirming.txt"), "utf8")).toBe("");
		},
	);
});
