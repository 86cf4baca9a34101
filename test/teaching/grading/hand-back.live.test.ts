// Handouts, student identities and feedback file names, for classes read from disk.
import { statSync } from "node:fs";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { starterOf } from "../../../src/teaching/exercise/starters.ts";
import { asDownload, readDownload, readSubmissionFile } from "../../../src/teaching/grading/disk-submissions.ts";
import { readClass } from "../../../src/teaching/grading/download.ts";
import { uploadPathOf } from "../../../src/teaching/grading/identity.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { prefixed } from "./classes.ts";
import { type Files, writeFolder, zipOf } from "./handed-in.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const code = (mark: string): string => `export function respond() {\n\treturn []; // ${mark}\n}\n`;
const EXAMPLE = code("example");
const NAMES = ["ann", "bob", "cy"];

async function read(files: Files, paths = [""]) {
	const folder = writeFolder(bed.folder(), files);
	const open = async (path: string) =>
		statSync(path).isDirectory() || path.endsWith(".zip")
			? readDownload(path)
			: asDownload(await readSubmissionFile(path));
	const { works, notes } = await readClass(await Promise.all(paths.map((path) => open(join(folder, path)))), "auto");
	const graded = works.map(({ solutions }) => solutions.map(({ name }) => name).join(" "));
	return { works, notes, graded, students: works.map(({ student }) => student) };
}

function classOf(filesOf: (name: string) => Record<string, string>): Files {
	return Object.fromEntries(NAMES.flatMap((name) => Object.entries(prefixed(`${name}/`, filesOf(name)))));
}

const solutionsAt = (...paths: string[]): Files => Object.fromEntries(paths.map((path) => [path, code(path)]));

describe("handouts", () => {
	test.each([
		["respond.js", "examples/flooding.js"],
		["respond.js", "lecture/respond.js"],
		["src/respond.js", "lecture/respond.js"],
		["respond.js", "solution.js"],
		["solution.js", "examples/respond.js"],
		["solution.js", "flooding.js"],
	])("grades %s and skips the shared %s", async (own, handout) => {
		const { graded, notes } = await read(classOf((name) => ({ [own]: code(name), [handout]: EXAMPLE })));
		expect(graded).toEqual([own, own, own]);
		expect(notes).toEqual([`Skipped ${handout} as a handout: 3 students have an identical copy.`]);
	});

	test.each([[[""]], [NAMES]])("does not mistake handouts for students in %j", async (paths) => {
		const files = classOf((name) => ({ "respond.js": code(name), "echo.js": code(""), "talk/flood.js": EXAMPLE }));
		const { graded, students } = await read(files, paths);
		expect(students.map(({ name }) => name)).toEqual(NAMES);
		expect(graded).toEqual(NAMES.map(() => "respond.js"));
	});

	test.each(["respond.js", "solution.js", "respond_final.js"])("grades identical answers in %s", async (main) => {
		const { graded } = await read(
			classOf((name) => ({ "respond.py": starterOf("respond.py"), [main]: code(""), "old/respond.js": code(name) })),
		);
		expect(graded).toEqual(NAMES.map(() => `${main} old/respond.js`));
	});

	test("grades identical answers next to the lecturer's stub", async () => {
		const { graded } = await read(classOf(() => ({ "respond.js": code("stub"), "solution.js": code("") })));
		expect(graded).toEqual(NAMES.map(() => "respond.js solution.js"));
	});

	test("skips a handout when nobody has edited the starter", async () => {
		const { graded } = await read(
			classOf(() => ({ "respond.js": starterOf("respond.js"), "talk/respond.js": EXAMPLE })),
		);
		expect(graded).toEqual(NAMES.map(() => "respond.js"));
	});

	test("gives no credit for the handout alone, whatever its line endings", async () => {
		const { works, graded } = await read({
			...classOf((name) => ({ "respond.js": code(name), "flood.js": EXAMPLE })),
			"di/flood.js": EXAMPLE.replaceAll("\n", "\r\n"),
			"ed/flood.js": EXAMPLE,
			"ed/respond.js": starterOf("respond.js"),
		});
		expect(works[3]!.solutions).toMatchObject([{ submission: { reason: expect.stringContaining("handout") } }]);
		expect(graded[4]).toBe("respond.js");
	});

	test("lets a solution import a handout", async () => {
		const files = classOf((name) => ({ "respond.js": `import "./flood.js";\n${code(name)}`, "flood.js": EXAMPLE }));
		expect((await read(files)).works[0]!.solutions).toMatchObject([
			{ submission: { helpers: { "flood.js": EXAMPLE } } },
		]);
	});
});

describe("identities", () => {
	test.each(["NAME/respond.js", "NAME/src/flooding.js", "NAME.js", "NAME/NAME.js"])(
		"names a list of %s",
		async (pattern) => {
			const paths = NAMES.map((name) => pattern.replaceAll("NAME", name));
			expect((await read(solutionsAt(...paths), paths)).students.map(({ name }) => name)).toEqual(NAMES);
		},
	);

	test("keeps underscores in Blackboard usernames", async () => {
		const [ann, bob] = ["ann_lee", "bob_lee"].map((user) => `Lab_2_${user}_attempt_2026-03-02-11-00-00`);
		const both = await read(solutionsAt(`${ann}_respond.js`, `${bob}_respond.js`));
		expect(both.students).toMatchObject([{ name: "ann_lee" }, { name: "bob_lee" }]);
		const zip = await zipOf({ ...solutionsAt(`${ann}_respond.js`), [`${ann}.txt`]: "Name: Ann Lee (ann_lee)\r\n" });
		expect((await read({ "all.zip": zip }, ["all.zip"])).students).toMatchObject([{ id: "ann_lee" }]);
	});

	test.each([[[""]], [["submission_1", "submission_2"]]])("reads Gradescope's roster for %j", async (paths) => {
		const roster = `---
submission_1:
  :submitters:
  - :name: 'Ann O''Neil'
    :sid: '007'
    :email: ann@example.org
  - :name: "Zo\\xEB"
    :sid:
  :results:
    :name: a test
`;
		const files = {
			...solutionsAt("submission_1/respond.js", "submission_2/respond.js"),
			"submission_metadata.yml": roster,
		};
		expect((await read(files, paths)).students).toMatchObject([
			{ name: "Ann O'Neil", id: "007", email: "ann@example.org", partners: "Zo\u00EB" },
			{ name: "submission_2", id: "" },
		]);
	});

	test.each([
		[["van_Berg_41_assignsubmission_file/respond.js"], "moodle/van Berg_41_assignsubmission_file_feedback.txt"],
		[["lee_41_99_respond.js", "lee_LATE_41_100_report.pdf"], "canvas/lee_41_99_feedback.txt"],
		[["LATE_anon_x7Qz_70_respond.js"], "canvas/anon_x7Qz_70_feedback.txt"],
		[["lee_41_text.html", "roe_42_70_respond.js"], ""],
	])("names the upload for %j", async (paths, uploadPath) => {
		const { student, solutions } = (await read(solutionsAt(...paths))).works[0]!;
		expect(uploadPathOf({ student, file: solutions[0]!.submission.file })).toBe(uploadPath);
	});

	test("warns when two people may share a row", async () => {
		const { notes } = await read(solutionsAt("ann/respond.js", "ann/bob/respond.js", "cy.js", "di.js"));
		expect(notes).toEqual([expect.stringMatching(/one student wrote .*ann\/respond\.js, .*bob\/respond\.js/)]);
	});
});
