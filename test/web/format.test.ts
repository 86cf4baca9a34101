// The times in the dashboard's logs.
import { expect, it } from "vitest";
import { formatRowTime } from "../../src/web/common/format.ts";

it.for([
	[-5, "50:18"],
	[3_599, "50:18"],
	[3_600, "1 h"],
	[86_460, "24 h"],
	[3 * 86_400, "3 d"],
] as const)("a row that is %i s old shows %s", ([age, text]) => {
	const at = Date.parse("2026-11-25T13:50:18") / 1_000;
	expect(formatRowTime(at, at + age)).toBe(text);
});
