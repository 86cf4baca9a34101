// The daemon's log: pino JSON lines on stdout, each with the node's id, or sentences on a terminal.
// Levels: debug for details such as single messages, info for changes of the node's state, warn for
// violations by peers and what the operator should know, error for failures of this node.
import { fstatSync } from "node:fs";
import { isatty } from "node:tty";
import pino from "pino";
import { attempt } from "../common/attempt.ts";
import { lineWriter, ignoreClosedPipe } from "../platform/line-file.ts";
import type { EventBus } from "./events.ts";
import { logEvents } from "./event-log.ts";

interface LogOptions {
	readonly level: string;
	/** Converts a JSON line into the sentence for a terminal, both without the line break. */
	readonly show?: ((line: string) => string) | undefined;
}

export function openLog(events: EventBus, { level, show }: LogOptions) {
	let linesLost = 0;
	let linesReported = 0;
	const reportLostLines = (): void => {
		const lines = linesLost - linesReported;
		linesReported = linesLost;
		if (lines > 0) events.emit("log-lost", { lines });
	};
	const output = openOutput(() => linesLost++, reportLostLines);
	const logger = pino(
		{
			level,
			base: {},
			timestamp: pino.stdTimeFunctions.isoTime,
			formatters: { level: (label) => ({ level: label }) },
		},
		{ write: (line) => output.write(show === undefined ? line : `${show(line.trimEnd())}\n`) },
	);
	events.wantsMessages = logger.isLevelEnabled("debug");
	return {
		...logEvents(events, logger),
		/** Lines that were dropped because stdout was not read, or the disk was full. */
		linesLost: () => linesLost,
		/** Writes the buffered lines, unless stdout is not read. Must be the last call. */
		end: output.end,
	};
}

/** A few seconds of a busy node's log at level debug. */
const MAX_BUFFERED_BYTES = 8 * 2 ** 20;
/** When the process ends, the reader of a pipe has this long to read the rest. */
const FINAL_FLUSH_TIMEOUT_MS = 500;
const STDOUT = 1;

interface Output {
	readonly write: (line: string) => void;
	/** Resolves when everything is written, or after a timeout. */
	readonly end: () => Promise<void>;
}

/**
 * Opens stdout, which may be a pipe, a terminal or a file. A reader that stops reading must not
 * block the node: lines are buffered up to a limit, and then dropped. (A pipe on Windows does
 * block, because Node writes to it synchronously.) `onRecovered` is called when lines can be
 * written again.
 */
function openOutput(onLost: () => void, onRecovered: () => void): Output {
	const stats = fstatSync(STDOUT);
	// On a Windows terminal only process.stdout prints non-ASCII characters correctly.
	if (stats.isFIFO() || stats.isSocket() || (isatty(STDOUT) && process.platform === "win32")) {
		return openPipe(onLost, onRecovered);
	}
	if (isatty(STDOUT)) return openTerminal(onLost, onRecovered);
	return { write: lineWriter(STDOUT, { onLost, onRecovered }), end: () => Promise.resolve() };
}

/**
 * Uses process.stdout, which writes from the event loop. A background thread that waits for the
 * reader would keep the process from exiting.
 */
function openPipe(onLost: () => void, onRecovered: () => void): Output {
	const { stdout } = process;
	stdout.on("error", ignoreClosedPipe).on("drain", onRecovered);
	return {
		write: (line) => {
			if (stdout.writableLength > MAX_BUFFERED_BYTES || !stdout.writable) onLost();
			else stdout.write(line);
		},
		end: () =>
			new Promise((resolve) => {
				setTimeout(resolve, FINAL_FLUSH_TIMEOUT_MS);
				if (stdout.writable) stdout.write("", () => resolve());
				else resolve();
			}),
	};
}

/** Writes asynchronously, so that Ctrl-S stops only the output and not the node. */
function openTerminal(onLost: () => void, onRecovered: () => void): Output {
	const destination = pino.destination({ dest: STDOUT, sync: false, maxLength: MAX_BUFFERED_BYTES });
	// Fails if stdout is closed: then there is nothing to write.
	const flush = (): void => attempt(() => destination.flushSync(), undefined);
	destination.on("error", ignoreClosedPipe).on("drop", onLost).on("drain", onRecovered);
	process.on("exit", flush);
	return { write: (line) => void destination.write(line), end: () => Promise.resolve(flush()) };
}
