// Builds what the chosen test files use before they run, however vitest was started.
import { spawnSync } from "node:child_process";
import { relative } from "node:path";
import type { TestProject } from "vitest/node";
import { builtFoldersUsedBy } from "../helpers/import-graph.ts";

/** The live tests in these folders run the program, but open no web page and read no type declarations. */
const WITHOUT_PAGES =
	/^test\/(cli|daemon(?!\/http)|engine|gimps|kernels|net|old-data|peer|platform|simulation|storage|teaching\/(judge|grading))\//;

/** The folders of dist/ that these test files need, or null for all of them. */
export function foldersToBuild(root: string, files: readonly string[]): string[] | null {
	const live = files.filter((file) => file.endsWith(".live.test.ts"));
	if (!live.every((file) => WITHOUT_PAGES.test(file))) return null;
	const program = live.length > 0 ? ["cli", "kernels", "python"] : [];
	return [...new Set([...program, ...builtFoldersUsedBy(root, files)])];
}

export function setup(project: TestProject): void {
	const { root, watch } = project.vitest.config;
	const buildFor = (paths: readonly string[]): void => {
		const files = paths.map((path) => relative(root, path).replaceAll("\\", "/"));
		const folders = foldersToBuild(root, files);
		if (folders?.length === 0) return;
		const only = folders === null ? [] : [`--only=${folders.join()}`];
		const { status } = spawnSync(process.execPath, ["src/build/setup.js", ...only], { cwd: root, stdio: "inherit" });
		// The build has printed its error. In watch mode, the next save tries again.
		if (status !== 0 && !watch) throw new Error("the build failed");
	};
	buildFor(project.vitest.state.getPaths());
	project.onTestsRerun((specifications) => buildFor(specifications.map(({ moduleId }) => moduleId)));
}
