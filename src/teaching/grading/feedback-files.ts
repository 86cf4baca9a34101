// Names and packs the feedback files (feedback-text.ts), including the copies for bulk upload to Moodle or Canvas.
import { Uint8ArrayReader, Uint8ArrayWriter, ZipWriter } from "@zip.js/zip.js/lib/zip-core-custom.js";
import { sanitize } from "../../common/printable-name.ts";
import { feedbackText } from "./feedback-text.ts";
import { isZip } from "./file-source.ts";
import { formatIdentity, uploadPathOf } from "./identity.ts";
import type { Row } from "./report.ts";

type Files = Map<string, string | Uint8Array>;

/** Limits a feedback file's name: file systems allow 255 bytes, and a character may take four. */
const MAX_NAME_CHARACTERS = 55;

/**
 * Returns the feedback texts by file name. The names are valid and unique on every system. If students share a name,
 * their feedback ends with the path of their submission. Students from Moodle or Canvas get a second copy in a
 * subfolder, named for the bulk upload.
 */
export async function feedbackFiles(rows: readonly Row[]): Promise<Files> {
	const files: Files = new Map();
	const taken = new Set<string>();
	const byStudent = Map.groupBy(rows, ({ student }) => student.name.toLowerCase());
	for (const row of rows) {
		const allowed = sanitize(row.student.name.normalize().toWellFormed()).replaceAll(/[<>:"/\\|?*]|^\./g, "_");
		const start = Array.from(allowed).slice(0, MAX_NAME_CHARACTERS).join("");
		let name = `${start}-feedback.txt`;
		for (let count = 2; taken.has(name.toLowerCase()); count++) name = `${start}-${count}-feedback.txt`;
		taken.add(name.toLowerCase());

		const hasNamesake = byStudent.get(row.student.name.toLowerCase())!.length > 1;
		files.set(name, feedbackText(row) + (hasNamesake ? `\nSubmission: ${sanitize(row.file)}\n` : ""));
	}

	for (const [path, own] of Map.groupBy(rows, uploadPathOf)) {
		const text = own.map(feedbackText).join("\n");
		if (path !== "") files.set(path, isZip(path) ? await zipFiles(new Map([["feedback.txt", text]])) : text);
	}

	return files;
}

/**
 * Returns instructions for uploading all feedback files to Moodle or Canvas at once, and lists the students that this
 * would miss. Empty for other platforms.
 */
export function describeUpload(rows: readonly Row[]): string[] {
	if (rows.every(({ student }) => student.uploads.length === 0)) return [];

	const folders = new Set(rows.flatMap((row) => uploadPathOf(row).split("/").slice(0, -1)));
	const notes = [...folders].map(
		(name) => `To return the feedback in bulk, zip its ${name}/ subfolder and upload that.`,
	);
	if (folders.has("moodle")) {
		notes.push('In Moodle, first enable "Feedback files" under "Feedback types" in the assignment\'s settings.');
	}

	const missing = rows.flatMap((row) => (uploadPathOf(row) === "" ? formatIdentity(row.student) : []));
	if (missing.length === 0) return notes;

	return [
		...notes,
		`Send feedback by hand to these students, whom the bulk upload cannot reach: ${missing.join(", ")}.`,
	];
}

/** Zips the feedback files. They are small, so they are stored uncompressed. */
export async function zipFiles(files: Files): Promise<Uint8Array<ArrayBuffer>> {
	const zip = new ZipWriter(new Uint8ArrayWriter(), { level: 0, dataDescriptor: false, useWebWorkers: false });
	for (const [path, content] of files) {
		const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
		await zip.add(path, new Uint8ArrayReader(bytes));
	}
	return zip.close();
}
