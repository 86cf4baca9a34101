// Turns the core's outputs into log lines, counters and the log of messages. It observes only.
import { sourceOf } from "../../common/address.ts";
import { dropOldest } from "../../common/drop-oldest.ts";
import type { Output } from "../../node/events.ts";
import type { MessageEntry } from "../../http/contract.ts";
import type { AnyMessage } from "../../protocol/messages/kinds.ts";
import { KEY_REASONS } from "../../net/handshake.ts";
import type { Logger } from "./log.ts";
import { LOG_LINES, type LogName, shortKey } from "./log-lines.ts";
import { count, MessageLog } from "./message-log.ts";
import { seconds } from "./node-state.ts";
import { SearchRate } from "./search-rate.ts";

/** Fields that the log adds to each line. A fact with the same name would appear twice in the JSON object. */
type NotOfEachLine = { readonly [Name in "level" | "time" | "node" | "msg"]?: never };

/** A source without the right network key is logged this often: it may be a machine of the operator that was set up wrongly. */
const REPORT_AGAIN_AFTER_MS = 3_600_000;
const SOURCES_MAX = 1_024;

export type EventRecorder = ReturnType<typeof recordEvents>;

export function recordEvents(log: Logger, now: () => number) {
	const [messageLog, searchRate] = [new MessageLog(), new SearchRate()];
	const { counts, peers } = messageLog;
	const limits = new LogLimits();
	/** When each source without the right network key was last logged, oldest first. */
	const outsiders = new Map<string, number>();

	const writeLine = (name: LogName, facts: object): void => {
		const { level, text } = LOG_LINES[name];
		log[level](facts, text);
	};
	// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- facts of all names are allowed but those
	const write = <Facts extends object>(name: LogName, facts: Facts & NotOfEachLine): void => {
		const at = now();
		for (const { name: of, lines } of limits.takeSuppressed(at)) writeLine("log-withheld", { of: LOG_LINES[of].text, lines });
		if (limits.admits(at, name)) writeLine(name, facts);
		else count(counts.log_lines_dropped, "too many of a kind");
	};
	const recordMessage = (at: number, whole: AnyMessage, how: Pick<MessageEntry, "received" | "peer" | "duplicate">): void => {
		const message = summaryOf(whole);
		const { received = false, peer, duplicate = false } = how;
		messageLog.add({ ...message, timestamp: seconds(at), ...how });
		if (received) write("message-received", { peer, duplicate, ...message });
		else write("message-sent", { peer, ...message });
	};
	const recordEvent = (at: number, output: Extract<Output, { readonly type: "event" }>): void => {
		const { event, facts } = output;
		const counter = LOG_LINES[event].counts;
		if (counter !== undefined) counts[counter]++;
		if (event === "reset") messageLog.clear(seconds(at));
		if (output.event === "rumour-started") messageLog.startedRumour(output.facts.msg_id);
		if (output.event === "prime-confirmed") messageLog.confirmed({ ...output.facts, timestamp: seconds(at) });
		if (output.event === "peer-evicted") peers.evicted(output.facts.peer, seconds(now()));
		if (output.event === "peer-joined") peers.evicted(output.facts.peer, null);
		if (output.event === "page-taken") {
			const { key, written, records, squarings } = output.facts;
			searchRate.batch(now(), { key, at: written * 1_000, tests: records, squarings });
		}
		write(event, facts);
	};
	const isDueForReport = (source: string): boolean => {
		const at = now();
		if (at - (outsiders.get(source) ?? Number.NEGATIVE_INFINITY) < REPORT_AGAIN_AFTER_MS) return false;
		outsiders.delete(source);
		outsiders.set(source, at);
		dropOldest(outsiders, SOURCES_MAX);
		return true;
	};
	return {
		messageLog,
		searchRate,
		write,
		refused: (host: string, reason: string): void => {
			count(counts.connections_refused, reason);
			write(KEY_REASONS.has(reason) && isDueForReport(sourceOf(host)) ? "outsider-refused" : "connection-refused", { host, reason });
		},
		performed: (output: Output, at: number): void => {
			switch (output.type) {
				case "record":
					return messageLog.discovered({ exponent: output.exponent, finder: output.finder, timestamp: seconds(at) });
				case "send":
					return output.to.forEach(({ peer }) => recordMessage(at, output.message, { peer }));
				case "message-received": {
					const { message, duplicate } = output;
					return recordMessage(at, message, { received: true, peer: message.msg_forwarder, ...(duplicate && { duplicate }) });
				}
				case "dropped":
					return count(counts.messages_dropped, output.msg_type);
				case "trust":
					counts.links_opened++;
					return;
				case "fault": {
					const { peer, fault } = output;
					count(counts.faults, fault.code);
					const { hint: _hint, ...facts } = fault;
					const error = Object.values(facts).join(" ");
					return messageLog.add({ error, timestamp: seconds(now()), received: true, ...(peer === null ? {} : { peer }) });
				}
				case "event":
					return recordEvent(at, output);
				default:
					return;
			}
		},
	};
}

const LINES_EACH_MINUTE = 100;
const MINUTE_MS = 60_000;

/** Limits the lines that peers can cause to LINES_EACH_MINUTE of a kind, followed by one line with the number of the others. */
class LogLimits {
	readonly #minutes = new Map<LogName, { readonly beganAt: number; lines: number }>();

	admits(now: number, name: LogName): boolean {
		if (LOG_LINES[name].isRateLimited !== true) return true;
		const minute = this.#minutes.get(name) ?? { beganAt: now, lines: 0 };
		this.#minutes.set(name, minute);
		return ++minute.lines <= LINES_EACH_MINUTE;
	}

	/** Numbers of suppressed lines in past minutes. Each is returned once. */
	takeSuppressed(now: number): { readonly name: LogName; readonly lines: number }[] {
		const passed = [...this.#minutes].filter(([, { beganAt }]) => now - beganAt >= MINUTE_MS);
		for (const [name] of passed) this.#minutes.delete(name);
		return passed.flatMap(([name, { lines }]) => (lines > LINES_EACH_MINUTE ? { name, lines: lines - LINES_EACH_MINUTE } : []));
	}
}

type MessageSummary = Omit<MessageEntry, "timestamp" | "received" | "peer" | "duplicate">;

/** A message as the page shows it: complete if it belongs to the base protocol, otherwise with a summary of its data. */
function summaryOf(message: AnyMessage): MessageSummary {
	const about = aboutOf(message);
	return about === undefined ? (message as MessageSummary) : { ...message, data: null, about };
}

/** What a message of the shared search is about, in words; undefined for the base protocol. */
function aboutOf(message: AnyMessage): string | undefined {
	switch (message.msg_type) {
		case "LEASE":
			return firstOf(message.data, ({ key, cells, seconds: lasts }) => {
				return `${shortKey(key)} holds ${plural(cells.length, "cell")} from ${cells[0] ?? "none"} for ${lasts} s`;
			});
		case "HAVE": {
			const { heads, forks } = message.data;
			const [first, ...others] = heads;
			const named = first === undefined ? "" : `: ${shortKey(first[0])} to ${first[1]}${others.length > 0 ? " ..." : ""}`;
			return `${plural(heads.length, "journal")}${named}${forks.length > 0 ? `, ${forks.length} forked` : ""}`;
		}
		case "WANT":
			return firstOf(message.data, ([key, from, batches]) => `${plural(batches, "page")} of ${shortKey(key)} from ${from}`);
		case "RESULT":
			return firstOf(message.data, ({ key, seq, records }) => `${shortKey(key)} page ${seq}, ${plural(records.length, "record")}`);
		case "KEY":
			return `key ${shortKey(message.data.key)}`;
		case "PROOF":
			return "signature";
		case "PIECE": {
			const { hash, at, bytes } = message.data;
			return `${bytes === undefined ? "asks for" : bytes === "" ? "has no" : "a piece of"} proof ${shortKey(hash)} from byte ${at}`;
		}
		default:
			return undefined;
	}
}

/** Describes the first item of a list, and counts the others. */
function firstOf<Item>([first, ...others]: readonly Item[], describe: (item: Item) => string): string {
	if (first === undefined) return "nothing";
	return others.length > 0 ? `${describe(first)}, and ${others.length} more` : describe(first);
}

function plural(many: number, one: string): string {
	return `${many} ${one}${many === 1 ? "" : "s"}`;
}
