// A hunt with jobs, `work` and a service of 1.2.0 keep their results and settings, and half-done stages continue.
import { realpathSync } from "node:fs";
import { afterEach, expect, it } from "vitest";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

const JOIN = "join club.txt --host 127.0.0.1 --http 0 --prove-above 0 --double-check 0";

it("a hunt has its results, and exports those of all members once", async () => {
	const folder = new OldFolder(bed, "1.2.0");
	expect(parseResults((await folder.run("results")).stdout)).toMatchObject(folder.resultsIn("expected-results.txt"));
	await folder.run("results --export for-gimps --all --user sophie");
	expect(folder.resultsIn("for-gimps/results.json.txt")).toMatchObject(folder.resultsIn("expected-export.txt"));
	expect(folder.find("for-gimps/**/*.proof")).toHaveLength(10);
});

it("the always-on member keeps its key, its members and its results, which an export did not report", async () => {
	const port = await freePorts(2);
	const line = `${JOIN} --id 28200 --port ${port} --peers ${port + 1} --workers 0 --name login`;
	const node = await new OldFolder(bed, "1.2.0").start(line).listening();
	await expect
		.poll(() => node.state())
		.toMatchObject({
			key: "Asv6WGRrNmxnzMsvB__l6AHayO379r8-RdnQWVt0yEg",
			members: expect.arrayContaining(
				["Ada", "Ben", "job-1", "login"].map((name) => expect.objectContaining({ name })),
			),
			hunt: { unreported: 20, claims: [{ is_verified: true }, { is_verified: true }] },
		});
});

it("a job that was killed on another host stays paused, and then continues its test", async () => {
	const folder = new OldFolder(bed, "1.2.0");
	const node = await folder.start(`${JOIN} --job 1 --peers ${await freePorts()} --from 132103 --to 132103`).listening();
	await expect
		.poll(() => node.state())
		.toMatchObject({ key: "agnpRYEyapnp6U9xJlQhAdpcuj8x3yTZ6FaauVDZobI", hunt: { paused: expect.any(String) } });
	await folder.run("resume --node 1");
	await expect
		.poll(async () => (await folder.run("results --node 1 --from 132103")).stdout, {
			interval: 3_000,
			timeout: 200_000,
		})
		.toContain("132103");
	await folder.run("results --export new --node 1 --from 132103");
	expect(folder.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "72BE03B6D208849E", "shift-count": 50_349, proof: { md5: "73582641999c100debb33d6999a17d8d" } },
	]);
});

it("work writes the result that was waiting", async () => {
	const folder = new OldFolder(bed, "1.2.0-work/work-3");
	await folder.run("work --exit-when-done --proof-power 2");
	expect(folder.resultsIn("results.json.txt")).toMatchObject([
		{ res64: "065219DFEAF9CA8F", "shift-count": 23_476 },
		{ exponent: 9_697 },
	]);
	expect(folder.read("worktodo.txt")).toBe("# my own list\n");
});

it("the command line of an installed service starts the same node", async () => {
	const folder = new OldFolder(bed, "1.2.0-service");
	folder.write(
		"node-service.json",
		folder.read("node-service.json").replaceAll("/srv/sophie", realpathSync(folder.path)),
	);

	const [execStart] = /^ExecStart=.*/m.exec(folder.read("gimps-node.service"))!;
	const line = [...execStart.matchAll(/"(.*?)"/g)]
		.slice(2)
		.map(([, word]) => word)
		.join(" ")
		.replace("28220", `${await freePorts()}`)
		.replace("28221", "0")
		.replace("/srv/sophie/.local/state/gimps-node", folder.path);
	const node = await folder.start(`${line} --id 28220`).listening();
	expect((await node.state()).key).toBe("yWU0FFb2MsxQ-9C2SAGyKUwCQEiopIzAn5eeD25YwwA");
});

it.for([
	["ll", "test 44501", { res64: "40755C45A05FA7C0", "shift-count": 25_892 }],
	["checking", "test 132059 --type prp --iterations 300", { res64: "2EBB256A3868F8E8", "shift-count": 114_021 }],
	[
		"proof",
		"test 21701 --type prp --proof-power 5",
		{ "shift-count": 8_226, proof: { md5: "4531d43781bbc733430a3cf6e1243179" } },
	],
	["audit", "test 44501 --type prp --proof-power 4", { proof: { md5: "00beaf8ed927a6f067e90baf1d54094a" } }],
	["verify", "verify M44501-1.proof", { res64: "B9FA0F7B6B06B4BB" }],
	["stage-1", "factor 24107 --b1 30000", { factors: ["7358107062308171756907161"] }],
	["stage-2", "factor 24151 --b1 100 --b2 2000000 --memory 1", { factors: ["216922398223"] }],
	["gcd", "factor 1200007 --b1 100", { status: "NF" }],
] as const)("the stage %s continues, and refuses no file", async ([stage, line, result]) => {
	const folder = new OldFolder(bed, `1.2.0-stages/${stage}`);
	const { stdout, stderr } = await folder.run(line);
	expect(parseResults(stdout)).toMatchObject([result]);
	expect(stderr).not.toMatch(/refused|damaged|failed/);
	expect(folder.find("gimps-data/tests/{verify-*,*-p-1-*}")).toEqual([]);
});
