/** @module-tag long */
// A file has one grade: the exercise page, the grading page and `judge` tick the same rules, and report the
// same error.
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { pathToFileURL } from "node:url";
import { csvParse } from "d3-dsv";
import { expect, onTestFinished, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { RULES } from "../../../src/teaching/exercise/rules.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { markEndless, QUICK_TIMEOUTS_IN_PAGE, withQuickTimeouts } from "../../teaching/endless.ts";
import { NEVER_RETURNS, solutionsIn } from "../../teaching/from-scratch.ts";
import { CHROMIUM, launch, noBrowser, openPage } from "../browser.ts";

/** The solutions whose grade depends on a time limit or on the platform. The full sweep takes all that have one file. */
const SENSITIVE = /endless|bigint-trial|lucas-lehmer|global-object|one-peer/;
/** A line that makes a correct solution depend on its host, and what the remark says about it. */
const ADDED_LINES = [
	["crypto.randomUUID();", "crypto is not defined"],
	["setImmediate(() => {});", "setImmediate is not defined"],
	["navigator.language;", "navigator is not defined"],
	['eval("1");', "eval is not defined"],
	["let twice: number; let twice;", "'twice' has already been declared"],
	["/(/;", "Invalid regular expression"],
] as const;
/** Loops that a PING never leaves. Without the full sweep, only the first of each language runs. */
const ENDLESS = {
	py: [
		"a = []\n        while True: a.append(bytes(100_000_000))",
		"a, i = [], 0\n        while i < 3: a.append(i)",
		"a = 'x'\n        while True: a += a",
		"a = [0]\n        try:\n            while True: a = a + a\n        except Exception: pass",
		"a = STATE.setdefault('a', {})\n        while True: a[len(a)] = [0] * 50",
		"while True: pass",
	],
	js: [
		"for (let a = 'x'; ; ) a += a;",
		"for (const a = []; ; ) a.push(0);",
		"for (const a = []; ; ) a.push({ n: a.length });",
		"for (const a = new Set(); ; ) a.add(a.size);",
		"for (;;);",
	],
} as const;
const endless = (["py", "js"] as const).flatMap((language) =>
	ENDLESS[language].slice(0, isFullSweep ? undefined : 1).map((loop, index) => {
		const code =
			language === "py"
				? solutionOf("py").replace(/^def respond.*\n/m, `$&    if msg_type == PING:\n        ${loop}\n`)
				: solutionOf("js").replace(/function respond\(\w+, (\w+)\) \{\n/, `$&if ($1.msg_type === "PING") ${loop}\n`);
		return [`loop-${index}.${language}`, markEndless(code, language)] as const;
	}),
);
const solutions: (readonly [name: string, code: string, error?: string])[] = [
	...[...solutionsIn("correct"), ...solutionsIn("wrong")]
		.filter(([name, file]) => name === basename(file) && (isFullSweep || SENSITIVE.test(name)))
		.map(([name, file]) => [name, readFileSync(file, "utf8")] as const)
		.map(([name, code]) => [name, NEVER_RETURNS.test(name) ? markEndless(code, name.slice(-2)) : code] as const),
	...endless,
	...ADDED_LINES.map(
		([line, error], index) => [`added-${index}.js`, `\n\n${line}\n${solutionOf("js")}`, error] as const,
	),
];

test("the exercise page, the grading page and judge give the same rules", { timeout: 3_000_000 }, async ({ skip }) => {
	skip(noBrowser !== undefined, noBrowser);
	const bed = new TestBed();
	onTestFinished(() => bed.close());
	const [folder, html] = [bed.folder(), join(bed.folder(), "gossip.html")];
	for (const [name, code] of solutions) writeFileSync(join(folder, name), code);
	await bed.run(["page", html]).ended;
	const browser = await launch(CHROMIUM);
	onTestFinished(() => browser.close());

	const rulesIn = (csv: string) =>
		Object.fromEntries(
			csvParse(csv.trimStart()).map((row) => [basename(row["file"]!), RULES.map(({ id }) => row[id] === "1")]),
		);
	const errorsIn = (csv: string) =>
		csvParse(csv.trimStart()).flatMap(({ file, remark }) => (file!.includes("added-") ? remark! : []));
	const judge = bed.run(["judge", "--csv", "--layout", "files", folder], { env: withQuickTimeouts() });
	await judge.ended;
	const judged = rulesIn(judge.stdout);
	expect(Object.keys(judged)).toHaveLength(solutions.length);
	const loops = csvParse(judge.stdout.trimStart()).filter(({ file }) => file!.includes("loop-"));
	for (const { file, remark } of loops) {
		expect.soft(remark).toMatch(/loop-[01]\.py/.test(file!) ? /^Line \d+: .*never returns/ : /never returns/);
		expect.soft(judged[basename(file!)], file).toContain(true);
	}

	const { page } = await openPage(browser, `${pathToFileURL(html).href}#exercise`);
	await page.addInitScript(QUICK_TIMEOUTS_IN_PAGE);
	await page.reload();
	const errors: string[] = [];
	for (const [name, code, error] of solutions) {
		await page.getByRole("button", { name: name.endsWith(".py") ? "Python" : "JavaScript" }).click();
		await page.getByRole("textbox", { name: "respond" }).fill(code);
		await page.locator("main[aria-busy=false]").waitFor();
		const boxes = await page.getByRole("group", { name: "Rules" }).getByRole("checkbox").all();
		expect.soft(await Promise.all(boxes.map((box) => box.isChecked())), name).toEqual(judged[name]);
		if (error === undefined) continue;

		errors.push(await page.locator("#code-error").innerText());
		expect.soft(errors.at(-1)).toMatch(new RegExp(`^Line 3: .*${error}`));
	}
	expect.soft(errorsIn(judge.stdout)).toEqual(errors);

	await page.getByRole("link", { name: "Grade" }).click();
	await page.getByLabel("Layout").selectOption("files");
	await page.getByLabel("Choose a folder").setInputFiles(folder);
	const link = page.getByText("as CSV");
	await link.waitFor({ timeout: 1_500_000 });
	const [download] = await Promise.all([page.waitForEvent("download"), link.click()]);
	const graded = readFileSync(await download.path(), "utf8");
	expect(rulesIn(graded)).toEqual(judged);
	expect(errorsIn(graded)).toEqual(errors);
});
