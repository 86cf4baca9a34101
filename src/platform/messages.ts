// The sentences that a command prints on stderr, including the reason why it failed. If its stdout is a JSON log, that
// reason is logged too. If stderr goes to the same file, as with 2>&1 or systemd, every sentence becomes a log line.
import { spawn } from "node:child_process";
import type { Writable } from "node:stream";
import { formatRecord, type Level } from "./log-record.ts";
import { isStderrInStdout } from "./output.ts";

interface Log {
	/** The values of --log-format and --log-level; null for their defaults. */
	readonly format: string | null;
	readonly level: string | null;
	readonly node?: number;
}

/** Undefined unless stdout is a JSON log. */
let jsonLog: Log | undefined;
/** The stream's own write(). It is looked up late, because the library loads this file too. */
const writeStdout = (...args: unknown[]): boolean =>
	Reflect.apply(Object.getPrototypeOf(process.stdout).write, process.stdout, args);

/** A program that writes each line of its input as the `text` of the log line in its argument. */
const RELAY = `const record = JSON.parse(process.argv[1]);
const now = () => (typeof record.time === "number" ? Date.now() : new Date());
readline.createInterface(process.stdin).on("line", (text) => console.log(JSON.stringify({ ...record, time: now(), text })));`;

/** Declares that the command logs to stdout. A later call, with better knowledge of the options, replaces this one. */
export function declareLog(log: Log): void {
	const isJson = !process.stdout.isTTY && log.format !== "pretty" && log.level !== "silent";
	jsonLog = isJson ? log : undefined;

	// Anything but a log line, such as a student's console.log, goes to stderr instead.
	const writeOnlyRecords = (text: string | Uint8Array): boolean =>
		typeof text === "string" && text.startsWith('{"level":') ? writeStdout(text) : process.stderr.write(text);
	process.stdout.write = isJson ? writeOnlyRecords : writeStdout;
	if (!isStderrInLog()) return;

	if (!process.listeners("uncaughtException").includes(exitOnCrash)) process.on("uncaughtException", exitOnCrash);
	process.stderr.write = (text: string | Uint8Array): boolean => {
		if (jsonLog === undefined) return process.stdout.write(text);
		report(Buffer.from(text).toString().trimEnd(), "warn");
		return true;
	};
}

/** Node's own report of a crash would not be JSON. A running node has logged the crash already, with its monitor. */
function exitOnCrash(error: Error): never {
	if (process.listenerCount("uncaughtExceptionMonitor") === 0) reportFailure(error.stack ?? String(error), false);
	process.exit(1);
}

export function isStderrInLog(): boolean {
	return jsonLog !== undefined && isStderrInStdout();
}

/**
 * Where another program's output must go so that it ends up on stderr. If that is the log, it is the input of a process
 * that makes log lines, and that may outlive this one. The caller must close it once the program has inherited it.
 */
export function stderrForProgram(): Writable | 2 {
	if (jsonLog === undefined || !isStderrInLog()) return 2;

	const record = formatRecord(jsonLog.format, "warn", { node: jsonLog.node }, "stderr");
	const relay = spawn(process.execPath, ["-e", RELAY, record], {
		stdio: ["pipe", 1, "ignore"],
		detached: true,
		windowsHide: true,
	});
	relay.on("error", () => {}).unref();
	return relay.stdin ?? 2;
}

export function report(text: string, level: Level = "info"): void {
	if (isStderrInLog()) writeRecord(level, { text }, "stderr");
	else process.stderr.write(`${text}\n`);
}

/** Like report(), but in the log the sentence is replaced by a line with this `msg` and these fields. */
export function reportFact(text: string, msg: string, fields: object): void {
	if (isStderrInLog()) writeRecord("info", fields, msg);
	else report(text);
}

/** Says why the command failed. Wrong usage is logged only if its sentence would otherwise end up in the log. */
export function reportFailure(reason: string, isUsageError: boolean): void {
	if (isStderrInLog() || !isUsageError) writeRecord("fatal", { reason }, "cannot run");
	if (!isStderrInLog()) process.stderr.write(`gimps-node: ${reason}\n`);
}

function writeRecord(level: Level, fields: object, msg: string): void {
	if (jsonLog === undefined) return;
	process.stdout.write(formatRecord(jsonLog.format, level, { node: jsonLog.node, ...fields }, msg));
}
