// What Prime95 has sent to GIMPS's server from a folder that gimps-node takes over. Prime95 keeps no
// list of sent results, and AutoPrimeNet would send its whole results file again. But it keeps those
// that it has not sent in a spool file, prime.spl, whose layout follows its commonc.c and primenet.h.
// In doubt a result counts as unsent, because the server ignores a duplicate.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { ensureFolder, readFileSync, renameSync } from "../platform/retrying-files.ts";
import type { ByteString } from "./byte-string.ts";
import { parseResult } from "./result.ts";
import { readText } from "./text-file.ts";

const SPOOL_FILE = "prime.spl";
const SPOOL_MAGIC = 0x73d392ac;
const SPOOL_HEADER_BYTES = 16;
/** Each message starts with its type and its length, of two bytes each. A sent one gets the type -1. */
const MESSAGE_HEADER_BYTES = 4;
const RESULT_MESSAGE = 105;
const EXPONENT_OFFSET = 292;

interface SpooledResult {
	readonly exponent: number;
	/** As in results.json.txt. Old versions spooled none. */
	readonly line: ByteString | undefined;
}

/** Returns undefined if the file is damaged. */
export function decodeSpool(file: Buffer): SpooledResult[] | undefined {
	if (file.length < SPOOL_HEADER_BYTES || file.readUInt32LE(0) !== SPOOL_MAGIC) return undefined;
	const results: SpooledResult[] = [];
	for (let offset = SPOOL_HEADER_BYTES; offset < file.length;) {
		const start = offset + MESSAGE_HEADER_BYTES;
		if (start > file.length) return undefined;
		const isResult = file.readInt16LE(offset) === RESULT_MESSAGE;
		offset = start + file.readUInt16LE(offset + 2);
		if (offset > file.length) return undefined;
		if (!isResult) continue;
		const message = file.subarray(start, offset);
		if (message.length < EXPONENT_OFFSET + 4) return undefined;
		// The place of the JSON differs between versions. Like every text, it ends with a zero byte.
		const texts = message.toString("latin1").split("\0");
		const json = texts.find((text) => text.includes('{"status"'));
		results.push({
			exponent: message.readUInt32LE(EXPONENT_OFFSET),
			line: json?.slice(json.indexOf('{"status"')).trim(),
		});
	}
	return results;
}

/** The results that Prime95 was still going to send. Undefined if that is unknown. */
export function spooledResults(folder: string): SpooledResult[] | undefined {
	const path = join(folder, SPOOL_FILE);
	return existsSync(path) ? attempt(() => decodeSpool(readFileSync(path)), undefined) : [];
}

/** Those of these lines of the results file that Prime95 has sent itself. */
export function sentByPrime95(folder: string, lines: readonly ByteString[]): ByteString[] {
	const own = lines.filter((line) => /"name":\s*"Prime95"/.test(line));
	const spooled = own.length === 0 ? undefined : spooledResults(folder);
	if (spooled === undefined) return [];
	const read = (name: string): ByteString => attempt(() => readText(join(folder, name)), "");
	const setting = /^UsePrimenet\s*=\s*(\d+)/im.exec(`${read("prime.txt")}\n${read("prime.ini")}`)?.[1];
	const usesServer = setting === undefined ? existsSync(join(folder, SPOOL_FILE)) : Number(setting) !== 0;
	// Prime95 also turns that setting off when its user quits GIMPS. Then only its log tells.
	const logged = usesServer ? [] : (read("prime.log").match(/Sending result to server: .*/g) ?? []);
	return own.filter((line) => {
		const { exponent, res64 } = parseResult(line);
		const isSpooled = spooled.some((each) =>
			each.line === undefined ? each.exponent === Number(exponent) : each.line === line.trim(),
		);
		const isLogged = typeof res64 === "string" && logged.some((entry) => entry.includes(res64));
		return !isSpooled && (usesServer || isLogged);
	});
}

/** Prime95 keeps a finished proof beside its saves until it is uploaded. */
export function proofsOfPrime95(folder: string): string[] {
	return attempt(() => readdirSync(folder), []).filter((name) => /^p[0-9A-Z]{3}\d{4,}\.proof$/.test(name));
}

/** Moves those proofs to where AutoPrimeNet looks for them. */
export function moveProofsOfPrime95(folder: string, log: (line: string) => void): void {
	for (const name of proofsOfPrime95(folder)) {
		ensureFolder(join(folder, "proof"));
		renameSync(join(folder, name), join(folder, "proof", name));
		log(`${name}: Prime95 has not uploaded this proof, so it is moved to proof/, from where it is sent`);
	}
}
