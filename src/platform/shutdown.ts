// The ways in which a command stops: with a one-line error (CommandError), on Ctrl-C or another signal after saving its
// work, or when its parent process exits. Also keeps long-running commands alive under nohup.
import { readFileSync } from "node:fs";
import { UserError } from "../common/user-error.ts";
import { attempt } from "../common/attempt.ts";
import { isBacklogged, protectOutput, stopWaitingForReaders } from "./output.ts";
import { processStat } from "./process-stat.ts";

/**
 * Thrown when a command cannot do what the user asked for. Its message is printed without a stack trace, and the exit
 * code is 1.
 */
export class CommandError extends UserError {
	override readonly name = "CommandError";
}

export const INTERRUPTED_EXIT_CODE = 130;
/** Signals within this time count as one, because the terminal and npm both deliver the same Ctrl-C. */
export const DUPLICATE_SIGNAL_MS = 1_000;
/** If an interrupted command takes longer than this to exit, the user is told why. */
const SLOW_EXIT_MS = 3_000;
/** How long a command that has failed may take to close what it has opened. */
const CLEAN_UP_MS = 10_000;

/**
 * Installs the default handlers for when the parent process exits, the terminal closes, or the output pipe breaks.
 * Called once at startup.
 */
export function installProcessHandlers(): void {
	// If this process has an IPC channel to its parent (such as the launcher or a cluster), it exits with the parent,
	// even if that was killed.
	if (process.channel !== undefined) {
		// Treat the parent's exit as SIGTERM. Call the command's handler directly if it has one, because on Windows a real
		// signal would end the process before it has saved its work.
		process.on("disconnect", () => {
			if (!process.emit("SIGTERM", "SIGTERM")) process.kill(process.pid, "SIGTERM");
		});
		process.channel.unref();
	}
	protectOutput();
	if (survivesHangUp) process.on("SIGHUP", () => {});
	// Ignore SIGUSR1, on which Node would open a debugger port that lets anyone who connects run code. `gimps-node work`
	// installs its own handler for this signal.
	if (process.platform !== "win32") process.on("SIGUSR1", () => {});
}

/**
 * Forces a failed command to exit after CLEAN_UP_MS, once its output has been written, so that a script or service
 * manager sees the failure. Otherwise it could hang: a hyperdht node that failed to get a port keeps the process alive
 * forever.
 */
export function exitAfterCleanUp(code: number): void {
	process.exitCode = code;
	setInterval(() => {
		if (![process.stdout, process.stderr].some(isBacklogged)) process.exit();
	}, CLEAN_UP_MS).unref();
}

/**
 * Calls the handler on Ctrl-C, Ctrl-Break (Windows) and `kill`. Unless the command runs under nohup, closing the
 * terminal calls it too.
 */
export function onStopSignal(handler: (signal: NodeJS.Signals) => void): void {
	const onSignal = (signal: NodeJS.Signals): void => {
		stopWaitingForReaders();
		handler(signal);
	};
	for (const signal of ["SIGINT", "SIGTERM", "SIGBREAK"] as const) process.on(signal, onSignal);
	if (!survivesHangUp) process.on("SIGHUP", onSignal);
}

/**
 * Whether the process should keep running when its terminal closes. nohup makes a process ignore SIGHUP, but Node
 * resets ignored signals when it starts. So the user's intent is inferred from other signs.
 */
const survivesHangUp = isStartedByNohup() || isInputWriteOnly() || doesAncestorIgnoreHangUp();

/**
 * Whether nohup started this process, judging by the variable _, which bash, zsh and ksh set to the command they run.
 */
function isStartedByNohup(): boolean {
	return /(^|\/)nohup$/.test(process.env["_"] ?? "");
}

/**
 * Whether stdin is write-only, a sign of nohup. GNU's nohup replaces a terminal on stdin with a write-only file. On
 * Linux, the flags of such a file end in 1 (O_WRONLY).
 */
function isInputWriteOnly(): boolean {
	return /^flags:.*1$/m.test(attempt(() => readFileSync("/proc/self/fdinfo/0", "utf8"), ""));
}

/**
 * Whether an ancestor in the same session ignores SIGHUP, such as a script with `trap '' HUP`, or one that nohup
 * started.
 */
function doesAncestorIgnoreHangUp(): boolean {
	const self = processStat("self");
	for (
		let current = self;
		current !== undefined && current.session === self?.session;
		current = processStat(current.parent)
	) {
		if (current.ignoresHangUp) return true;
	}
	return false;
}

/**
 * Runs work that the user can interrupt. The first Ctrl-C aborts the signal; the work should then save its state and
 * reject with the signal's reason, and this function returns undefined and sets the exit code to 130. A later Ctrl-C
 * exits at once, leaving the compute processes to finish saving.
 */
export async function untilInterrupted<T>(
	work: (signal: AbortSignal) => Promise<T>,
	slowExitMessage?: string,
): Promise<T | undefined> {
	const interrupt = new AbortController();
	let interruptedAt = Number.POSITIVE_INFINITY;
	let messageTimer: NodeJS.Timeout | undefined;
	const onSignal = (): void => {
		if (performance.now() - interruptedAt > DUPLICATE_SIGNAL_MS) process.exit(INTERRUPTED_EXIT_CODE);
		if (interrupt.signal.aborted) return;

		interruptedAt = performance.now();
		interrupt.abort();
		if (slowExitMessage === undefined) return;

		messageTimer = setTimeout(
			() => process.stderr.write(`${process.stderr.isTTY ? "\n" : ""}${slowExitMessage}\n`),
			SLOW_EXIT_MS,
		);
	};

	onStopSignal(onSignal);
	try {
		return await work(interrupt.signal);
	} catch (error) {
		if (!interrupt.signal.aborted || error !== interrupt.signal.reason) throw error;
		process.exitCode = INTERRUPTED_EXIT_CODE;
		return undefined;
	} finally {
		clearTimeout(messageTimer);
	}
}
