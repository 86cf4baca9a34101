// Builds what the chosen test files use before they run, however vitest was started. A live test may
// use all of dist/. Any other uses the folders of dist/ that it or its imports name.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { TestProject } from "vitest/node";
import { readImports } from "../import-graph.ts";

export function setup(project: TestProject): void {
	const { root, watch } = project.vitest.config;
	const buildFor = (paths: readonly string[]): void => {
		const files = paths.map((path) => relative(root, path));
		const folders = files.some((file) => file.endsWith(".live.test.ts")) ? null : builtFoldersUsedBy(root, files);
		if (folders?.length === 0) return;
		const only = folders === null ? [] : [`--only=${folders.join()}`];
		const { status } = spawnSync(process.execPath, ["src/build/setup.js", ...only], { cwd: root, stdio: "inherit" });
		// The build has printed its error. In watch mode, the next save tries again.
		if (status !== 0 && !watch) throw new Error("the build failed");
	};
	buildFor(project.vitest.state.getPaths());
	project.onTestsRerun((specifications) => buildFor(specifications.map(({ moduleId }) => moduleId)));
}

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
