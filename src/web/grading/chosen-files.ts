// Finds the students among the files that a lecturer has chosen in the browser's dialog.
import { MAX_SOURCE_BYTES, TOO_LARGE } from "../../teaching/grading/limits.ts";
import { type ClassWork, readClass } from "../../teaching/grading/students.ts";

type ChosenFile = Pick<File, "name" | "size" | "arrayBuffer"> & { readonly webkitRelativePath: string };

/** The names of the submissions begin with that of the chosen folder, as those of the command do. */
export function readChosenFiles(files: readonly ChosenFile[]): Promise<ClassWork> {
	const byPath = new Map(files.map((file) => [file.webkitRelativePath || file.name, file]));
	const folders = new Map<string, Set<string>>();
	for (const path of byPath.keys()) {
		for (const { 0: name, index } of path.matchAll(/[^/]+\/?/g)) {
			const folder = path.slice(0, index);
			folders.set(folder, (folders.get(folder) ?? new Set<string>()).add(name));
		}
	}
	const root = /^[^/]*\//.exec(files[0]?.webkitRelativePath ?? "")?.[0] ?? "";
	return readClass(root, {
		list: (folder) => [...(folders.get(folder) ?? [])],
		read: async (path) => {
			const file = byPath.get(path);
			if (file === undefined) return null;
			if (file.size > MAX_SOURCE_BYTES) throw new Error(TOO_LARGE);
			return new Uint8Array(await file.arrayBuffer());
		},
	});
}
