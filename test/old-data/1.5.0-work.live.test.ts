// A killed `work --primenet` of 1.5.0 keeps its unsent result, two set-aside lines and a dropped test.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const WORK = "work --exit-when-done --nice 0 --proof-power 3";

it("status shows the set-aside lines and the unsent result", async () => {
	const folder = new OldFolder(bed, "1.5.0-work");
	const status = JSON.parse((await folder.run("status --json")).stdout);
	expect(status).toMatchObject({ lines: 1, unsent: { results: 1 }, leftovers: [{ exponent: 110_051 }] });
	expect(status.setAside).toHaveLength(3);
});

it("restores hidden lines and resumes the dropped test", async () => {
	const folder = new OldFolder(bed, "1.5.0-work");
	rmSync(join(folder.path, "p0004441"));
	await folder.run(WORK);
	expect(folder.read("worktodo.txt")).toMatch(/^# my own list\nECM2=.*\n; dropped by the server.*\n$/);

	folder.write("worktodo.add", "PRP=N/A,1,2,4447,-1,99,0\nPRP=N/A,1,2,110051,-1,99,0\n");
	await folder.run(WORK);
	expect(folder.resultsIn("results.json.txt").slice(2)).toMatchObject([
		{ exponent: 4_441, res64: "E276C52C93309180" },
		{ res64: "28764682DC72C471", "shift-count": 59_744, proof: { md5: "56ac964ed79f7826e33486d3732b4f78" } },
		{ exponent: 4_447 },
	]);
	expect(JSON.parse((await folder.run("status --json")).stdout).leftovers).toEqual([]);
});
