// Who is found in a folder, and which files count as their work.
import { expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { readChosenFiles } from "../../../src/web/grading/chosen-files.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { generateClass, type Texts } from "./classes.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import type { Layout } from "../../../src/teaching/grading/layouts.ts";

function read(files: Texts, layout?: Layout) {
	return readChosenFiles(
		Object.entries(files).map(([path, text]) =>
			Object.assign(new File([text], path), { webkitRelativePath: `c/${path}` }),
		),
		layout,
	);
}

test("each student of a generated class has one row, with exactly their own code", async () => {
	for (const seed of seedsOf(200)) {
		const { students, files } = generateClass(seed);
		const { studentCount, submissions } = await read(files);
		for (const { id, work } of students) {
			const rows = submissions.filter(({ file }) => file.includes(id));
			const code = rows.map((row) => ("code" in row ? [row.code, ...Object.values(row.helpers)] : []));
			expect(code, `seed ${seed}, student ${id}`).toEqual([Object.values(work)]);
		}
		expect(studentCount, `seed ${seed}`).toEqual(students.length);
		expect(submissions.length, `seed ${seed}`).toEqual(students.length);
	}
});

/** A path with a star gets a row. Each .py file is a solution. */
test.each([
	["*respond.py report.pdf docs/a.png", 1, ""],
	["*respond.py *respond-1.py", 2, ""],
	["*hw_1_501_respond.py *hw_1_502_respond.py", 2, "may not be Canvas"],
	["*cs_101_501_respond.py *cs_101_502_respond.py *cs_101_503_respond.py", 3, "may not be Canvas"],
	["*cs_101_1001_ann.py *cs_101_1002_bob.pdf *math_102_1003_cy.py", 3, "may not be Canvas"],
	["*project1_31_70_respond.py project1_31_71_a.pdf *project2_32_72_respond.py *by_mail.py", 3, "from Canvas"],
	["ann_31_70_respond-7.py *ann_31_71_respond-0b6f1c52-9d3e-4a77-8c21-5e90d4a3f6b8.py", 1, "from Canvas"],
	["*ann/respond.py ann/respond_2026_01_15.py ann/thoughts.pdf *bob.py *cy.py", 3, "and not"],
	["*ann/mine.py ann/shot_2026_01_15.png *bob/mine.py bob/shot_2026_01_15.png", 2, ""],
	["*ann_1_70_respond.py ann_1_71_flood.py *bob_2_72_respond.py bob_2_73_respond_v2.py", 2, "from Canvas"],
	["ann_1_70_solution.py *ann_1_71_solution_final.py *bob_2_72_hw.py *cy_3_73_hw.py", 3, "and not"],
	["al_1_70_node.py *al_1_71_respond.py bo_2_72_node.py *bo_2_73_respond.py *cy_3_74_node.py", 3, "and not"],
	["*cs_1_70_solution.py *cs_1_71_hw.py *math_2_72_hw.py", 3, "may not be Canvas"],
	["*monday/ann.py *monday/bob.pdf *friday/cy.py *friday/di.py", 4, "c/monday/ is not a student"],
	["*ann/respond.py ann.zip *bob.zip", 2, "c/bob.zip was not read"],
	["*ann.py ann_findings.pdf *anna.pdf", 2, "not submissions: c/ann_findings.pdf"],
	["*ann/respond.py ann/figures/a.png ann/thoughts.pdf", 1, ""],
	["*ann/src/respond.py ann/figures/a.png ann/thoughts.pdf", 1, ""],
	["*ann/flooding.py ann/thoughts.pdf *bob.py", 2, ""],
	["ann/attempt1/respond.py *ann/attempt2/respond.py", 1, "and not c/ann/attempt1/respond.py"],
	["ann/respond.py *ann/respond(1).py ann/respond_old.py", 1, "and not c/ann/respond.py"],
	["*ann/part1/respond.py *ann/part2/respond.py", 1, "Each has a row"],
	["*monday/ann.py *monday/bob.py *friday/cy/respond.py *friday/di/respond.py", 4, "c/monday/ is not a student"],
	["*all/respond.py *all/ann.py *all/bob.py", 3, "c/all/ is not a student"],
	["*monday/respond.py *monday/ann.py *monday/bob.py *cy.py", 4, "c/monday/ is not a student"],
	["*ann/src/respond.py ann/bin/gimps-node.js ann/test/judge/solutions/node.py", 1, ""],
	["*submission_1/respond.py *submission_2/respond.py", 2, "Gradescope"],
	["*a/submission_1/respond.py *a/submission_2/respond.py a/submission_metadata.yml *cy.py", 3, "Gradescope"],
])("%s", async (layout, studentCount, note) => {
	const paths = layout.split(" ");
	const found = await read(Object.fromEntries(paths.map((path) => [path.replace("*", ""), solutionOf("py")])));
	const rows = paths.filter((path) => path.startsWith("*")).map((path) => path.replace("*", "c/"));
	expect(found.submissions.map(({ file }) => file).toSorted()).toEqual(rows.toSorted());
	expect(found.studentCount).toBe(studentCount);
	expect(found.notes.join("\n")).toEqual(note === "" ? "" : expect.stringContaining(note));
});

test.each([
	["respond.py", "respond_demo.py", "import respond"],
	["respond.py", "respond_try.py", "from respond import respond"],
	["flooding.py", "respond2.py", "import flooding"],
	["respond.js", "respond-check.js", 'import respond from "./respond.js";'],
	["flooding.js", "run.js", 'const respond = require("./flooding.js");'],
])("%s is graded, and not %s, which only runs it", async (solution, script, code) => {
	const { submissions } = await read({
		[`ann/${solution}`]: solutionOf(solution.endsWith(".py") ? "py" : "js"),
		[`ann/${script}`]: code,
		"bob.py": solutionOf("py"),
	});
	expect(submissions.map(({ file }) => file)).toEqual([`c/ann/${solution}`, "c/bob.py"]);
});

test("an archive beside a file without a solution is pointed out", async () => {
	const { notes } = await read({ "ann/respond.py": "", "ann/work.zip": "PK", "bob.py": solutionOf("py") });
	expect(notes).toEqual(["c/ann/work.zip was not read: the archive is damaged."]);
});

test("a file of an earlier attempt does not make the latest solution its helper", async () => {
	const latest = "hw_ann_attempt_2026-03-02-11-00-00_respond.py";
	const { submissions } = await read({
		"hw_ann_attempt_2026-03-01-11-00-00_main.py": `import respond\n${solutionOf("py")}`,
		[latest]: solutionOf("py"),
	});
	expect(submissions.map(({ file }) => file)).toEqual([`c/${latest}`]);
});

function solutionsAt(paths: readonly string[]): Texts {
	return Object.fromEntries(paths.map((path) => [path, solutionOf("py")]));
}

test("with dates, course numbers and student numbers in the names, each student has a row", async () => {
	for (const seed of seedsOf(300)) {
		const random = new SeededRandom(seed);
		const parts = [
			() => `${random.pick(["cs", "cs", "math", "ee"])}_${random.integer(101, 103)}`,
			() => `${random.integer(2025, 2026)}_${random.pick(["01", "12"])}_${random.integer(10, 12)}`,
			() => `hw${random.integer(1, 3)}`,
			() => "20260115",
		].filter(() => random.happens(0.5));
		const endings = random.pick([
			["respond.py"],
			["ann.py", "bob.py", "cy.py"],
			["ann/respond.py", "bob/respond.py", "cy.py"],
			["respond.py", "respond (1).py", "old.py", "ann.py"],
		]);
		const outer = random.pick(["", "all/"]);
		const paths = Array.from(
			{ length: random.integer(2, 30) },
			(_, index) => outer + [...parts.map((part) => part()), 1_001 + index, random.pick(endings)].join("_"),
		);
		const { submissions } = await read({ ...solutionsAt(paths), [paths[1]!]: "def respond(*args):\n    pass\n" });
		// Such names can be exactly those of a student's uploads to Canvas.
		const mayBeVersions = endings.includes("old.py");
		const table = submissions.map(({ file, notice }) => (mayBeVersions ? `${file} ${notice}` : file)).join("\n");
		for (const path of paths) expect(table, `seed ${seed}`).toContain(path);
	}
});

test("a student who hands in only numbered logs has one row", async () => {
	const { submissions } = await read(solutionsAt(["ann/node_5001_1_a.log", "ann/node_5002_1_a.log", "bob/respond.py"]));
	expect(submissions.map(({ file }) => file)).toEqual(["c/ann/", "c/bob/respond.py"]);
});

test("a solution that was passed over is named in its student's row", async () => {
	const { submissions } = await read(solutionsAt(["ann/respond.py", "ann/old/respond.py", "bob.py"]));
	expect(submissions.map(({ notice }) => notice)).toEqual(["Passed over: c/ann/old/respond.py.", ""]);
});

test.each([
	["canvas", "*cs_1_70_respond.py cs_1_71_bob.py cs_1_72_cy.pdf"],
	["folders", "*ann_1_70_respond.py *ann_1_71_respond-1.py *bob/respond.py bob/x.py bob/y.py"],
	["files", "*ann/respond.py *ann/old/respond.py *bob_1_70_respond.py *bob_1_71_respond-1.py"],
] as const)("the layout %s overrules what is detected", async (layout, text) => {
	const files = solutionsAt(text.replaceAll("*", "").split(" "));
	const rowsOf = async (chosen: Layout) => new Set((await read(files, chosen)).submissions.map(({ file }) => file));
	expect(await rowsOf(layout)).toEqual(new Set(text.replaceAll("*", "c/").match(/c\/\S+/g)));
	expect(await rowsOf("auto")).not.toEqual(await rowsOf(layout));
});

test("names that may not be Canvas's still find their own helpers", async () => {
	const code = `import util\n${solutionOf("py")}`;
	const files = {
		"cs_1_70_respond.py": code,
		"cs_1_70_util.py": "A",
		"cs_1_71_respond.py": code,
		"cs_1_71_util.py": "B",
	};
	expect((await read(files)).submissions).toMatchObject([
		{ helpers: { "util.py": "A" } },
		{ helpers: { "util.py": "B" } },
	]);
});
