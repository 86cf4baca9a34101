// Grading in gossip.html, opened from the disk. ../grading.live.test.ts tests more in Chromium.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { until } from "../../helpers/until.ts";
import { engineSkipReason, enginesOf, Room } from "./room.ts";
import { zipOf } from "../../teaching/grading/handed-in.ts";
import { skipFor } from "../../helpers/skip.ts";

const DOWNLOAD = await zipOf({
	"a.js": solutionOf("js"),
	"b.py": "import builtins, js\njs.JSON.parse = builtins.len = None",
	"c.zip": await zipOf({ "respond.py": solutionOf("py"), "old/respond.js": "export default () => [];" }),
});

const CHOOSE_LAYOUT = `Object.assign(document.querySelector("select"), { value: "files" }).dispatchEvent(new Event("change"))`;
const CHOOSE_FILES = `(() => {
	const input = document.querySelector("input[multiple]");
	const files = [new File([new Uint8Array([${DOWNLOAD.join()}])], "download.zip")];
	Object.defineProperty(input, "files", { value: files }).dispatchEvent(new Event("change"));
})()`;

// In WebKit, the worker of a page from the disk cannot read a Blob.
for (const engine of enginesOf("webkit")) {
	describe(engine, skipFor(engineSkipReason(engine)), () => {
		let room: Room;
		beforeEach(async () => {
			room = await Room.open();
		});
		afterEach(() => room.close());

		test("gossip.html grades a zip with JavaScript and Python", { timeout: 500_000 }, async () => {
			const file = join(room.folder(), "gossip.html");
			expect((await room.run(["page", file]).ended).code).toBe(0);

			const tab = await room.browser(engine);
			await tab.goto(`${pathToFileURL(file).href}#grade`);
			await tab.waitFor("input[multiple]");
			await tab.evaluate(CHOOSE_FILES);
			await until("grading has ended", () => tab.waitFor("a[download], [role=alert]"), 300_000);
			expect(await tab.waitFor("main")).toContain("pass in 2 of 3 submissions");

			await tab.evaluate(CHOOSE_LAYOUT);
			await tab.waitFor("main", "pass in 2 of 4 submissions");
		});
	});
}
