// `gimps-node judge FILE...`, with files as students hand them in.
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { starterOf } from "../../../src/teaching/exercise/starters.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { withQuickTimeouts } from "../endless.ts";
import { QUICK_PYTHON } from "../quick-python.ts";
import { seedsOf } from "../../simulation/seeds.ts";
import { generateClass, prefixed } from "./classes.ts";
import { AT_THE_LIMITS, EXPECTED, gradesIn, HANDED_IN, writeFolder, zipOf } from "./handed-in.ts";

const bed = new TestBed();
afterEach(() => bed.close());

async function judge(...args: readonly string[]) {
	const command = bed.run(["judge", ...args], { env: withQuickTimeouts(QUICK_PYTHON) });
	const { code } = await command.ended;
	return { code, stdout: command.stdout, stderr: command.stderr };
}

test("each submission of a folder gets its own verdict", { timeout: 300_000 }, async () => {
	const folder = writeFolder(bed.folder(), HANDED_IN);
	const { code, stdout, stderr } = await judge("--json", folder);
	const rows = EXPECTED.map(([file, finished, held, remark]) => ({
		file: `${folder}/${file}`,
		finished,
		rules_held: remark.startsWith("Not graded") ? null : held,
		not_graded: remark.startsWith("Not graded") ? expect.any(String) : null,
		remark: remark === "" ? "" : expect.stringContaining(remark),
	}));
	expect(JSON.parse(stdout)).toMatchObject({ passed: false, files: rows });
	expect(code).toBe(1);
	expect(stderr).toContain("not sandboxed");
});

test("a limit costs only one row or one bonus, and is named", { timeout: 300_000 }, async () => {
	const folder = writeFolder(bed.folder(), {
		// Each case imports the file again, and only one table at a time counts as its memory.
		"y.py": `table = bytearray(20_000_000)\n${solutionOf("py")}`,
		"z.js": "for (const all = []; ; ) all.push(new Uint8Array(1e8).fill(1));",
	});
	for (const [files] of AT_THE_LIMITS) writeFolder(folder, files);

	// The limits are tested with V8's flags as users have them.
	const command = bed.run(["judge", "--csv", folder], { env: withQuickTimeouts() });
	const { code } = await command.ended;
	const expected = AT_THE_LIMITS.map(([, rules, bonus, remark]) => [rules, bonus, expect.stringMatching(remark)]);
	expect(code).toBe(1);
	expect(gradesIn(command.stdout)).toEqual([...expected, [8, 1, ""], [0, 0, expect.stringContaining("limit")]]);
});

test("each student of a generated class has the grade of their own files alone", { timeout: 600_000 }, async () => {
	const [together, alone] = [bed.folder(), bed.folder()];
	const classes = seedsOf([8], [8], [2, 4, 8]).map((seed) => ({ seed, ...generateClass(seed) }));
	const folders = classes.map(({ seed, files }) => writeFolder(join(together, `${seed}`), files));
	const students = classes.flatMap(({ seed, students: all }) => all.map((student) => ({ seed, ...student })));
	const mainFiles = students.map(({ seed, id, work }) => {
		const files = prefixed(`${seed}/${id}/`, { ...work, "nothing.txt": "" });
		return join(writeFolder(alone, files), Object.keys(files)[0]!);
	});
	const { stdout, stderr } = await judge("--json", ...folders, ...mainFiles);
	const rows = (JSON.parse(stdout) as { files: { file: string; rules: object }[] }).files;
	expect(stderr).toContain(`Found ${2 * students.length} students.`);

	for (const [index, { seed, id }] of students.entries()) {
		const own = rows.filter(
			({ file }) => file.startsWith(`${together}/${seed}/`) && file.includes(id, together.length),
		);
		expect(
			own.map(({ rules }) => rules),
			`seed ${seed}, student ${id}`,
		).toEqual([rows[students.length + index]!.rules]);
	}
});

test("git takes a student's file, and no file of this repository counts as one", { timeout: 300_000 }, async () => {
	const clone = bed.folder();
	for (const part of [".gitignore", "bin", "docs", "src", "test", "vitest.config.ts"]) {
		cpSync(new URL(`../../../${part}`, import.meta.url), join(clone, part), { recursive: true });
	}
	const grades = async () => gradesIn((await judge("--csv", clone)).stdout);
	expect(await grades()).toEqual([[null, null, expect.stringContaining("came with the repository")]]);

	writeFolder(clone, { "respond.py": starterOf("respond.py"), "respond.js": solutionOf("js") });
	const git = (...args: string[]): string => execFileSync("git", args, { cwd: clone, encoding: "utf8", stdio: "pipe" });
	git("init");
	expect(git("add", "-A", "--dry-run")).toMatch(/'respond\.js'[^]*'respond\.py'/);
	expect(await grades()).toEqual([[8, 1, `(Passed over: ${clone}/respond.py.)`]]);
});

test("links and names that are not UTF-8 neither hide a student nor give credit", async ({ skip }) => {
	skip(process.platform !== "linux", "only Linux has such names");
	const folder = writeFolder(bed.folder(), { "ann/report.pdf": "", "bob/respond.js": solutionOf("js") });
	symlinkSync("..", join(folder, "ann/up"));
	symlinkSync("../bob", join(folder, "ann/work"));

	const raw = (path: string): Buffer => Buffer.concat([Buffer.from(folder), Buffer.from(path, "latin1")]);
	mkdirSync(raw("/M\u00FCller"));
	writeFileSync(raw("/M\u00FCller/respond.js"), solutionOf("js"));
	expect(gradesIn((await judge("--csv", folder)).stdout).map(([rules]) => rules)).toEqual([null, 8, 8]);
});

test("one file gets the rules and the advice, and the exit code says whether it is finished", async () => {
	const folder = writeFolder(bed.folder(), {
		"starter.ts": starterOf("starter.ts", "guided"),
		"twice.js": "const a = 1;\nconst a = 2;",
		"done.js": `console.log("noise");\n${solutionOf("js")}`,
	});
	expect(await judge(join(folder, "starter.ts"))).toMatchObject({
		code: 1,
		stdout: expect.stringMatching(/0 of 8 rules pass[^]*Remove the \/\/ in line \d+/),
	});
	expect((await judge(join(folder, "twice.js"))).stdout).toMatch(/twice\.js:2: .*SyntaxError/);
	expect(await judge("--csv", join(folder, "done.js"))).toMatchObject({
		code: 0,
		stdout: expect.stringMatching(/^file,finished,.*\r\n.*done\.js,yes,8,1,.*\r\n$/),
	});
});

test("hints come in steps, and the report says how to get the next", async () => {
	const file = join(writeFolder(bed.folder(), { "respond.js": starterOf("respond.js") }), "respond.js");
	const { stdout } = await judge(file);
	expect(stdout).toMatch(/Hint 1 +Every message[^]*There are more hints: add --hints 2/);
	expect(stdout).not.toContain('"hear"');
	expect((await judge("--hints", "3", file)).stdout).toMatch(/Hint 2 +You need[^]*Hint 3 +For comparison[^\n]*\n$/);
});

test("a student has one row if the shell lists the class's folders or files", async () => {
	const [done, draft] = [solutionOf("js"), "export function respond() { return []; }"];
	const own = { "bob/respond.js": done, "bob/old/respond.js": draft, "cy/respond.js": draft, "cy/respond_v2.js": done };
	const section = { "section 2/di.js": done, "section 2/ed.js": draft };

	const canvas = {
		"leeann_41_901_respond.js": draft,
		"leeann_41_902_respond-1.js": done,
		"raybob_42_903_respond.js": draft,
	};
	for (const [files, rules] of [
		[{ ...own, ...section }, [8, 8, 8, 0]],
		[canvas, [8, 0]],
	] as const) {
		const signed = Object.entries(files).map(([name, code]) => [name, `// ${name}\n${code}`]);
		const folder = writeFolder(bed.folder(), Object.fromEntries(signed));
		const { stdout } = await judge("--csv", ...readdirSync(folder).map((name) => join(folder, name)));
		expect(gradesIn(stdout).map(([held]) => held)).toEqual(rules);
	}
});

test("every student keeps a row and a name if the lecturer lists the folders of several groups", async () => {
	const done = solutionOf("js");
	const students = {
		"alone/ann.js": "ann",
		"copies/respond (1).js": "copies",
		"copies/respond.js": "copies",
		"late/bob.js": "bob",
		"late/cy.pdf": "cy",
		"mixed/di.js": "di",
		"mixed/respond.js": "mixed",
		"numbered/submission1/respond.js": "numbered",
		"numbered/submission2/respond.js": "numbered",
	};
	const signed = Object.keys(students).map((name) => [name, name.endsWith(".js") ? `// ${name}\n${done}` : "A report"]);
	const folder = writeFolder(bed.folder(), Object.fromEntries(signed));

	const { stdout } = await judge("--json", ...readdirSync(folder).map((name) => join(folder, name)));
	const { files } = JSON.parse(stdout) as { files: { student: string }[] };
	expect(files.map(({ student }) => student)).toEqual(Object.values(students));
});

test("a zip is graded in the layout that is given", async () => {
	const files = { "all/ann/respond.js": solutionOf("js"), "all/ann/old/respond.js": "export default () => [];" };
	const zip = join(writeFolder(bed.folder(), { "all.zip": await zipOf(files) }), "all.zip");
	expect(await judge(zip)).toMatchObject({ code: 0, stdout: expect.stringContaining(`${zip}/all/ann/old/respond.js`) });
	expect(gradesIn((await judge("--csv", "--layout", "files", zip)).stdout).map(([rules]) => rules)).toEqual([0, 8]);
});

test("each student gets a text, and earlier texts are not overwritten", async () => {
	const folder = writeFolder(bed.folder(), {
		"Ann.js": solutionOf("js").replace("message.ttl - 1", "message.ttl"),
		"ann/respond.js": solutionOf("js"),
		"Bob.zip": "PK",
	});
	const texts = join(bed.folder(), "feedback");
	expect((await judge("--feedback", texts, folder)).stdout).toMatch(
		/Bob\.zip +Bob +Not graded[^]*1 of 3 finished, 1 not graded/,
	);

	const read = (name: string): string => readFileSync(join(texts, `${name}-feedback.txt`), "utf8");
	expect(readdirSync(texts)).toHaveLength(3);
	expect(read("Ann")).toMatch(/^Feedback for Ann\nFile: Ann\.js\n[^]*\u2713 5\.[^]*\u2717 6\.[^]*Hint/);
	expect(read("ann-2")).toMatch(/Result: finished[^]*\nSubmission: .*ann/);
	expect(read("Bob")).toMatch(/not graded\n\n.*damaged/);
});

test("grading again gives all grades and current feedback, and keeps the lecturer's edits", async () => {
	const folder = writeFolder(bed.folder(), { "Ann_41_assignsubmission_file_respond.js": "" });
	const args = ["--csv", "--feedback", `${folder}/feedback/`, folder];
	expect((await judge(...args)).stderr).toContain('enable "Feedback files"');

	writeFolder(folder, { "feedback/Ann-feedback.txt": "Edited", "bob.js": solutionOf("js") });
	const { stdout, stderr } = await judge(...args);
	expect(gradesIn(stdout).map(([rules]) => rules)).toEqual([0, 8]);
	expect(stderr).toContain(join(folder, "feedback-2"));
	expect(readdirSync(join(folder, "feedback-2"))).toEqual(["Ann-feedback.txt", "bob-feedback.txt", "moodle"]);
	expect(readFileSync(join(folder, "feedback/Ann-feedback.txt"), "utf8")).toBe("Edited");
});

test.each(["base", "base/example.js", "base.zip"])("an unchanged file of --template %s earns nothing", async (name) => {
	const code = solutionOf("js");
	const folder = writeFolder(bed.folder(), {
		"base/example.js": code,
		"base.zip": await zipOf({ "hw/example.js": code }),
		"ann.js": code.replaceAll("\n", "\r\n"),
	});
	const { stdout } = await judge("--csv", "--template", join(folder, name), join(folder, "ann.js"));
	expect(gradesIn(stdout)).toEqual([[0, 0, expect.stringContaining("unchanged from the template")]]);
});

test("a download that cannot be read is an error, but one of several paths costs only its row", async () => {
	const folder = writeFolder(bed.folder(), { "a.zip": "PK", "b.js": solutionOf("js") });
	const [damaged, correct] = [join(folder, "a.zip"), join(folder, "b.js")];
	expect(await judge("--csv", damaged)).toEqual({ code: 1, stdout: "", stderr: expect.stringContaining("damaged") });
	expect(gradesIn((await judge("--csv", damaged, correct)).stdout).map(([rules]) => rules)).toEqual([null, 8]);
});

test("a zip above 4 GiB is read", async ({ skip }) => {
	skip(process.platform === "win32", "the file would not be sparse");
	const zip = await zipOf({ "ann.js": solutionOf("js") });
	const path = join(bed.folder(), "large.zip");
	const file = await open(path, "w");
	await file.write(zip, 0, zip.length, 2 ** 32 + 1_000).finally(() => file.close());
	expect((await judge("--csv", path)).code).toBe(0);
});

test.each([
	[["--template", "missing", "respond.py"], /--template: missing does not exist/],
	[["missing.py"], /missing\.py does not exist/],
	[["--level", "4", "respond.py"], /--level does not apply to files/],
	[["--layout", "canva", "."], /--layout: must be one of auto, canvas/],
	[["--csv", "--json", "respond.py"], /either --csv or --json/],
])("judge %j is refused", async (args, message) => {
	expect(await judge(...args)).toEqual({ code: 2, stdout: "", stderr: expect.stringMatching(message) });
});

test("a file in Windows-1252 gets its marks, or else the encoding is named", async () => {
	const inAnsi = (code: string): Buffer => Buffer.from(code, "latin1");
	const folder = writeFolder(bed.folder(), {
		"a.js": inAnsi(`// caf\u00E9\nconst text = "\u00E9";\n${solutionOf("js")}`),
		"b.js": inAnsi(`const gr\u00F6sse = 1;\n${solutionOf("js")}`),
		"c.py": inAnsi(`gr\u00F6sse = 1\n${solutionOf("py")}`),
		"d.js": `// caf\u00E9\nconst = 1;\n${solutionOf("js")}`,
	});
	const { files } = JSON.parse((await judge("--json", folder)).stdout) as {
		files: { rules_held: number; remark: string }[];
	};
	expect(files.map(({ rules_held, remark }) => [rules_held, remark.split("not in UTF-8").length - 1])).toEqual([
		[8, 0],
		[0, 1],
		[0, 1],
		[0, 0],
	]);
});
