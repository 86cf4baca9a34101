// Reads the imports of TypeScript files, for the tests that check who may import what.
import { existsSync, globSync, readFileSync } from "node:fs";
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
	return globSync("**/*.{ts,tsx}", { cwd: root })
		.map((file) => file.replaceAll("\\", "/"))
		.toSorted();
}

/** The TypeScript files, and the JavaScript files that must also run on a Node without type stripping. */
export function sourceFiles(root: string): string[] {
	const scripts = globSync("**/*.js", { cwd: root }).map((file) => file.replaceAll("\\", "/"));
	return [...typeScriptFiles(root), ...scripts].toSorted();
}

export function readImports(root: string, file: string): Import[] {
	return [...readFileSync(join(root, file), "utf8").matchAll(IMPORT)].map(([, type, fixed, dynamic]) => {
		const from = (fixed ?? dynamic)!;
		const isFile = from.startsWith(".");
		const target = isFile ? join(dirname(file), from).replaceAll("\\", "/") : from;
		return { file, target, isFile, isTypeOnly: type !== undefined };
	});
}

/** The folders of the build that these files or their imports name. */
export function builtFoldersUsedBy(root: string, files: readonly string[]): string[] {
	const folders = new Set<string>();
	const reached = new Set(files);
	for (const file of reached) {
		if (!existsSync(join(root, file))) continue;
		for (const [, folder] of readFileSync(join(root, file), "utf8").matchAll(/[/}]dist\/(\w+)/g)) folders.add(folder!);
		for (const { target, isFile, isTypeOnly } of readImports(root, file)) {
			if (isFile && !isTypeOnly) reached.add(target);
		}
	}

	return [...folders];
}
