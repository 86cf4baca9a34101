// Divides the disk among the proofs of tests that run at the same time, so that together they never reserve more space
// than exists. It looks only at the disk, so a restart leads to the same plan. What other gimps-node processes ("jobs")
// on the same disk need is set aside first (shared-disk.ts).
//
// A test of 2^p - 1 stores "residues", intermediate values of p bits: a few in the saves from which it can resume, and
// 2^power for its proof, with which others can verify the result quickly.
import { readdirSync } from "node:fs";
import { stat } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../common/attempt.ts";
import { sum } from "../common/sum.ts";
import { freeDiskBytes } from "../platform/resources.ts";
import { ensureFolder } from "../platform/retrying-files.ts";
import { checkFences, retryAfterOutage } from "../platform/write-fence.ts";
import {
	defaultPower,
	MIN_ACCEPTED_POWER,
	powerWithin,
	proofFileBytes,
	residueDiskBytes,
	residueFolder,
} from "./proof-power.ts";
import { allowedPower, lastStoredIteration } from "./proof-points.ts";
import { namesIn } from "./saves/saved-tests.ts";
import { testsFolder } from "./saves/saves.ts";
import { otherJobs, type Plan, readPlans, storePlan } from "./shared-disk.ts";
import { exponentsAmong } from "./work-file.ts";

/** The share of the disk space that proofs may reserve. The rest is left to other programs. */
const MAX_SHARE_OF_SPACE = 0.9;
/**
 * The peak disk use of a test's checkpoints, in residues: two files are kept while a third is written, and each holds
 * three residues.
 */
const RESIDUES_IN_SAVES = 9;
const FULL_DISK_POLL_MS = 1_000;

interface ProofSpaceRequest {
	/** The data folder, which must exist. */
	readonly dataDir: string;
	readonly exponent: number;
	/** How many tests may run at the same time. */
	readonly workers: number;
}

interface PlanRequest extends ProofSpaceRequest {
	readonly wanted: number;
	readonly maxBytes: number;
	readonly patience?: Patience | undefined;
}

/**
 * Set for a proof that is needed. planProof() then waits while the disk is unreachable, or too full for a proof that
 * GIMPS accepts. A test in progress keeps its power.
 */
export interface Patience {
	readonly signal: AbortSignal | undefined;
	/** Called once, if the disk is full. */
	readonly onWait: (reason: string) => void;
}

interface ProofPlan {
	readonly power: number;
	readonly diskBytes: number;
}

/**
 * Chooses the highest power up to `wanted` that fits into `maxBytes` and into the test's share of the disk. Stores the
 * plan, so that other jobs on the disk can allow for it.
 */
export async function planProof(request: PlanRequest, freeBytesOf = freeDiskBytes): Promise<ProofPlan> {
	const { dataDir, exponent, workers, wanted, maxBytes, patience } = request;
	const diskBytes = await (patience === undefined
		? shareOfDisk(request, freeBytesOf)
		: awaitSpace(request, patience, freeBytesOf));
	const power = powerWithin(exponent, wanted, Math.min(maxBytes, diskBytes));
	storePlan(dataDir, { exponent, bytes: bytesOfProof(exponent, power) }, workers);
	return { power, diskBytes: Math.min(maxBytes, diskBytes) };
}

async function shareOfDisk(request: ProofSpaceRequest, freeBytesOf: typeof freeDiskBytes): Promise<number> {
	const { dataDir, exponent } = request;
	const { unplanned, ownPart, isShared } = await freeSpace(dataDir, freeBytesOf);
	const share = await proofSpace(request, () => Promise.resolve(ownPart));

	// Keep a test's earlier reservation while it still fits on the disk, so that jobs started later don't lower its proof
	// power.
	const earlier = readPlans(dataDir).find((plan) => plan.exponent === exponent);
	const isKept = isShared && earlier !== undefined && (await bytesToCome(dataDir, earlier)) <= unplanned;
	return Math.max(share, isKept ? earlier.bytes : 0);
}

/** Returns the bytes that a needed proof may use, as soon as they are enough. */
async function awaitSpace(
	request: PlanRequest,
	patience: Patience,
	freeBytesOf: typeof freeDiskBytes,
): Promise<number> {
	const { dataDir, exponent, wanted, maxBytes } = request;
	const { signal, onWait } = patience;
	const measureDisk = (): Promise<number> => freeBytesOf(dataDir).finally(() => checkFences(dataDir));

	for (let isFirstLook = true; ; isFirstLook = false) {
		const freeBytes = await retryAfterOutage(dataDir, signal, measureDisk);
		const measured = (): Promise<number> => Promise.resolve(freeBytes);
		const share = await shareOfDisk(request, measured);

		const begunPower = storedPower(dataDir, exponent, wanted);
		const leastPower = powerWithin(exponent, begunPower || Math.min(wanted, MIN_ACCEPTED_POWER), maxBytes);
		const least = bytesOfProof(exponent, leastPower);
		if (share >= least || begunPower > 0) return Math.max(share, least);
		if (claimSpace(request, leastPower, (await freeSpace(dataDir, measured)).unplanned)) return least;

		if (isFirstLook) onWait("the disk is full: the test waits until there is room for its proof");
		await sleep(FULL_DISK_POLL_MS, undefined, { signal }).catch(() => signal?.throwIfAborted());
	}
}

/** The power, at most `wanted`, for which a test in progress stores its residues; 0 if it has none. */
function storedPower(dataDir: string, exponent: number, wanted: number): number {
	const folder = residueFolder(dataDir, exponent);
	const last = lastStoredIteration(folder);
	return last === 0 ? 0 : allowedPower(folder, exponent, last, wanted);
}

/**
 * Takes more than an equal share of the disk, if that still lets the other workers' tests finish. With room for one of
 * two tests, one then runs and the other waits, instead of both waiting or both getting stuck halfway. The claim is the
 * test's folder for residues. This is synchronous, so that no two workers claim the same space.
 */
function claimSpace({ dataDir, exponent, workers }: ProofSpaceRequest, power: number, freeBytes: number): boolean {
	const names = attempt(() => readdirSync(testsFolder(dataDir)), []);
	const others = exponentsAmong(names, "residues");
	const toCome = (other: number): number => {
		const written = readdirSync(residueFolder(dataDir, other)).length * Math.ceil(other / 8);
		return Math.max(0, bytesOfTest(other, storedPower(dataDir, other, defaultPower(other)) || power) - written);
	};
	const claimed = others.filter((other) => other !== exponent).map((other) => attempt(() => toCome(other), 0));
	const ofOtherWorkers = sum(claimed.toSorted((a, b) => b - a).slice(0, workers - 1));
	if (MAX_SHARE_OF_SPACE * freeBytes < ofOtherWorkers + bytesOfTest(exponent, power)) return false;

	ensureFolder(residueFolder(dataDir, exponent));
	return true;
}

/** The free bytes that no other job has reserved, and the part of them that this job may use. */
async function freeSpace(dataDir: string, freeBytesOf: typeof freeDiskBytes) {
	const { plans, newcomers } = await otherJobs(dataDir);
	let unplanned = await freeBytesOf(dataDir);
	for (const plan of plans) unplanned -= await bytesToCome(plan.dataDir, plan);

	const held = newcomers === 0 ? 0 : await bytesIn(await residueFolders(dataDir));
	const ownPart = Math.max(0, (unplanned + held) / (1 + newcomers) - held);
	return { unplanned, ownPart, isShared: plans.length + newcomers > 0 };
}

/**
 * Returns how many bytes a test has yet to write, given its disk reservation. Residue files are counted rather than
 * sized, since a thousand jobs can have half a million of them.
 */
async function bytesToCome(dataDir: string, { exponent, bytes }: Plan): Promise<number> {
	const residues = (await namesIn(residueFolder(dataDir, exponent))).length;
	const written = residues * Math.ceil(exponent / 8) + (await measure(programFolder(dataDir, exponent))).bytes;
	return written === 0 ? bytes + bytesOfSaves(exponent) : Math.max(0, bytes - written);
}

/**
 * The bytes that one test may use for its residues and its proof, including the residues that it has stored already.
 * Concurrent tests get equal shares where possible, but none has to delete residues. With two tests that hold 0 and 30
 * GB, and 10 GB available, the first may use those 10 rather than 20.
 */
export async function proofSpace(
	{ dataDir, exponent, workers }: ProofSpaceRequest,
	freeBytesOf = freeDiskBytes,
): Promise<number> {
	const ownFolder = residueFolder(dataDir, exponent);
	const own = (await measure(ownFolder)).bytes;
	// Reserve space for checkpoints only for a new test. One that has stored residues has already written its
	// checkpoints.
	const reservedForSaves = own === 0 ? workers * bytesOfSaves(exponent) : 0;
	const free = MAX_SHARE_OF_SPACE * (await freeBytesOf(dataDir)) - reservedForSaves;
	const folders = await residueFolders(dataDir);
	const others = await Promise.all(folders.filter((folder) => folder !== ownFolder).map(measure));

	// Assume that the most recently written residue folders belong to the other workers' running tests, and the rest to
	// stopped tests.
	const running = others.toSorted((a, b) => b.changedAt - a.changedAt).slice(0, workers - 1);
	const heldByOthers = sum(running.map(({ bytes }) => bytes));
	const equalShare = (free + own + heldByOthers) / workers;
	const atLeast = Math.max(0, own + free / workers);
	const atMost = own + free;
	return Math.max(atLeast, Math.min(equalShare, atMost));
}

/**
 * How many tests with a proof of this power (0: none) fit on the disk at once. Space that tests already occupy counts
 * as available, so the answer does not shrink as they write their residues.
 */
export async function testsThatFit(
	dataDir: string,
	exponent: number,
	power: number,
	freeBytesOf = freeDiskBytes,
): Promise<number> {
	const stored = await bytesIn([testsFolder(dataDir), ...(await residueFolders(dataDir))]);
	const space = stored + (await freeSpace(dataDir, freeBytesOf)).ownPart;
	return Math.floor((MAX_SHARE_OF_SPACE * space) / bytesOfTest(exponent, power));
}

/** What the folder's tests have yet to write, if they grow to `plannedBytes` in all. */
export async function bytesTestsWillWrite(dataDir: string, plannedBytes: number): Promise<number> {
	const written = await bytesIn([testsFolder(dataDir), ...(await residueFolders(dataDir))]);
	return Math.max(0, plannedBytes - written);
}

export function bytesOfTest(exponent: number, power: number): number {
	return bytesOfProof(exponent, power) + bytesOfSaves(exponent);
}

function bytesOfProof(exponent: number, power: number): number {
	return power === 0 ? 0 : residueDiskBytes(exponent, power) + proofFileBytes(exponent, power);
}

async function bytesIn(folders: readonly string[]): Promise<number> {
	const sizes = await Promise.all(folders.map(measure));
	return sum(sizes.map(({ bytes }) => bytes));
}

export function bytesOfSaves(exponent: number): number {
	return RESIDUES_IN_SAVES * Math.ceil(exponent / 8);
}

/** If an external program runs a test for us, it works and stores its residues in this folder. */
export function programFolder(dataDir: string, exponent: number): string {
	return join(testsFolder(dataDir), `M${exponent}-program`);
}

/** The exponents that have a programFolder(). */
export async function programExponents(dataDir: string): Promise<number[]> {
	return exponentsAmong(await namesIn(testsFolder(dataDir)), "program");
}

/** The folders with stored residues, including those of external programs. */
export async function residueFolders(dataDir: string): Promise<string[]> {
	const names = await namesIn(testsFolder(dataDir));
	return names.filter((name) => /-(residues|program)$/.test(name)).map((name) => join(testsFolder(dataDir), name));
}

/** The total size of the files in a folder, and when the last one was written. Both are 0 without a folder. */
async function measure(folder: string): Promise<{ readonly bytes: number; readonly changedAt: number }> {
	const names = await namesIn(folder, { recursive: folder.endsWith("-program") });
	const found = await Promise.all(names.map((name) => stat(join(folder, name)).catch(() => undefined)));
	const files = found.filter((file) => file !== undefined);
	return {
		bytes: sum(files.map(({ size }) => size)),
		changedAt: Math.max(0, ...files.map(({ mtimeMs }) => mtimeMs)),
	};
}
