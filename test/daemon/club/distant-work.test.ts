import { expect, test } from "vitest";
import { EventBus } from "../../../src/daemon/logging/events.ts";
import { alertOnPrimes } from "../../../src/daemon/compute/prime-alert.ts";
import { distantWork } from "../../../src/daemon/club/distant-work.ts";
import { JournalSummaries, nameToWire, summarize } from "../../../src/search/journal-summaries.ts";

test("a key has its latest name in plain text, and no credit for imported factors", () => {
	const byKey = new JournalSummaries();
	const batch = { key: "a", prev: "", sig: "", time: 1 };
	byKey.add(summarize({ ...batch, seq: 2, records: [nameToWire("Ada\u001B\nL"), [11, "K", 11, "0 1"]] }));
	byKey.add(summarize({ ...batch, seq: 1, records: [nameToWire("old"), [23, "F", "47"]] }));
	expect(byKey.get("a")).toMatchObject({ name: "Ada L", factors: 1, tests: 0, checks: 0 });
});

test.each(["abcd", "badc", "bdac", "dabc", "dbac"])(
	"only the later of two tests is a check, if the batches arrive as %s",
	(order) => {
		const res64 = "0123456789ABCDEF";
		const records = {
			a: [9_697, "R", res64, 5],
			b: [9_697, "R", res64, 6],
			c: [9_697, "V", res64],
			d: [9_697, "R", res64, 5],
		} as const;
		const summaries = new JournalSummaries();
		for (const key of order as Iterable<keyof typeof records>) {
			summaries.add(summarize({ key, seq: 1, prev: "", sig: "", time: key.codePointAt(0)!, records: [records[key]] }));
		}

		const [first, check] = [
			{ tests: 1, checks: 0 },
			{ tests: 0, checks: 1 },
		];
		expect(Object.keys(records).map((key) => summaries.get(key))).toMatchObject([first, check, check, first]);
	},
);

test.each(["ab", "ba"])("two tests of the same second count alike, if the batches arrive as %s", (order) => {
	const summaries = new JournalSummaries();
	for (const key of order) {
		summaries.add(
			summarize({ key, seq: 1, prev: "", sig: "", time: 1, records: [[9_697, "L", "0123456789ABCDEF", 0]] }),
		);
	}
	expect(summaries.get("a")?.checks).toBe(0);
	expect(summaries.get("b")?.checks).toBe(1);
});

test.each([
	[[160e6], 160e6],
	[[160e6, 9_000], null],
	[[], null],
])("for a search from 2, work at %j is distant: %j", (blocks, expected) => {
	const status = { keys: [], leases: [{ key: "a", blocks, until: 0 }], reservations: [], frontier: 5_000 };
	expect(distantWork(status, { from: 2, to: null }, [])).toBe(expected);
});

test.each([
	["trusted", 9_900, null],
	["trusted", 150_000, 150_041],
	["own", 9_900, 150_041],
] as const)("beside a %s key that has signed the range from %i, distant work is %j", (trust, from, expected) => {
	const shared = { keys: [], leases: [{ key: "a", blocks: [150_041], until: 0 }], reservations: [], frontier: null };
	const status = { activity: "working", role: "member", load: "busy", from, to: from + 300 } as const;
	expect(distantWork(shared, { from: 9_900, to: 10_200 }, [{ trust, isPresent: true, status }])).toBe(expected);
});

test("only an unknown prime is called new, and only once", () => {
	const events = new EventBus(1);
	const alerts: unknown[] = [];
	events.subscribe((name, fields) => {
		if (name === "new-prime") alerts.push(fields);
	});
	alertOnPrimes(events, () => {});
	for (const exponent of [9_689, 160_000_003, 160_000_003]) events.emit("prime-proved", { exponent });
	expect(alerts).toMatchObject([{ exponent: 160_000_003 }]);
});
