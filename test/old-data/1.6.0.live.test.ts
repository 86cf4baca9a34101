// A LAN node and two work folders of 1.6.0 keep their results, and its saves resume.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";
import { afterEach, expect, it } from "vitest";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("a node keeps its results, and when it last saw its peers", async () => {
	const old = new OldFolder(bed, "1.6.0");
	expect(parseResults((await old.run("results --all")).stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	const database = await openNodeDatabase({
		folder: join(old.path, "gimps-data/node-24200"),
		onReport: expect.unreachable,
	});
	await database.close();

	const times = database.restored.peers.map(({ lastSeenAt }) => Math.floor(lastSeenAt! / 1_000));
	expect(new Set(times)).toEqual(new Set([1_798_715_100, 1_798_715_118]));
});

it("a test resumes after a round-off error", async () => {
	const folder = new OldFolder(bed, "1.6.0-stages/margin");
	const save = join(folder.path, "gimps-data/tests/M10200007-prp-30.save");
	writeFileSync(save, gunzipSync(readFileSync(`${save}.gz`)));
	const { stdout } = await folder.run("test 10200007 --type prp --iterations 30 --json");
	expect(JSON.parse(stdout)).toMatchObject({ res64: "ECD71D79B49D9D42", "shift-count": 5_304_631 });
});

it("a stage 2 beyond 10^9 finds its factor", async () => {
	const folder = new OldFolder(bed, "1.6.0-stages/large-b2");
	expect((await folder.run("factor 24151 --b1 100 --b2 2000000000 --memory 200")).stdout).toContain("216922398223");
});

it("a result that was appended after the switch from Prime95 stays unsent", async () => {
	const folder = new OldFolder(bed, "1.6.0-work/switched");
	await folder.run("work --exit-when-done");
	expect(JSON.parse((await folder.run("status --json")).stdout)).toMatchObject({ unsent: { results: 1 } });
});

it("paused work resumes with its proof, and keeps a set-aside line", async () => {
	const folder = new OldFolder(bed, "1.6.0-work/held");
	await folder.run("resume");
	await folder.run("work --exit-when-done --proof-power 2");
	expect(folder.resultsIn("results.json.txt")).toMatchObject([
		{ res64: "3C9588865E7FBD4A", "shift-count": 148_940, proof: { md5: "57a89b79fbd6a307295b81a86ea88357" } },
	]);
	expect(folder.read("worktodo.txt")).toMatch(/^ECM2=/m);
});
