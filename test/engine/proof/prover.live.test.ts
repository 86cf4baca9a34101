// The engine's proofs, from the first stored residue to the file, checked by the reference
// verifier, also after stops and damage.
import { cpSync, rmSync } from "node:fs";
import { mkdir, readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { GpuError, type ResidueResult, UnreliableError } from "../../../src/engine/engine.ts";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { bigIntToBytes } from "../../../src/engine/integers/residue-bytes.ts";
import { Prover } from "../../../src/engine/proof/prover.ts";
import { allowedPower, proofPoints } from "../../../src/engine/proof-points.ts";
import { residueFolder } from "../../../src/engine/proof-power.ts";
import { ResidueStore } from "../../../src/engine/proof/residue-store.ts";
import { ExponentTest } from "../../../src/engine/task/exponent-test.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { referenceAccepts, encodeProof, referenceProof } from "./reference-proof.ts";
import { squarers, verifyFile } from "./verify-in-process.ts";
import { powerResidue } from "../reference.ts";

let dataDir = "";
beforeEach(() => {
	dataDir = temporaryFolder();
});

function mersenne(exponent: number, power: number) {
	return { number: `M${exponent}`, modulus: (1n << BigInt(exponent)) - 1n, squarings: exponent, power };
}

interface Options {
	readonly signal?: AbortSignal;
	readonly onSquarings?: (count: number) => void;
	readonly onWarning?: (line: string) => void;
	readonly saveIntervalMs?: number;
	/** Called before each squarer is created. */
	readonly onSquarer?: () => void;
	/** The name of the proof file, or null for a test without a proof. */
	readonly name?: string | null;
}

/** A PRP test in the test's own process. */
function testWithProof(exponent: number, power: number, options: Options = {}): Promise<ResidueResult> {
	const factoring = new Factoring({
		dataDir: null,
		loadKernel: loadFactorKernel,
		costs: new CostModel(),
		onWarning: expect.unreachable,
	});
	const { name = "made.proof" } = options;
	const proof = name === null ? {} : { proof: { power, file: join(dataDir, name) } };
	const {
		signal = new AbortController().signal,
		onSquarings = () => {},
		onWarning = () => {},
		saveIntervalMs = 1e6,
		onSquarer = () => {},
	} = options;
	const watched = new Proxy(squarers, {
		get(target, method: keyof typeof squarers) {
			if (method === "fastest") onSquarer();
			const member = target[method];
			return typeof member === "function" ? member.bind(target) : member;
		},
	});
	return new ExponentTest(
		{ exponent, kind: "PRP", factorFirst: false, ...proof },
		{ dataDir, saveIntervalMs, signal, squarers: watched, factoring, onProgress: () => {}, onSquarings, onWarning },
	).test();
}

it("a disk error during a stop ends the proof as stopped, because any other error would end the process", async () => {
	const result = await testWithProof(127, 3, { name: null });
	await writeFile(join(dataDir, "proofs"), "a file in the way");

	const signal = AbortSignal.abort();
	const context = { dataDir, saveIntervalMs: 1e6, signal, squarers, onSquarings: () => {}, onWarning: () => {} };
	const prover = new Prover(127, { power: 3, file: join(dataDir, "proofs/made.proof") }, context);
	prover.residuesFrom(0);

	const last = { iteration: 127, residue: bigIntToBytes(powerResidue(127, 127), 16) };
	await expect(prover.prove({ last, result })).rejects.toBe(signal.reason);
});

it.for([
	["builds", 2, new GpuError("card 0 has stopped")],
	["verifies", 3, new GpuError("card 0 has stopped")],
	["verifies", 3, new UnreliableError(`M4409: 20 errors in one test`)],
] as const)("if a device fails while it %s a proof, the next one finishes it (case %#)", async ([, step, failure]) => {
	const [exponent, power] = [4_409, 4];
	let created = 0;
	const onSquarer = (): void => {
		if (++created >= step) throw failure;
	};
	await expect(testWithProof(exponent, power, { onSquarer })).rejects.toBe(failure);
	expect(allowedPower(residueFolder(dataDir, exponent), exponent, exponent - 1, power)).toBe(power);

	await testWithProof(exponent, power);
	expect(await readFile(join(dataDir, "made.proof"))).toEqual(encodeProof(referenceProof(mersenne(exponent, power))));
});

describe("a proof that the engine makes", () => {
	it("is byte for byte that of the reference prover", async () => {
		for (const [exponent, power] of [
			[127, 3],
			[607, 1],
			[1_279, 5],
			[2_203, 6],
			[4_409, 4],
		] as const) {
			const { proof } = await testWithProof(exponent, power);
			expect(proof, `M${exponent}`).toMatchObject({ version: 2, power, hashSize: 64 });
			const file = await readFile(join(dataDir, "made.proof"));
			expect(file.equals(encodeProof(referenceProof(mersenne(exponent, power)))), `M${exponent}, power ${power}`).toBe(
				true,
			);
			expect(await readdir(join(dataDir, "tests")), "the stored residues are removed").toEqual([]);
		}
	});

	it("is accepted by the reference verifier for larger exponents", async () => {
		for (const [exponent, power] of [
			[9_689, 7],
			[21_701, 6],
			[30_011, 5],
		] as const) {
			await testWithProof(exponent, power);
			expect(
				referenceAccepts(await readFile(join(dataDir, "made.proof")), mersenne(exponent, power)),
				`M${exponent}`,
			).toBe(true);
		}
	});

	it("is made even if the test was stopped repeatedly", async () => {
		const [exponent, power] = [11_213, 5];
		let stops = 0;
		let result: ResidueResult | undefined;
		while (result === undefined) {
			const abort = new AbortController();
			let done = 0;
			const onSquarings = (count: number): void => {
				done += count;
				if (done > 2_500) abort.abort();
			};
			result = await testWithProof(exponent, power, { signal: abort.signal, onSquarings }).catch((error: unknown) => {
				if (error !== abort.signal.reason) throw error;
				stops++;
				return undefined;
			});
		}

		expect(stops).toBeGreaterThan(2);
		expect(result.prime).toBe(true);
		expect(referenceAccepts(await readFile(join(dataDir, "made.proof")), mersenne(exponent, power))).toBe(true);
	});

	it("can be made from the files on disk at any moment, so a kill loses nothing", async () => {
		const [exponent, power] = [11_213, 5];
		const copies: string[] = [];
		let done = 0;
		const onSquarings = (count: number): void => {
			done += count;
			if (done < 3_500 * (copies.length + 1)) return;
			copies.push(join(dataDir, `killed-${copies.length}`));
			cpSync(join(dataDir, "tests"), join(dataDir, `killed-${copies.length - 1}`, "tests"), { recursive: true });
		};

		await testWithProof(exponent, power, { onSquarings, saveIntervalMs: 0 });
		expect(copies.length).toBeGreaterThan(1);

		const first = await readFile(join(dataDir, "made.proof"));
		for (const copy of copies) {
			dataDir = copy;
			expect((await testWithProof(exponent, power, { onWarning: expect.unreachable })).proof?.power).toBe(power);
			expect((await readFile(join(copy, "made.proof"))).equals(first)).toBe(true);
		}
		dataDir = dirname(copies[0]!);
	});

	it("has a lower power if residues were lost, and that is logged", async () => {
		const lines: string[] = [];
		const abort = new AbortController();
		let done = 0;
		const onSquarings = (count: number): void => {
			if ((done += count) > 2_000) abort.abort();
		};
		await expect(testWithProof(11_213, 5, { signal: abort.signal, onSquarings })).rejects.toThrow("aborted");

		const folder = join(dataDir, "tests", "M11213-prp-residues");
		const [first, second] = proofPoints(11_213, 5);
		await rm(join(folder, `${first}.residue`));

		const result = await testWithProof(11_213, 5, { onWarning: (line) => lines.push(line), name: "11213-5.proof" });
		expect(result.proof).toMatchObject({ power: 4, file: join(dataDir, "11213-4.proof") });
		expect(lines.join("\n")).toContain("a proof of power 4");
		expect(second).toBe(proofPoints(11_213, 4)[0]);
		expect((await verifyFile(join(dataDir, "11213-4.proof"))).refusal).toBeNull();
	});

	it("gets a lower power if the requested one needs residues beyond the end of a short test", async () => {
		// Rounding puts these points out of order: 67 comes before the middle, 66, and 133 before the
		// end.
		expect(proofPoints(131, 6).join()).toMatch(/,67,66,.*,133,131$/);
		expect((await testWithProof(131, 6)).proof).toMatchObject({ power: 5 });
	});

	it("is missing if all residues were lost, which is logged once; an existing proof of another test is logged too", async () => {
		for (const hasOther of [false, true]) {
			const lines: string[] = [];
			const abort = new AbortController();
			let done = 0;

			// Stops after the middle of the test, whose residue even a proof of power 1 needs.
			const onSquarings = (count: number): void => {
				if ((done += count) > 5_607) abort.abort();
			};
			await expect(testWithProof(11_213, 5, { signal: abort.signal, onSquarings })).rejects.toThrow("aborted");

			await rm(join(dataDir, "tests", "M11213-prp-residues"), { recursive: true });
			if (hasOther) await writeFile(join(dataDir, "11213-4.proof"), encodeProof(referenceProof(mersenne(127, 4))));

			const result = await testWithProof(11_213, 5, { onWarning: (line) => lines.push(line), name: "11213-5.proof" });
			expect(result).not.toHaveProperty("proof");

			const others = lines.filter((line) => !line.includes("no proof"));
			expect(lines).toHaveLength(others.length + 1);
			expect(others).toEqual(hasOther ? [expect.stringContaining("11213-4.proof does not contain")] : []);
		}
	});

	it("is made after all if its folder cannot be written at first", async () => {
		await writeFile(join(dataDir, "proofs"), "a file in the way");
		const onWarning = (): void => rmSync(join(dataDir, "proofs"));
		expect((await testWithProof(1_279, 3, { name: "proofs/made.proof", onWarning })).proof).toMatchObject({ power: 3 });
	});

	it("leaves no files behind if the test resumes without a proof", async () => {
		const abort = new AbortController();
		let done = 0;
		const onSquarings = (count: number): void => {
			if ((done += count) > 2_000) abort.abort();
		};

		await expect(testWithProof(11_213, 5, { signal: abort.signal, onSquarings })).rejects.toThrow("aborted");
		expect(await readdir(join(dataDir, "tests"))).toContain("M11213-prp-residues");
		expect((await testWithProof(11_213, 5, { name: null })).prime).toBe(true);
		expect(await readdir(join(dataDir, "tests"))).toEqual([]);
	});

	it("comes with the result of a compute process, which can also verify the file", async () => {
		const engine = await createEngine({ workers: 1, threads: 1, nice: 0, dataDir });
		try {
			const file = join(dataDir, "proof", "M4423.proof");
			const result = await engine.test(4_423, { kind: "PRP", factorFirst: false, proof: { power: 3, file } });
			const verdict = await engine.verifyProof(file);
			expect(result).toMatchObject({ prime: true, proof: { power: 3, file } });
			expect(verdict).toMatchObject({ refusal: null, prime: true, number: "M4423" });
			expect("proof" in result && result.proof).toEqual(verdict.proof);

			await truncate(file, 1_000);
			await expect(engine.verifyProof(file)).rejects.toThrow("bytes, not the");
		} finally {
			await engine.close();
		}
	});
});

describe("the stored residues", () => {
	it("are refused when damaged, and found where an earlier version left them", async () => {
		const folder = join(dataDir, "residues");
		const store = new ResidueStore({
			folder,
			exponent: 127,
			power: 3,
			resumedAt: 0,
			onWarning: (line) => expect.unreachable(line),
		});
		const points = proofPoints(127, 3);
		for (const point of points.slice(0, 3)) store.add(point, bigIntToBytes(powerResidue(127, point), 16));
		await store.write();
		expect(await store.read(points[0]!)).toEqual(
			encodeProof({ header: "", residues: [powerResidue(127, points[0]!)], bytes: 16 }),
		);

		await truncate(join(folder, `${points[1]}.residue`), 40);
		expect(await store.read(points[1]!)).toBeUndefined();

		// Earlier versions gave this extension to residues that no error check had covered yet.
		await rename(join(folder, `${points[2]}.residue`), join(folder, `${points[2]}.unverified`));

		const later = new ResidueStore({
			folder,
			exponent: 127,
			power: 3,
			resumedAt: 0,
			onWarning: (line) => expect.unreachable(line),
		});
		expect(await later.read(points[2]!)).toBeDefined();
	});

	it("residues in memory while the disk is full", async ({ skip, onTestFinished }) => {
		const reason = diskSkipReason();
		if (reason !== undefined) skip(reason);

		const disk = await SmallDisk.open(dataDir, 64);
		onTestFinished(() => disk.close());

		const lines: string[] = [];
		const folder = join(disk.folderFromOutside, "residues");
		const store = new ResidueStore({
			folder,
			exponent: 127,
			power: 3,
			resumedAt: 0,
			onWarning: (line) => lines.push(line),
		});
		const points = proofPoints(127, 3);
		await mkdir(folder);
		disk.fill();

		for (const point of points.slice(0, 2)) {
			store.add(point, bigIntToBytes(powerResidue(127, point), 16));
			await store.write();
			expect(await readdir(folder)).toHaveLength(point === points[0] ? 0 : 2);
			if (point === points[0]) disk.empty();
		}

		for (const point of points.slice(0, 2)) {
			expect(await store.read(point)).toEqual(
				encodeProof({ header: "", residues: [powerResidue(127, point)], bytes: 16 }),
			);
		}
		expect(lines).toEqual(["M127: the disk is full: keeping the proof residues in memory for now"]);
	});

	it("residues in memory during an outage, and then give a lower power instead of none", async () => {
		const lines: string[] = [];
		const folder = join(dataDir, "residues");
		await writeFile(folder, "a file in the way");

		const store = new ResidueStore({
			folder,
			exponent: 1_279,
			power: 5,
			resumedAt: 0,
			onWarning: (line) => lines.push(line),
		});
		const addUpTo = async (last: number, from: number) => {
			for (let at = store.nextIteration(from); at <= last; at = store.nextIteration(at)) {
				store.add(at, new Uint8Array(160).fill(at));
				await store.write();
			}
		};

		await addUpTo(320, 0);
		await store.flush();
		expect(store.power).toBe(5);

		await addUpTo(640, 320);
		await rm(folder);
		await addUpTo(1_279, 640);
		expect(store.power).toBe(4);
		expect((await readdir(folder)).toSorted()).toEqual(
			proofPoints(1_279, 4)
				.map((point) => `${point}.residue`)
				.toSorted(),
		);
		expect(lines).toEqual([expect.stringContaining("residues in memory"), expect.stringContaining("proof to power 4")]);
	});

	it("are freed as far as a lower power does not need them", async () => {
		const options = { folder: join(dataDir, "residues"), exponent: 127, resumedAt: 0, onWarning: () => {} };
		const store = new ResidueStore({ ...options, power: 4 });
		expect(store.makeRoom(), "there is nothing to free yet").toBe(false);

		for (const point of proofPoints(127, 4)) store.add(point, new Uint8Array(16));
		await store.write();
		expect(store.makeRoom()).toBe(true);
		expect(store.power).toBe(3);
		expect(await readdir(options.folder)).toHaveLength(8);
		expect(new ResidueStore({ ...options, power: 2, resumedAt: 127 }).power).toBe(2);
		expect(await readdir(options.folder)).toHaveLength(4);
	});

	it("are at the same iterations as in other GIMPS programs", () => {
		expect(proofPoints(216_091, 3)).toEqual([27_012, 54_023, 81_035, 108_046, 135_058, 162_069, 189_081, 216_091]);
		// Those of a lower power are among them.
		for (const exponent of [127, 11_213, 110_503]) {
			expect(proofPoints(exponent, 5)).toEqual(expect.arrayContaining(proofPoints(exponent, 4)));
		}
	});
});
