// Writes results and their proofs into a folder as AutoPrimeNet expects them: lines in
// results.json.txt, and files in proof/. It adds only results that the folder does not have yet, so
// an export can be repeated at any time, and nothing is uploaded twice.
import { createHash } from "node:crypto";
import { createReadStream, existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomically } from "../platform/atomic-file.ts";
import type { ResultRecord } from "../search/record.ts";
import { type ByteString, fromByteString, toByteString } from "./byte-string.ts";
import { withFileLock } from "./file-lock.ts";
import { gimpsRecordResult, type GimpsResult, type GimpsResultOptions } from "./result.ts";
import type { RunDetails } from "./run-details.ts";
import { appendText, readText } from "./text-file.ts";
import { notAccepted, RESULTS_FILE, uploadState } from "./upload-state.ts";

export interface ExportedResult {
	readonly record: ResultRecord;
	readonly time: Date;
	readonly details?: RunDetails | undefined;
	/** The proof that the test made, if any. Its file may have been deleted since. */
	readonly proof?: StoredProof | undefined;
}

export interface StoredProof {
	readonly file: string;
	readonly power: number;
	/** The SHA-256 of the file, in base64url. */
	readonly hash: string;
}

interface ExportOptions {
	readonly folder: string;
	readonly credit: Pick<GimpsResultOptions, "user" | "computer">;
	readonly log: (line: string) => void;
}

/** Returns how many results and proofs were added. Rejects with the system's errors. */
export function exportResults(results: readonly ExportedResult[], { folder, credit, log }: ExportOptions) {
	mkdirSync(folder, { recursive: true });
	const path = join(folder, RESULTS_FILE);
	return withFileLock(path, { log }, async () => {
		await correctUser(results, folder, credit.user);
		const earlier = readText(path);
		const present = new Set(earlier.split("\n").map((line) => identityOf(parseResult(line))));
		const lines: string[] = [];
		let proofs = 0;
		for (const { record, time, details, proof } of results) {
			// Our own tests always have a shift, so one without is not ours even if its details are lost.
			const isUnshifted = record.kind === "PRP" && record.shift === 0;
			const programLine = details === undefined && isUnshifted ? "" : details?.programLine;
			if (programLine === "") {
				log(`M${record.exponent} is left out: its program left no result line that agrees with its proof`);
				continue;
			}
			const identity = identityOf(
				programLine === undefined ? gimpsRecordResult(record, { time }) : JSON.parse(programLine),
			);
			if (present.has(identity)) continue;
			present.add(identity);
			const md5 = proof && (await copyProof(proof, join(folder, "proof", `${record.exponent}-${proof.power}.proof`)));
			if (md5 !== undefined) proofs++;
			else if (proof !== undefined) {
				log(`M${record.exponent}: ${proof.file} is missing or damaged, so the result has no proof`);
			}
			const summary = proof && md5 !== undefined ? { version: 2, power: proof.power, hashSize: 64, md5 } : undefined;
			const ownLine = gimpsRecordResult(record, { time, ...credit }, { ...details, proof: summary });
			lines.push(`${programLine ?? JSON.stringify(ownLine)}\n`);
		}
		// The lines come last: after an interruption, the next export copies their proofs again.
		const lineBreak = earlier === "" || earlier.endsWith("\n") ? "" : "\n";
		if (lines.length > 0) appendText(path, toByteString(lineBreak + lines.join("")));
		return { results: lines.length, proofs };
	});
}

/** A line that is not JSON has no fields. */
export function parseResult(line: ByteString): GimpsResult {
	return attempt(() => Object(JSON.parse(fromByteString(line))), {});
}

/**
 * If some of these results were exported for another user, as after a typing error, changes the name
 * in those that the server has not accepted.
 */
async function correctUser(
	results: readonly ExportedResult[],
	folder: string,
	user: string | undefined,
): Promise<void> {
	if (user === undefined) return;
	const own = new Set(results.map(({ record }) => identityOf(gimpsRecordResult(record, {}))));
	const corrected = new Map<ByteString, ByteString>();
	for (const line of notAccepted(uploadState(folder))) {
		const result = parseResult(line);
		if (own.has(identityOf(result)) && (result["user"] ?? user) !== user) {
			corrected.set(line, toByteString(JSON.stringify({ ...result, user })));
		}
	}
	if (corrected.size === 0) return;
	const path = join(folder, RESULTS_FILE);
	const text = readText(path).replaceAll(/[^\r\n]+/g, (line) => corrected.get(line) ?? line);
	await writeAtomically(path, [Buffer.from(text, "latin1")]);
}

/** What makes a result the same, whichever version of the program wrote its line, and for whom. */
function identityOf({ exponent, res64, factors }: GimpsResult): string {
	return JSON.stringify([exponent, res64, factors]);
}

/**
 * Returns the MD5 of the file, by which GIMPS matches it with its result, or undefined if it is
 * missing or damaged.
 */
async function copyProof({ file, hash }: StoredProof, target: string): Promise<string | undefined> {
	if (!existsSync(file)) return undefined;
	const [md5, sha256] = [createHash("md5"), createHash("sha256")];
	for await (const piece of createReadStream(file)) for (const each of [md5, sha256]) each.update(piece as Buffer);
	if (sha256.digest("base64url") !== hash) return undefined;
	await writeAtomically(target, createReadStream(file));
	// Tells the node that it may delete this proof. Its folder may be read-only for this user.
	attempt(() => writeFileSync(file.replace(/(\.proof)?$/, ".exported"), ""), undefined);
	return md5.digest("hex");
}
