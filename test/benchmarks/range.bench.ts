// npm run bench:range -- CLONE [FROM TO ROUNDS CORE]: compares the CPU time that a node of this clone and a node of
// another built clone need for a range, with all their processes. Both run at once on the same core, so the scheduler
// gives them short turns, and a change of the machine's speed affects both alike. Linux only.
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "../helpers/ports.ts";
import { withInterval } from "./race/interval.ts";

const [rival, from = "36000", to = "40000", rounds = "4", core = "0"] = process.argv.slice(2);
if (rival === undefined || !existsSync(join(rival, "dist"))) {
	process.stderr.write("bench:range: pass the folder of a built clone to compare with\n");
	process.exit(2);
}

async function cpuSeconds(clone: string, port: number): Promise<number> {
	const cwd = mkdtempSync(join(tmpdir(), "gimps-node-range-"));
	const node = [process.execPath, resolve(clone, "bin/gimps-node.js"), "--port", String(port)];
	const search = ["--from", from, "--to", to, "--exit-when-done", "--nice", "0"];
	const timed = ["-c", 'LC_ALL=C TIMEFORMAT="%U %S"; time "$@" >log', "bash", "taskset", "-c", core];
	try {
		const { stderr } = await promisify(execFile)("bash", [...timed, ...node, ...search], { cwd });
		const [user, system] = stderr.trim().split(/\s/).slice(-2);
		return Number(user) + Number(system);
	} finally {
		rmSync(cwd, { recursive: true });
	}
}

const ratios: number[] = [];
while (ratios.length < Number(rounds)) {
	const port = await freePorts(2);
	const [own, other] = await Promise.all([
		cpuSeconds(join(import.meta.dirname, "../.."), port),
		cpuSeconds(rival, port + 1),
	]);
	process.stdout.write(`${own.toFixed(1)} s against ${other.toFixed(1)} s\n`);
	ratios.push(own / other);
}
process.stdout.write(`from ${from} to ${to}: ${withInterval(ratios)} of the other clone's CPU time\n`);
