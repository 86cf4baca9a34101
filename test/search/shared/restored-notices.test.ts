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

test("a reservation outlasts its key's later notices, and those of a trusted key outlast a flood from many keys", () => {
	const restored = new RestoredNotices(["trusted"]);
	const reserve = (key: string, exponent: number): void =>
		restored.add(key, { key: 1, time: 1, record: [exponent, "A", 0] });
	reserve("untrusted", 1);
	for (let exponent = 1; exponent <= 64; exponent++) reserve("trusted", exponent);
	for (let exponent = 100; exponent < 300; exponent++) {
		for (const key of ["untrusted", "trusted"]) {
			reserve(key, exponent);
			restored.add(key, { key: 1, time: 1, record: [exponent, "P", 9, 100, "hash"] });
		}
	}
	for (let index = 0; index < 2 * MAX_RESTORED_NOTICES; index++) reserve(`flooding ${index % 5_000}`, index);
	const reservedBy = (key: string): number => restored.byKey.get(key)!.filter(({ record }) => record[0] < 100).length;
	expect([reservedBy("untrusted"), reservedBy("trusted")]).toEqual([1, 64]);
	expect([...restored.byKey.values()].flat().length).toBeLessThan(1.1 * MAX_RESTORED_NOTICES);
});
