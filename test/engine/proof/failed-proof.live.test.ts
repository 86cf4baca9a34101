/** @module-tag long */
// A test whose proof fails has no result until the error is found, and repeats only what it must.
// Also: a stop reports what it could not save, and a test with a proof gets to its end in jobs that
// are each too short for any of its stages.
import { hash } from "node:crypto";
import { mkdir, readdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { type Adoption, adoptTest } from "../../../src/engine/adopt-test.ts";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { EngineError, type OnWarning, type ResidueResult } from "../../../src/engine/engine.ts";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { proofPoints } from "../../../src/engine/proof-points.ts";
import { encodeSave } from "../../../src/engine/saves/save-file.ts";
import { SaveStore } from "../../../src/engine/saves/saves.ts";
import { ProbablePrime } from "../../../src/engine/sequence/prp.ts";
import { TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";
import { ExponentTest } from "../../../src/engine/task/exponent-test.ts";
import { residueBytes } from "../reference.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { referenceAccepts } from "./reference-proof.ts";
import { squarers } from "./verify-in-process.ts";

/** A prime. */
const EXPONENT = 4_423;
const POWER = 5;
const MODULUS = (1n << BigInt(EXPONENT)) - 1n;
const POINTS = proofPoints(EXPONENT, POWER);

let dataDir = "";
let log: string[] = [];
let failedSaves: string[] = [];
let squarings = 0;
beforeEach(() => {
	dataDir = temporaryFolder();
	log = [];
	failedSaves = [];
	squarings = 0;
});
afterEach(async () => {
	vi.restoreAllMocks();
});

const residuePath = (iteration: number): string =>
	join(dataDir, "tests", `M${EXPONENT}-prp-residues`, `${iteration}.residue`);

function runTest({ hasProof = true, abort = new AbortController(), stopsAt = /$^/ } = {}): Promise<ResidueResult> {
	const onWarning: OnWarning = (line, kind) => {
		log.push(line);
		if (kind === "save-failed") failedSaves.push(line);
		if (stopsAt.test(line)) abort.abort();
	};
	const factoring = new Factoring({ dataDir: null, loadKernel: loadFactorKernel, costs: new CostModel(), onWarning });
	const proof = hasProof ? { proof: { power: POWER, file: join(dataDir, "test.proof") } } : {};
	const callbacks = {
		onProgress: () => {},
		onSquarings: (count: number) => {
			squarings += count;
		},
		onWarning,
	};
	return new ExponentTest(
		{ exponent: EXPONENT, kind: "PRP", factorFirst: false, confirm: false, ...proof },
		{ dataDir, saveIntervalMs: 1e6, signal: abort.signal, squarers, factoring, ...callbacks },
	).test();
}

async function expectPrimeWithProof(result: ResidueResult): Promise<void> {
	expect(result).toMatchObject({ prime: true, res64: "0000000000000001", proof: { power: POWER } });
	const number = { number: `M${EXPONENT}`, modulus: MODULUS, squarings: EXPONENT, power: POWER };
	expect(referenceAccepts(await readFile(join(dataDir, "test.proof")), number)).toBe(true);
}

async function storeResidue(iteration: number, residue: Uint8Array): Promise<void> {
	await mkdir(dirname(residuePath(iteration)), { recursive: true });
	await writeFile(residuePath(iteration), [residue, hash("sha256", residue, "buffer")]);
}

/**
 * Leaves the files of a test shortly before its end. `errorAt`: a bit flipped at that iteration and
 * was never noticed, as could happen in version 1.1.0.
 */
async function leaveTest({ errorAt = -1 } = {}): Promise<void> {
	const end = EXPONENT - 10;
	let value = 3n;
	for (let iteration = 1; iteration <= end; iteration++) {
		value = ((value * value) % MODULUS) ^ (iteration === errorAt ? 4n : 0n);
		if (POINTS.includes(iteration)) await storeResidue(iteration, residueBytes(value, EXPONENT));
	}

	const point = withChecksum({ iteration: end, shift: 0, residue: residueBytes(value, EXPONENT) });
	const state = { kind: "PRP", exponent: EXPONENT, current: point, verified: point } as const;
	const save = { iterations: EXPONENT, state, history: { seconds: 1, errors: 0, roundOff: 0 } };
	await writeFile(join(dataDir, "tests", `M${EXPONENT}-prp.save`), encodeSave(save));
}

it.each([0, 13, 30])("a test that went wrong after its stored residue %d continues from there", async (index) => {
	await leaveTest({ errorAt: POINTS[index]! + 5 });
	const result = await runTest();
	await expectPrimeWithProof(result);
	expect(result.failedChecks).toBe(1);
	expect(log.at(-1)).toContain(`right up to iteration ${POINTS[index + 1]} of`);
});

it("wrong stored residues are computed again, and the test is not", async () => {
	await leaveTest();
	const wrong = [POINTS[2]!, POINTS[15]!];
	for (const iteration of wrong) await storeResidue(iteration, residueBytes(5n, EXPONENT));
	await expectPrimeWithProof(await runTest());
	expect(log.slice(1)).toEqual([
		...wrong.map((iteration) => expect.stringContaining(`iteration ${iteration} was recomputed`)),
		expect.stringContaining(`right up to iteration ${EXPONENT} of`),
	]);
});

it("a residue that the disk has damaged costs neither the proof nor its power", async () => {
	await leaveTest();
	const path = residuePath(POINTS[15]!);
	await writeFile(
		path,
		(await readFile(path)).map((byte, i) => byte ^ Number(i === 99)),
	);
	await expectPrimeWithProof(await runTest());
	expect(squarings).toBeLessThan(EXPONENT / 5);
});

it("a test that has lost its saves continues from its stored residues", async () => {
	await leaveTest();
	await rm(join(dataDir, "tests", `M${EXPONENT}-prp.save`));
	await expectPrimeWithProof(await runTest());
	expect(squarings).toBeLessThan(EXPONENT / 4);
	expect(log).toEqual([]);
});

it("a test without saves warns if its stored residues are wrong", async () => {
	await leaveTest({ errorAt: POINTS[13]! + 5 });
	await rm(join(dataDir, "tests", `M${EXPONENT}-prp.save`));
	await expectPrimeWithProof(await runTest());
	expect(log.at(-1)).toContain(`right up to iteration ${POINTS[14]} of`);
});

it("after a failed proof, not even a request without a proof gets the wrong result", async () => {
	await leaveTest({ errorAt: 2_000 });
	await expect(runTest({ stopsAt: /its proof failed/ })).rejects.toThrow("aborted");
	expect(await runTest({ hasProof: false })).toMatchObject({ prime: true });
});

/** Moves the files of the test into the folder of another node, and takes them over from there. */
async function takeOver(maxBytes = Infinity): Promise<Adoption> {
	const from = join(dataDir, "other");
	await mkdir(from);
	await rename(join(dataDir, "tests"), join(from, "tests"));
	return adoptTest({ exponent: EXPONENT, from, to: dataDir, maxBytes });
}

it("a test that is taken over continues from its save", async () => {
	await leaveTest();
	expect(await takeOver()).toEqual({ done: (EXPONENT - 10) / EXPONENT });
	expect(await runTest()).toMatchObject({ prime: true, proof: {} });
	expect(squarings).toBeLessThan(EXPONENT / 2);
});

it.each(["with a proof", "without a proof", "after a loss of its residues"])(
	"a forged save that is taken over gives the right result %s",
	async (how) => {
		await leaveTest({ errorAt: 2_000 });
		await takeOver();

		const original = join(dataDir, "other", "tests", `M${EXPONENT}-prp-residues`, `${POINTS[15]}.residue`);
		const before = await readFile(original);
		if (how.includes("loss")) await rm(dirname(residuePath(0)), { recursive: true });
		expect(await runTest({ hasProof: how !== "without a proof" })).toMatchObject({ prime: true });
		expect(await readFile(original)).toEqual(before);
	},
);

it.each(["residues", "--proof-disk"])("a save is not taken over without %s", async (lacking) => {
	await leaveTest();
	if (lacking === "residues") await rm(residuePath(POINTS[15]!));
	expect(await takeOver(lacking === "residues" ? Infinity : 0)).toEqual({ obstacle: expect.stringContaining(lacking) });
	expect(await readdir(dataDir)).toEqual(["other"]);
});

it("a machine on which every proof fails gives no result", async () => {
	// Only proofs multiply by a slot.
	vi.spyOn(TransformSquarer.prototype, "keep").mockImplementation(() => {});
	const failure = await runTest().catch((error: unknown) => error);
	expect(failure).toBeInstanceOf(EngineError);
	expect(String(failure)).toContain("M4423: its result is withheld, because 3 proofs of it failed");
	expect(await readdir(dataDir)).toEqual(["tests"]);
});

it("a proof that is built but cannot be verified gives no result", async () => {
	await leaveTest();

	// Only the squarers of proofs have slots.
	const roundOff = vi.spyOn(TransformSquarer.prototype, "takeRoundOff");
	roundOff.mockImplementation(function (this: TransformSquarer) {
		return this.slots > 0 ? 0.5 : 0;
	});
	await expect(runTest()).rejects.toThrow("M4423: its result is withheld, because its proof cannot be verified");

	roundOff.mockRestore();
	await expectPrimeWithProof(await runTest());
});

it("a stop counts as a failed save if it loses residues that wait in memory", async () => {
	await mkdir(join(dataDir, "tests"));
	await writeFile(dirname(residuePath(0)), "a file in place of the folder");
	await expect(runTest({ stopsAt: /residues in memory/ })).rejects.toThrow("aborted");
	expect(failedSaves.at(-1)).toContain("M4423: cannot save the residues for its proof");
});

it("a stop counts as a failed save if it finds the last verified residue damaged", async () => {
	await leaveTest();
	const abort = new AbortController();
	const read = vi.spyOn(SaveStore.prototype, "read");
	vi.spyOn(ProbablePrime.prototype, "advance").mockImplementation(() => {
		read.mock.settledResults[0]!.value.state.verified.residue[7] ^= 1;
		abort.abort();
		return 0;
	});
	await expect(runTest({ abort })).rejects.toThrow("aborted");
	expect(failedSaves).toEqual([expect.stringContaining("the last verified residue has changed in memory")]);
});

it.each([-1, 2_000])("short jobs complete a test and its proof, with an error at %d", async (errorAt) => {
	// Building the proof takes 26 powers of about 64 squarings, and folding it takes 10.
	const squaringsPerJob = 150;
	await leaveTest({ errorAt });

	const square = Reflect.get(Object.getPrototypeOf(TransformSquarer.prototype) as TransformSquarer, "square");
	let job = { abort: new AbortController(), left: squaringsPerJob };
	vi.spyOn(TransformSquarer.prototype, "square").mockImplementation(function (this: TransformSquarer, count) {
		job.left -= count;
		if (job.left <= 0) job.abort.abort();
		square.call(this, count);
	});

	for (let jobs = 1; ; jobs++) {
		expect(jobs).toBeLessThan(100);
		job = { abort: new AbortController(), left: squaringsPerJob };

		const result = await runTest(job).catch((error: unknown) => {
			expect(error).toBe(job.abort.signal.reason);
		});
		if (result === undefined) continue;
		expect(jobs).toBeGreaterThan(10);

		return expectPrimeWithProof(result);
	}
});
