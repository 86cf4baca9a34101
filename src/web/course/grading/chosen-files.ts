// Adapts the files that a lecturer has chosen on the grading page to the code that the CLI also uses, which divides
// them into students (teaching/grading/download.ts).
import { MAX_SOURCE_BYTES, TOO_LARGE } from "../../../teaching/grading/limits.ts";
import {
	type ClassWork,
	type Download,
	openDownload,
	readClass,
	refuseUnknownFile,
} from "../../../teaching/grading/download.ts";
import { type FileSource, foldersOf, isZip } from "../../../teaching/grading/file-source.ts";
import type { Layout } from "../../../teaching/grading/layouts.ts";
import { readTemplate } from "../../../teaching/grading/template.ts";

export type ChosenFile = File & { readonly webkitRelativePath: string };

/**
 * Reads the chosen files as a class. As in the CLI, submission names start with the chosen folder's name. Rejects with
 * a DownloadError, or with a GradingError if the template is unusable.
 */
export async function readChosenFiles(
	files: readonly ChosenFile[],
	layout: Layout = "auto",
	templateFiles: readonly ChosenFile[] = [],
): Promise<ClassWork> {
	const template = templateFiles.length === 0 ? undefined : await readTemplate(await openChosen(templateFiles));
	return readClass([await openChosen(files)], layout, template);
}

function openChosen(files: readonly ChosenFile[]): Promise<Download> {
	const byPath = new Map(files.map((file) => [file.webkitRelativePath || file.name, file]));
	const folders = foldersOf(byPath.keys());
	const [first = "", ...others] = folders.get("") ?? [];
	const isChosenAlone = others.length === 0;
	if (isChosenAlone) refuseUnknownFile(first);

	const isDownload = isChosenAlone && (first.endsWith("/") || isZip(first));
	const source: FileSource = {
		list: (folder) => [...(folders.get(folder) ?? [])],
		open: async (path) => {
			const file = byPath.get(path)!;
			const read = async (offset: number, length: number): Promise<Uint8Array> =>
				new Uint8Array(await file.slice(offset, offset + length).arrayBuffer());
			return { size: file.size, read };
		},
		read: async (path) => {
			const file = byPath.get(path);
			if (file === undefined) return null;
			if (file.size > MAX_SOURCE_BYTES) throw new Error(TOO_LARGE);
			return new Uint8Array(await file.arrayBuffer());
		},
	};
	return openDownload(isDownload ? first : "", source);
}
