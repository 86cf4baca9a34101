// Formats numbers, times and names for display. Also has the current time, and the colour of a node.
import { formatDuration } from "../../status/describe/overview-parts.ts";
import { plural as pluralWith } from "../../common/plural.ts";

/** A shared formatter, because toLocaleString() would create a new one on every call. */
const INTEGER_FORMAT = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });

/** Rounds, and groups the digits: "21,701". */
export function formatInt(value: number): string {
	return INTEGER_FORMAT.format(value);
}

/** A short form for the labels of the strip: "1,234", "23.4k", "2M". */
export function formatCompact(value: number): string {
	if (value >= 1e9) return `${Number((value / 1e9).toPrecision(3))}G`;
	if (value >= 1e6) return `${Number((value / 1e6).toPrecision(3))}M`;
	if (value >= 1e4) return `${Number((value / 1e3).toPrecision(3))}k`;
	return formatInt(value);
}

export { formatDuration };

export function timeSince(unixSeconds: number): string {
	return formatDuration(nowSeconds() - unixSeconds);
}

/** A measured duration, with more precision below 10 s: "14 ms", "3.2 s". */
export function formatElapsed(seconds: number): string {
	if (seconds < 0.1) return `${Math.round(seconds * 1_000)} ms`;
	if (seconds < 1) return `${Math.round(seconds * 100) * 10} ms`;
	if (seconds < 10) return `${Number(seconds.toFixed(1))} s`;
	return formatDuration(seconds);
}

const CLOCK_FORMAT = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit", second: "2-digit" });
const MINUTE_FORMAT = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
const DAY_FORMAT = new Intl.DateTimeFormat("en-GB", { day: "numeric", month: "long" });
const DAY_MS = 86_400_000;

/** Formats a time of day with seconds: "13:50:18". */
export function formatClock(unixSeconds: number): string {
	return CLOCK_FORMAT.format(unixSeconds * 1_000);
}

/** The time of a log row: the time of day ("13:50:18") for a day, and then the row's age ("2 d ago"). */
export function formatRowTime(at: number, now: number = nowSeconds()): string {
	const days = Math.floor((1_000 * (now - at)) / DAY_MS);
	return days < 1 ? formatClock(at) : `${days} d ago`;
}

/** The current time in whole Unix seconds, so that ages change once a second. */
export function nowSeconds(): number {
	return Math.floor(Date.now() / 1_000);
}

export function secondsUntil(unixSeconds: number): number {
	return Math.max(0, Math.ceil(unixSeconds - nowSeconds()));
}

/**
 * Formats a time, with its day unless that is today: "13:50", "yesterday 22:10", "3 December 22:10". Both arguments are
 * Unix seconds.
 */
export function formatDate(at: number, now: number = nowSeconds()): string {
	const midnight = new Date(now * 1_000).setHours(0, 0, 0, 0);
	const time = MINUTE_FORMAT.format(at * 1_000);
	if (at * 1_000 >= midnight) return time;
	return at * 1_000 >= midnight - DAY_MS ? `yesterday ${time}` : `${DAY_FORMAT.format(at * 1_000)} ${time}`;
}

/** Formats a count with its noun: "1 node", "12 nodes". */
export function plural(count: number, noun: string): string {
	return pluralWith(count, noun, formatInt);
}

/** Joins names into a short list: "Cole", "Cole and Robinson", "Cole, Robinson and 3 more". */
export function joinNames(names: readonly string[], maxNames = 3): string {
	const shown =
		names.length > maxNames ? [...names.slice(0, maxNames - 1), `${names.length - maxNames + 1} more`] : names;
	return shown.length < 2 ? (shown[0] ?? "") : `${shown.slice(0, -1).join(", ")} and ${shown.at(-1)}`;
}

export function truncate(name: string, maxLength: number): string {
	const characters = Array.from(name);
	return characters.length > maxLength ? `${characters.slice(0, maxLength - 1).join("")}\u2026` : name;
}

/** The number of node colours that the style sheet defines. */
export const COLOUR_COUNT = 12;

/**
 * The colour of the node with this index in charts and tables. Nodes that do not report to the page have the index -1
 * and are grey.
 */
export function nodeColour(index: number): string {
	return index < 0 ? "var(--ink-soft)" : `var(--node-${index % COLOUR_COUNT})`;
}
