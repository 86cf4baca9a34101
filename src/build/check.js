// `npm run check`: checks format and lint rules in all code, and types in src. Changes no file. The
// exit code is 1 if a check fails.
import { spawnSync } from "node:child_process";

const CHECKS = [
	["oxfmt", "--check", "src", "test", "bin", "vitest.config.ts"],
	["oxlint", "--type-aware", "--deny-warnings", "src", "test", "bin", "vitest.config.ts"],
	["tsc", "-p", "tsconfig.json"],
	["tsc", "-p", "src/web/tsconfig.json"],
];

for (const [tool, ...args] of CHECKS) {
	const { status, error } = spawnSync(tool, args, { stdio: "inherit", shell: process.platform === "win32" });
	if (error !== undefined || status !== 0) {
		process.stderr.write(`failed: ${tool} ${args.join(" ")}\n`);
		process.exitCode = 1;
	}
}
