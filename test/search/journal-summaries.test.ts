import { expect, it } from "vitest";
import { JournalSummaries, summarize } from "../../src/search/journal-summaries.ts";

it("a key's check of another key's test does not count against its own unconfirmed tests", () => {
	const summaries = new JournalSummaries();
	const publish = (key: string, time: number, exponent: number): void => {
		const records = [[exponent, "R", "1111111111111111", time]] as const;
		summaries.add(summarize({ key, seq: time, prev: "", time, records, sig: "" }));
	};
	publish("own", 1, 5_003);
	publish("stranger", 2, 5_003);
	publish("stranger", 3, 5_009);

	expect(summaries.countFirstTests("stranger", [5_003])).toBe(1);
	expect(summaries.countFirstTests("stranger", [5_003, 5_009])).toBe(0);
});
