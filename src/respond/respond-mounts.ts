// Pyodide has a file system of its own, in memory. This mounts the machine's folders into it, so that a user's Python
// code reads and writes the same files as it would with python3.
import { readdirSync, realpathSync, statSync } from "node:fs";
import { parse, sep } from "node:path";
import { attempt } from "../common/attempt.ts";

/** The subset of Emscripten's file system API that we use. */
export interface PyodideFiles {
	readonly filesystems: { readonly NODEFS: unknown };
	mkdirTree(path: string): void;
	mount(type: unknown, options: { readonly root: string }, path: string): void;
	chdir(path: string): void;
}

/** Folders that are not mounted, because the interpreter needs its own versions. */
const PYODIDE_FOLDERS = new Set(["/dev", "/lib", "/proc"]);

export class Mounts {
	readonly #files: PyodideFiles;
	readonly #mounted = new Set<string>();

	constructor(files: PyodideFiles) {
		this.#files = files;
		const names = process.platform === "win32" ? [] : attempt(() => readdirSync("/"), []);
		for (const path of names.map((name) => `/${name}`)) {
			if (!PYODIDE_FOLDERS.has(path)) this.#mount(path, path);
		}
		attempt(() => files.chdir(this.pathInPython(process.cwd())), undefined);
	}

	/**
	 * Translates a host folder to its path in Python. Most folders keep their absolute path; others, as on Windows, are
	 * under /host.
	 */
	pathInPython(folder: string): string {
		const { root } = parse(folder);
		const names = folder.slice(root.length).split(sep);
		if (this.#mounted.has(root + names[0])) return folder;

		const mountPoint = `/host${root.replaceAll(/\W/g, "")}`;
		this.#mount(root, mountPoint);
		return [mountPoint, ...names].join("/");
	}

	#mount(folder: string, mountPoint: string): void {
		if (this.#mounted.has(mountPoint) || !attempt(() => statSync(folder).isDirectory(), false)) return;
		this.#files.mkdirTree(mountPoint);
		this.#files.mount(this.#files.filesystems.NODEFS, { root: realpathSync(folder) }, mountPoint);
		this.#mounted.add(mountPoint);
	}
}
