// Subscribes a logger to the events of a node: one line for each event, with the level and the text from log-lines.ts.
// Lines that peers can cause at will are rate-limited, so that no peer can fill the disk. Other subscribers still get
// every event.
import type { BaseLogger } from "pino";
import type { EventBus, EventName } from "./events.ts";
import { levelOf, LOG_LINES } from "./log-lines.ts";
import { labelFields, LogNames } from "./log-names.ts";

/**
 * The rate limit for each kind of log line that log-lines.ts marks as `isRateLimited`. Further lines are only counted.
 */
const MAX_LINES_PER_MINUTE = 100;
/**
 * The log events about connections, and their higher rate limit: a healthy node reconnects to each peer a few times
 * while a large network forms.
 */
const CONNECTION_LINES = {
	names: new Set<EventName>(["link-opened", "link-closed", "peer-joined", "peer-evicted"]),
	perMinute: 400,
};

export type Logger = Pick<BaseLogger, "debug" | "info" | "warn" | "error">;

/** For /metrics: the lines that the rate limit has withheld, and those that could not be written. */
export interface LogLosses {
	readonly linesWithheld: () => number;
	readonly linesLost: () => number;
}

export function logEvents(
	events: EventBus,
	logger: Logger,
	now: () => number = () => performance.now(),
): Pick<LogLosses, "linesWithheld"> {
	/** For each kind of line: when its current minute began, and how many have occurred since. */
	const windows = new Map<EventName, { readonly startedAt: number; lines: number }>();
	const names = new LogNames();
	let linesWithheld = 0;

	const closeWindows = (minAgeMs = 60_000): void => {
		for (const [name, { startedAt, lines }] of windows) {
			if (now() - startedAt < minAgeMs) continue;
			windows.delete(name);
			const excess = lines - limitOf(name);
			if (excess > 0) events.emit("log-withheld", { of: LOG_LINES[name].text, lines: excess });
		}
	};
	const countLine = (name: EventName): number => {
		const window = windows.get(name) ?? { startedAt: now(), lines: 0 };
		windows.set(name, window);
		return ++window.lines;
	};
	events.subscribe((name, fields) => {
		// A reset, which no peer can cause, makes the node connect to all its peers again.
		closeWindows(name === "reset" ? 0 : undefined);
		if (isAboutFormerId(events, name, fields)) return;

		const { text, isRateLimited } = LOG_LINES[name];
		const level = levelOf(name, fields);
		const nameFields = names.fieldsFor(name, fields);
		const lines = isRateLimited ? countLine(name) : 0;
		// A timer reports the suppressed lines, because a quiet node may have no further event for minutes.
		if (lines === limitOf(name) + 1) setTimeout(closeWindows, 61_000).unref();
		if (lines > limitOf(name)) linesWithheld++;
		else logger[level]<object>({ node: events.nodeId, ...fields, ...nameFields, ...labelFields(events, fields) }, text);
	});
	return { linesWithheld: () => linesWithheld };
}

/** A stored PRIME can name the id that this node had with --lan. The protocol takes that for a peer until it expires. */
function isAboutFormerId({ labels }: EventBus, name: EventName, fields: object): boolean {
	const isAboutPeer = name === "peer-joined" || name === "peer-evicted";
	return isAboutPeer && "peer" in fields && labels?.isFormerId(Number(fields.peer)) === true;
}

function limitOf(name: EventName): number {
	return CONNECTION_LINES.names.has(name) ? CONNECTION_LINES.perMinute : MAX_LINES_PER_MINUTE;
}
