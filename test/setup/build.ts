// Brings dist/ up to date before any test runs, however vitest was started.
import { execFileSync } from "node:child_process";
import type { TestProject } from "vitest/node";

export function setup(project: TestProject): void {
	const build = (): void => {
		execFileSync(process.execPath, ["src/build/setup.js"], { cwd: project.config.root, stdio: "inherit" });
	};
	build();
	project.onTestsRerun(build);
}
