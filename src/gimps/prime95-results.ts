// Works out which results Prime95 has already sent to the GIMPS server, when gimps-node takes over its folder. Prime95
// keeps no list of sent results, and AutoPrimeNet would send its whole results file again. But Prime95 keeps unsent
// results in a spool file, prime.spl, whose layout follows its commonc.c and primenet.h. It also discards a result
// after repeated errors, which only prime.log shows. When in doubt, a result counts as unsent, because the server
// ignores duplicates.
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { excerpt } from "../common/printable-name.ts";
import { ensureFolder, readFileSync, renameSync } from "../platform/retrying-files.ts";
import { type ByteString, fromByteString, withoutBom } from "./byte-string.ts";
import { parseResult } from "./result.ts";
import { readText } from "./text-file.ts";

const SPOOL_FILE = "prime.spl";
const SPOOL_MAGIC = 0x73d392ac;
const SPOOL_HEADER_BYTES = 16;
/**
 * The header size of a message in prime.spl: two bytes each for its type and its length. A sent message has the type
 * -1.
 */
const MESSAGE_HEADER_BYTES = 4;
const RESULT_MESSAGE = 105;
const EXPONENT_OFFSET = 292;

/** Matches the start of a request in prime.log, which also ends the response to the previous one. */
const NEXT_REQUEST = /^(?:Sending|Getting|Updating|Exchanging|Registering|Unreserving) /m;

interface SpooledResult {
	readonly exponent: number;
	/** The result's JSON line, as in results.json.txt. Old versions of Prime95 did not spool it. */
	readonly line: ByteString | undefined;
}

/** Extracts the unsent results from prime.spl. Returns undefined if the file is damaged. */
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

		// The JSON's offset differs between versions, so look for it among the null-terminated strings.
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

/**
 * The lines of the results file that prime.log shows as sent without an error, and that are no longer queued in
 * prime.spl.
 */
export function sentByPrime95(folder: string, lines: readonly ByteString[]): ByteString[] {
	const own = lines.filter((line) => /"name":\s*"Prime95"/.test(line));
	const spooled = own.length === 0 ? undefined : spooledResults(folder);
	if (spooled === undefined) return [];

	const log = readOrEmpty(folder, "prime.log");
	const logged = Map.groupBy(loggedResults(log), ({ message }) => Number(/\bM(\d+)/.exec(message)?.[1]));
	return own.filter((line) => {
		const result = parseResult(line);
		const exponent = Number(result["exponent"]);
		const isSpooled = spooled.some((each) =>
			each.line === undefined ? each.exponent === exponent : each.line === line.trim(),
		);
		const entries = logged.get(exponent) ?? [];
		if (isSpooled || entries.some(({ hasFailed }) => hasFailed)) return false;

		return entries.some(({ message }) => message.includes(textInLog(result)));
	});
}

/** The outcome of the last attempt to send each result in prime.log. */
function loggedResults(log: ByteString): { readonly message: string; readonly hasFailed: boolean }[] {
	const outcomes = new Map<string, boolean>();
	for (const entry of log.split(/Sending result to server: (?:UID: [^,\n]*, )?/).slice(1)) {
		const [message = "", ...response] = entry.split(NEXT_REQUEST, 1)[0]!.split("\n");
		outcomes.set(
			message,
			response.some((line) => /error|Deleting unprocessed message/i.test(line)),
		);
	}
	return Array.from(outcomes, ([message, hasFailed]) => ({ message, hasFailed }));
}

/** The part of a logged message that distinguishes this result from others for the same exponent. */
function textInLog({ res64, factors, b1, bithi, worktype }: ReturnType<typeof parseResult>): string {
	if (typeof res64 === "string") return res64;
	if (Array.isArray(factors)) return String(factors[0]);
	if (typeof b1 === "number") return `B1=${b1}`;
	if (typeof bithi === "number") return `to 2^${bithi}`;
	return worktype === "Cert" ? "certification hash" : "prime!";
}

/** Reads a Prime95 setting from prime.txt, or from prime.ini, which old versions use. */
function prime95Setting(folder: string, name: string): string | undefined {
	const settings = `${readOrEmpty(folder, "prime.txt")}\n${readOrEmpty(folder, "prime.ini")}`;
	return new RegExp(`^${name}[ \\t]*=[ \\t]*(\\S.*)`, "im").exec(withoutBom(settings))?.[1]?.trim();
}

function readOrEmpty(folder: string, name: string): ByteString {
	return attempt(() => readText(join(folder, name)), "");
}

export function isPrime95Folder(folder: string): boolean {
	const hasFile = [SPOOL_FILE, "prime.log"].some((name) => existsSync(join(folder, name)));
	return hasFile || prime95Setting(folder, "UsePrimenet") !== undefined;
}

/**
 * Returns a warning if Prime95 used a different account in this folder. Neither Prime95 nor AutoPrimeNet has a request
 * to transfer an assignment: after registering a new computer, both keep the account and report progress under the
 * existing assignment IDs.
 */
export function accountWarning(folder: string, user: string | null | undefined): string | undefined {
	const previous = fromByteString(prime95Setting(folder, "V5UserID") ?? "");
	if (!user || previous === "" || previous.toLowerCase() === user.toLowerCase()) return undefined;
	const name = excerpt(previous);
	return `--user is ${user}, but Prime95 used the account ${name} in this folder (V5UserID). The server may reject its assignments or credit the wrong account; pass --user ${name} unless you meant to change accounts`;
}

/** The file names of the finished proofs that Prime95 has not uploaded yet. It keeps them next to its saves. */
export function proofsOfPrime95(folder: string): string[] {
	return attempt(() => readdirSync(folder), []).filter((name) => /^p[0-9A-Z]{3}\d{4,}\.proof$/.test(name));
}

/** Moves the proofs that Prime95 has not uploaded into proof/, where AutoPrimeNet looks for them. */
export function moveProofsOfPrime95(folder: string, log: (line: string) => void): void {
	for (const name of proofsOfPrime95(folder)) {
		ensureFolder(join(folder, "proof"));
		renameSync(join(folder, name), join(folder, "proof", name));
		log(`${name}: Prime95 has not uploaded this proof; moved it to proof/ for upload`);
	}
}
