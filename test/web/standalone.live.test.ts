// The page without a server, written by its command and opened from the disk. Its nodes run in
// virtual time, so a given URL always gives the same result.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { solutionOf } from "../../src/teaching/exercise/functions.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { launch, noBrowser, openPage, accessibilityViolations } from "./browser.ts";
import { skipFor } from "../helpers/skip.ts";

const bed = new TestBed();
const folder = bed.folder();
const file = join(folder, "gossip.html");
const writePage = async () => expect((await bed.run(["page", file]).ended).code).toBe(0);
beforeAll(writePage);
afterAll(() => bed.close());

test("the command overwrites an earlier page, and no other file", async () => {
	await writePage();
	const other = join(folder, "notes.html");
	writeFileSync(other, "mine");

	const refused = bed.run(["page", other]);
	expect((await refused.ended).code).toBe(1);
	expect(refused.stderr).toContain("already exists and was not written by this command");
});

test("beside somebody else's pyodide.js, the page is written and has no Python", async () => {
	const site = bed.folder();
	writeFileSync(join(site, "pyodide.js"), "mine");

	const command = bed.run(["page", join(site, "gossip.html")]);
	expect((await command.ended).code).toBe(0);
	expect(command.stderr).toMatch(/Python will not be available in the exercise: .*pyodide\.js already exists/);
	expect(readFileSync(join(site, "pyodide.js"), "utf8")).toBe("mine");
	expect(readFileSync(join(site, "gossip.html"), "utf8")).toBe(readFileSync(file, "utf8"));
});

describe("the page, opened from the disk,", skipFor(noBrowser), () => {
	let browser: Browser;
	let page: Page;
	let problems: string[];
	const caption = () => page.locator(".caption").innerText();
	const heading = (name: string) => page.getByRole("heading", { name }).waitFor();
	const openAt = async (fragment: string) => {
		await page.goto("about:blank");
		await page.goto(`${pathToFileURL(file).href}${fragment}`);
	};

	beforeAll(async () => {
		browser = await launch();
		({ page, problems } = await openPage(browser, pathToFileURL(file).href, { offline: true }));
	});
	afterAll(() => browser?.close());

	test("starts a rumour, and has no serious accessibility violation", async () => {
		await heading("Can you stop the rumour?");
		expect(await caption()).toMatch(/all 12 nodes in \d+ ms\. .*25 messages; 14 .*duplicates/);
		expect(await accessibilityViolations(page)).toEqual([]);
	});

	test("says that it needs JavaScript if the browser runs none", async () => {
		const { page: without } = await openPage(browser, pathToFileURL(file).href, { javaScriptEnabled: false });
		expect(await without.locator("noscript").isVisible()).toBe(true);
		await without.context().close();
	});

	test("starts a rumour in each network that the visitor chooses", async () => {
		await openAt("");
		await heading("Can you stop the rumour?");
		await page.locator("select[aria-label=links]").selectOption("2");
		await page.locator(".caption", { hasText: /13 messages; 2 .*duplicates/ }).waitFor();
		await page.locator("select[aria-label=nodes]").selectOption("20");
		await page.locator(".caption", { hasText: "all 20 nodes" }).waitFor();
	});

	test("takes cut links and the originator from its URL; a node that is cut off opens a new link", async () => {
		// The node is cut off only for seconds, so the page records what it showed then.
		await page.addInitScript(`new MutationObserver(() => {
			if (document.querySelector("h1")?.textContent !== "5009 Nelson is cut off") return;
			const [caption, originator] = [".caption", "[data-node='5004']"].map((selector) => document.querySelector(selector));
			globalThis.whileCutOff = { caption: caption.textContent, originator: originator.getAttribute("aria-label") };
		}).observe(document, { subtree: true, childList: true, characterData: true })`);
		await openAt("#cut=5002-5009,5008-5009,5009-5010&starter=5004");
		await heading("all 12 nodes again");
		expect(await page.evaluate("globalThis.whileCutOff")).toEqual({
			caption: expect.stringMatching(/minimum.* 816 ways .* 3 links, 12 /),
			originator: expect.stringContaining("Hurwitz, sent it"),
		});
		expect(await caption()).toContain("on its own");
	});

	test("does not count the messages that are lost on a cut link as duplicates", async () => {
		await openAt("#cut=5002-5009");
		await heading("Can you stop the rumour?");
		// 11 messages are first copies, and one is lost in each direction of the cut link.
		expect(await caption()).toMatch(/25 messages; 12 .*duplicates/);
	});

	test.each(["#nodes=3", "#nodes=200&links=4", "#nodes=nonsense&links=-1&cut=x,5001-9999&starter=7"])(
		"runs the network of %s",
		async (fragment) => {
			await openAt(fragment);
			await heading("Can you stop the rumour?");
			const nodes = /nodes=(\d+)/.exec(fragment)?.[1] ?? "12";
			expect(await caption()).toContain(`all ${nodes} nodes`);
			expect(problems).toEqual([]);
		},
	);

	test("shows that a rumour with too few hops does not reach everybody", async () => {
		await openAt("#hops=1");
		await heading("4 of 12");
		expect(await caption()).toMatch(/1 hop.*TTL/);
	});

	test("runs the function that the visitor wrote on every node, and says what is wrong with it", async () => {
		const tryFunction = async (change: (solved: string) => string) => {
			await openAt("#exercise");
			await page.getByLabel("Examples").selectOption("solved");

			const editor = page.getByRole("textbox", { name: "respond" });
			// The editor shows the example only after the next frame.
			await expect.poll(() => editor.inputValue()).toBe(solutionOf("js"));

			await editor.fill(change(await editor.inputValue()));
			await page.getByRole("link", { name: "try to stop a rumour" }).click();
		};

		await tryFunction((solved) => solved);
		await heading("Can you stop the rumour?");
		expect(await page.getByRole("checkbox", { name: "Every node runs your function" }).isChecked()).toBe(true);

		await tryFunction((solved) => solved.replace("to: others", "to: []"));
		await heading("4 of 12");
		expect(await caption()).toContain("no node passed it on");

		await tryFunction((solved) => solved.replace("to: others", "to: nobody"));
		await page
			.getByRole("alert")
			.filter({ hasText: /gets a PRIME.*nobody is not defined/ })
			.waitFor();
		await tryFunction((solved) => solved.replace("const actions", "while (true);\n\tconst actions"));
		await page.getByRole("alert").filter({ hasText: "your function does not return" }).waitFor();
		expect(problems).toEqual([]);
	});
});
