/** @module-tag long */
// The exercise in the page reaches the same verdict as the judge over TCP, in both languages: for the function with missing lines, a correct one, and common
// mistakes.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { CheckId } from "../../../src/lab/judge/checks.ts";
import type { SimulatedOutcome } from "../../../src/lab/judge/simulated.ts";
import { FUNCTIONS, type Language, withMistake, solutionOf } from "../../../src/web/exercise/functions.ts";
import { verdictsOf } from "../../../src/web/exercise/rules.ts";
import { CLI } from "../../end-to-end/daemon-process.ts";
import { TestBed } from "../../end-to-end/test-bed.ts";
import { launch, noBrowser, openPage } from "../../web/browser.ts";
import { runJudge } from "./run-judge.ts";

const bed = new TestBed();
const folder = bed.folder();
const DAEMON = [process.execPath, CLI, "run", "--port", "{port}", "--peers", "{peers}", "--data-dir", "{folder}", "--search", "alone"];

const CASES = (["js", "py"] as const).flatMap((language) => {
	const { start, mistakes } = FUNCTIONS[language];
	const wrong = mistakes
		.map(([name], index) => [language, name, withMistake(language, index)] as const)
		.filter(([, name]) => name !== "never ends");
	const mixesUpIds =
		language === "js"
			? solutionOf(language).replace("ttl: message.ttl - 1", "ttl: message.ttl - 1, msg_id: state.msg_id")
			: solutionOf(language).replace("RECEIVED_MESSAGES.add((msg_originator, msg_id))", "RECEIVED_MESSAGES.add((msg_originator, 0))");
	const all = [
		[language, "has gaps", start],
		[language, "is correct", solutionOf(language)],
		...wrong,
		[language, "mixes up ids", mixesUpIds],
	] as const;
	// Each takes half a minute over TCP. Set GIMPS_ALL_FUNCTIONS to try them all.
	if (process.env["GIMPS_ALL_FUNCTIONS"] !== undefined) return all;
	return [...all.slice(0, 3), all.at(-1)!];
});

describe.skipIf(noBrowser !== null)("page and judge agree on a function that", () => {
	let browser: Browser;
	let page: Page;

	beforeAll(async () => {
		const file = join(folder, "gossip.html");
		expect((await bed.run(["page", file]).ended).code).toBe(0);
		browser = await launch();
		({ page } = await openPage(browser, `${pathToFileURL(file).href}#exercise`, { offline: true }));
	});
	afterAll(async () => {
		await browser?.close();
		await bed.close();
	});

	async function passedRules(language: Language, code: string): Promise<boolean[]> {
		await page.getByRole("button", { name: language === "js" ? "JavaScript" : "Python" }).click();
		await page.getByRole("textbox", { name: "respond" }).fill(code);
		await page.locator("main[aria-busy=false]").waitFor();
		const boxes = await page.getByRole("group", { name: "Rules" }).getByRole("checkbox").all();
		return Promise.all(boxes.map((box) => box.isChecked()));
	}

	test.each(CASES)("%s: %s", async (language, name, code) => {
		const file = join(folder, `${name.replaceAll(" ", "-")}.${language === "js" ? "mjs" : "py"}`);
		writeFileSync(file, code);
		const { checks } = await runJudge(bed, [...DAEMON, "--respond", file], ["--level", "5"]);
		const outcomes = checks.map(({ id, outcome }): [CheckId, SimulatedOutcome] => [
			id,
			{ id: 0, outcome: outcome === "failed" ? { is: outcome, reason: "", conversation: [] } : ({ is: outcome, reason: "" } as const) },
		]);
		const holds = verdictsOf(new Map(outcomes)).map(({ status }) => status === "holds");
		expect(await passedRules(language, code)).toEqual(holds);
		expect(holds.every(Boolean)).toBe(name === "is correct");
	});
});
