// Deletes, truncates, corrupts or rolls back any file or folder.
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join, relative, sep } from "node:path";
import type { SeededRandom } from "../../../src/simulation/random.ts";

/** The files below a folder, by path. */
export type Picture = ReadonlyMap<string, { readonly bytes: Buffer; readonly mtime: Date }>;

export interface Mishap {
	readonly kind: "delete" | "truncate" | "corrupt" | "roll back";
	readonly path: string;
}

export function pictureOf(root: string): Picture {
	const files = pathsBelow(root).filter((path) => statSync(path).isFile());
	return new Map(files.map((path) => [path, { bytes: readFileSync(path), mtime: statSync(path).mtime }]));
}

/** SQLite maps its -shm file into memory, so damage to that would end the test's process. */
export function pathsBelow(root: string): string[] {
	const names = existsSync(root) ? readdirSync(root, { recursive: true, encoding: "utf8" }) : [];
	return names.flatMap((name) => (name.endsWith("-shm") ? [] : join(root, name))).toSorted();
}

/** Each kind of file is equally likely, however many there are of it. */
export function drawMishap(root: string, random: SeededRandom): Mishap {
	const kindOf = (path: string): string => relative(root, path).replaceAll(/[\w-]{43}|\d+/g, "");
	const groups = [...Map.groupBy(pathsBelow(root), kindOf).values()];
	const weighted = groups.flatMap((group) =>
		Array.from({ length: /(\.proof|ledger.sqlite)$/.test(group[0]!) ? 5 : 1 }, () => group),
	);

	const path = random.pick(random.pick([[root], ...weighted]));
	const kinds = ["delete", "roll back", ...(statSync(path).isFile() ? ["truncate", "corrupt"] : [])];
	return { kind: random.pick(kinds) as Mishap["kind"], path };
}

export function commit({ kind, path }: Mishap, earlier: Picture, random: SeededRandom): void {
	if (kind === "delete" || kind === "roll back") rmSync(path, { recursive: true });

	if (kind === "roll back") {
		for (const [file, { bytes, mtime }] of earlier) {
			if (!(file + sep).startsWith(path + sep)) continue;
			mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
			writeFileSync(file, bytes, { mode: 0o600 });
			utimesSync(file, mtime, mtime);
		}
	} else if (kind !== "delete") {
		const [bytes, { mtime }] = [readFileSync(path), statSync(path)];
		const at = random.integer(0, Math.max(0, (random.happens(0.3) ? Math.min(60, bytes.length) : bytes.length) - 1));
		const end = at + random.pick([1, 1, 512]);
		// Another number in the header of a database cannot be told from that of a later release.
		const isVersion = (index: number): boolean => path.endsWith(".sqlite") && index >= 60 && index < 64;
		const noise = (byte: number, index: number): number =>
			index >= at && index < end && !isVersion(index) ? byte ^ 3 : byte;
		writeFileSync(path, kind === "truncate" ? bytes.subarray(0, at) : bytes.map(noise));
		// A disk error does not change a file's time.
		utimesSync(path, mtime, mtime);
	}
}
