// Combines the results in the folders of several nodes, such as the jobs on a compute cluster, for
// `gimps-node results --export`. A proof is taken from whichever folder has it, and a damaged folder does not affect
// the others.
import { readdirSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { findOccupants, isRunning } from "../../control/occupants.ts";
import { identityOfRecord } from "../../gimps/result-identity.ts";
import { isSystemError } from "../../platform/file-error.ts";
import { largestFirst } from "../../storage/merged-reader.ts";
import { StorageError } from "../../storage/types.ts";
import type { NodeFolders } from "./own-folders.ts";
import {
	proofFile,
	readStoredResults,
	type Selection,
	type StoredResult,
	type StoredResults,
} from "./stored-results.ts";

export interface HuntResults extends StoredResults {
	/** The folder of the node that is asked to fetch missing proofs. */
	readonly nodeFolder: string;
	readonly unreadable: ReadonlyMap<string, Error>;
}

/** Merges the results of sibling node folders. If none can be read, rejects with the first one's error. */
export async function readHuntResults(
	{ own: folders, handedOver }: NodeFolders,
	selection: Selection,
): Promise<HuntResults> {
	const nodes = await findOccupants(
		{ "data-dir": dirname(resolve(folders[0]!)) },
		{ only: ({ kind }) => kind === "node" },
	);
	const byFolder = new Map(nodes.map((node) => [node.folder, node]));

	// Sort the folders so that running nodes come first, since they can fetch missing proofs. Prefer a permanent node to
	// a Slurm job, because it has more peers.
	const rankOf = (folder: string): number => {
		const node = byFolder.get(resolve(folder));
		if (node === undefined || !isRunning(node)) return 2;
		return node.job === undefined ? 0 : 1;
	};

	const merged = await merge(
		largestFirst(folders).toSorted((a, b) => rankOf(a) - rankOf(b)),
		selection.all ? handedOver : [],
		selection,
	);
	const files = proofFilesByName([...new Set([resolve(merged.nodeFolder), ...byFolder.keys()])]);
	const withCopies = (result: StoredResult): StoredResult => {
		const { proof, record } = result;
		if (proof === undefined) return result;
		const copies = [proof.hash, `M${record.exponent}`].flatMap((name) => files.get(`${name}.proof`) ?? []);
		return { ...result, proof: { ...proof, file: proofFile(merged.nodeFolder, proof.hash), copies } };
	};
	return { ...merged, own: merged.own.map(withCopies), others: merged.others.map(withCopies) };
}

/**
 * Merges the folders' results. Results in `handedOver`, other members' folders, never count as computed or verified
 * here.
 */
async function merge(
	folders: readonly string[],
	handedOver: readonly string[],
	selection: Selection,
): Promise<HuntResults> {
	const unreadable = new Map<string, Error>();
	const own: StoredResult[] = [];
	const others = new Map<string, StoredResult>();
	let first: { nodeFolder: string; proved: Map<number, string>; listedFactors: number } | undefined;
	for (const folder of [...folders, ...handedOver]) {
		try {
			const stored = await readStoredResults(folder, selection);
			const isOwn = !handedOver.includes(folder);
			if (isOwn) {
				for (const result of stored.own) own.push(result);
			}

			for (const result of isOwn ? stored.others : [...stored.own, ...stored.others]) {
				const known = others.get(idOf(result));
				if (known !== undefined && (known.proof !== undefined || result.proof === undefined)) continue;
				others.set(idOf(result), result);
				// This folder adds a result that the first folder lacks, so the first node's proof check no longer counts for
				// the exponent.
				first?.proved.delete(result.record.exponent);
			}

			first ??= {
				nodeFolder: folder,
				proved: new Map(isOwn ? stored.proved : []),
				listedFactors: stored.listedFactors,
			};
		} catch (error) {
			if (!(error instanceof StorageError) && !isSystemError(error)) throw error;
			unreadable.set(folder, error);
		}
	}

	if (first === undefined) throw unreadable.get(folders[0]!)!;
	for (const result of own) others.delete(idOf(result));
	return { ...first, own, others: [...others.values()], unreadable };
}

function idOf({ key, record }: StoredResult): string {
	return `${key} ${identityOfRecord(record)}`;
}

/**
 * Indexes the proof files by name. A proof is named after its hash. A prime's proof also has a permanent copy, named
 * after the Mersenne number.
 */
function proofFilesByName(nodeFolders: readonly string[]): Map<string, string[]> {
	const files = nodeFolders
		.flatMap((folder) => [join(folder, "proofs"), join(folder, "proofs", "primes")])
		.flatMap((folder) => attempt(() => readdirSync(folder), []).map((name) => join(folder, name)));
	return Map.groupBy(files, (file) => basename(file));
}
