// Finds the students among the files that a lecturer has chosen in the browser's dialog.
import { MAX_SOURCE_BYTES, TOO_LARGE } from "../../teaching/grading/limits.ts";
import { type ClassWork, openDownload, readClass, refuseUnknownFile } from "../../teaching/grading/download.ts";
import { type FileSource, foldersOf, isZip } from "../../teaching/grading/file-source.ts";
import type { Layout } from "../../teaching/grading/layouts.ts";

export type ChosenFile = File & { readonly webkitRelativePath: string };

/**
 * The names of the submissions begin with that of the chosen folder, as those of the command do.
 * Rejects with a DownloadError.
 */
export async function readChosenFiles(files: readonly ChosenFile[], layout: Layout = "auto"): Promise<ClassWork> {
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
	return readClass([await openDownload(isDownload ? first : "", source)], layout);
}
