// A club's member, `work`, `verify` and a class of 1.1.0 keep their results, and half-done work continues.
import { afterEach, expect, it } from "vitest";
import { PORT_OFFSET } from "../../src/teaching/classroom/programs.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it.for([
	["1.1.0", " --user sophie --computer lab7", 8],
	["1.1.0-program", "", 2],
] as const)("%s has its results, and exports each once", async ([fixture, names, proofs]) => {
	const folder = new OldFolder(bed, fixture);
	expect(parseResults((await folder.run("results")).stdout)).toMatchObject(folder.resultsIn("expected-results.txt"));
	await folder.run(`results --export for-gimps${names}`);
	expect(folder.resultsIn("for-gimps/results.json.txt")).toMatchObject(folder.resultsIn("expected-export.txt"));
	expect(folder.find("for-gimps/**/*.proof")).toHaveLength(proofs);
});

it("a member keeps its key and its owner's commands, and continues its test", async () => {
	const folder = new OldFolder(bed, "1.1.0");
	const port = await freePorts(2);
	const options = `--id 29200 --port ${port} --peers ${port + 1} --host 127.0.0.1 --http 0 --prove-above 0 --double-check 0`;
	const node = await folder.start(`join gimps-data/invitation.txt ${options} --from 132071 --to 132103`).listening();
	await expect
		.poll(() => node.state())
		.toMatchObject({
			key: "2CvaHhQB5rpN9tPLK1n9NHNSb4A6Qfeurqy9FHz8UYc",
			biggest_prime: 9_689,
			hunt: { paused: expect.any(String), is_leaving: true },
		});
	expect((await folder.run("status --exponent 132071")).stdout).toContain("drop");

	await folder.run("resume");
	await expect
		.poll(async () => (await folder.run("results --from 132103")).stdout, { interval: 3_000, timeout: 200_000 })
		.toContain("132103");
	await folder.run("results --export new --from 132103 --to 132103");
	expect(folder.resultsIn("new/results.json.txt")).toMatchObject([
		{ res64: "72BE03B6D208849E", "shift-count": 116_456, proof: { md5: "73582641999c100debb33d6999a17d8d" } },
	]);
});

it("work continues its test with the residues for its proof", async () => {
	const folder = new OldFolder(bed, "1.1.0-work");
	const earlier = folder.resultsIn("results.json.txt");
	await folder.run("resume");
	await folder.run("work --exit-when-done --proof-power 3");
	expect(folder.resultsIn("results.json.txt")).toMatchObject([
		...earlier,
		{ res64: "3C9588865E7FBD4A", "shift-count": 191_465, proof: { md5: "077d75db921219bb754f85cdd0ad06f6" } },
	]);
});

it("verify uses up its save", async () => {
	const folder = new OldFolder(bed, "1.1.0-verify");
	expect((await folder.run("verify M132059-1.proof")).stdout).toContain("00B1D93A0A5AF210");
	expect(folder.find("gimps-data/tests/*")).toEqual([]);
});

it("a class keeps its students and their results", async () => {
	const folder = new OldFolder(bed, "1.1.0-class");
	const [http, port, basePort] = [await freePorts(), await freePorts(), await freePorts(PORT_OFFSET + 3)];

	// Node ids are ports, and those of the folder may be in use.
	const file = "gimps-class/class.json";
	folder.write(
		file,
		folder.read(file).replaceAll(/\b2950(\d)\b/g, (_, index) => String(basePort + Number(index))),
	);
	folder.start(`class --port ${port} --http ${http} --visitors off --base-port ${basePort}`);

	const students = [
		{ id: basePort + 3, name: "ada", level: 0 },
		{ id: basePort + 4, name: "Zoë", level: 1, score: 812 },
	];
	await expect
		.poll(async () => (await fetch(`http://127.0.0.1:${http}/cluster`)).json())
		.toMatchObject({ lesson: { students } });
});
