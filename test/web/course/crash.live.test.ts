/** @module-tag long */
// JavaScript that exhausts the heap ends its own process, but no page of the course.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { PORT_OFFSET } from "../../../src/teaching/classroom/programs.ts";
import { solutionOf, startOf } from "../../../src/teaching/exercise/functions.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { freePorts } from "../../helpers/ports.ts";
import { skipFor } from "../../helpers/skip.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { CHROMIUM, launch, noBrowser } from "../browser.ts";

const GREEDY = `export default function respond(state, message) {
	const all = [];
	while (message.msg_type === "PRIME") all.push(new Array(1e6).fill(0.5));
	return [];
}`;
const PATIENCE = { timeout: 100_000, interval: 250 };

describe("code that exhausts a heap of 96 MB", skipFor(noBrowser), () => {
	const bed = new TestBed();
	const file = join(bed.folder(), "gossip.html");
	let browser: Browser;
	let page: Page;
	beforeAll(async () => {
		expect((await bed.run(["page", file]).ended).code).toBe(0);
		// Only the whole browser gives a sandboxed frame a process of its own.
		browser = await launch(CHROMIUM, ["--max-old-space-size=96"]);
	});
	afterEach(() => page.close());
	afterAll(async () => {
		await browser.close();
		await bed.close();
	});

	/** Playwright gives up a page when one of its frames crashes, so the page is driven directly. */
	async function open(url: string) {
		page = await browser.newPage();
		await page.goto(url);
		const devTools = await page.context().newCDPSession(page);
		const run = async (expression: string): Promise<unknown> =>
			(await devTools.send("Runtime.evaluate", { expression })).result.value;
		const see = (text: string | RegExp) => expect.poll(() => run("document.body.innerText"), PATIENCE).toMatch(text);
		const write = async (code: string): Promise<void> => {
			await expect.poll(() => run("document.querySelector('textarea') !== null"), PATIENCE).toBe(true);
			await run(`Object.assign(document.querySelector("textarea"), { value: ${JSON.stringify(code)} })
				.dispatchEvent(new InputEvent("input"))`);
		};
		return { run, see, write };
	}

	test.for([
		["exercise", solutionOf("js"), "All 12 nodes agree"],
		["challenge", startOf("challenge", "js"), "90 of 100 nodes"],
	] as const)("spares the %s, and waits for a click after a reload", async ([task, working, result]) => {
		const { run, see, write } = await open(`${pathToFileURL(file).href}#${task}`);
		await write(GREEDY);
		await see("The function never returns");

		await run("location.reload()");
		await see(/never ended[^]*Try again/);
		await write(working);
		await see(result);
	});

	test("spares the page of a class, whose node starts again", async () => {
		const ports = [await freePorts(PORT_OFFSET + 3), await freePorts(), await freePorts(), await freePorts()];
		const options = ["base-port", "http", "port", "visitors"].map((name, index) => `--${name}=${ports[index]}`);
		bed.run(["class", ...options], { cwd: bed.folder() });
		await until("the class is open", async () => (await fetch(`http://127.0.0.1:${ports[3]}/`)).ok);

		const { see, write } = await open(`http://127.0.0.1:${ports[3]}/?name=Ada`);
		await write(solutionOf("js"));
		await see("All 12 nodes agree");
		await write(GREEDY);
		await see(/runs another version of your function\.\s+Rename[^]*The function never returns/);
		await write(`// again\n${solutionOf("js")}`);
		await see(/your function runs node[^]*All 12 nodes agree/);
	});

	test("spares the grading page", async () => {
		const folder = bed.folder();
		// Each kind of call that never returns costs two crashes, and PRIMEs come in six kinds.
		writeFileSync(join(folder, "a.js"), isFullSweep ? GREEDY : GREEDY.replace("PRIME", "PING"));
		writeFileSync(join(folder, "b.js"), solutionOf("js"));
		const { see } = await open(`${pathToFileURL(file).href}#grade`);
		await page.getByLabel("Choose a folder").setInputFiles(folder);
		await see("pass in 1 of 2 submissions");
	});
});
