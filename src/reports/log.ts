// The daemon's log: pino JSON lines on stdout, each with the node's id, or sentences on a terminal.
// Levels: debug for details such as single messages, info for changes of the node's state, warn for
// violations by peers and what the operator should know, error for failures of this node.
import pino from "pino";
import { ignoreOutputErrors } from "../platform/output.ts";
import type { EventBus } from "./events.ts";
import { logEvents } from "./event-log.ts";

interface LogOptions {
	readonly level: string;
	/** Converts a JSON line into the sentence for a terminal, both without the line break. */
	readonly show?: ((line: string) => string) | undefined;
}

export function openLog(events: EventBus, { level, show }: LogOptions) {
	let linesLost = 0;
	ignoreOutputErrors({ onLost: () => linesLost++, onRecovered: (lines) => events.emit("log-lost", { lines }) });
	const logger = pino(
		{
			level,
			base: {},
			timestamp: pino.stdTimeFunctions.isoTime,
			formatters: { level: (label) => ({ level: label }) },
		},
		{ write: (line) => process.stdout.write(show === undefined ? line : `${show(line.trimEnd())}\n`) },
	);
	events.wantsMessages = logger.isLevelEnabled("debug");
	return {
		...logEvents(events, logger),
		/** Lines that were dropped because stdout was not read, or the disk was full. */
		linesLost: () => linesLost,
	};
}
