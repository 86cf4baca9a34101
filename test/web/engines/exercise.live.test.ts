// The exercise in gossip.html, opened from the disk, in each browser engine and both languages:
// from the first hint to the challenge. Set SCREENSHOTS to a folder to get pictures.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { LANGUAGES } from "../../../src/teaching/exercise/languages.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { engineSkipReason, enginesOf, Room } from "./room.ts";
import { skipFor } from "../../helpers/skip.ts";

const SCREENSHOTS = process.env["SCREENSHOTS"];
/** Each has its mistake in line 3. */
const MISTAKES = {
	js: {
		syntax:
			"export default function respond(state, message) {\n\tconst actions = [];\n\tconst copy = { ttl: ... };\n}\n",
		thrown:
			'export default function respond(state, message) {\n\tconsole.log("got", message.msg_type);\n\treturn nobody;\n}\n',
		endless: "export default function respond() {\n\twhile (true);\n}\n",
	},
	py: {
		syntax: "def respond(*message):\n    pass\n    if True\n",
		thrown: 'def respond(*message):\n    print("got", message[0])\n    return nobody\n',
		endless: "def respond(*message):\n    while True: pass\n",
	},
};

// Each engine reports the line of an error in its own way. ../exercise.live.test.ts covers Chromium.
for (const engine of enginesOf("firefox", "webkit")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		let room: Room;
		beforeEach(async () => {
			room = await Room.open();
		});
		afterEach(() => room.close());

		test("the exercise shows errors with their lines, and leads to the challenge", { timeout: 900_000 }, async () => {
			const file = join(room.folder(), "gossip.html");
			expect((await room.run(["page", file]).ended).code).toBe(0);

			const tab = await room.browser(engine);
			const screenshot = (name: string) =>
				SCREENSHOTS !== undefined && tab.screenshot(join(SCREENSHOTS, `${engine}-${name}.png`));
			await tab.goto(`${pathToFileURL(file).href}#exercise`);
			await tab.click("button", "Skip");

			// The gate runs Python in WebKit only in grading.live.test.ts.
			for (const language of isFullSweep || engine === "firefox" ? (["js", "py"] as const) : (["js"] as const)) {
				await (language === "js" ? tab.resize(1_366, 768) : tab.resize(390, 664));
				await tab.click("a", "Exercise");
				await tab.click("button", LANGUAGES[language]);
				await tab.waitFor("main[aria-busy=false] .feedback", /Remove the \S+ in line \d/);
				await tab.click(".feedback button", "Do this step for me");
				await tab.waitFor(".feedback", "send a PONG to 5002 Robinson");
				await screenshot(`${language}-rule`);

				await tab.fill("textarea", MISTAKES[language].syntax);
				await tab.waitFor("#code-error", /^Line 3: .*SyntaxError/);
				expect(await tab.isOnFirstScreen("#code-error")).toBe(true);
				await tab.fill("textarea", MISTAKES[language].thrown);
				await tab.waitFor("#code-error", /^Line 3: .*nobody/);
				await tab.waitFor(".feedback .printed", "got PING");
				await tab.fill("textarea", MISTAKES[language].endless);
				await tab.waitFor("#code-error", "never returns when it gets a PING");

				await tab.fill("textarea", solutionOf(language));
				await tab.click(".feedback button", "Start hard mode");
				await tab.waitFor(".feedback", "Each peer gets a PING");
				await screenshot(`${language}-hard`);
				await tab.fill("select[aria-label=Examples]", "hard");
				await tab.click(".feedback button", "Continue to the challenge");
				await tab.waitFor(".feedback", "90 of 100 nodes with 1,871 messages");
			}

			expect(await tab.errors()).toEqual([]);
		});
	});
}
