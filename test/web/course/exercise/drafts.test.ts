// A student's drafts survive examples, reloads, a second tab, and new versions of the page.
import { expect, test } from "vitest";
import { Drafts } from "../../../../src/web/course/exercise/drafts.ts";
import { solutionOf, startOf } from "../../../../src/teaching/exercise/functions.ts";

/** Returns a function that opens the page, always with the same storage. */
function browser(stored: string | null = null): () => Drafts {
	const items = new Map([["gimps-node respond", stored]]);
	return () =>
		new Drafts(() => ({
			getItem: (key) => items.get(key) ?? null,
			setItem: (key, value) => {
				items.set(key, value);
			},
		}));
}

test("drafts of the first release open", () => {
	const drafts = browser('{"language":"py","js":"old js","py":"old py"}')();
	expect(drafts.code("exercise")).toBe("old py");
	expect(drafts.code("challenge")).toEqual(startOf("challenge", "py"));
	drafts.language = "js";
	expect(drafts.code("exercise")).toBe("old js");
});

test.each(["{", "null", '{"language":"go","js":7}'])("storage that holds %s gives the starting code", (stored) => {
	expect(browser(stored)().code("exercise")).toBe(startOf("exercise", "js"));
});

test("an example is only shown, and editing it sets the draft aside", () => {
	const open = browser();
	const drafts = open();
	drafts.edit("exercise", "mine");
	drafts.show("exercise", solutionOf("js"));
	expect(drafts.code("exercise")).toEqual(solutionOf("js"));
	expect(drafts.hidesOwnCode("exercise")).toBe(true);
	expect(open().code("exercise")).toBe("mine");

	drafts.edit("exercise", "edited example");
	drafts.show("exercise", solutionOf("js"));
	drafts.replace("exercise", "moved here");

	const later = open();
	expect([later.code("exercise"), ...later.earlier("exercise").map(({ code }) => code)]).toEqual([
		"moved here",
		"edited example",
		"mine",
	]);
});

test("a tab does not overwrite what another has saved for a different task", () => {
	const open = browser();
	open().edit("challenge", "before");

	const [first, second] = [open(), open()];
	first.edit("challenge", "first");
	second.edit("exercise", "second");
	expect(open().code("challenge")).toBe("first");
	expect(open().code("exercise")).toBe("second");
});

test("without storage a draft lasts as long as the page", () => {
	const drafts = new Drafts(() => {
		throw new Error("refused");
	});
	drafts.edit("exercise", "mine");
	expect(drafts.code("exercise")).toBe("mine");
});

test("an older tab adopts a newer draft", () => {
	const open = browser();
	const older = open();
	open().edit("exercise", "newer");
	older.sync();
	expect(older.code("exercise")).toBe("newer");
});

test("a tab that missed an update sets the newer draft aside", () => {
	const open = browser();
	const older = open();
	open().edit("exercise", "newer");
	for (const text of ["a", "ab"]) older.edit("exercise", text);
	expect(open().earlier("exercise")).toMatchObject([{ code: "newer" }]);
});

test.each([
	["an unfinished copy without a version joins the menu", '{"js":"mine"}', "", false, "mine", ["kept"]],
	["a finished one takes over", '{"js":"mine"}', "", true, "kept", ["mine"]],
	["an unfinished one fills an empty editor", null, "", false, "kept", []],
	["a newer version takes over", '{"js":"mine"}', "phone 1", false, "kept", ["mine"]],
])("of a class's copies, %s", (_, stored, version, isFinished, shown, inMenu) => {
	const drafts = browser(stored)();
	const draft = { isPython: false, code: "kept", version };
	drafts.recover({ draft, isFinished, bestDrafts: [] });
	expect(drafts.code("exercise")).toBe(shown);
	expect(drafts.earlier("exercise").map(({ code }) => code)).toEqual(inMenu);
});
