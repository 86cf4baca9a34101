// Divides the disk among the proofs of tests that run at the same time, so that together they never
// plan with more than there is. It looks only at the disk, so a restart leads to the same plan.
//
// A test of 2^p - 1 stores "residues", intermediate values of p bits: a few in the saves from which it
// can resume, and 2^power for its proof, with which others can verify the result quickly.
import { readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { freeDiskBytes } from "../platform/resources.ts";
import { proofFileBytes, residueDiskBytes, residueFolder } from "./proof-power.ts";
import { testsFolder } from "./saves/saves.ts";

/** The rest is left to other programs. */
const MAX_SHARE_OF_SPACE = 0.9;
/** A test has two saves and writes a third, each with three residues. */
const RESIDUES_IN_SAVES = 9;

interface ProofSpaceRequest {
	/** An existing folder. */
	readonly dataDir: string;
	readonly exponent: number;
	/** How many tests may run at the same time. */
	readonly workers: number;
}

/**
 * The bytes that one test may use for its residues and its proof, including the residues that it
 * has stored already. The aim is equal shares, but no test has to give up what it holds. With two
 * tests that hold 0 and 30 GB, and 10 GB available, the first may use those 10 rather than 20.
 */
export async function proofSpace(
	{ dataDir, exponent, workers }: ProofSpaceRequest,
	freeBytesOf = freeDiskBytes,
): Promise<number> {
	const ownFolder = residueFolder(dataDir, exponent);
	const own = (await measure(ownFolder)).bytes;
	// A test that has stored residues has made its saves as well.
	const reservedForSaves = own === 0 ? workers * bytesOfSaves(exponent) : 0;
	const free = MAX_SHARE_OF_SPACE * (await freeBytesOf(dataDir)) - reservedForSaves;
	const folders = await residueFolders(dataDir);
	const others = await Promise.all(folders.filter((folder) => folder !== ownFolder).map(measure));
	// The other workers have the folders written last. The rest belong to tests that are not running.
	const running = others.toSorted((a, b) => b.changedAt - a.changedAt).slice(0, workers - 1);
	const heldByOthers = running.reduce((sum, { bytes }) => sum + bytes, 0);
	const equalShare = (free + own + heldByOthers) / workers;
	const atLeast = Math.max(0, own + free / workers);
	const atMost = own + free;
	return Math.max(atLeast, Math.min(equalShare, atMost));
}

/**
 * How many tests with a proof of this power (0: none) fit on the disk at once. Stored residues count
 * as free, so the answer does not fall while the tests proceed.
 */
export async function testsThatFit(
	dataDir: string,
	exponent: number,
	power: number,
	freeBytesOf = freeDiskBytes,
): Promise<number> {
	const stored = await Promise.all([testsFolder(dataDir), ...(await residueFolders(dataDir))].map(measure));
	const space = stored.reduce((sum, { bytes }) => sum + bytes, await freeBytesOf(dataDir));
	const proof = power === 0 ? 0 : residueDiskBytes(exponent, power) + proofFileBytes(exponent, power);
	return Math.floor((MAX_SHARE_OF_SPACE * space) / (proof + bytesOfSaves(exponent)));
}

function bytesOfSaves(exponent: number): number {
	return RESIDUES_IN_SAVES * Math.ceil(exponent / 8);
}

/** If an external program runs a test for us, it works and stores its residues in this folder. */
export function programFolder(dataDir: string, exponent: number): string {
	return join(testsFolder(dataDir), `M${exponent}-program`);
}

/** The exponents that have such a folder. */
export async function programExponents(dataDir: string): Promise<number[]> {
	const names = await namesIn(testsFolder(dataDir));
	return names.flatMap((name) => /^M(\d+)-program$/.exec(name)?.[1] ?? []).map(Number);
}

/** Includes the folders of other programs. */
async function residueFolders(dataDir: string): Promise<string[]> {
	const names = await namesIn(testsFolder(dataDir));
	return names.filter((name) => /-(residues|program)$/.test(name)).map((name) => join(testsFolder(dataDir), name));
}

/**
 * The total size of the files in a folder, and when the last one was written. Both are 0 without a
 * folder.
 */
async function measure(folder: string): Promise<{ readonly bytes: number; readonly changedAt: number }> {
	const names = await namesIn(folder, { recursive: folder.endsWith("-program") });
	const found = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => undefined)));
	const files = found.filter((file) => file !== undefined);
	return {
		bytes: files.reduce((sum, { size }) => sum + size, 0),
		changedAt: Math.max(0, ...files.map(({ mtimeMs }) => mtimeMs)),
	};
}

function namesIn(folder: string, options = { recursive: false }): Promise<string[]> {
	return readdir(folder, options).catch(() => []);
}
