// The sentences that a command prints on stderr, including the reason why it failed. If its stdout is a JSON log, that
// reason is logged too. If stderr goes to the same file, as with 2>&1 or systemd, every sentence becomes a log line.
import { formatRecord, type Level } from "../platform/log-record.ts";
import { isStderrInStdout } from "../platform/output.ts";

interface Log {
	/** The values of --log-format and --log-level; null for their defaults. */
	readonly format: string | null;
	readonly level: string | null;
	readonly node?: number;
}

/** Undefined unless stdout is a JSON log. */
let jsonLog: Log | undefined;

/** Declares that the command logs to stdout. A later call, with better knowledge of the options, replaces this one. */
export function declareLog(log: Log): void {
	const isJson = !process.stdout.isTTY && log.format !== "pretty" && log.level !== "silent";
	jsonLog = isJson ? log : undefined;
	if (!isStderrInLog()) return;

	process.stderr.write = (text: string | Uint8Array): boolean => {
		if (jsonLog === undefined) return process.stdout.write(text);
		report(Buffer.from(text).toString().trimEnd(), "warn");
		return true;
	};
}

export function isStderrInLog(): boolean {
	return jsonLog !== undefined && isStderrInStdout();
}

export function report(text: string, level: Level = "info"): void {
	if (isStderrInLog()) writeRecord(level, { text }, "stderr");
	else process.stderr.write(`${text}\n`);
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
