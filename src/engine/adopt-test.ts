// Takes over an unfinished probable-prime (PRP) test from another node's folder by copying its save (checkpoint file)
// and the intermediate residues stored for its proof. The source is only read, so an interruption loses nothing and its
// owner can still resume. A file that marks the test as adopted (saves/adopted-mark.ts) is written first and the save
// last, so a copied save is never mistaken for a trusted one.
import { existsSync } from "node:fs";
import { link, realpath } from "node:fs/promises";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { readIfPresent, writeAtomically } from "../platform/atomic-file.ts";
import { syncFolder } from "../platform/fsync.ts";
import { ensureFolder, readFile } from "../platform/retrying-files.ts";
import { checkFences } from "../platform/write-fence.ts";
import { isZero } from "./integers/residue-bytes.ts";
import { defaultPower, powerWithin, residueFolder } from "./proof-power.ts";
import { programFolder } from "./proof-space.ts";
import { saveBeforeAudit } from "./proof/residue-audit.ts";
import { lastStoredIteration, proofPoints } from "./proof-points.ts";
import { savedShares } from "./saved-work.ts";
import { adoptedMark } from "./saves/adopted-mark.ts";
import { decodeSave } from "./saves/save-file.ts";
import type { Save } from "./saves/save.ts";
import { namesIn } from "./saves/saved-tests.ts";
import { hasSave, saveName, SaveStore, testsFolder, maxSaveBytes } from "./saves/saves.ts";
import { exponentsAmong } from "./work-file.ts";

interface AdoptionRequest {
	readonly exponent: number;
	/** `from` and `to` are the data folders of the two nodes. */
	readonly from: string;
	readonly to: string;
	/** The disk space that the proof may use in `to`. */
	readonly maxBytes: number;
	/**
	 * How much of the test the destination node has completed, 0 to 1. Only a more advanced save is adopted. Default: 0.
	 */
	readonly ownShare?: number;
}

/** The completed share of the test, or why it cannot be continued. */
export type Adoption = { readonly done: number } | { readonly obstacle: string };

/**
 * Copies an unfinished test between data folders. The test must not be running in `to`. May reject with a system error,
 * and is safe to retry.
 */
export async function adoptTest({ exponent, from, to, maxBytes, ownShare = 0 }: AdoptionRequest): Promise<Adoption> {
	const [source, target] = [residueFolder(from, exponent), residueFolder(to, exponent)];
	const save = await readSave(from, exponent);
	const iteration = Math.min(exponent, save?.state.current.iteration ?? lastStoredIteration(source));
	if (iteration === 0) return { obstacle: explainNoSave(from, exponent) };
	if (iteration / exponent <= ownShare) return { obstacle: "its latest save is damaged" };
	const power = powerWithin(exponent, defaultPower(exponent), maxBytes);
	if (power === 0) return { obstacle: "this node's --proof-disk has no room for the proof needed to verify its save" };
	const names = residuesForProof(source, exponent, iteration, power);
	if (names === undefined) return { obstacle: "the residues for its proof are missing, so its save cannot be checked" };

	await writeAtomically(adoptedMark(to, exponent), []);
	ensureFolder(target);
	for (const name of names) await linkOrCopy(join(source, name), join(target, name));
	await syncFolder(target);
	await new SaveStore(testsFolder(to), saveName(exponent, "PRP"), () => {}).write(save ?? saveBeforeAudit(exponent));
	return { done: iteration / exponent };
}

/** Like savedShares(), but includes tests that lost their saves and can resume from their last stored residue. */
export async function adoptableShares(dataDir: string): Promise<Map<number, number>> {
	const shares = await savedShares(dataDir);
	for (const exponent of exponentsAmong(await namesIn(testsFolder(dataDir)), "residues")) {
		if (shares.has(exponent)) continue;
		shares.set(exponent, lastStoredIteration(residueFolder(dataDir, exponent)) / exponent);
	}
	return shares;
}

/** Reads the latest usable PRP save. Unlike SaveStore, it leaves damaged files in place. */
async function readSave(dataDir: string, exponent: number): Promise<Save | undefined> {
	for (const suffix of [".save", ".previous.save"]) {
		const bytes = await readIfPresent(
			join(testsFolder(dataDir), saveName(exponent, "PRP") + suffix),
			maxSaveBytes(exponent),
		);
		const save = bytes && attempt(() => decodeSave(bytes), undefined);
		if (save !== undefined && canContinue(save, exponent)) return save;
	}
	return undefined;
}

/**
 * Whether the test can resume from this save. Two kinds are unusable: a save with a residue of 0, which would fail
 * every error check, and a save made while the proof's stored residues were being audited, which lags behind them.
 */
function canContinue({ iterations, state }: Save, exponent: number): boolean {
	const isThisTest = state.kind === "PRP" && state.exponent === exponent && iterations === exponent;
	return isThisTest && state.audit === undefined && state.current.iteration > 0 && !isZero(state.verified.residue);
}

function explainNoSave(dataDir: string, exponent: number): string {
	if (hasSave(dataDir, exponent, "LL")) return "a Lucas-Lehmer test has no proof, so its save cannot be checked";
	if (existsSync(programFolder(dataDir, exponent))) return "its save was written by another program";
	return "its folder has no usable save of a PRP test";
}

/**
 * Returns the names of the residue files up to `iteration`, for the highest proof power (at most `wanted`) whose files
 * all exist. Returns undefined if no power qualifies.
 */
function residuesForProof(folder: string, exponent: number, iteration: number, wanted: number): string[] | undefined {
	for (let power = wanted; power > 0; power--) {
		const names = proofPoints(exponent, power)
			.filter((point) => point <= iteration)
			.map((point) => `${point}.residue`);
		// Give up if the proof power has dropped so far that the proof needs none of the residues up to `iteration`.
		// Verifying such a proof would take longer than repeating those squarings.
		if (names.length === 0 && power < wanted) return undefined;
		if (names.every((name) => existsSync(join(folder, name)))) return names;
	}
	return undefined;
}

/** Prefers a hard link, which costs no time or space: the residues of a record-size test take 10 GB. */
async function linkOrCopy(from: string, to: string): Promise<void> {
	if (existsSync(to)) return;
	checkFences(to);
	await link(await realpath(from), to).catch(async () => writeAtomically(to, [await readFile(from)]));
}
