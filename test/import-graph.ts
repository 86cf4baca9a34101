// Reads the imports of TypeScript files, for the tests that check who may import what.
import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

export interface Import {
	readonly file: string;
	/** A path relative to the root, or the name of a package or built-in module. */
	readonly target: string;
	readonly isFile: boolean;
	readonly isTypeOnly: boolean;
}

const IMPORT =
	/^\s*(?:import|export)\s+(type\s)?(?:[^;"'`]*?\sfrom\s+)?["']([^"']+)["']|\bimport\(\s*["']([^"']+)["']/gm;

export function typeScriptFiles(root: string): string[] {
	return readdirSync(root, { recursive: true, encoding: "utf8" })
		.map((file) => file.replaceAll("\\", "/"))
		.filter((file) => /\.tsx?$/.test(file));
}

export function readImports(root: string, file: string): Import[] {
	return [...readFileSync(join(root, file), "utf8").matchAll(IMPORT)].map(([, type, fixed, dynamic]) => {
		const from = (fixed ?? dynamic)!;
		const isFile = from.startsWith(".");
		const target = isFile ? join(dirname(file), from).replaceAll("\\", "/") : from;
		return { file, target, isFile, isTypeOnly: type !== undefined };
	});
}
