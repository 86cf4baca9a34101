// Decides how much of the build a run of tests has to wait for.
import { builtFoldersUsedBy } from "../helpers/import-graph.ts";

/** The live tests in these folders run the program, but open no web page and read no type declarations. */
const WITHOUT_PAGES =
	/^test\/(cli|docs\/reference|daemon(?!\/http)|engine|gimps|kernels|net|old-data|peer|platform|simulation|storage|teaching\/(judge|grading))\//;

/** The folders of dist/ that these test files need, or null for all of them. */
export function foldersToBuild(root: string, files: readonly string[]): string[] | null {
	const live = files.filter((file) => file.endsWith(".live.test.ts"));
	if (!live.every((file) => WITHOUT_PAGES.test(file))) return null;
	const program = live.length > 0 ? ["cli", "kernels", "python"] : [];
	return [...new Set([...program, ...builtFoldersUsedBy(root, files)])];
}
