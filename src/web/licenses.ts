// Collects the licences of the packages whose code a bundle contains, for the builds of the pages (vite.config.ts) and
// of the program (src/build/bundle.js).
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

/** Matches the folder of a package, and captures its name, which may have a scope. */
const PACKAGE = /^[^\0]*node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

/** Returns the licence texts for `files`, the paths of the bundled modules. */
export function licensesOf(files: readonly string[]): string {
	const packages = new Map(
		files
			.map((file) => PACKAGE.exec(file))
			.flatMap((match) => (match === null ? [] : [[match[0], match[1]!] as const])),
	);
	const texts = [...packages].flatMap(([folder, name]) =>
		readdirSync(folder)
			.filter((file) => /^licen[cs]e/i.test(file))
			.map((file) => `${name}\n\n${readFileSync(join(folder, file), "utf8")}`),
	);
	return texts.toSorted().join("\n\n");
}
