// `gimps-node results --export`: writes the results that a node computed itself, with their proofs,
// into a folder for GIMPS. With --primenet it also has AutoPrimeNet upload that folder.
import { join } from "node:path";
import { type Config, flagOption, optionGroup, UsageError } from "../config/reading.ts";
import { path } from "../config/values.ts";
import { AutoPrimeNet } from "../gimps/autoprimenet.ts";
import { countUnsent, type ExportedResult, exportResults, type StoredProof } from "../gimps/export-folder.ts";
import { isComputedByOthers } from "../gimps/result.ts";
import { explainFileError, isSystemError } from "../platform/file-error.ts";
import { CommandError } from "../platform/shutdown.ts";
import { recordsOf } from "../search/batch.ts";
import { proofsOf } from "../search/payloads.ts";
import { readFormerPublicKeys } from "../storage/former-keys.ts";
import { readPublicKey } from "../storage/identity.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { plural } from "./terminal/format.ts";
import { creditFor } from "./work/credit.ts";
import { DATA_DIR, WORK_OPTIONS } from "./work/options.ts";

const { user, computer, autoprimenet } = WORK_OPTIONS;

export const EXPORT_OPTIONS = optionGroup("Report to GIMPS:", {
	export: { help: "instead of printing, add this node's own results and their proofs to this folder", read: path },
	primenet: flagOption("with --export: let AutoPrimeNet upload the folder"),
	user,
	computer,
	autoprimenet: {
		...autoprimenet,
		help: "path of autoprimenet.py, if it is not in that folder, your home folder or the PATH",
	},
});

interface Range {
	readonly from: number;
	readonly to: number | null;
}

/** `nodeFolder` contains the node's database, and `folder` is the value of --export. */
export async function exportForGimps(
	nodeFolder: string,
	folder: string,
	config: Config<typeof EXPORT_OPTIONS> & Range,
): Promise<void> {
	if (config.primenet && config.user === null)
		throw new UsageError("--primenet needs --user: your name on mersenne.org, or ANONYMOUS");
	const log = (line: string): void => void process.stderr.write(`${line}\n`);
	const describe = ({ results, proofs }: ReturnType<typeof countUnsent>): string =>
		`${plural(results, "result")} and ${plural(proofs, "proof")}`;
	const credit = creditFor(config, log);
	try {
		log(`added ${describe(await exportResults(ownResults(nodeFolder, config), { folder, credit, log }))} to ${folder}`);
	} catch (error) {
		if (!isSystemError(error)) throw error;
		throw new CommandError(`--export: ${explainFileError(error)}`);
	}
	const waiting = countUnsent(folder);
	if (waiting.results + waiting.proofs === 0) return;
	if (!config.primenet) return log(`to upload ${describe(waiting)}, repeat this command with --primenet --user NAME`);
	const flags = { "--username": credit.user, "-H": credit.computer };
	const client = await AutoPrimeNet.find({
		folder,
		dataDir: join(folder, DATA_DIR),
		file: config.autoprimenet,
		flags,
		log,
	});
	await client.upload();
	const left = countUnsent(folder);
	if (left.results + left.proofs === 0) return log(`uploaded ${describe(waiting)}`);
	throw new CommandError(
		`could not upload ${describe(left)}: see autoprimenet.log in ${folder}, and repeat this command later`,
	);
}

/**
 * The node may have given up a key because of a wrong residue, so only what can be verified is
 * taken from its former keys.
 */
function ownResults(nodeFolder: string, range: Range): ExportedResult[] {
	const isVerifiable = ({ record, proof }: ExportedResult): boolean => record.kind === "factor" || proof !== undefined;
	const reader = new DatabaseReader(nodeFolder);
	try {
		const former = readFormerPublicKeys(nodeFolder).flatMap((key) => resultsOfKey(reader, key, nodeFolder, range));
		return [...former.filter(isVerifiable), ...resultsOfKey(reader, readPublicKey(nodeFolder), nodeFolder, range)];
	} finally {
		reader.close();
	}
}

function resultsOfKey(reader: DatabaseReader, key: string, nodeFolder: string, { from, to }: Range): ExportedResult[] {
	const last = to ?? Number.MAX_SAFE_INTEGER;
	const results: ExportedResult[] = [];
	// A result and its proof may be in different batches.
	const proofs = new Map<number, StoredProof>();
	for (const batch of reader.batches({ key, from, to: last })) {
		const records = recordsOf(batch).filter(
			(record) => record.exponent >= from && record.exponent <= last && !isComputedByOthers(record),
		);
		results.push(...records.map((record) => ({ record, time: new Date(1_000 * batch.time) })));
		for (const { exponent, power, hash } of proofsOf(batch))
			proofs.set(exponent, { power, hash, file: join(nodeFolder, "proofs", `${hash}.proof`) });
	}
	return results.map((result) =>
		result.record.kind === "PRP" ? { ...result, proof: proofs.get(result.record.exponent) } : result,
	);
}
