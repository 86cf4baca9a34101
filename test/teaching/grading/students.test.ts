// Who is found in a folder, and which files count as their work.
import { expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { readChosenFiles } from "../../../src/web/grading/chosen-files.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { generateClass, type Texts } from "./classes.ts";

function read(files: Texts) {
	return readChosenFiles(
		Object.entries(files).map(([path, text]) =>
			Object.assign(new File([text], path), { webkitRelativePath: `c/${path}` }),
		),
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
	["*hw_1_501_respond.py *hw_1_502_respond.py", 2, ""],
	["*cs_101_501_respond.py *cs_101_502_respond.py *cs_101_503_respond.py", 3, ""],
	["*ann/respond.py ann.zip *bob.zip", 2, "c/bob.zip is an archive"],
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
	expect(notes).toEqual(["c/ann/work.zip is an archive: unpack it, and grade again."]);
});

test("a file of an earlier attempt does not make the latest solution its helper", async () => {
	const latest = "hw_ann_attempt_2026-03-02-11-00-00_respond.py";
	const { submissions } = await read({
		"hw_ann_attempt_2026-03-01-11-00-00_main.py": `import respond\n${solutionOf("py")}`,
		[latest]: solutionOf("py"),
	});
	expect(submissions.map(({ file }) => file)).toEqual([`c/${latest}`]);
});
