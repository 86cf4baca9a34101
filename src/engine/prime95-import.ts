// Imports tests that Prime95 or mprime (the usual GIMPS clients) left unfinished in a work folder.
// It converts the most advanced save (checkpoint file) of a test, and copies the residues
// (intermediate results) stored for its proof. Prime95's files are never changed. Work on a
// Mersenne number that cannot be imported is logged.
import { hash } from "node:crypto";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import type { TestKind } from "./engine.ts";
import { residueFolder } from "./proof-power.ts";
import { proofPoints, ResidueStore } from "./proof/residue-store.ts";
import { decodePrime95Save, exponentOfPrime95, type Prime95Save } from "./saves/prime95-save.ts";
import { InvalidSaveError } from "./saves/save-file.ts";
import { saveName, saveStoreFor } from "./saves/saves.ts";
import { shiftAfter } from "./sequence/shifts.ts";
import { open, readFileSync } from "../platform/retrying-files.ts";

/**
 * The first letter of a save's name gives the kind of work. Only "p", a primality test, can be
 * imported.
 */
const UNSUPPORTED_WORK: Readonly<Record<string, string>> = {
	m: "P-1",
	e: "ECM",
	n: "P+1",
	f: "search for factors",
	c: "certificate",
};
/**
 * That letter, the exponent (letters may replace the first digits of a large one), and an optional
 * suffix for backups.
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
	 * Whether a run with this final shift (the random bit rotation that tells runs apart) has a
	 * result. A new test must not reuse that run's save.
	 */
	readonly hasResultWithShift: (shift: number) => boolean;
}

/**
 * Logs Prime95's unfinished work on Mersenne numbers that is not a primality test, and so cannot be
 * continued here.
 */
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

/**
 * Converts Prime95's save of this test into our format, unless none is usable or its run has a
 * result. Rejects if reading or writing a save fails.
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
				throw new InvalidSaveError(`it is a ${save.state.kind} test, and the line asks for another`);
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
	const residues = await copyResidues(options, name, save);
	await saveStoreFor(dataDir, saveName(exponent, kind), log)?.write(save);
	const proof = residues > 0 ? `, with ${residues} residues for its proof` : "";
	log(
		`M${exponent}: continues where Prime95 stopped, at iteration ${iteration} of ${save.iterations} (${name})${proof}`,
	);
}

/**
 * Copies the residues for the proof and returns how many. Prime95 stores them in order in one file,
 * each preceded by its MD5.
 */
async function copyResidues({ folder, dataDir, log }: ImportOptions, name: string, save: Prime95Save): Promise<number> {
	const { exponent, current } = save.state;
	const power = save.proofPower;
	await using file = await open(join(folder, `${name.split(".")[0]}.residues`), "r").catch(() => undefined);
	const store = new ResidueStore({
		folder: residueFolder(dataDir, exponent),
		exponent,
		power,
		resumedAt: 0,
		onWarning: log,
	});
	const length = MD5_BYTES + Math.ceil(exponent / 8);
	let count = 0;
	for (const [i, point] of proofPoints(exponent, power).entries()) {
		if (file === undefined || power === 0 || point > current.iteration) break;
		const { buffer } = await file.read(Buffer.alloc(length), 0, length, i * length);
		const residue = buffer.subarray(MD5_BYTES);
		if (!hash("md5", residue, "buffer").equals(buffer.subarray(0, MD5_BYTES))) continue;
		store.add(point, residue);
		count++;
	}
	await store.flush();
	return count;
}

/** Returns the files whose names and first bytes look like saves of Prime95. */
function savesIn(folder: string): { readonly name: string; readonly file: Buffer }[] {
	const names = readdirSync(folder).filter((name) => SAVE_FILE_NAME.test(name));
	return names.flatMap((name) => {
		const file = readFileSync(join(folder, name));
		return exponentOfPrime95(file) === undefined ? [] : { name, file };
	});
}
