// Parses and evaluates the weekly schedule of --hours, such as "22-6" or "mon-fri 18:30-07:00,sat-sun". A node pauses
// outside these hours (control/pauses.ts). The caller supplies the current time.

const DAY_NAMES = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const DAY_MINUTES = 24 * 60;
const WEEK_MINUTES = 7 * DAY_MINUTES;
const ITEM = /^(?:([a-z]+)(?:-([a-z]+))?)? ?(?:(\d\d?(?::[0-5]\d)?)-(\d\d?(?::[0-5]\d)?))?$/;
const EXPECTED = 'must be hours, days or both, as in 22-6, 23:00-06:30,sat-sun or "mon-fri 18-8"';

/** The periods in which work is allowed, in minutes. `start` counts from Monday 0:00. */
export type Hours = readonly { readonly start: number; readonly length: number }[];

export function parseHours(text: unknown): Hours {
	if (typeof text !== "string") throw new Error(EXPECTED);
	const normalized = text
		.toLowerCase()
		.replaceAll(/weekends?/g, "sat-sun")
		.replaceAll(/weekdays?/g, "mon-fri");
	return normalized.split(",").flatMap((item) => parseItem(item.trim()));
}

/** Parses one comma-separated item. A period that crosses midnight starts on the given days. */
function parseItem(item: string): Hours {
	const [whole = "", firstDay, lastDay = firstDay, fromText = "0", toText = "24"] = ITEM.exec(item) ?? [];
	const [first, last] = [dayOf(firstDay ?? "mon"), dayOf(lastDay ?? "sun")];
	const [from, to] = [minutesOf(fromText), minutesOf(toText)];
	if (whole === "" || first < 0 || last < 0 || from >= DAY_MINUTES || to > DAY_MINUTES || from === to) {
		throw new Error(EXPECTED);
	}
	const length = to - from + (to < from ? DAY_MINUTES : 0);
	const dayCount = ((last - first + 7) % 7) + 1;
	return Array.from({ length: dayCount }, (_, index) => ({
		start: ((first + index) % 7) * DAY_MINUTES + from,
		length,
	}));
}

function dayOf(name: string): number {
	return DAY_NAMES.findIndex((day) => name.length >= 3 && day.toLowerCase().startsWith(name));
}

/** Converts a time such as "6", "06:30" or "06:30 CEST" to minutes since midnight. */
function minutesOf(time: string): number {
	const [hour = 0, minute = 0] = time.split(":").map((part) => Number.parseInt(part, 10));
	return 60 * hour + minute;
}

/** When work may resume, as in "22:00" or "Saturday 0:00"; undefined if it is allowed now. Monday is weekday 0. */
export function nextStart(hours: Hours, weekday: number, time: string): string | undefined {
	const now = weekday * DAY_MINUTES + minutesOf(time);
	if (isAllowed(hours, now)) return undefined;
	const wait = Math.min(...hours.map(({ start }) => minutesBetween(now, start)));
	const at = (now + wait) % WEEK_MINUTES;
	const clock = `${Math.floor(at / 60) % 24}:${String(at % 60).padStart(2, "0")}`;
	return wait < DAY_MINUTES ? clock : `${DAY_NAMES[Math.floor(at / DAY_MINUTES)]} ${clock}`;
}

/** The allowed hours per day, averaged over a week and rounded to three significant digits. */
export function hoursPerDay(hours: Hours | null): number {
	if (hours === null) return 24;
	let minutes = 0;
	for (let minute = 0; minute < WEEK_MINUTES; minute++) if (isAllowed(hours, minute)) minutes++;
	return Number((minutes / 60 / 7).toPrecision(3));
}

function isAllowed(hours: Hours, minute: number): boolean {
	return hours.some(({ start, length }) => minutesBetween(start, minute) < length);
}

function minutesBetween(from: number, to: number): number {
	return (to - from + WEEK_MINUTES) % WEEK_MINUTES;
}
