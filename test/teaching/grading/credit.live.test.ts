// Which code earns points, with and without a template, and what a doubtful row says.
import { afterAll, describe, expect, test } from "vitest";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { starterOf } from "../../../src/teaching/exercise/starters.ts";
import { describeUpload, feedbackFiles } from "../../../src/teaching/grading/feedback-files.ts";
import { type Grade, gradeClass } from "../../../src/teaching/grading/grade-class.ts";
import { Grader } from "../../../src/teaching/grading/grader.ts";
import { countHeld, remarkOf, type Report } from "../../../src/teaching/grading/report.ts";
import { readChosenFiles } from "../../../src/web/course/grading/chosen-files.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { prefixed, type Texts } from "./classes.ts";
import { type Files, zipOf } from "./handed-in.ts";

const EIGHT = solutionOf("js");
const SEVEN = EIGHT.replace("message.ttl - 1", "message.ttl");
const ONE = 'export default function respond(state, m) {\n\treturn [{ do: "hear", peer: m.msg_forwarder }];\n}\n';
const STARTER = starterOf("respond.js");
const EXAMPLE = `// From the lecture\n${EIGHT}`;
/** A lecturer's starter that already passes a rule. */
const STUB = `// To do\n${ONE}`;

const grader = new Grader();
afterAll(() => grader.close());
const reports = new Map<string, Report>();
/** Runs each distinct submission only once. */
const gradeOnce: Grade = async (submission) => {
	const key = JSON.stringify({ ...submission, file: "" });
	if (!reports.has(key)) reports.set(key, await grader.grade(submission));
	return { ...reports.get(key)!, file: submission.file };
};

const chosen = (files: Files) =>
	Object.entries(files).map(([path, content]) =>
		Object.assign(new File([Buffer.from(content)], path), { webkitRelativePath: `c/${path}` }),
	);

async function grade(files: Files, template: Files = {}) {
	const { works } = await readChosenFiles(chosen(files), "auto", chosen(template));
	const rows = await gradeClass(works, {
		graders: [gradeOnce],
		signal: new AbortController().signal,
		onProgress: () => {},
	});
	return {
		rows,
		scores: rows.map((row) => (row.isGraded ? countHeld(row).required : null)),
		remarks: rows.map(remarkOf),
	};
}

const NAMES = ["ann", "bob", "cy", "di", "ed", "flo", "gus", "hal"];
const classOf = (...works: Texts[]): Files =>
	Object.assign({}, ...works.map((work, i) => prefixed(`${NAMES[i]}/`, work)));

const LAYOUTS: ((name: string, id: number, work: Texts) => Files | Promise<Files>)[] = [
	(name, _, work) => prefixed(`${name}/`, work),
	(name, _, work) => prefixed(`${name}/hw3/`, work),
	async (name, _, work) => ({ [`${name}.zip`]: await zipOf(work, false) }),
	(name, id, work) => prefixed(`${name}_${id}_assignsubmission_file/`, work),
	(name, _, work) => prefixed(`hw_${name}_attempt_2026-03-02-11-00-00_`, work),
	(_, id, work) => prefixed(`submission_${id}/`, work),
	(name, id, work) =>
		Object.fromEntries(
			Object.entries(work).map(([path, text], i) => [`${name}_${id}_${id}${i}_${path.replace("/", "-")}`, text]),
		),
];

describe("with a template", () => {
	test("each student gets the score of their own code, both alone and in any class", async () => {
		for (const seed of seedsOf(42, 42, 700)) {
			const random = new SeededRandom(seed);
			const template = {
				"respond.js": random.pick([STARTER, STUB]),
				[random.pick(["example.js", "flooding.js", "lecture/respond.js", "talk/flood.js"])]: EXAMPLE,
				"tour.ipynb": "{\n}",
			};
			const students: { files: Files; score: number | null }[] = [];
			for (const [index, name] of NAMES.slice(0, random.integer(2, NAMES.length)).entries()) {
				const [own, score] = random.pick<[Texts, number | null]>([
					[{ "respond.js": template["respond.js"] }, 0],
					[{ "respond.js": template["respond.js"], "respond.txt": EIGHT }, null],
					[{ "respond.js": ONE }, 1],
					[{ "respond.js": ONE, [random.pick(["solution.js", "rumours.js"])]: SEVEN }, 7],
					[{ [random.pick(["respond.js", "solution.js", "rumours.js"])]: SEVEN }, 7],
				]);
				const ending = random.pick(["\n", "\r\n", " \n"]);
				const kept = Object.entries(template).filter(() => random.happens(0.5));
				const copies = Object.fromEntries(kept.map(([path, text]) => [path, text.replaceAll("\n", ending)]));
				const files = await LAYOUTS[seed % LAYOUTS.length]!(name, 4_101 + index, { ...copies, ...own });
				expect((await grade(files, template)).scores, `seed ${seed}: ${Object.keys(files).join(" ")}`).toEqual([score]);
				students.push({ files, score });
			}

			const together = await grade(Object.assign({}, ...students.map(({ files }) => files)), template);
			expect(together.scores, `seed ${seed}`).toEqual(students.map(({ score }) => score));
		}
	});

	test.each<[Texts, number | null, string]>([
		[{ "respond.js": EXAMPLE }, 0, "unchanged from the template"],
		[{ "respond.js": ONE, "solution.js": SEVEN }, 7, "comes from solution.js"],
		[{ "respond.js": STUB, "Untitled.ipynb": "" }, null, "Untitled.ipynb"],
		[{ "example.js": EXAMPLE }, null, "handout example.js"],
		[{ "solution.js": SEVEN, "example.js": EXAMPLE }, 7, ""],
		[{ "respond.js": STUB, "example.js": SEVEN }, 7, "comes from example.js, not from respond.js"],
		[{ "respond.js": 'export { default } from "./example.js";', "example.js": EXAMPLE }, 8, "imported handout"],
	])("grades one student (%#)", async (files, score, remark) => {
		const graded = await grade(files, { "respond.js": STUB, "example.js": EXAMPLE });
		expect(graded).toMatchObject({ scores: [score], remarks: [expect.stringContaining(remark)] });
	});

	test("runs an unchanged starter that imports the student's code", async () => {
		const template = {
			"respond.js": `import { STEP } from "./util.js";\n${EIGHT.replace("ttl - 1", "ttl - STEP")}`,
			"util.js": "export const STEP = 0;",
		};
		const { scores } = await grade(classOf(template, { ...template, "util.js": "export const STEP = 1;" }), template);
		expect(scores).toEqual([0, 8]);
	});
});

describe("without a template", () => {
	const others = [1, 2, 3].map(() => ({ "respond.js": ONE }));

	test.each<[Texts, number, string]>([
		[{ "respond.js": ONE, "flooding.js": EXAMPLE }, 1, "Skipped as a handout: flooding.js"],
		[{ "respond.js": STARTER, "example.js": EXAMPLE }, 0, "Skipped as a handout: example.js"],
		[{ "respond.js": STARTER, "rumours.js": SEVEN }, 7, "comes from rumours.js, not from respond.js"],
	])("grades two identical submissions among five (%#)", async (work, score, remark) => {
		const { scores, remarks } = await grade(classOf(work, work, ...others));
		expect(scores).toEqual([score, score, 1, 1, 1]);
		expect(remarks[0]).toContain(remark);
	});

	test("counts a main answer that another student has as an additional file", async () => {
		const { scores } = await grade(classOf({ "rumours.js": SEVEN }, { "respond.js": ONE, "rumours.js": SEVEN }));
		expect(scores).toEqual([7, 7]);
	});

	test.each([
		["respond.txt", "", null],
		["respond", "", null],
		["Solution.docx", "", null],
		["Untitled.ipynb", "{}", null],
		["hw3.txt", EIGHT, null],
		["notes.txt", "I ran out of time.", 0],
		["report.pdf", "", 0],
	])("names %s beside an untouched starter", async (name, text, score) => {
		const work = { "respond.js": STARTER, [name]: text };
		const files = {
			...classOf(work),
			"bob.zip": await zipOf(work),
			"cy.js": STARTER,
			"di.js": STARTER,
			[`di_${name}`]: text,
		};
		const { scores, remarks } = await grade(files);
		expect(scores).toEqual([score, score, 0, score]);
		for (const index of [0, 1, 3]) expect(remarks[index]).toContain(name);
	});
});

test("Canvas feedback has the id and format of the graded upload, or is left for sending by hand", async () => {
	const { rows } = await grade({
		"ann_4101_94101_respond.js": SEVEN,
		"ann_4101_94102_respond_old.js": ONE,
		"ann_4101_94103_report.pdf": "",
		"bob_4102_94104_hw3.zip": await zipOf({ "respond.js": ONE }),
		"cy_4103_94105_report.pdf": "",
		"di_4104_94106_20261234_respond.js": ONE,
		"group_7_4105_94107_respond.js": ONE,
		"group_8_LATE_4106_94108_respond.js": ONE,
		"owls_2_4107_text.html": "",
	});
	const files = await feedbackFiles(rows);
	expect([...files.keys()].filter((path) => path.includes("/"))).toEqual([
		"canvas/ann_4101_94101_feedback.txt",
		"canvas/bob_4102_94104_feedback.zip",
		"canvas/di_4104_94106_feedback.txt",
		"canvas/group-7_4105_94107_feedback.txt",
		"canvas/group-8_4106_94108_feedback.txt",
	]);
	expect(Buffer.from(files.get("canvas/bob_4102_94104_feedback.zip")!).toString()).toMatch(/^PK[^]*Feedback for bob/);
	expect(describeUpload(rows).at(-1)).toMatch(/by hand.*: cy \(4103\), owls_2 \(4107\)\.$/);
});
