// npm run benchmark -- range RIVAL [FROM TO ROUNDS CORE]: compares the CPU time that a node of this clone needs for a range,
// with all its processes, and that of a rival. The rival is another built clone, or an mprime, which gets only the
// exponents that the node had to test. Both run at once on the same core, so the scheduler gives them short turns, and
// a change of the machine's speed affects both alike. Linux only.
import { execFile } from "node:child_process";
import { appendFileSync, existsSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "../helpers/ports.ts";
import { withInterval } from "./race/interval.ts";
import { commandFor, lacksBenchmarks } from "./race/programs.ts";

const [rival = "", from = "36000", to = "40000", rounds = "4", core = "0"] = process.argv.slice(2);
const isMprime = statSync(rival, { throwIfNoEntry: false })?.isFile() === true;
if (!isMprime && (rival === "" || !existsSync(join(rival, "dist")))) {
	process.stderr.write("pass the folder of a built clone, or the program mprime, to compare with\n");
	process.exit(2);
}
const run = promisify(execFile);
const ours = join(import.meta.dirname, "../..");
const folder = mkdtempSync(join(tmpdir(), "gimps-node-range-"));
process.on("exit", () => rmSync(folder, { recursive: true }));

async function cpuSeconds(command: readonly string[], cwd: string): Promise<number> {
	const timed = ["-c", 'LC_ALL=C TIMEFORMAT="%U %S"; time "$@" >log', "bash", "taskset", "-c", core];
	const { stderr } = await run("bash", [...timed, ...command], { cwd });
	const [user, system] = stderr.trim().split(/\s/).slice(-2);
	return Number(user) + Number(system);
}

function timeNode(clone: string, port: number, cwd = mkdtempSync(join(folder, "node-"))): Promise<number> {
	const node = [process.execPath, resolve(clone, "bin/gimps-node.js"), "--port", String(port)];
	return cpuSeconds([...node, "--from", from, "--to", to, "--exit-when-done", "--nice", "0"], cwd);
}

function timeMprime(exponents: readonly number[]): Promise<number> {
	const cwd = mkdtempSync(join(folder, "mprime-"));
	const settings = { avx2: false, tunes: !lacksBenchmarks(rival) };
	const command = commandFor(resolve(rival), { name: "", exponents: exponents.slice(0, 1) }, cwd, settings);
	appendFileSync(join(cwd, "prime.txt"), "ExitWhenOutOfWork=1\n");
	writeFileSync(join(cwd, "worktodo.txt"), exponents.map((exponent) => `PRP=1,2,${exponent},-1,99,0\n`).join(""));
	return cpuSeconds(command, cwd);
}

async function testedExponents(port: number): Promise<number[]> {
	await timeNode(ours, port, folder);
	const { stdout } = await run(process.execPath, [join(ours, "bin/gimps-node.js"), "results"], { cwd: folder });
	const results = stdout
		.trim()
		.split("\n")
		.map((line) => JSON.parse(line));
	return [
		...new Set<number>(results.filter(({ status }) => ["C", "P"].includes(status)).map(({ exponent }) => exponent)),
	];
}

const port = await freePorts(2);
const tested = isMprime ? await testedExponents(port) : [];
const ratios: number[] = [];
for (let round = 0; round < Number(rounds); round++) {
	const [own, other] = await Promise.all([
		timeNode(ours, port),
		isMprime ? timeMprime(tested) : timeNode(rival, port + 1),
	]);
	process.stdout.write(`${own.toFixed(1)} s against ${other.toFixed(1)} s\n`);
	ratios.push(own / other);
}
const name = isMprime ? "mprime" : "the other clone";
process.stdout.write(`from ${from} to ${to}: ${withInterval(ratios)} of ${name}'s CPU time\n`);
