// Trial runs of an external program (--program). A trial starts a new test, and stops it at the first reported
// iteration. That shows within seconds whether the program can compute now, but not whether its results are right.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Program, recognise } from "./recognise.ts";
import { runProgram } from "./run-program.ts";
import { TestFolder } from "./test-folder.ts";
import { ensureFolder } from "../../../platform/retrying-files.ts";

interface TrialOptions {
	readonly nice: number;
	readonly timeoutMs: number;
	readonly signal: AbortSignal;
}

/**
 * The timeout for an external program's first trial run. It is long because the program compiles its kernels when it
 * first starts.
 */
const FIRST_TRIAL_TIMEOUT_MS = 300_000;

/**
 * Runs a trial and deletes its folder. Resolves with undefined on success, or else with a description of how the
 * program ended.
 */
export async function runTrial(
	program: Program,
	folder: TestFolder,
	options: TrialOptions,
): Promise<string | undefined> {
	const { path, extraArguments, minPower: power } = program;
	const { nice, timeoutMs, signal } = options;
	const run = {
		exponent: folder.exponent,
		power,
		folder: folder.path,
		path,
		extraArguments,
		threads: 1,
		throttle: 100,
	};
	const computes = new AbortController();
	await folder.untilUnused();
	await folder.remove();

	try {
		ensureFolder(folder.path);
		const ending = await runProgram(program, run, {
			nice,
			signal: AbortSignal.any([signal, computes.signal]),
			timeoutMsAt: () => timeoutMs,
			onIteration: () => computes.abort(),
		});
		signal.throwIfAborted();
		return computes.signal.aborted || folder.findProof() !== undefined ? undefined : ending;
	} finally {
		await folder.remove();
	}
}

/** Tries each value of --program. Describes the first failure, if there is one. */
export async function findFailingProgram(commands: readonly string[], start?: string): Promise<string | undefined> {
	const { signal } = new AbortController();
	for (const command of commands) {
		const program = await recognise(command, signal, start);
		const temporary = mkdtempSync(join(tmpdir(), "gimps_trial_"));
		const folder = new TestFolder(program.selfTest, join(temporary, "test"));
		const ending = await runTrial(program, folder, { nice: 0, timeoutMs: FIRST_TRIAL_TIMEOUT_MS, signal }).finally(() =>
			rmSync(temporary, { recursive: true, force: true }),
		);
		if (ending !== undefined) return `${program.path} does not compute; ${ending}`;
	}

	return undefined;
}
