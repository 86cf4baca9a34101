// How tests share the disk. The free space is given, because other programs change that of a real
// disk at any time.
import { mkdirSync, mkdtempSync, rmSync, truncateSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { powerWithin, residueDiskBytes, residueFolder } from "../../src/engine/proof-power.ts";
import { planProof, programFolder, proofSpace } from "../../src/engine/proof-space.ts";
import { proofPoints } from "../../src/engine/proof-points.ts";

const GB = 1e9;
const EXPONENTS = [160_000_103, 160_000_217, 160_000_391, 160_000_423] as const;

let dataDir = "";
beforeEach(() => {
	dataDir = mkdtempSync(join(tmpdir(), "proof-space-"));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

/** The file is sparse, so it takes no real space. */
function storeResidues(exponent: number, bytes: number): void {
	mkdirSync(residueFolder(dataDir, exponent), { recursive: true });
	const file = join(residueFolder(dataDir, exponent), "1.residue");
	writeFileSync(file, "");
	truncateSync(file, bytes);
}

async function powerOf(exponent: number, workers: number, freeBytes: number): Promise<number> {
	return powerWithin(exponent, 9, await proofSpace({ dataDir, exponent, workers }, () => Promise.resolve(freeBytes)));
}

it("workers share the free space", async () => {
	expect(await Promise.all([1, 2, 4, 16].map((workers) => powerOf(EXPONENTS[0], workers, 25 * GB)))).toEqual([
		9, 9, 8, 5,
	]);
});

it("a restart keeps the power of each test, however far it has come", async () => {
	expect(await powerOf(EXPONENTS[0], 4, 48 * GB)).toBe(9);
	for (const [index, exponent] of EXPONENTS.entries()) storeResidues(exponent, [1, 9, 10, 10][index]! * GB);
	expect(await Promise.all(EXPONENTS.map((exponent) => powerOf(exponent, 4, 17 * GB)))).toEqual([9, 9, 9, 9]);
});

it("the residues of another program count as its share", async () => {
	const folder = join(programFolder(dataDir, EXPONENTS[1]), `${EXPONENTS[1]}`, "proof");
	mkdirSync(folder, { recursive: true });
	writeFileSync(join(folder, "1"), "");
	expect(await powerOf(EXPONENTS[0], 2, 15 * GB)).toBe(8);

	truncateSync(join(folder, "1"), 10 * GB);
	expect(await powerOf(EXPONENTS[0], 2, 15 * GB)).toBe(9);
});

it("a new test does not count on space that other tests hold", async () => {
	storeResidues(EXPONENTS[1], 10 * GB);
	expect(await powerOf(EXPONENTS[0], 2, 4 * GB)).toBe(7);
	expect(await powerOf(EXPONENTS[0], 1, 4 * GB)).toBe(7);
	expect(await powerOf(EXPONENTS[0], 2, 0)).toBe(0);
});

describe("a needed proof", () => {
	/** Returns the power, or "waits". */
	async function plan(exponent: number, workers: number, freeBytes: number): Promise<number | "waits"> {
		const waiting = new AbortController();
		const patience = { signal: waiting.signal, onWait: () => waiting.abort("waits") };
		const request = { dataDir, exponent, workers, wanted: 9, maxBytes: 11 * GB, patience };
		return planProof(request, () => Promise.resolve(freeBytes)).then(
			({ power }) => power,
			(reason) => reason,
		);
	}

	it("waits rather than start below the power that GIMPS accepts", async () => {
		expect(await plan(EXPONENTS[0], 1, 0.9 * GB)).toBe("waits");
		expect(await plan(EXPONENTS[0], 1, 1.2 * GB)).toBe(5);
	});

	it("starts on as many workers as the disk has room for", async () => {
		const plans = await Promise.all(EXPONENTS.map((exponent) => plan(exponent, 4, 2.5 * GB)));
		expect(plans.map(String).toSorted()).toEqual(["5", "5", "waits", "waits"]);
	});

	it("keeps the power of its stored residues after a restart on a full disk", async () => {
		const folder = residueFolder(dataDir, EXPONENTS[0]);
		mkdirSync(folder, { recursive: true });
		for (const point of proofPoints(EXPONENTS[0], 8).slice(0, 20)) writeFileSync(join(folder, `${point}.residue`), "");
		expect(await plan(EXPONENTS[0], 1, 0)).toBe(8);
	});
});

describe.for(["node-N", "work-N/gimps-data"])("jobs in the folders %s", (pattern) => {
	afterEach(() => {
		vi.unstubAllEnvs();
	});
	const folderOf = (job: number): string => join(dataDir, pattern.replace("N", String(job)));

	async function start(job: number, freeBytes: number): Promise<number> {
		mkdirSync(folderOf(job), { recursive: true });
		const request = { dataDir: folderOf(job), exponent: EXPONENTS[job]!, workers: 1, wanted: 9, maxBytes: 11 * GB };
		return (await planProof(request, () => Promise.resolve(freeBytes))).power;
	}

	async function startInTurn(freeBytes: number): Promise<number[]> {
		const powers = [];
		for (const job of EXPONENTS.keys()) powers.push(await start(job, freeBytes));
		return powers;
	}

	it("together plan with no more than the disk has, and keep their powers after a restart", async () => {
		const powers = await startInTurn(25 * GB);
		expect(powers).toEqual([9, 9, 7, 4]);
		expect(powers.reduce((sum, power) => sum + residueDiskBytes(160e6, power), 0)).toBeLessThan(25 * GB);
		expect(await startInTurn(25 * GB)).toEqual(powers);
	});

	it("leave an equal part to the jobs of their array that wait in the queue", async () => {
		vi.stubEnv("SLURM_CPUS_ON_NODE", "1");
		vi.stubEnv("SLURM_ARRAY_TASK_COUNT", "4");
		expect(await startInTurn(25 * GB)).toEqual([8, 8, 8, 8]);
	});

	it("do not count the plan of a test that has ended, or a damaged one", async () => {
		expect(await start(0, 12 * GB)).toBe(9);
		expect(await start(1, 12 * GB)).toBe(5);
		utimesSync(join(folderOf(0), "disk-plans.json"), 0, 0);
		writeFileSync(join(folderOf(1), "disk-plans.json"), "[null, {");
		expect(await start(2, 12 * GB)).toBe(9);
	});
});
