// `gimps-node results --export`: writes the results that a node computed itself, with their proofs,
// into a folder for GIMPS. With --primenet it also has AutoPrimeNet upload that folder.
import { join } from "node:path";
import { type Config, flagOption, optionGroup, UsageError } from "../config/reading.ts";
import { path } from "../config/values.ts";
import { AutoPrimeNet } from "../gimps/autoprimenet.ts";
import { type ExportedResult, exportResults, parseResult, type StoredProof } from "../gimps/export-folder.ts";
import { isComputedByOthers } from "../gimps/result.ts";
import { readRunDetails } from "../gimps/run-details.ts";
import { forgetRefusals, notAccepted, REJECTED_FILE, uploadState } from "../gimps/upload-state.ts";
import { explainFileError, isSystemError } from "../platform/file-error.ts";
import { CommandError } from "../platform/shutdown.ts";
import { recordsOf } from "../search/batch.ts";
import { proofsOf } from "../search/payloads.ts";
import { readFormerPublicKeys } from "../storage/former-keys.ts";
import { readPublicKey } from "../storage/identity.ts";
import { DatabaseReader } from "../storage/reader.ts";
import { plural } from "./terminal/format.ts";
import { type Credit, creditFor } from "./work/credit.ts";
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

type ExportConfig = Config<typeof EXPORT_OPTIONS> & Range;

/**
 * GIMPS settled all smaller exponents decades ago, and a demonstration produces thousands of results
 * for them. They are uploaded only if --from asks for them.
 */
const MIN_USEFUL_EXPONENT = 1_000_000;

const log = (line: string): void => void process.stderr.write(`${line}\n`);
const describe = (results: number, proofs: number): string =>
	`${plural(results, "result")} and ${plural(proofs, "proof")}`;

/** `nodeFolder` contains the node's database, and `folder` is the value of --export. */
export async function exportForGimps(nodeFolder: string, folder: string, config: ExportConfig): Promise<void> {
	if (config.primenet && config.user === null) {
		throw new UsageError("--primenet needs --user: your name on mersenne.org, or ANONYMOUS");
	}
	const credit = creditFor(config, log);
	try {
		const added = await exportResults(await resultsToExport(nodeFolder, config), { folder, credit, log });
		log(`added ${describe(added.results, added.proofs)} to ${folder}`);
		await upload(folder, credit, config);
	} catch (error) {
		if (!isSystemError(error)) throw error;
		throw new CommandError(`--export: ${explainFileError(error)}`);
	}
}

function lowestToUpload({ from, given }: ExportConfig): number {
	return given.has("from") ? Math.min(from, MIN_USEFUL_EXPONENT) : MIN_USEFUL_EXPONENT;
}

async function resultsToExport(nodeFolder: string, config: ExportConfig): Promise<ExportedResult[]> {
	const all = ownResults(nodeFolder, config);
	const lowest = config.primenet ? lowestToUpload(config) : 0;
	const wanted = all.filter(({ record }) => record.exponent >= lowest);
	if (wanted.length < all.length) {
		const count = plural(all.length - wanted.length, "result");
		log(`left out ${count} for exponents below ${lowest}, which GIMPS has long settled; --from includes them`);
	}
	const detailsOf = await readRunDetails(nodeFolder);
	return wanted.map((result) => ({ ...result, details: detailsOf(result.record) }));
}

/** With --primenet, throws CommandError unless the server has accepted everything in the folder. */
async function upload(folder: string, credit: Credit, config: ExportConfig): Promise<void> {
	const before = uploadState(folder);
	const waiting = notAccepted(before);
	if (waiting.length + before.proofs === 0) return;
	const lowest = lowestToUpload(config);
	if (waiting.some((line) => Number(parseResult(line)["exponent"]) < lowest)) {
		const problem = `${folder} has results for exponents below ${lowest}, which GIMPS has long settled`;
		const remedy = "use --primenet with a new folder to upload only the others, or with a --from that includes them";
		if (config.primenet) throw new CommandError(`nothing was sent, because ${problem}: ${remedy}`);
		return log(`${problem}: ${remedy}`);
	}
	if (!config.primenet) {
		return log(`to upload ${describe(waiting.length, before.proofs)}, repeat this command with --primenet --user NAME`);
	}
	const flags = { "--username": credit.user, "-H": credit.computer };
	const dataDir = join(folder, DATA_DIR);
	const client = await AutoPrimeNet.find({ folder, dataDir, file: config.autoprimenet, flags, log });
	forgetRefusals(folder);
	await client.upload();

	const { unsent, rejected, proofs } = uploadState(folder);
	const [accepted, uploadedProofs] = [waiting.length - unsent.length - rejected.size, before.proofs - proofs];
	if (accepted + uploadedProofs > 0) log(`uploaded ${describe(accepted, uploadedProofs)}`);
	for (const [line, reason] of rejected) log(`M${Number(parseResult(line)["exponent"])} was rejected: ${reason}`);
	const failures: string[] = [];
	if (rejected.size > 0) {
		failures.push(
			`the server rejected ${plural(rejected.size, "result")}: repeat this command to try again, or delete ${join(folder, REJECTED_FILE)} to give up`,
		);
	}
	if (unsent.length + proofs > 0) {
		failures.push(
			`could not upload ${describe(unsent.length, proofs)}: see autoprimenet.log in ${folder}, and repeat this command later`,
		);
	}
	if (failures.length > 0) throw new CommandError(failures.join("; "));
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
		for (const { exponent, power, hash } of proofsOf(batch)) {
			proofs.set(exponent, { power, hash, file: join(nodeFolder, "proofs", `${hash}.proof`) });
		}
	}
	return results.map((result) =>
		result.record.kind === "PRP" ? { ...result, proof: proofs.get(result.record.exponent) } : result,
	);
}
