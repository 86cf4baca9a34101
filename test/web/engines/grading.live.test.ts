// Grading in gossip.html, opened from the disk. ../grading.live.test.ts tests it in Chromium.
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { solutionOf } from "../../../src/teaching/exercise/functions.ts";
import { until } from "../../helpers/until.ts";
import { cannotRun, Room } from "./room.ts";

const FILES = { "a.js": solutionOf("js"), "b.js": "export default () => [];", "c.py": solutionOf("py") };

const CHOOSE_FILES = `(() => {
	const input = document.querySelector("input[multiple]");
	const files = Object.entries(${JSON.stringify(FILES)}).map(([name, code]) => new File([code], name));
	Object.defineProperty(input, "files", { value: files }).dispatchEvent(new Event("change"));
})()`;

for (const engine of ["firefox", "webkit"] as const) {
	describe.skipIf(cannotRun(engine))(engine, () => {
		let room: Room;
		beforeEach(async () => void (room = await Room.open()));
		afterEach(() => room.close());

		test("gossip.html grades files in JavaScript and Python", { timeout: 500_000 }, async () => {
			const file = join(room.folder(), "gossip.html");
			expect((await room.run(["page", file]).ended).code).toBe(0);
			const tab = await room.browser(engine);
			await tab.goto(`${pathToFileURL(file).href}#grade`);
			await tab.waitFor("input[multiple]");
			await tab.evaluate(CHOOSE_FILES);
			await until("grading has ended", () => tab.waitFor("a[download], [role=alert]"), 300_000);
			expect(await tab.waitFor("main")).toContain("2 of 3 submissions finished");
		});
	});
}
