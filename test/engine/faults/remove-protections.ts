// `npm run verify -- protections`: removes each protection of protections.ts in turn, and runs the faults
// that the regular tests aim at it. The exit code is 1 if they pass without one.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { PROTECTIONS } from "./protections.ts";

for (const name of Object.keys(PROTECTIONS)) {
	const args = [join(import.meta.dirname, "inject.ts"), "--aimed", "--without", name];
	const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: "utf8" });
	const failure = /"failure":"(.*?)"/.exec(stdout)?.[1];
	console.log(`without ${name}: ${failure ?? `NOT NOTICED ${stderr}`}`);
	if (failure === undefined) process.exitCode = 1;
}
