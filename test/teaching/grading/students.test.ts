// Who is found in a folder, and which files count as their work.
import { expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { starterOf } from "../../../src/teaching/exercise/starters.ts";
import { MAX_SOLUTIONS } from "../../../src/teaching/grading/limits.ts";
import { readChosenFiles } from "../../../src/web/course/grading/chosen-files.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { generateClass, type Texts } from "./classes.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import type { Layout } from "../../../src/teaching/grading/layouts.ts";

/** `submissions` has each row's first solution, which counts if all have the same score. */
async function read(files: Texts, layout?: Layout) {
	const found = await readChosenFiles(
		Object.entries(files).map(([path, text]) =>
			Object.assign(new File([text], path), { webkitRelativePath: `c/${path}` }),
		),
		layout,
	);
	return { ...found, submissions: found.works.map(({ solutions }) => solutions[0]!.submission) };
}

test("each student of a generated class has one row, with exactly their own code", { tags: "long" }, async () => {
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
	["*hw_1_501_respond.py *hw_1_502_respond.py", 2, "unclear whether"],
	["*cs_101_501_respond.py *cs_101_502_respond.py *cs_101_503_respond.py", 3, "unclear whether"],
	["*cs_101_1001_ann.py *cs_101_1002_bob.pdf *math_102_1003_cy.py", 3, "unclear whether"],
	["*project1_31_70_respond.py project1_31_71_a.pdf *project2_32_72_respond.py *by_mail.py", 3, "from Canvas"],
	["ann_31_70_respond-7.py *ann_31_71_respond-0b6f1c52-9d3e-4a77-8c21-5e90d4a3f6b8.py", 1, "from Canvas"],
	["*ann/respond.py ann/respond_2026_01_15.py ann/thoughts.pdf *bob.py *cy.py", 3, ""],
	["*ann/mine.py ann/shot_2026_01_15.png *bob/mine.py bob/shot_2026_01_15.png", 2, ""],
	["*ann_1_70_respond.py ann_1_71_flood.py *bob_2_72_respond.py bob_2_73_respond_v2.py", 2, "from Canvas"],
	["ann_1_70_solution.py *ann_1_71_solution_final.py *bob_2_72_hw.py *cy_3_73_hw.py", 3, "from Canvas"],
	["al_1_70_node.py *al_1_71_respond.py bo_2_72_node.py *bo_2_73_respond.py *cy_3_74_node.py", 3, "from Canvas"],
	["*cs_1_70_solution.py *cs_1_71_hw.py *math_2_72_hw.py", 3, "unclear whether"],
	["*monday/ann.py *monday/bob.pdf *friday/cy.py *friday/di.py", 4, "c/monday/ contains several"],
	["*ann/respond.py ann.zip *bob.zip", 2, "c/bob.zip could not be read"],
	["*ann.py ann_findings.pdf *anna.pdf", 2, "not submissions: c/ann_findings.pdf"],
	["*ann/respond.py ann/figures/a.png ann/thoughts.pdf", 1, ""],
	["*ann/src/respond.py ann/figures/a.png ann/thoughts.pdf", 1, ""],
	["*ann/flooding.py ann/thoughts.pdf *bob.py", 2, ""],
	["ann/attempt1/respond.py *ann/attempt2/respond.py", 1, ""],
	["ann/respond.py *ann/respond(1).py ann/respond_old.py", 1, ""],
	["*ann/part1/respond.py ann/part2/respond.py", 1, "one student wrote"],
	["*monday/ann.py *monday/bob.py *friday/cy/respond.py *friday/di/respond.py", 4, "c/monday/ contains several"],
	["*all/respond.py *all/ann.py *all/bob.py", 3, "c/all/ contains several"],
	["*monday/respond.py *monday/ann.py *monday/bob.py *cy.py", 4, "c/monday/ contains several"],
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
	expect(notes).toEqual(["c/ann/work.zip could not be read: the archive is damaged."]);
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

test(
	"with dates, course numbers and student numbers in the names, each student has a row",
	{ tags: "long" },
	async () => {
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
			const { works } = await read({ ...solutionsAt(paths), [paths[1]!]: "def respond(*args):\n    pass\n" });

			// Such names can be exactly those of a student's uploads to Canvas.
			const mayBeVersions = endings.includes("old.py");
			const table = works
				.flatMap(({ solutions, passedOver }) => {
					const files = solutions.map(({ submission }) => submission.file);
					return mayBeVersions ? [...files, ...passedOver] : files[0];
				})
				.join("\n");
			for (const path of paths) expect(table, `seed ${seed}`).toContain(path);
		}
	},
);

test("a student who hands in only numbered logs has one row", async () => {
	const { submissions } = await read(solutionsAt(["ann/node_5001_1_a.log", "ann/node_5002_1_a.log", "bob/respond.py"]));
	expect(submissions.map(({ file }) => file)).toEqual(["c/ann/", "c/bob/respond.py"]);
});

test("all different solutions of the latest attempt are graded, and the others are named", async () => {
	const [earlier, latest] = ["hw_ann_attempt_2026-03-01-11-00-00_", "hw_ann_attempt_2026-03-02-11-00-00_"];
	const { works } = await read({
		[`${earlier}mine.py`]: `${solutionOf("py")}# earlier`,
		[`${latest}respond.py`]: "def respond(",
		[`${latest}respond.ts`]: starterOf("respond.ts"),
		[`${latest}respond_final.py`]: solutionOf("py"),
		[`${latest}respond_old.py`]: solutionOf("py"),
	});
	expect(works).toMatchObject([
		{
			solutions: [{ name: "respond.py" }, { name: "respond_final.py" }],
			passedOver: [`c/${earlier}mine.py`, `c/${latest}respond.ts`, `c/${latest}respond_old.py`],
		},
	]);
});

test("a file that is handed in to Canvas again replaces the earlier one", async () => {
	const { works } = await read({ "ann_1_70_respond.py": solutionOf("py"), "ann_1_71_respond-1.py": "def respond(" });
	expect(works).toMatchObject([{ solutions: [{ name: "respond-1.py" }], passedOver: ["c/ann_1_70_respond.py"] }]);
});

test("of too many solutions the likeliest are graded, and a note says so", async () => {
	const versions = Array.from({ length: MAX_SOLUTIONS + 2 }, (_, index) => `ann/respond_v${index + 1}.py`);
	const { works, notes } = await read(Object.fromEntries(versions.map((path) => [path, `def respond(): # ${path}`])));
	expect(works[0]!.solutions).toHaveLength(MAX_SOLUTIONS);
	expect(works[0]!.solutions[0]!.name).toContain(`v${versions.length}`);
	expect(works[0]!.passedOver).toHaveLength(2);
	expect(notes).toEqual([`Only ${MAX_SOLUTIONS} of ann's solutions were graded.`]);
});

test("a starter beside an archive that cannot be read is not graded", async () => {
	const { submissions } = await read({ "ann/respond.py": starterOf("respond.py"), "ann/work.7z": "", "bob.py": "" });
	expect(submissions[0]).toEqual({ file: "c/ann/", reason: expect.stringContaining("work.7z could not be read") });
});

test.each([
	["leeann_LATE_1001_50001_respond.py", "leeann"],
	["Ann Lee_1001_assignsubmission_file/respond.py", "Ann Lee"],
	["Lab_2_alee_attempt_2026-03-02-11-00-00_respond.py", "alee"],
	["submission_7/respond.py", "Ann Lee"],
	["submission_8/respond.py", "submission_8"],
	["Ann Lee.py.txt", "Ann Lee"],
	["Ann M. Lee/respond.py", "Ann M. Lee"],
])("the student of %s is called %s", async (path, student) => {
	const roster = "---\nsubmission_7:\n  :submitters:\n  - :name: Ann Lee\n    :sid: '1'\n";
	const { works } = await read({ ...solutionsAt([path, "zoe.py"]), "submission_metadata.yml": roster });
	expect(works.map((work) => work.student.name)).toEqual([student, "zoe"]);
});

const ROSTER = "submission_7:\n  :submitters:\n  - :name: Zo\u00eb\n";

test.for([
	["in UTF-8", Buffer.from(ROSTER), []],
	["in UTF-16 with its mark", Buffer.from(`\uFEFF${ROSTER}`, "utf16le"), []],
	["in Windows-1252", Buffer.from(ROSTER, "latin1"), [/is not UTF-8 text/]],
	["with a tab", Buffer.from(ROSTER.replace("  :s", "\t:s")), [/is not valid YAML.*line 2/]],
	["as a table", Buffer.from("name,sid\nZoe,1\n"), [/lists no submitters/]],
] as const)("a roster %s gets only the notes that apply", async ([, bytes, expected]) => {
	const roster = { "submission_metadata.yml": bytes as unknown as string };
	const { notes } = await read({ ...solutionsAt(["submission_7/respond.py", "submission_8/respond.py"]), ...roster });
	expect(notes.filter((note) => note.startsWith("c/submission_metadata.yml"))).toEqual(
		expected.map((note) => expect.stringMatching(note)),
	);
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

test("names that unclear whether's still find their own helpers", async () => {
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
