import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { keyOf, Worktodo } from "../../src/gimps/worktodo.ts";

const LINE = fc.constantFrom(
	"Test=61",
	"test=127\r",
	"; a word",
	"",
	"PRP=1,2,89,-1",
	"Cert=x",
	"\u00FF\u0000",
	"Factor=61,5,6",
	"Test=15",
);

describe("the text of a work file", () => {
	it("loses only the line that is removed, and no other byte", async () => {
		await fc.assert(
			fc.property(fc.array(LINE), fc.boolean(), (lines, lacksLineEnd) => {
				const text = lines.join("\n") + (lacksLineEnd ? "" : "\n");
				const worktodo = new Worktodo(text);
				for (const assignment of worktodo.assignments) {
					const key = keyOf(assignment);
					const after = new Worktodo(text).replace(key).text;
					expect(new Worktodo(after).matching(key)).toHaveLength(worktodo.matching(key).length - 1);
					expect(new Worktodo(after).assignments).toHaveLength(worktodo.assignments.length - 1);
					expect(new Worktodo(after).refused).toEqual(worktodo.refused);

					const start = commonPrefixLength(text, after);
					expect(text.slice(0, start) + text.slice(start + text.length - after.length)).toBe(after);
				}

				expect(worktodo.replace("no such work").text).toBe(text);
			}),
		);
	});

	it("keeps the position and the line end of a line that is replaced", () => {
		expect(new Worktodo("; one\r\nTest=61\r\nTest=127\r\n").replace("Test,,61", "Test=61,20,1").text).toBe(
			"; one\r\nTest=61,20,1\r\nTest=127\r\n",
		);
	});

	it("adds lines correctly if the last one has no line end", () => {
		expect(new Worktodo("Test=61").appended("Test=127\n").text).toBe("Test=61\nTest=127\n");
		expect(new Worktodo("").appended("Test=127").text).toBe("Test=127");
	});

	it("starts after a byte-order mark", () => {
		expect(new Worktodo("\u00EF\u00BB\u00BFTest=61\n").assignments).toHaveLength(1);
	});
});

function commonPrefixLength(one: string, other: string): number {
	let at = 0;
	while (at < other.length && one[at] === other[at]) at++;
	return at;
}
