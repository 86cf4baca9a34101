// Runs one test on an external program, tracks its progress, and stops the program if it stalls. After a failed error
// check, a program rolls back to an earlier iteration. Repeated iterations count as progress, unless the program keeps
// failing at the same place.
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ProgramKind } from "./kinds.ts";
import { followLog, LastLines, readEnd } from "./program-output.ts";
import type { Run, Settings } from "./settings.ts";
import { runSupervised } from "./supervisor.ts";

const POLL_INTERVAL_MS = 500;
/** How long a program may take to save its work when it is asked to stop. */
const GRACE_MS = 30_000;
/**
 * How long a program may keep running after its result. On some systems mprime waits for more work instead of exiting.
 */
const EXIT_AFTER_RESULT_MS = 3_000;
/** How many times a program may roll back without passing its furthest iteration. */
const MAX_ROLLBACKS = 8;

interface RunOptions {
	readonly nice: number;
	readonly signal: AbortSignal;
	/** Returns how long the external program may stay at `iteration` before it counts as stalled. */
	readonly timeoutMsAt: (iteration: number) => number;
	/** Called whenever the program reports a new iteration number. The number decreases after a failed error check. */
	readonly onIteration: (iteration: number) => void;
}

/** Runs the program until it exits or is stopped. Resolves with a description of how it ended, for error messages. */
export async function runProgram(
	program: ProgramKind,
	run: Run,
	{ nice, signal, timeoutMsAt, onIteration }: RunOptions,
): Promise<string> {
	const { folder, exponent } = run;
	const settings = program.settingsFor(run);
	prepareFolder(program, folder, settings);

	const lastLines = new LastLines();
	let latest = 0;
	let furthest = 0;
	let rollbacks = 0;

	// Stall time is counted in polls, which excludes any time that the machine spends suspended.
	let stalledMs = 0;
	let finishedMs = 0;

	const onLine = (line: string): void => {
		lastLines.add(line);
		const iteration = Math.min(exponent, Number(program.progress.exec(line)?.[1] ?? latest));
		if (iteration === latest) return;

		if (iteration < latest) rollbacks++;
		if (iteration > furthest) [furthest, rollbacks] = [iteration, 0];
		latest = iteration;
		stalledMs = 0;
		onIteration(iteration);
	};

	const readLog = program.logFile === undefined ? undefined : followLog(join(folder, program.logFile), onLine);
	const stop = new AbortController();
	let ending = "";
	const timer = setInterval(() => {
		stalledMs += POLL_INTERVAL_MS;
		readLog?.();
		if (readResultLine(program, folder) !== "") finishedMs += POLL_INTERVAL_MS;

		if (stalledMs > timeoutMsAt(latest)) {
			ending ||= `it was stopped after ${Math.floor(stalledMs / 1_000)} s without progress (--program-timeout); `;
		}

		if (rollbacks > MAX_ROLLBACKS) ending ||= `it was stopped because it keeps going back from iteration ${furthest}; `;
		if (ending !== "" || finishedMs > EXIT_AFTER_RESULT_MS) stop.abort();
	}, POLL_INTERVAL_MS);
	await runSupervised([run.path, ...settings.args], {
		folder,
		// GPU programs keep normal priority: they need little CPU, but the GPU idles whenever they wait for it.
		nice: program.usesCard ? 0 : nice,
		signal: AbortSignal.any([signal, stop.signal]),
		graceMs: Math.min(GRACE_MS, timeoutMsAt(0)),
		stopFile: program.stopFile,
		onLine: readLog === undefined ? onLine : (line) => lastLines.add(line),
	}).finally(() => clearInterval(timer));

	readLog?.();
	return ending + lastLines.quote();
}

/** Returns the program's last JSON result line, or "" if there is none. */
export function readResultLine({ resultFile }: ProgramKind, folder: string): string {
	const lines = readEnd(join(folder, resultFile)).text.split(/\r?\n/);
	return lines.findLast((line) => line.startsWith("{")) ?? "";
}

function prepareFolder({ logFile, resultFile }: ProgramKind, folder: string, { files }: Settings): void {
	for (const name of [resultFile, logFile]) {
		if (name !== undefined) rmSync(join(folder, name), { force: true });
	}
	for (const [name, text] of Object.entries(files)) {
		if (text === "") rmSync(join(folder, name), { force: true });
		else writeFileSync(join(folder, name), text);
	}
}
