// A node of 0.1.0 keeps its key, results, trust and lists, and `work` continues its test and P-1.
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { TestBed } from "../helpers/test-bed.ts";

const bed = new TestBed();
afterAll(() => bed.close());

const fixture = (...names: string[]) => join(import.meta.dirname, ...names);
const parseLines = (text: string) =>
	text
		.trim()
		.split("\n")
		.map((line) => JSON.parse(line) as Record<string, unknown>);

it("a node keeps its key, its results, its trust and its imported lists", async () => {
	const folder = bed.folder();
	cpSync(fixture("0.1.0", "data"), folder, { recursive: true });
	const results = bed.run(["results", "--data-dir", folder, "--node", "34200"]);
	await results.ended;
	const withoutProgram = (text: string) => parseLines(text).map((result) => ({ ...result, program: undefined }));
	expect(withoutProgram(results.stdout)).toMatchObject(
		withoutProgram(readFileSync(fixture("0.1.0", "expected-results.txt"), "utf8")),
	);

	const node = await bed.node(["--data-dir", folder, "--id", "34200", "--from", "21000", "--to", "60800"]);
	await expect
		.poll(() => node.state())
		.toMatchObject({
			key: "RbC3FC1JpVtu96kq0X9y08U86RUNSA4YfOkhT-spB1A",
			biggest_prime: 21_701,
			search: { records: 108, keys: { known: 1 }, listed: { factors: 31 } },
		});
});

it("work continues a test with the residues for its proof, and P-1", { tags: "long" }, async () => {
	const folder = bed.folder();
	cpSync(fixture("0.1.0-work", "data"), join(folder, "gimps-data"), { recursive: true });
	cpSync(fixture("0.1.0-work", "worktodo.txt"), join(folder, "worktodo.txt"));

	const work = bed.run(["work", "--dir", folder, "--exit-when-done", "--nice", "0"]);
	expect(await work.ended, work.stderr).toEqual({ code: 0, signal: null });
	expect(parseLines(readFileSync(join(folder, "results.json.txt"), "utf8"))).toMatchObject([
		{ res64: "00B1D93A0A5AF210", "shift-count": 66_120, proof: { power: 5, md5: "5605b085157a15489550e2aa4f17dc90" } },
		{ exponent: 220_573, factors: ["326331577457"] },
	]);
});
