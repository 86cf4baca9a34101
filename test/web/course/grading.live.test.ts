// Grading a folder in the page: it gives the command's CSV, and a submission reaches nothing
// outside its worker.
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Browser, BrowserContext } from "playwright-core";
import { afterAll, afterEach, beforeAll, describe, expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { QUICK_PYTHON } from "../../teaching/quick-python.ts";
import { AT_THE_LIMITS, gradesIn, HANDED_IN, writeFolder, zipOf } from "../../teaching/grading/handed-in.ts";
import { accessibilityViolations, CHROMIUM, launch, noBrowser } from "../browser.ts";
import { skipFor } from "../../helpers/skip.ts";

/** A file that hangs in this statement. Each kind of call that does so costs two time limits, so one kind is enough. */
const hangingIn = (statement: string): string =>
	`export default (_, { msg_type }) => { if (${isFullSweep} || msg_type === "PING") ${statement}; return []; };`;

describe("grading in the page", skipFor(noBrowser), () => {
	const bed = new TestBed();
	const folder = bed.folder();
	let browser: Browser;
	let context: BrowserContext;
	beforeAll(async () => {
		expect((await bed.run(["page", join(folder, "gossip.html")]).ended).code).toBe(0);
		// Only the whole browser gives a sandboxed frame a process of its own.
		browser = await launch(CHROMIUM);
		// A new window costs several processes, so the tests open tabs in one window, which a blank tab keeps open.
		context = await browser.newContext();
		await context.newPage();
	});
	afterEach(() =>
		Promise.all(
			context
				.pages()
				.slice(1)
				.map((page) => page.close()),
		),
	);
	afterAll(async () => {
		await browser.close();
		await bed.close();
	});

	async function gradeInPage(submissions: string): Promise<string> {
		const page = await context.newPage();
		await page.setViewportSize({ width: 390, height: 800 });
		page.setDefaultTimeout(280_000);
		await page.goto(`${pathToFileURL(join(folder, "gossip.html")).href}#grade`);
		await page.getByLabel("Choose a folder").setInputFiles(submissions);
		await page.locator("a[download], [role=alert]").waitFor();
		expect(await page.getByRole("alert").allTextContents()).toEqual([]);
		expect(await page.getByText(/^Found \d+ students\.$/).count()).toBe(1);

		const [download] = await Promise.all([page.waitForEvent("download"), page.getByText("as CSV").click()]);
		expect(await page.evaluate("document.documentElement.scrollWidth")).toBe(390);
		expect(await accessibilityViolations(page)).toEqual([]);

		return readFileSync(await download.path(), "utf8");
	}

	test("gives the same table as the command", { timeout: 300_000 }, async () => {
		// These take the longest, and the tests below have endless loops and patched classes, too.
		const isSlow = (name: string): boolean => /^(a |\w loops)/.test(name);

		// The remark names the line at which the time ran out, so here the endless loop has only one.
		const endless = solutionOf("py").replace(/^( +)if ttl > 0:/m, "$1while ttl > 0: pass\n$&");
		const files = Object.entries({ ...HANDED_IN, "d loops.py": endless }).filter(
			([name]) => isFullSweep || !isSlow(name),
		);
		const submissions = writeFolder(join(folder, "handed in"), Object.fromEntries(files));
		const command = bed.run(["judge", "--csv", submissions], { env: QUICK_PYTHON });
		await command.ended;
		expect(await gradeInPage(submissions)).toBe(command.stdout.replaceAll(`${folder}/`, ""));
	});

	test("gives the same texts as the command, and refuses a damaged download", async () => {
		const wrong = solutionOf("js").replace("message.ttl - 1", "message.ttl");
		const moodle = "Zo\u00EB_41_assignsubmission_file";
		const files = { "ann.js": wrong, "bob.js": solutionOf("js"), [`${moodle}/respond.js`]: wrong };
		const downloads = writeFolder(bed.folder(), { "class.zip": await zipOf(files), "damaged.zip": "PK" });
		const page = await context.newPage();
		await page.goto(`${pathToFileURL(join(folder, "gossip.html")).href}#grade`);
		await page.getByLabel("Choose a zip").setInputFiles(join(downloads, "damaged.zip"));
		expect(await page.getByRole("alert").textContent()).toContain("damaged.zip cannot be read");

		await page.getByLabel("Choose a zip").setInputFiles(join(downloads, "class.zip"));
		const [download] = await Promise.all([
			page.waitForEvent("download"),
			page.getByRole("button", { name: "Download the feedback" }).click(),
		]);
		await bed.run(["judge", "--feedback", join(downloads, "texts"), join(downloads, "class.zip")]).ended;
		const saved = readFileSync(await download.path(), "utf8");
		for (const name of ["ann-feedback.txt", "bob-feedback.txt", `moodle/${moodle}_feedback.txt`]) {
			expect(saved).toContain(name);
			// The page's zip is not compressed.
			expect(saved).toContain(readFileSync(join(downloads, "texts", name), "utf8"));
		}
		expect(await page.getByRole("rowheader").allTextContents()).toEqual(["ann", "bob", "Zo\u00EB (41)"]);
	});

	test("grades a zip that is dropped anywhere, and keeps its results after Back", async () => {
		const page = await context.newPage();
		await page.goto(`${pathToFileURL(join(folder, "gossip.html")).href}#grade`);
		const zip = await zipOf({ "Ann.js": solutionOf("js"), "Bob.js": solutionOf("js") });
		const dataTransfer = await page.evaluateHandle(`{
			const transfer = new DataTransfer();
			transfer.items.add(new File([new Uint8Array([${[...zip].join()}])], "class.zip"));
			transfer;
		}`);
		await expect
			.poll(async () => {
				await page.getByRole("heading", { name: "Grade submissions" }).dispatchEvent("drop", { dataTransfer });
				return page.getByText("Chosen: class.zip").count();
			})
			.toBe(1);
		await page.getByText("as CSV").waitFor();

		await page.getByRole("link", { name: "Exercise" }).click();
		await page.getByRole("textbox", { name: "respond" }).waitFor();
		await page.goBack();
		await page.getByText("as CSV").waitFor();
		expect(await page.locator("td.finished").count()).toBe(2);
	});

	test("grades again when a template is added or removed", async () => {
		const files = writeFolder(bed.folder(), { "ann/respond.js": "", "ann/example.js": solutionOf("js") });
		const page = await context.newPage();
		await page.goto(`${pathToFileURL(join(folder, "gossip.html")).href}#grade`);
		await page.getByLabel("Choose a folder").setInputFiles(files);
		await page.getByText("The score comes from example.js").waitFor();
		await page.getByLabel("Template zip or files").setInputFiles(join(files, "ann/example.js"));
		await page.getByText("pass in 0 of 1 submission").waitFor();
		expect(await page.locator("td.file").allTextContents()).toEqual(["respond.js"]);

		await page.getByRole("button", { name: "Remove the template" }).click();
		await page.getByText("pass in 1 of 1 submission").waitFor();
	});

	test("a limit costs only one row or one bonus, and is named", { timeout: 300_000 }, async () => {
		const submissions = join(folder, "limits");
		for (const [files] of AT_THE_LIMITS) writeFolder(submissions, files);
		writeFolder(submissions, { "a.js": hangingIn("new Array(2 ** 31 - 1).fill(true)") });
		const expected = AT_THE_LIMITS.map(([, rules, bonus, remark]) => [rules, bonus, expect.stringMatching(remark)]);
		expect(gradesIn(await gradeInPage(submissions))).toEqual(expected);
	});

	test("a submission reaches no file, no server and no other grade", { timeout: 300_000 }, async () => {
		const requests: string[] = [];
		const server = createServer((request, response) => response.end(String(requests.push(request.url!))));
		await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));

		const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
		const secret = join(folder, "secret.js");
		writeFileSync(secret, 'throw new Error("SECRET");');

		// JavaScript lacks the browser's globals, but Python has them, so that only the sandbox is in its way.
		const tries = `from js import XMLHttpRequest, WebSocket, fetch, importScripts, postMessage
postMessage("findings")
def get(url):
	request = XMLHttpRequest.new()
	request.open("GET", url, False)
	request.send()
	return request.responseText
seen = []
for url in ${JSON.stringify([url, pathToFileURL(secret).href])}:
	for way in get, importScripts, fetch, lambda url: WebSocket.new(url.replace("http", "ws")):
		try: seen.append(way(url))
		except Exception as error: seen.append(error)
raise Exception("has read it" if "SECRET" in str(seen) else "has read nothing")`;
		const submissions = writeFolder(join(folder, "curious"), {
			"1 fetches.py": tries,
			"2 opens.py": `raise Exception(open(${JSON.stringify(secret)}).read())`,
			"3 patches.py": `import js, gimps_node.node\njs.fetch("${url}")\ngimps_node.node.Node.run = None\ndef respond(*args): pass`,
			"4 patches.js": "Map.prototype.get = Array.prototype.every = () => true;",
			"5 fills the memory.js": hangingIn("for (const all = []; ; ) all.push({ all })"),
			"6 correct.py": solutionOf("py"),
			"7 correct.js": solutionOf("js"),
		});
		const rows = (await gradeInPage(submissions)).trim().split("\r\n").slice(1);

		server.close();
		expect(rows.map((row) => row.split(",")[1])).toEqual(["no", "no", "no", "no", "no", "yes", "yes"]);
		expect(rows[0]).toContain("has read nothing");
		expect(rows[1]).toContain("FileNotFoundError");
		expect(requests).toEqual([]);
	});

	test("the page outlives an allocation that aborts the JavaScript engine", { timeout: 300_000 }, async () => {
		const submissions = writeFolder(join(folder, "aborts"), {
			"a.js": '"a".repeat(2 ** 27 + 4).split("");',
			"b.js": solutionOf("js"),
		});
		const page = await context.newPage();
		await page.goto(`${pathToFileURL(join(folder, "gossip.html")).href}#grade`);

		// Playwright gives up a page when one of its frames crashes, so the text is read directly.
		const devTools = await page.context().newCDPSession(page);
		const text = async (): Promise<unknown> =>
			(await devTools.send("Runtime.evaluate", { expression: "document.body.innerText" })).result.value;
		await page.getByLabel("Choose a folder").setInputFiles(submissions);
		await expect.poll(text, { timeout: 280_000, interval: 500 }).toContain("pass in 1 of 2 submissions");
	});
});
