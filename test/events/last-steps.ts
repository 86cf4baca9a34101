// Lets a fault hit each file operation between a test's last squaring and its result line, one in each
// run (fault-at.c). In the end there must be the same result and the same proof as without a fault, once.
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { attempt } from "../../src/common/attempt.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { DaemonProcess, type ProcessOptions } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { until } from "../helpers/until.ts";
import { hasProof, isCorrect, type ResultLine } from "./arithmetic.ts";
import { jsonLines } from "./machine.ts";

export interface LastStepsOptions {
	readonly command: "work" | "run";
	/** A prime takes the path of a long test, whose final state is saved, and then has a second run. */
	readonly exponent: number;
	/** After a kill the command is repeated. A disk that goes away comes back while the command runs. */
	readonly fault: "kill" | "absent-disk";
	readonly clone: string;
	/** Which operations to hit, given lines such as "rename /disk/worktodo.txt.new". Default: all. */
	readonly only?: RegExp | undefined;
	readonly atOnce: number;
}

interface Run {
	readonly operations: string[];
	/** What must not depend on the fault. */
	readonly outcome: string;
	readonly output: string;
}

export const EXPONENTS = { composite: 4_201, prime: 4_253 };
const OUTAGE_MS = 700;

/** The reason if this machine cannot run the test, otherwise undefined. */
export function lastStepsSkipReason(): string | undefined {
	if (process.platform !== "linux") return "LD_PRELOAD needs Linux";
	return spawnSync("cc", ["--version"]).error === undefined ? undefined : "there is no C compiler";
}

/** Returns how many operations were hit, and a description of each that changed the outcome. */
export async function hitLastSteps(options: LastStepsOptions): Promise<{ hits: number; faults: string[] }> {
	const top = temporaryFolder();
	execFileSync("cc", ["-shared", "-fPIC", "-o", join(top, "fault-at.so"), join(import.meta.dirname, "fault-at.c")]);

	const undisturbed = await runWithFault(top, 0, options);
	if (!/^exit 0; correct, proved \w+$/.test(undisturbed.outcome)) throw new Error(JSON.stringify(undisturbed));

	const waiting = undisturbed.operations.flatMap((line, index) =>
		options.only?.test(line) === false ? [] : index + 1,
	);
	const hits = waiting.length;
	const faults: string[] = [];
	const runWaiting = async (): Promise<void> => {
		for (let at = waiting.shift(); at !== undefined; at = waiting.shift()) {
			const { operations, outcome, output } = await runWithFault(top, at, options);
			if (outcome !== undisturbed.outcome) faults.push(`before ${at}, ${operations[at - 1]}: ${outcome}\n${output}`);
		}
	};

	await Promise.all(Array.from({ length: options.atOnce }, runWaiting));
	return { hits, faults };
}

async function runWithFault(
	top: string,
	at: number,
	{ command, exponent, fault, clone }: LastStepsOptions,
): Promise<Run> {
	const home = join(top, String(at));
	const [disk, trace] = [join(home, "disk"), join(home, "trace")];
	mkdirSync(`${disk}-itself`, { recursive: true });
	symlinkSync("disk-itself", disk);
	const range = `--from ${exponent} --to ${exponent} --prove-above 0`;
	const node = `--port ${await freePorts()} --data-dir ${disk}`;
	const line = `${command === "work" ? `work --dir ${disk} --proof-power 2` : `${node} ${range}`} --exit-when-done`;
	if (command === "work") writeFileSync(join(disk, "worktodo.txt"), `PRP=1,2,${exponent},-1\n`);
	const processes: DaemonProcess[] = [];
	const start = (words: string, env: ProcessOptions["env"] = {}): DaemonProcess => {
		// Untied, the program and its children are a process group of their own, which the fault kills.
		const program = [process.execPath, join(clone, "bin", "gimps-node.js")] as const;
		processes.push(new DaemonProcess(words.split(" "), { program, env, tied: false }));
		return processes.at(-1);
	};

	const first = start(line, {
		LD_PRELOAD: join(top, "fault-at.so"),
		FAULT_FOLDER: "/disk",
		FAULT_FROM: `${exponent}.residue`,
		FAULT_TRACE: trace,
		FAULT_AT: String(at),
		FAULT_LINK: fault === "kill" ? undefined : disk,
	});
	await until("the fault has happened", () => first.hasEnded || !existsSync(disk)).catch(() => {});
	if (!existsSync(disk)) await sleep(OUTAGE_MS).then(() => attempt(() => symlinkSync("disk-itself", disk), undefined));
	const code = await exitCodeOf(first.child.signalCode === "SIGKILL" ? start(line) : first);
	const folder = command === "work" ? disk : join(home, "export");
	if (command === "run") await exitCodeOf(start(`results --data-dir ${disk} --export ${folder}`));

	const read = (path: string): string => attempt(() => readFileSync(path, "utf8"), "");
	const results = jsonLines<ResultLine>(read(join(folder, "results.json.txt"))).map(async (result) => {
		const proof = hasProof(result, join(folder, "proof")) ? `proved ${result.proof!.md5}` : "without its one proof";
		return `${(await isCorrect(result)) ? "correct" : "wrong"}, ${proof}`;
	});
	return {
		operations: read(trace).trimEnd().split(/ *\n/),
		outcome: [`exit ${code}`, ...(await Promise.all(results))].join("; ") + read(join(disk, "worktodo.txt")),
		output: processes.map(({ stdout, stderr }) => (command === "run" ? stdout : "") + stderr).join("\n"),
	};
}

async function exitCodeOf(program: DaemonProcess): Promise<number | null> {
	await until("the program ends", () => program.hasEnded).catch(() => program.child.kill("SIGKILL"));
	return (await program.ended).code;
}
