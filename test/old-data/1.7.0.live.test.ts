// Two machines with one home folder keep the keys, results and lists that 1.7.0 gave them, and feedback folders and a
// work folder open. lab1 owns gimps-data/node-23200, and lab2 has a host folder. The tests give this machine either
// role by changing the names.
import { cpSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it } from "vitest";
import { hostFolderName } from "../../src/control/host-folder.ts";
import { thisMachine } from "../../src/platform/machine.ts";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const LAB1_KEY = "TJqug-qg-V6EDs4FipipzvEulUaRHFYUXe2aygsppnk";
const LAB2_KEY = "KzfBIqgAGEXYd_PjQrt_gAZ9wGdXpBRDHCBsFplWq68";
const OWN = `gimps-data/${hostFolderName()}`;

const bed = new TestBed();
afterEach(() => bed.close());

function asLab2(): OldFolder {
	const old = new OldFolder(bed, "1.7.0");
	renameSync(join(old.path, "gimps-data/host-lab2"), join(old.path, OWN));
	return old;
}

async function keyOfNode(old: OldFolder, options = "--lan"): Promise<unknown> {
	const node = old.start(`${options} --id 23200 --host 127.0.0.1 --port ${await freePorts()} --workers 0`.trim());
	const { key } = await node.logged("listening");
	await node.logged("node started");
	await node.end("SIGTERM");
	return key;
}

it("the owner keeps its key, and a third machine never gets it", async () => {
	const old = new OldFolder(bed, "1.7.0");
	expect([LAB1_KEY, LAB2_KEY]).not.toContain(await keyOfNode(old));
	const owned = new OldFolder(bed, "1.7.0");
	owned.write("gimps-data/node-23200/host.txt", `${hostname()}\n`);
	expect(await keyOfNode(owned)).toBe(LAB1_KEY);
});

it("the second machine keeps its results and its key, even without --lan", async () => {
	const old = asLab2();
	const { stdout } = await old.run("results --node 23200 --mine");
	expect(parseResults(stdout)).toMatchObject(old.resultsIn("expected-results.txt"));
	expect(await keyOfNode(old, "")).toBe(LAB2_KEY);
});

it("a node outside the host folder is found, unless it belongs to another machine", async () => {
	const old = asLab2();
	cpSync(join(old.path, OWN, "node-23200"), join(old.path, "gimps-data/node-5002"), { recursive: true });

	const { stdout } = await old.run("results --node 5002 --mine");
	expect(parseResults(stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	old.write("gimps-data/node-5002/host.txt", "lab1\n");
	expect((await old.start("results --node 5002").ended).code).toBe(1);
});

it.for([OWN, "gimps-data"])("factor resumes from a save in %s", async (dataDir) => {
	const old = asLab2();
	const saves = join(old.path, dataDir, "tests");
	mkdirSync(saves);
	cpSync(join(import.meta.dirname, "1.6.0-stages/large-b2/gimps-data/tests"), saves, { recursive: true });
	expect((await old.run("factor 24151 --b1 100 --b2 2000000000 --memory 200")).stdout).toContain("216922398223");
	expect(old.find("gimps-data/**/tests")).toEqual([join(dataDir, "tests")]);
});

it("the second machine uses the lists in both folders, and imports into its own", async () => {
	const old = asLab2();
	old.write("shared.txt", "11,23\n");
	old.write("own.txt", "23,47\n");
	await old.run("known shared.txt --data-dir gimps-data");
	expect((await old.run("known own.txt")).stderr).toContain("run this command on the other machines");

	const node = old.start(`--id 23200 --port ${await freePorts()} --workers 0 --from 3`);
	await node.logged("node started");

	const status = async (): Promise<unknown> => JSON.parse((await old.run("status --json")).stdout);
	await expect.poll(async () => JSON.stringify(await status())).toContain('"factors":2');
	expect(old.find("gimps-data/**/known.sqlite-wal")).toEqual([join(OWN, "known.sqlite-wal")]);
});

it("a renamed machine finds its folders again, on Linux and outside containers", async () => {
	const old = new OldFolder(bed, "1.7.0");
	const here = thisMachine(old.path);
	const isRecognized = here.uts === "uts:[4026531838]";
	old.write("gimps-data/node-23200/machine.json", JSON.stringify({ ...here, host: "lab1" }));
	expect((await keyOfNode(old)) === LAB1_KEY).toBe(isRecognized);
	expect(old.read("gimps-data/node-23200/host.txt").trim()).toBe(isRecognized ? hostname() : "lab1");

	old.write("gimps-data/host-lab2/machine.json", JSON.stringify({ ...here, host: "lab2" }));
	expect((await keyOfNode(old)) === LAB2_KEY).toBe(isRecognized);
});

it("grading again keeps both feedback folders, and does not take them for students", async () => {
	const old = new OldFolder(bed, "1.7.0-feedback/download");
	const files = old.find("feedback*/**/*.*");
	const before = files.map((file) => old.read(file));

	const judge = old.start("judge . --feedback feedback --csv");
	expect((await judge.ended).code, judge.stderr).toBe(1);
	expect(judge.stdout).toBe(readFileSync(join(import.meta.dirname, "1.7.0-feedback/expected-grades.csv"), "utf8"));
	expect(files.map((file) => old.read(file))).toEqual(before);
	expect(old.find("feedback-3/canvas/*").toSorted()).toEqual([
		join("feedback-3/canvas/germainsophie_1002_50002_feedback.zip"),
		join("feedback-3/canvas/lovelaceada_1001_50001_feedback.txt"),
	]);
});

it("status reads the folder of a killed work process", async () => {
	const { stdout } = await new OldFolder(bed, "1.7.0-work").run("status --json");
	expect(JSON.parse(stdout)).toMatchObject({ running: false, lines: 1 });
});
