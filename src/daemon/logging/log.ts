// The daemon's log: pino JSON lines on stdout, each with the node's id, or sentences on a terminal. Levels: debug for
// details such as single messages, info for changes of the node's state, warn for violations by peers and what the
// operator should know, error for failures of this node, and fatal for a crash or a failed start.
import pino from "pino";
import { ignoreOutputErrors } from "../../platform/output.ts";
import type { EventBus } from "./events.ts";
import { logEvents } from "./event-log.ts";

interface LogOptions {
	readonly level: string;
	/** Whether the level is a name and the time is ISO 8601, without `pid` and `hostname` (--log-format json). */
	readonly hasLevelNames: boolean;
	/** Shows a JSON line, which it gets without the line break, as text. By default the JSON goes to stdout. */
	readonly show?: ((line: string) => void) | undefined;
}

const READABLE_FIELDS: pino.LoggerOptions = {
	base: {},
	timestamp: pino.stdTimeFunctions.isoTime,
	formatters: { level: (label) => ({ level: label }) },
};

export function openLog(events: EventBus, { level, hasLevelNames, show }: LogOptions) {
	let linesLost = 0;
	ignoreOutputErrors({ onLost: () => linesLost++, onRecovered: (lines) => events.emit("log-lost", { lines }) });

	const logger = pino(
		{ level, ...(hasLevelNames ? READABLE_FIELDS : {}) },
		{ write: (line) => (show === undefined ? process.stdout.write(line) : show(line.trimEnd())) },
	);
	// Log crashes too: Node prints the error to stderr and exits, but often only stdout is kept.
	process.on("uncaughtExceptionMonitor", (err) => logger.fatal({ node: events.nodeId, err }, "crashed"));
	events.wantsMessages = logger.isLevelEnabled("debug");
	return {
		...logEvents(events, logger),
		/** Lines that were dropped because stdout was not read, or the disk was full. */
		linesLost: () => linesLost,
	};
}
