// What GIMPS's server has received of a folder. AutoPrimeNet deletes a proof once it is uploaded, and
// lists every line that the server has answered in results_sent.txt, even if the answer was a refusal.
// bin/start-autoprimenet.py lists the refusals in results_rejected.txt as well: the server's reason,
// a tab, and the line.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../common/attempt.ts";
import { writeAtomicallySync } from "../platform/atomic-file.ts";
import { rmSync } from "../platform/retrying-files.ts";
import { type ByteString, fromByteString } from "./byte-string.ts";
import { readText } from "./text-file.ts";

export const RESULTS_FILE = "results.json.txt";
export const REJECTED_FILE = "results_rejected.txt";
const SENT_FILE = "results_sent.txt";

export interface UploadState {
	/** The lines of the results file that the server has not answered. */
	readonly unsent: readonly ByteString[];
	/** The lines that it has refused, with its reasons. */
	readonly rejected: ReadonlyMap<ByteString, string>;
	/** The number of proofs that are not uploaded. */
	readonly proofs: number;
}

export function uploadState(folder: string): UploadState {
	const results = linesOf(folder, RESULTS_FILE);
	const [sent, reasons] = [new Set(linesOf(folder, SENT_FILE)), refusals(folder)];
	const rejected = results.filter((line) => sent.has(line) && reasons.has(line));
	return {
		unsent: results.filter((line) => !sent.has(line)),
		rejected: new Map(rejected.map((line) => [line, reasons.get(line)!])),
		proofs: attempt(() => readdirSync(join(folder, "proof")), []).filter((name) => name.endsWith(".proof")).length,
	};
}

export function notAccepted({ unsent, rejected }: UploadState): ByteString[] {
	return [...unsent, ...rejected.keys()];
}

/** Makes AutoPrimeNet send the refused lines again. */
export function forgetRefusals(folder: string): void {
	const reasons = refusals(folder);
	if (reasons.size === 0) return;
	const accepted = linesOf(folder, SENT_FILE).filter((line) => !reasons.has(line));
	writeAtomicallySync(join(folder, SENT_FILE), Buffer.from(accepted.map((line) => `${line}\n`).join(""), "latin1"));
	rmSync(join(folder, REJECTED_FILE));
}

function refusals(folder: string): Map<ByteString, string> {
	const rows = linesOf(folder, REJECTED_FILE).map((row) => row.split("\t"));
	return new Map(rows.map(([reason = "", ...line]) => [line.join("\t"), fromByteString(reason)]));
}

function linesOf(folder: string, name: string): ByteString[] {
	return attempt(() => readText(join(folder, name)).split(/\r?\n/), []).filter((line) => line !== "");
}
