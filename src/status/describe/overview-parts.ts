// The table types and the number and time formatters for the overview (overview.ts) that `status` and the dashboard
// show.

/** Selects a colour on the dashboard. The text always conveys the same information without it. */
export type Tone = "good" | "idle" | "bad";

export interface OverviewRow {
	readonly cells: readonly string[];
	/** The row's progress from 0 to 1, if one of its cells shows a progress value. */
	readonly share?: number;
	readonly tone?: Tone;
}

export interface OverviewTable {
	readonly title: string;
	readonly columns: readonly string[];
	readonly rows: readonly OverviewRow[];
	/** Sentences below the rows. */
	readonly notes: readonly string[];
}

// These are options, not Intl formatters, because creating the first formatter would delay every node's startup.
const TIME_FORMAT = { dateStyle: "medium", timeStyle: "short" } as const;
const DAY_FORMAT = { dateStyle: "medium" } as const;
/** An estimated finish further ahead than this is shown as a date, without a time of day. */
const MAX_PRECISE_SECONDS = 2 * 86_400;

export const formatCount = (count: number): string => count.toLocaleString("en");

/** A rough duration: "under 1 s", "7 min", "2 days". */
export function formatDuration(seconds: number): string {
	if (!Number.isFinite(seconds)) return "unknown";
	if (seconds < 1) return "under 1 s";
	if (seconds < 90) return `${Math.round(seconds)} s`;
	if (seconds < 5_400) return `${Math.round(seconds / 60)} min`;
	if (seconds < 172_800) return `${Math.round(seconds / 3_600)} h`;

	return `${Math.round(seconds / 86_400)} days`;
}

export function describeRange(range: { from: number; to: number | null }, format = (n: number) => String(n)): string {
	return `from ${format(range.from)} ${range.to === null ? "upwards" : `to ${format(range.to)}`}`;
}

/** Formats a Unix time. Other nodes may report any number, so an invalid date gives "unknown". */
export function formatTime(unixSeconds: number): string {
	const date = new Date(1_000 * unixSeconds);
	return Number.isNaN(date.getTime()) ? "unknown" : date.toLocaleString("en-GB", TIME_FORMAT);
}

/** Formats an estimated date, such as "about 31 Jan 2027". Returns null if the time is out of Date's range. */
export function formatEstimate(unixSeconds: number, now: number, { isDayOnly = false } = {}): string | null {
	const date = new Date(1_000 * unixSeconds);
	if (Number.isNaN(date.getTime())) return null;
	const format = isDayOnly || unixSeconds - now > MAX_PRECISE_SECONDS ? DAY_FORMAT : TIME_FORMAT;
	return `about ${date.toLocaleString("en-GB", format)}`;
}

/** Returns the "And N more" note for a truncated list, or nothing if `count` is 0. */
export function withOmitted(count: number, hint: string): string[] {
	return count > 0 ? [`And ${formatCount(count)} more: ${hint}.`] : [];
}
