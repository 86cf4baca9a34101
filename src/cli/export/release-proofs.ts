// Tells the user's nodes which proofs GIMPS has, after `results --export --primenet` or by `results --uploaded`. Only
// then may a node and its club delete them.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { plural } from "../../common/plural.ts";
import { removeProof } from "../../daemon/compute/proofs/list-proofs.ts";
import { readHeader } from "../../daemon/compute/proofs/proof-header.ts";
import { provedTests, RESULTS_FILE } from "../../gimps/upload-state.ts";
import { noteUploaded } from "../../gimps/exponent-lists.ts";
import { explainFileError, isDiskFull, isSystemError } from "../../platform/file-error.ts";
import { CommandError } from "../../platform/shutdown.ts";
import { isInUse } from "../../storage/idle-folders.ts";
import { ask } from "../local-nodes.ts";
import { readStoredResults } from "./stored-results.ts";

/** Releases the proofs of an export folder that the user has uploaded without this program. */
export async function declareUploaded(nodeFolders: readonly string[], folder: string): Promise<void> {
	let tests: ReturnType<typeof provedTests>;
	try {
		tests = provedTests(folder);
	} catch (error) {
		if (!isSystemError(error)) throw error;
		throw new CommandError(`--uploaded: ${explainFileError(error)}`);
	}

	const file = join(folder, RESULTS_FILE);
	if (tests.length === 0) throw new CommandError(`--uploaded: found no test with a proof in ${file}`);

	// A test's random shift tells it from another test of the same exponent, so a wrong folder releases nothing.
	const stored = await storedTests(nodeFolders);
	const exponents = new Set(
		tests.filter(({ exponent, shift }) => stored.has(`${exponent} ${shift}`)).map(({ exponent }) => exponent),
	);
	if (exponents.size === 0) throw new CommandError(`--uploaded: no test in ${file} is from your nodes or their club`);

	const isRecorded = await releaseProofs(nodeFolders, exponents);
	if (isRecorded) process.stderr.write(`recorded the upload of ${plural(exponents.size, "proof")}\n`);
}

/** The PRP tests in the nodes' databases, as "EXPONENT SHIFT". */
async function storedTests(nodeFolders: readonly string[]): Promise<Set<string>> {
	const tests = new Set<string>();
	for (const folder of nodeFolders) {
		const { own, others } = await readStoredResults(folder, { from: 0, to: null, all: true });
		for (const { record } of [...own, ...others]) {
			if (record.kind === "PRP") tests.add(`${record.exponent} ${record.shift}`);
		}
	}
	return tests;
}

/** Records the uploads in each node's folder. If one cannot be written, says so, sets the exit code and returns false. */
export async function releaseProofs(nodeFolders: readonly string[], exponents: ReadonlySet<number>): Promise<boolean> {
	let isRecorded = true;
	for (const folder of nodeFolders) {
		try {
			await recordUploads(join(folder, "proofs"), exponents);
		} catch (error) {
			if (!isSystemError(error)) throw error;

			const reason = explainFileError(error, folder, true);
			process.stderr.write(`the node keeps its uploaded proofs until you repeat this command: ${reason}\n`);
			process.exitCode = 1;
			isRecorded = false;
		}
	}

	// A node that does not answer reads the file by itself within ten minutes, or at its next start.
	await Promise.all(nodeFolders.filter((each) => isInUse(each)).map((each) => ask(each, { command: "exported" })));
	return isRecorded;
}

/** If the disk has no room even for the list, one of the uploaded proofs makes room. */
async function recordUploads(proofFolder: string, exponents: ReadonlySet<number>): Promise<void> {
	try {
		noteUploaded(proofFolder, exponents);
	} catch (error) {
		if (!isDiskFull(error)) throw error;

		await removeOneProof(proofFolder, exponents);
		noteUploaded(proofFolder, exponents);
	}
}

async function removeOneProof(proofFolder: string, exponents: ReadonlySet<number>): Promise<void> {
	for (const name of readdirSync(proofFolder).filter((each) => each.endsWith(".proof"))) {
		const path = join(proofFolder, name);
		if (exponents.has((await readHeader(path)).exponent)) return removeProof(path);
	}
}
