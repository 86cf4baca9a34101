import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { LinkTimes } from "../../../src/daemon/peers/link-times.ts";

it.for(["{}", "", "null", '{"cleo":"soon"}'])("link times survive a crash, starting from the file %j", (text) => {
	const folder = mkdtempSync(join(tmpdir(), "gimps-links-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));

	const file = join(folder, "contacts.json");
	writeFileSync(file, text);

	const times = new LinkTimes(file);
	times.update(10, ["ann", "bob"]);
	times.update(12, ["ann"]);
	times.update(4_000, ["ann"]);
	expect(["ann", "bob", "cleo"].map((key) => new LinkTimes(file).get(key))).toEqual([4_000, 12, 0]);
});
