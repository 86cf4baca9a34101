// Tests which notices a node keeps while it loads its journals.
import { expect, test } from "vitest";
import { MAX_RESTORED_NOTICES, RestoredNotices } from "../../../src/search/shared/restored-notices.ts";

test("a key with too many notices loses its oldest, and other keys lose none", () => {
	const restored = new RestoredNotices();
	const record = [5_000_077, "A", 0] as const;
	const flood = 3 * MAX_RESTORED_NOTICES;
	for (let time = 1; time <= 100; time++) restored.add("honest", { key: 1, time, record });
	for (let time = 1; time <= flood; time++) restored.add("flooding", { key: 2, time, record });
	const timesOf = (key: string): number[] => restored.byKey.get(key)!.map(({ time }) => time);
	expect([timesOf("honest").length, timesOf("flooding").at(-1)]).toEqual([100, flood]);
	expect(timesOf("flooding").length).toBeLessThan(MAX_RESTORED_NOTICES);
});
