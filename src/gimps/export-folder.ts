// Writes results and their proofs into a folder as AutoPrimeNet expects them: lines in
// results.json.txt, and files in proof/. It adds only results that the folder does not have yet, so
// an export can be repeated at any time, and nothing is uploaded twice.
import { createHash } from "node:crypto";
import { createReadStream, existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomically } from "../platform/atomic-file.ts";
import { ensureFolder } from "../platform/retrying-files.ts";
import { claimsPrime, type ResultRecord } from "../search/record.ts";
import { type ByteString, fromByteString, toByteString } from "./byte-string.ts";
import { withFileLock } from "./file-lock.ts";
import { gimpsRecordResult, type GimpsResult, type GimpsResultOptions } from "./result.ts";
import type { RunDetails } from "./run-details.ts";
import { appendText, readText } from "./text-file.ts";
import { notAccepted, RESULTS_FILE, uploadState } from "./upload-state.ts";

export interface ExportedResult {
	readonly record: ResultRecord;
	readonly time: Date;
	/** What the member who computed it is called. */
	readonly member: string;
	/** If it has a `programLine`, that is written instead of a line of ours. */
	readonly details?: RunDetails | undefined;
	/** The proof that the test made, if any. Its file may have been deleted since. */
	readonly proof?: StoredProof | undefined;
	/** Replaces fields of our line. A field that is undefined is left out. */
	readonly fields?: GimpsResult;
}

export interface StoredProof {
	readonly file: string;
	readonly power: number;
	readonly bytes: number;
	/** The SHA-256 of the file, in base64url. */
	readonly hash: string;
}

type Credit = Pick<GimpsResultOptions, "user" | "computer">;
type Log = (line: string) => void;

/** Its methods reject with the system's errors. */
export class ExportFolder {
	readonly path: string;
	/** What add() has written so far. */
	readonly added = { results: [] as ExportedResult[], proofs: 0 };
	readonly #file: string;
	readonly #credit: Credit;
	readonly #log: Log;
	/** The identities of the results in the file, when it was last read or written. */
	#present = new Set<string>();
	/** The text that they stand for, except for lines that were added since. */
	#parsedText: ByteString = "";

	constructor(path: string, credit: Credit, log: Log) {
		this.path = path;
		this.#file = join(path, RESULTS_FILE);
		this.#credit = credit;
		this.#log = log;
		this.#read();
	}

	/** Whether the folder has this result, whoever computed it. */
	has(record: ResultRecord): boolean {
		return this.#present.has(identityOfRecord(record));
	}

	add(results: readonly ExportedResult[]): Promise<void> {
		return this.#withLock(async () => {
			const earlier = this.#read();
			const lines: string[] = [];
			for (const result of results) {
				if (this.has(result.record)) continue;
				lines.push(`${await this.#copyProofAndFormat(result)}\n`);
				this.#present.add(identityOfRecord(result.record));
				this.added.results.push(result);
			}
			if (lines.length === 0) return;
			// The lines come last: after an interruption, the next export copies their proofs again.
			const lineBreak = earlier === "" || earlier.endsWith("\n") ? "" : "\n";
			const text = toByteString(lineBreak + lines.join(""));
			appendText(this.#file, text);
			this.#parsedText = earlier + text;
		});
	}

	/**
	 * If some of these results were exported for another user, as after a typing error, changes the name
	 * in those that the server has not accepted.
	 */
	async correctUser(results: readonly ExportedResult[]): Promise<void> {
		const { user } = this.#credit;
		if (user === undefined) return;
		const ours = new Set(results.map(({ record }) => identityOfRecord(record)));
		await this.#withLock(async () => {
			const corrected = new Map<ByteString, ByteString>();
			for (const line of notAccepted(uploadState(this.path))) {
				const result = parseResult(line);
				if (ours.has(identityOfLine(result)) && (result["user"] ?? user) !== user) {
					corrected.set(line, toByteString(JSON.stringify({ ...result, user })));
				}
			}
			if (corrected.size === 0) return;
			const text = readText(this.#file).replaceAll(/[^\r\n]+/g, (line) => corrected.get(line) ?? line);
			await writeAtomically(this.#file, [Buffer.from(text, "latin1")]);
		});
	}

	#withLock(action: () => Promise<void>): Promise<void> {
		ensureFolder(this.path);
		return withFileLock(this.#file, { log: this.#log }, action);
	}

	#read(): ByteString {
		const text = existsSync(this.#file) ? readText(this.#file) : "";
		if (text !== this.#parsedText) this.#present = new Set(text.split("\n").map(parseResult).map(identityOfLine));
		this.#parsedText = text;
		return text;
	}

	async #copyProofAndFormat({ record, time, details, proof, fields }: ExportedResult): Promise<string> {
		const md5 = proof && (await copyProof(proof, join(this.path, "proof", `${record.exponent}-${proof.power}.proof`)));
		if (md5 !== undefined) this.added.proofs++;
		else if (proof !== undefined) {
			this.#log(`M${record.exponent}: ${proof.file} is missing or damaged, so the result has no proof`);
		}
		if (details?.programLine !== undefined) return details.programLine;
		const summary = proof && md5 !== undefined ? { version: 2, power: proof.power, hashSize: 64, md5 } : undefined;
		const line = gimpsRecordResult(record, { time, ...this.#credit }, { ...details, proof: summary });
		return JSON.stringify({ ...line, ...fields });
	}
}

/** A line that is not JSON has no fields. */
export function parseResult(line: ByteString): GimpsResult {
	return attempt(() => Object(JSON.parse(fromByteString(line))), {});
}

/** What makes a result the same, whichever program wrote its line, and for whom. */
export function identityOfRecord(record: ResultRecord): string {
	if (record.kind === "factor") return `${record.exponent} factor ${record.factor}`;
	return `${record.exponent} ${record.kind} ${claimsPrime(record) ? "prime" : record.res64}`;
}

/** The same for a result line. Other programs may write lower-case digits, and no residue for a prime. */
export function identityOfLine({ status, exponent, worktype, res64, factors }: GimpsResult): string {
	if (status === "F") return `${Number(exponent)} factor ${String(factors)}`;
	const kind = worktype === "LL" ? "LL" : "PRP";
	return `${Number(exponent)} ${kind} ${status === "P" ? "prime" : String(res64).toUpperCase()}`;
}

/**
 * Returns the MD5 of the file, by which GIMPS matches it with its result, or undefined if it is
 * missing or damaged.
 */
export async function md5IfIntact({ file, hash }: StoredProof): Promise<string | undefined> {
	if (!existsSync(file)) return undefined;
	const [md5, sha256] = [createHash("md5"), createHash("sha256")];
	for await (const piece of createReadStream(file)) for (const each of [md5, sha256]) each.update(piece as Buffer);
	return sha256.digest("base64url") === hash ? md5.digest("hex") : undefined;
}

async function copyProof(proof: StoredProof, target: string): Promise<string | undefined> {
	const md5 = await md5IfIntact(proof);
	if (md5 === undefined) return undefined;
	await writeAtomically(target, createReadStream(proof.file));
	// Tells the node that it may delete this proof. Its folder may be read-only for this user.
	attempt(() => writeFileSync(proof.file.replace(/(\.proof)?$/, ".exported"), ""), undefined);
	return md5;
}
