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
