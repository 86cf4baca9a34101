// Tests start thousands of processes and threads, and each spends much of its start on compiling, or on stripping
// types. Node's compile cache avoids that, but is written only at an orderly exit, and most of these processes are
// killed. So this global setup fills the cache for them.
import { spawnSync } from "node:child_process";
import { globSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { TestProject } from "vitest/node";

const ENTRY_POINTS = [
	"dist/{cli,daemon,engine,storage,teaching}/**/*.js",
	"src/{engine,daemon,storage}/**/*-{main,thread}.ts",
	"src/engine/{create-engine,integers/half-gcd}.ts",
	"test/daemon/compute/cards/stand-in-main.ts",
	"test/events/seed-main.ts",
	"test/protocol/base/smallest-node.ts",
];

export function setup({ config: { root, env }, vitest }: TestProject): void {
	if (!vitest.state.getPaths().some((path) => path.endsWith(".live.test.ts"))) return;
	const urls = globSync(ENTRY_POINTS, { cwd: root }).map((file) => pathToFileURL(join(root, file)).href);
	// Node compiles all imports before it runs the first, which exits.
	const input = ["data:text/javascript,process.exit()", ...urls].map((url) => `import "${url}";`).join("\n");
	// A failure costs only time. The tests report a broken module.
	spawnSync(process.execPath, ["--input-type=module"], { input, env: { ...process.env, ...env } });
}
