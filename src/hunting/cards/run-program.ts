// Starts another program on one test, follows its progress, and stops it if it makes none.
import { closeSync, openSync, readFileSync, readSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import type { ProgramKind, Run } from "./kinds.ts";
import { runSupervised } from "./supervisor.ts";

const POLL_INTERVAL_MS = 500;
/** The time to save after SIGINT. */
const GRACE_MS = 30_000;
/** On some systems mprime waits for more work after its result. */
const EXIT_AFTER_RESULT_MS = 3_000;
const QUOTED = { lines: 5, characters: 200 };
const MAX_LOG_BYTES_PER_POLL = 65_536;

interface RunOptions {
	readonly nice: number;
	readonly signal: AbortSignal;
	/** How long the program may take to get beyond this iteration. */
	readonly timeoutMsAt: (iteration: number) => number;
	readonly onIteration: (iteration: number) => void;
}

/** Settles when the program has ended. Resolves with a description of that end, for an error message. */
export async function runProgram(
	program: ProgramKind & { readonly path: string; readonly extraArguments: readonly string[] },
	run: Run,
	{ nice, signal, timeoutMsAt, onIteration }: RunOptions,
): Promise<string> {
	const { folder, exponent } = run;
	prepareFolder(program, run);
	const lastLines = new Set<string>();
	let reached = 0;
	// Counting polls leaves out the time during which the machine is suspended.
	let stalledMs = 0;
	let finishedMs = 0;
	const onLine = (line: string): void => {
		if (line.trim() !== "") lastLines.add(line);
		if (lastLines.size > QUOTED.lines) lastLines.delete([...lastLines][0]!);
		const iteration = Math.min(exponent, Number(program.progress.exec(line)?.[1] ?? 0));
		if (iteration <= reached) return;
		reached = iteration;
		stalledMs = 0;
		onIteration(iteration);
	};
	const readLog = program.logFile === undefined ? undefined : follow(join(folder, program.logFile), onLine);
	const stop = new AbortController();
	let ending = "";
	const timer = setInterval(() => {
		stalledMs += POLL_INTERVAL_MS;
		readLog?.();
		if (readResultLine(program, folder) !== "") finishedMs += POLL_INTERVAL_MS;
		if (stalledMs > timeoutMsAt(reached)) {
			ending ||= `it was stopped after ${Math.floor(stalledMs / 1_000)} s without progress (--program-timeout); `;
		}
		if (ending !== "" || finishedMs > EXIT_AFTER_RESULT_MS) stop.abort();
	}, POLL_INTERVAL_MS);
	// Our arguments come first, because mprime ignores all that follow a word without a hyphen.
	await runSupervised([program.path, ...program.argumentsFor(run), ...program.extraArguments], {
		folder,
		// A card needs little of the processor, but stands still whenever it has to wait for it.
		nice: program.usesCard ? 0 : nice,
		signal: AbortSignal.any([signal, stop.signal]),
		graceMs: Math.min(GRACE_MS, timeoutMsAt(0)),
		onLine,
	}).finally(() => clearInterval(timer));
	readLog?.();
	return ending + quoteLastLines([...lastLines]);
}

/** Empty if there is none. */
export function readResultLine({ resultFile }: ProgramKind, folder: string): string {
	const lines = attempt(() => readFileSync(join(folder, resultFile), "utf8"), "").split(/\r?\n/);
	return lines.findLast((line) => line.startsWith("{")) ?? "";
}

export function quoteLastLines(lines: readonly string[]): string {
	const last = lines.filter((line) => line.trim() !== "").slice(-QUOTED.lines);
	if (last.length === 0) return "it printed nothing";
	return `its last lines: ${last.map((line) => line.trim().slice(0, QUOTED.characters)).join(" | ")}`;
}

function prepareFolder({ filesFor, logFile, resultFile }: ProgramKind, run: Run): void {
	for (const name of [resultFile, logFile]) {
		if (name !== undefined) rmSync(join(run.folder, name), { force: true });
	}
	for (const [name, text] of Object.entries(filesFor?.(run) ?? {})) {
		if (text === "") rmSync(join(run.folder, name), { force: true });
		else writeFileSync(join(run.folder, name), text);
	}
}

/** Returns a function that reports the complete lines that were added to the file since its last call. */
function follow(path: string, onLine: (line: string) => void): () => void {
	const buffer = Buffer.alloc(MAX_LOG_BYTES_PER_POLL);
	let position = 0;
	return () => {
		const file = attempt(() => openSync(path, "r"), undefined);
		if (file === undefined) return;
		const count = attempt(() => readSync(file, buffer, { position }), 0);
		closeSync(file);
		const end = buffer.subarray(0, count).lastIndexOf("\n") + 1;
		position += end;
		for (const line of buffer.toString("utf8", 0, end).split(/\r?\n/)) onLine(line);
	};
}
