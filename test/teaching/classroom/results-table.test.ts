// The teacher's table of results, as spreadsheets read it.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseRecord } from "../../../src/teaching/classroom/student-record.ts";
import { recordResult } from "../../../src/teaching/classroom/student-reports.ts";
import { formatResults } from "../../../src/teaching/classroom/results-table.ts";

test("a table with accents begins with a byte-order mark, and counts the rules of students in a browser", () => {
	const records = [
		{
			...parseRecord({ name: "Zo\u00eb; B" }),
			id: 7,
			next: "ttl \u2212 1",
			rules: [true, false, true],
			best: [true, true, true],
			furthest: [true, true, true],
			score: 640,
		},
		parseRecord({ name: "ben" }),
	];
	expect(formatResults(records, ";").split("\r\n")).toEqual([
		"\uFEFFname;node;level passed;levels passed at;next rule;primes found;rules passed;best result;challenge score;finished;required rules;bonus rules",
		'"Zo\u00eb; B";7;0;;ttl \u2212 1;;2 of 3;3 of 3;640;no;3 of 8;0',
		"ben;0;0;;;;;level 0;;;;",
		"",
	]);
});

test("a finished student differs from one with as many rules, of which one is the bonus", () => {
	const without = (missing: number) => Array.from({ length: 9 }, (_, index) => index !== missing);
	const [unfinished, finished] = [without(3), without(8)];
	const records = [unfinished, finished].map((rules) => parseRecord({ best: unfinished, rules }));
	expect(formatResults(records, ",")).toMatch(/,no,7 of 8,1\r\n.*,yes,8 of 8,0\r\n$/);
});

test("the best result has the most rules of any kind, and the last columns have the most required rules", () => {
	const withHardMode = Array.from({ length: 12 }, (_, index) => index !== 7 && index !== 8);
	const finished = Array.from({ length: 9 }, (_, index) => index !== 8);
	const record = parseRecord({ name: "" });
	for (const rules of [withHardMode, finished, [false]]) recordResult(record, { rules }, 0);

	const records = [record, parseRecord(JSON.parse(JSON.stringify(record)))];
	const rows = formatResults(records, ",").split("\r\n").slice(1, -1);
	expect(rows).toEqual(records.map(() => ",0,0,,,,0 of 1,10 of 12,,yes,8 of 8,0"));
});

test("no text of a student starts a formula, whichever separator the spreadsheet expects", async () => {
	const text = fc.string({ unit: fc.constantFrom(...Array.from('=+-@;,"\t\n a1')) });
	await fc.assert(
		fc.property(text, text, fc.constantFrom(",", ";"), (name, next, separator) => {
			const cells = formatResults([{ ...parseRecord({ name }), next }], separator).split(/[,;\t\r\n]/);
			expect(cells.filter((cell) => /^[ "]*[=+\-@]/.test(cell))).toEqual([]);
		}),
	);
});
