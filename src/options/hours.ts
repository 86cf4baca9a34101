// Parses and evaluates the weekly schedule of --hours, such as "22-6" or "mon-fri 18:30-07:00,sat-sun". A node pauses
// outside these hours (control/pauses.ts). The caller supplies the current time.

const DAY_NAMES = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday"];
const DAY_MINUTES = 24 * 60;
const WEEK_MINUTES = 7 * DAY_MINUTES;
const ITEM = /^(?:([a-z]+)(?:-([a-z]+))?)? ?(?:(\d\d?(?::[0-5]\d)?)-(\d\d?(?::[0-5]\d)?))?$/;
const EXPECTED = 'must be hours, days or both, as in 22-6, 23:00-06:30,sat-sun or "mon-fri 18-8"';
const WEEKEND = [5, 6];

export interface Hours {
	/** The periods in which work is allowed, in minutes. `start` counts from Monday 0:00. */
	readonly periods: readonly { readonly start: number; readonly length: number }[];
	/** The schedule in words, for the log. */
	readonly description: string;
	/** Set if the user probably meant something else. It shows how to write that. */
	readonly doubt: string | undefined;
}

/** One comma-separated item. `dayText` and `timeText` are as the user wrote them, or empty if they were omitted. */
interface Item {
	readonly dayText: string;
	readonly timeText: string;
	readonly days: readonly number[];
	readonly from: number;
	readonly to: number;
}

export function parseHours(text: unknown): Hours {
	if (typeof text !== "string") throw new Error(EXPECTED);

	const normalized = text
		.toLowerCase()
		.replaceAll(/weekends?/g, "sat-sun")
		.replaceAll(/weekdays?/g, "mon-fri");
	const items = normalized.split(",").map((item) => parseItem(item.trim()));

	// A period that crosses midnight starts on the given days.
	const periods = items.flatMap(({ days, from, to }) =>
		days.map((day) => ({ start: day * DAY_MINUTES + from, length: to - from + (to < from ? DAY_MINUTES : 0) })),
	);
	const description = items.map(describe).join("; ");
	const meant = spell(probablyMeant(items));
	const doubt = `--hours "${text}" means ${description}. You may have meant --hours "${meant}"`;
	return { periods, description, doubt: meant === spell(items) ? undefined : doubt };
}

function parseItem(item: string): Item {
	const [whole = "", firstDay, lastDay = firstDay, fromText = "0", toText = "24"] = ITEM.exec(item) ?? [];
	const [first, last] = [dayOf(firstDay ?? "mon"), dayOf(lastDay ?? "sun")];
	const [from, to] = [minutesOf(fromText), minutesOf(toText)];
	if (whole === "" || first < 0 || last < 0 || from >= DAY_MINUTES || to > DAY_MINUTES || from === to) {
		throw new Error(EXPECTED);
	}

	const days = Array.from({ length: ((last - first + 7) % 7) + 1 }, (_, index) => (first + index) % 7);
	return { dayText: /^[a-z-]*/.exec(whole)![0], timeText: /\d.*/.exec(whole)?.[0] ?? "", days, from, to };
}

function describe({ days, from, to }: Item): string {
	const names = [...new Set([days[0]!, days.at(-1)!])].map((day) => DAY_NAMES[day]);
	const when = days.length === 7 ? "every day" : names.join(" to ");
	if (to - from === DAY_MINUTES) return `${when}, all day`;
	return `${when} from ${clockOf(from)} to ${clockOf(to)}${to < from ? " the next day" : ""}`;
}

function spell(items: readonly Item[]): string {
	return [...new Set(items.map(({ dayText, timeText }) => `${dayText} ${timeText}`.trim()))].join(",");
}

/**
 * Corrects the usual misreadings of a comma, which separates independent items: "mon,wed 18-8", "mon-fri,18-8" and
 * "mon-fri 6-8,18-22". A whole weekend beside hours for other days is taken as intended.
 */
function probablyMeant(items: readonly Item[]): Item[] {
	const isWeekend = ({ dayText, days }: Item): boolean => dayText !== "" && days.every((day) => WEEKEND.includes(day));
	const sharedTimes = new Set<Item>();
	let dayText = "";
	const corrected = items.map((item, index): Item => {
		if (item.timeText !== "") {
			dayText = item.dayText || dayText;
			return { ...item, dayText };
		}
		const timed =
			items.slice(index).find(({ timeText }) => timeText !== "") ?? items.findLast((each) => each.dayText === "");
		if (timed === undefined || (isWeekend(item) && !isWeekend(timed))) return item;
		if (timed.dayText === "") sharedTimes.add(timed);
		return { ...timed, dayText: item.dayText };
	});
	return corrected.filter((_, index) => !sharedTimes.has(items[index]!)).map(withAfternoon);
}

/** Corrects office hours on a 12-hour clock, such as 9-5. An end with a leading zero is taken as intended. */
function withAfternoon(item: Item): Item {
	const { from, to, timeText } = item;
	if (to >= from || from > 12 * 60 || timeText.includes("-0")) return item;
	return { ...item, timeText: timeText.replace(/-(\d+)/, (_, hour: string) => `-${Number(hour) + 12}`) };
}

function clockOf(minutes: number): string {
	return `${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, "0")}`;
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

	const wait = Math.min(...hours.periods.map(({ start }) => minutesBetween(now, start)));
	const at = (now + wait) % WEEK_MINUTES;
	const clock = clockOf(at % DAY_MINUTES);
	return wait < DAY_MINUTES ? clock : `${DAY_NAMES[Math.floor(at / DAY_MINUTES)]} ${clock}`;
}

/** The allowed hours per day, averaged over a week and rounded to three significant digits. */
export function hoursPerDay(hours: Hours | null): number {
	if (hours === null) return 24;
	let minutes = 0;
	for (let minute = 0; minute < WEEK_MINUTES; minute++) {
		if (isAllowed(hours, minute)) minutes++;
	}
	return Number((minutes / 60 / 7).toPrecision(3));
}

function isAllowed(hours: Hours, minute: number): boolean {
	return hours.periods.some(({ start, length }) => minutesBetween(start, minute) < length);
}

function minutesBetween(from: number, to: number): number {
	return (to - from + WEEK_MINUTES) % WEEK_MINUTES;
}
