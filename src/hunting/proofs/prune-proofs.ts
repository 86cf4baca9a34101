// Deletes stored proofs when they take too much space: first those of other nodes, then exported ones,
// then the node's other proofs, each group oldest first. Deleting an unexported own proof is logged.
// A card fills the limit within days, so its proofs stay beyond it until they are checked or exported,
// as long as the disk has room. proof-files.ts describes the files.
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { freeDiskBytes } from "../../platform/resources.ts";
import { rm } from "../../platform/retrying-files.ts";
import type { Emit } from "../../reports/events.ts";
import { readHeader } from "./proof-header.ts";

/** The content of a .own file. It is empty for a proof by our own engine. */
export const BY_PROGRAM = "program";
export const EXPORT_HINT = "run gimps-node results --export FOLDER regularly, or provide more disk and --proof-disk";
const MAX_SHARE_OF_FREE_DISK = 0.9;
/** Lower ranks are deleted first. */
const RANK = { foreign: 0, exported: 1, unexported: 2 };

export interface PruneOptions {
	readonly folder: string;
	readonly maxBytes: number;
	/** The test of each may need `maxBytes` too. */
	readonly workers: number;
	/** Whether the result no longer depends on this node's proof. */
	readonly isChecked: (exponent: number) => boolean;
	readonly emit: Emit;
}

/** Returns how many proofs it has kept beyond `maxBytes`. */
export async function pruneProofs(
	{ folder, maxBytes, workers, isChecked, emit }: PruneOptions,
	freeBytesOf = freeDiskBytes,
): Promise<number> {
	const proofs = await listProofs(folder);
	const diskBytes = MAX_SHARE_OF_FREE_DISK * proofs.reduce((sum, { size }) => sum + size, await freeBytesOf(folder));
	let wantedBytes = 0;
	let keptBytes = 0;
	let overLimit = 0;
	for (const { path, rank, size } of proofs) {
		wantedBytes += size;
		if (wantedBytes <= Math.min(maxBytes, diskBytes)) {
			keptBytes += size;
			continue;
		}
		if (rank === RANK.unexported) {
			const { exponent } = await readHeader(path);
			const checked = isChecked(exponent);
			const hasRoom = keptBytes + size <= diskBytes - workers * maxBytes;
			if (!checked && hasRoom && (await readFile(markerOf(path, "own"), "utf8")) === BY_PROGRAM) {
				keptBytes += size;
				overLimit++;
				continue;
			}
			emit("proof-deleted", { exponent, checked, hint: EXPORT_HINT });
		}
		await removeProof(path);
	}
	if (overLimit > 0) emit("proofs-over-limit", { proofs: overLimit, hint: EXPORT_HINT });
	return overLimit;
}

/** Removes a proof with its markers, or a partial download. */
export async function removeProof(path: string): Promise<void> {
	for (const each of new Set([path, markerOf(path, "own"), markerOf(path, "exported")])) {
		await rm(each, { force: true });
	}
}

/** The most valuable come first. */
async function listProofs(folder: string): Promise<{ path: string; rank: number; size: number }[]> {
	const paths = new Set((await readdir(folder)).map((name) => join(folder, name)));
	const describe = async (path: string) => {
		const { size, mtimeMs } = await stat(path);
		const ownRank = paths.has(markerOf(path, "exported")) ? RANK.exported : RANK.unexported;
		return { path, size, mtimeMs, rank: paths.has(markerOf(path, "own")) ? ownRank : RANK.foreign };
	};
	const proofs = await Promise.all([...paths].filter((path) => path.endsWith(".proof")).map(describe));
	return proofs.sort((a, b) => b.rank - a.rank || b.mtimeMs - a.mtimeMs);
}

function markerOf(path: string, marker: "own" | "exported"): string {
	return path.replace(/\.proof$/, `.${marker}`);
}
