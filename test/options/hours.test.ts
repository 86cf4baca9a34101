import { expect, it } from "vitest";
import { hoursPerDay, nextStart, parseHours } from "../../src/options/hours.ts";

const [MONDAY, FRIDAY, SATURDAY] = [0, 4, 5];

it.each([
	["23:00-06:30", MONDAY, "06:29", undefined],
	["23:00-06:30", MONDAY, "06:30", "23:00"],
	["22-6,sat-sun", SATURDAY, "12:00", undefined],
	["22-6, weekends", FRIDAY, "12:00", "22:00"],
	["Mon-Fri 18-8", SATURDAY, "07:59", undefined],
	["Mon-Fri 18-8", SATURDAY, "08:00", "Monday 18:00"],
	["sun-mon", MONDAY, "23:59", undefined],
])("%s on day %i at %s pauses until %s", (text, weekday, time, start) => {
	expect(nextStart(parseHours(text), weekday, `${time} CEST`)).toBe(start);
});

it("counts overlapping periods once", () => {
	expect(["22-6", "0-24", "22-6,sat,sun"].map((text) => hoursPerDay(parseHours(text)))).toEqual([8, 24, 12.6]);
});

it.each(["", "22", "6-6", "24-3", "1-24:30", "1:60-3", "s", "sat-", "22-6,"])("refuses %j", (text) => {
	expect(() => parseHours(text)).toThrow("as in 22-6");
});

it.each([
	["22-6,sat-sun", "every day from 22:00 to 6:00 the next day; Saturday to Sunday, all day"],
	["wed 8:30-17", "Wednesday from 8:30 to 17:00"],
])("describes %s in words", (text, description) => {
	expect(parseHours(text).description).toBe(description);
});

it.each([
	["mon,wed,fri 18-8", "mon 18-8,wed 18-8,fri 18-8"],
	["sat,sun 10-18", "sat 10-18,sun 10-18"],
	["mon-fri,18-8", "mon-fri 18-8"],
	["18-8,weekdays", "mon-fri 18-8"],
	["mon-fri 6-8,18-22", "mon-fri 6-8,mon-fri 18-22"],
	["9-5", "9-17"],
	["mon,tue 8:30-5:15", "mon 8:30-17:15,tue 8:30-17:15"],
])("suggests that %s was meant as %s, which raises no doubt", (text, meant) => {
	expect(parseHours(text).doubt).toContain(`You may have meant --hours "${meant}"`);
	expect(parseHours(meant).doubt).toBeUndefined();
});

it.each(["22-6", "09:00-05:00", "9-0", "sat-sun,mon-fri 18-8", "23:00-06:00,sat-sun", "mon,wed", "wed 0-24,fri 18-8"])(
	"has no doubt about %s",
	(text) => expect(parseHours(text).doubt).toBeUndefined(),
);
