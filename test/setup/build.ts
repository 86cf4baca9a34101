// Builds what the chosen test files use before they run, however vitest was started.
import { spawnSync } from "node:child_process";
import { relative } from "node:path";
import type { TestProject } from "vitest/node";
import { foldersToBuild } from "./folders-to-build.ts";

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
