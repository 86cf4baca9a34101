// Imports tests that Prime95 or mprime (the usual GIMPS clients) left unfinished in a work folder. It converts the most
// advanced save (checkpoint file) of a test, and copies the residues (intermediate results) stored for its proof.
// Prime95's files are never changed. Work on a Mersenne number that cannot be imported is logged.
import { hash } from "node:crypto";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { EngineError, type TestKind } from "./engine.ts";
import { MIN_ACCEPTED_POWER, residueFolder } from "./proof-power.ts";
import { PROOF_VERSION } from "./proof/proof-file.ts";
import { proofPoints } from "./proof-points.ts";
import { ResidueStore } from "./proof/residue-store.ts";
import type { SavedRun } from "./saved-work.ts";
import { decodePrime95Save, exponentOfPrime95, type Prime95Save } from "./saves/prime95-save.ts";
import { InvalidSaveError } from "./saves/save-file.ts";
import { saveName, saveStoreFor } from "./saves/saves.ts";
import { shiftAfter } from "./sequence/shifts.ts";
import { open, readLimitedSync } from "../platform/retrying-files.ts";

/** The first letter of a save's name gives the kind of work. Only "p", a primality test, can be imported. */
const UNSUPPORTED_WORK: Readonly<Record<string, string>> = {
	m: "P-1",
	e: "ECM",
	n: "P+1",
	f: "search for factors",
	c: "certificate",
};
/**
 * A save's name has a letter for the kind of work, the exponent (letters may replace the first digits of a large one),
 * and an optional suffix for backups.
 */
const SAVE_FILE_NAME = /^([pmenfc])[0-9A-Z]{3}\d{4,}(\.(bu\d*|write|bad\d+))?$/;
const MD5_BYTES = 16;

interface ImportOptions {
	readonly folder: string;
	readonly dataDir: string;
	readonly log: (line: string) => void;
}

interface UnfinishedTest {
	readonly exponent: number;
	readonly kind: TestKind;
	/**
	 * Whether a result already exists for the run with this final shift (the random bit rotation that identifies a run).
	 * If so, that run's save is not imported.
	 */
	readonly hasResultWithShift: (shift: number) => boolean;
	/** If true, the import fails rather than continue the test without the proof that Prime95 has begun. */
	readonly needsProof?: boolean | undefined;
}

/** Logs Prime95's unfinished work on Mersenne numbers that is not a primality test, and so cannot be continued here. */
export function logUnsupportedWork({ folder, log }: ImportOptions): void {
	for (const { name, file } of savesIn(folder)) {
		const kind = UNSUPPORTED_WORK[name.charAt(0)];
		if (kind !== undefined && !name.includes(".")) {
			log(`${name}: Prime95's unfinished ${kind} of M${exponentOfPrime95(file)} cannot be continued here`);
		}
	}
}

/** The exponents of the primality tests that Prime95 has begun in this folder. */
export function unfinishedTests(folder: string): number[] {
	return savesIn(folder).flatMap(({ name, file }) => (name.startsWith("p") ? exponentOfPrime95(file)! : []));
}

/** Returns the progress recorded in each of Prime95's usable saves (including backups) for tests of these exponents. */
export function prime95Runs(folder: string, exponents: ReadonlySet<number>): (SavedRun & { finalShift: number })[] {
	return savesIn(folder).flatMap(({ name, file }) => {
		if (!name.startsWith("p") || !exponents.has(exponentOfPrime95(file)!)) return [];

		try {
			const { state, iterations } = decodePrime95Save(file);
			const { exponent, kind, current } = state;
			const finalShift = shiftAfter(current.shift, iterations - current.iteration, exponent);
			return { exponent, kind, iterations, done: current.iteration / iterations, finalShift };
		} catch (error) {
			if (error instanceof InvalidSaveError) return [];
			throw error;
		}
	});
}

/** Whether Prime95 has begun any kind of work on this exponent in this folder. */
export function hasPrime95Save(folder: string, exponent: number): boolean {
	return savesIn(folder).some(({ file }) => exponentOfPrime95(file) === exponent);
}

/**
 * Converts Prime95's save of this test into our format. Does nothing if there is no usable save, or if that run already
 * has a result. Rejects on a file error, and with EngineError if `needsProof` is set and the import would lose the
 * proof.
 */
export async function importUnfinishedTest(options: ImportOptions, test: UnfinishedTest): Promise<void> {
	const { exponent, kind, hasResultWithShift } = test;
	const { folder, dataDir, log } = options;
	let furthest: { readonly name: string; readonly save: Prime95Save } | undefined;
	for (const { name, file } of savesIn(folder)) {
		if (!name.startsWith("p") || exponentOfPrime95(file) !== exponent) continue;
		try {
			const save = decodePrime95Save(file);
			if (save.state.kind !== kind) {
				throw new InvalidSaveError(`it is a ${save.state.kind} test, but the assignment is for a different type`);
			}
			if (save.state.current.iteration > (furthest?.save.state.current.iteration ?? 0)) furthest = { name, save };
		} catch (error) {
			if (!(error instanceof InvalidSaveError)) throw error;
			log(`${name}: Prime95's unfinished test of M${exponent} cannot be continued here: ${error.message}`);
		}
	}

	if (furthest === undefined) return;
	const { name, save } = furthest;
	const { iteration, shift } = save.state.current;
	if (hasResultWithShift(shiftAfter(shift, save.iterations - iteration, exponent))) return;

	if (test.needsProof === true) await assertProofSurvives(folder, name, save);
	const residues = await copyResidues(options, name, save);
	await saveStoreFor(dataDir, saveName(exponent, kind), log)?.write(save);

	const proof = residues > 0 ? `, with ${residues} residues for its proof` : "";
	log(
		`M${exponent}: resuming where Prime95 stopped, at iteration ${iteration} of ${save.iterations} (${name})${proof}`,
	);
}

/** Throws EngineError if continuing the test here would lose the proof that Prime95 has begun. */
async function assertProofSurvives(folder: string, name: string, save: Prime95Save): Promise<void> {
	const { exponent, current } = save.state;
	const { power, parts, version } = save.proof;
	if (power === 0) return;

	const choices = `finish the test with Prime95, delete ${stemOf(name)} and ${stemOf(name)}.* to start it again, or continue it without a proof with --proof-power 0`;
	if (parts !== 1 || version !== PROOF_VERSION) {
		const form = parts === 1 ? `of version ${version}` : `in ${parts} parts (${power}x${parts})`;
		throw new EngineError(`Prime95 started a proof ${form}, which only Prime95 can complete: ${choices}`);
	}

	const missing = new Set(proofPoints(exponent, Math.min(power, MIN_ACCEPTED_POWER)));
	for await (const { point } of storedResidues(folder, name, save)) missing.delete(point);

	if (missing.values().some((point) => point < current.iteration)) {
		throw new EngineError(
			`${stemOf(name)}.residues, which its proof needs, is missing or damaged: copy it here from Prime95's ProofResiduesDir, ${choices}`,
		);
	}
}

/** Copies the residues for the proof and returns how many. */
async function copyResidues({ folder, dataDir, log }: ImportOptions, name: string, save: Prime95Save): Promise<number> {
	const { exponent } = save.state;
	const store = new ResidueStore({
		folder: residueFolder(dataDir, exponent),
		exponent,
		power: usablePower(save),
		resumedAt: 0,
		keepsPower: true,
		onWarning: log,
	});
	let count = 0;
	for await (const { point, residue } of storedResidues(folder, name, save)) {
		store.add(point, residue);
		await store.flush();
		count++;
	}

	return count;
}

/**
 * Yields the undamaged proof residues up to the save's iteration. Prime95 stores them in order in one file, each
 * preceded by its MD5.
 */
async function* storedResidues(
	folder: string,
	name: string,
	save: Prime95Save,
): AsyncGenerator<{ readonly point: number; readonly residue: Buffer }> {
	const { exponent, current } = save.state;
	const power = usablePower(save);
	await using file = await open(join(folder, `${stemOf(name)}.residues`), "r").catch(() => undefined);
	if (file === undefined || power === 0) return;

	const length = MD5_BYTES + Math.ceil(exponent / 8);
	for (const [i, point] of proofPoints(exponent, power).entries()) {
		if (point > current.iteration) return;
		const { buffer } = await file.read(Buffer.alloc(length), 0, length, i * length);
		const residue = buffer.subarray(MD5_BYTES);
		if (hash("md5", residue, "buffer").equals(buffer.subarray(0, MD5_BYTES))) yield { point, residue };
	}
}

/**
 * The power of Prime95's planned proof, or 0 for a multi-part proof or another proof version, which need residues at
 * other iterations than ours.
 */
function usablePower({ proof }: Prime95Save): number {
	return proof.parts === 1 && proof.version === PROOF_VERSION ? proof.power : 0;
}

/** The name of a save without the suffix of a backup. */
function stemOf(name: string): string {
	return name.split(".")[0]!;
}

/** The size limit for a Prime95 save: enough for twenty residues of the largest exponent. */
const MAX_SAVE_MIB = 1_024;

/** Returns the files whose names and first bytes look like saves of Prime95. */
function savesIn(folder: string): { readonly name: string; readonly file: Buffer }[] {
	const names = readdirSync(folder).filter((name) => SAVE_FILE_NAME.test(name));
	return names.flatMap((name) => {
		const path = join(folder, name);
		if (statSync(path).size > MAX_SAVE_MIB * 2 ** 20) return [];
		const file = readLimitedSync(path, MAX_SAVE_MIB);
		return exponentOfPrime95(file) === undefined ? [] : { name, file };
	});
}
