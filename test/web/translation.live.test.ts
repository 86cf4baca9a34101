// The pages stay true while the browser translates them. The translator is imitated, and marks each text with braces.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished } from "vitest";
import { solutionOf } from "../../src/teaching/exercise/functions.ts";
import { test } from "../helpers/test-with-bed.ts";
import { launch, noBrowser, openPage } from "./browser.ts";

/** The ways in which a translator puts `font` in place of `text`. */
const REPLACEMENTS = {
	"replaces each text": "text.replaceWith(font)",
	"inserts the translation, and then removes the text": "text.before(font); text.remove()",
	"merges neighbouring texts": `const { previousSibling: earlier } = text;
		if (earlier?.nodeName === "FONT" && earlier.pass === pass) { earlier.append(font); text.remove(); }
		else { font.pass = pass; text.replaceWith(font); }`,
};

const translator = (replace: string): string => `{
	let pass = 0;
	setInterval(() => {
		pass++;
		const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
		const texts = [];
		while (walker.nextNode()) texts.push(walker.currentNode);
		for (const text of texts) {
			if (!/[a-z]/i.test(text.data) || text.parentElement.closest("code,script,style,textarea,svg,font")) continue;
			const font = Object.assign(document.createElement("font"), { textContent: "{" + text.data + "}" });
			${replace};
		}
	}, 100);
}`;

test.for(Object.entries(REPLACEMENTS))(
	"the exercise follows the code if the translator %s",
	async ([, replace], { bed, skip }) => {
		skip(noBrowser !== undefined, noBrowser);
		const file = join(bed.folder(), "gossip.html");
		await bed.run(["page", file]).ended;
		const browser = await launch();
		onTestFinished(() => browser.close());

		// A second page, which nobody translates, shows what the first one must say.
		const url = `${pathToFileURL(file).href}#exercise`;
		const [plain, translated] = [await openPage(browser, url), await openPage(browser, url)];
		await translated.page.evaluate(translator(replace));
		const textOf = async ({ page }: typeof plain) =>
			(await page.locator("h1, .feedback, .rules").allTextContents()).join();

		const steps = [
			[solutionOf("js").replace("ttl - 1", "ttl"), "Next rule: The copy"],
			["export default () => oops;", "Line 1: ReferenceError"],
			[solutionOf("js"), "Done: 8 of 8"],
		] as const;
		for (const [code, expected] of steps) {
			for (const { page } of [plain, translated]) await page.getByRole("textbox", { name: "respond" }).fill(code);
			await expect.poll(() => textOf(plain)).toContain(expected);
			await expect.poll(() => textOf(translated)).toContain(`{${expected}`);
			await expect
				.poll(async () => (await textOf(translated)).replaceAll(/[{}]/g, ""))
				.toBe((await textOf(plain)).replaceAll(/[{}]/g, ""));
		}
		expect(translated.problems).toEqual([]);
	},
);
