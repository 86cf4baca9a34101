// Members, `work` and a class of 1.11.0 keep their results and proofs, and saves written with AVX-512 resume anywhere.
// The relay Rita has nine of Dan's proofs, five of them exported. 1.11.0-work is leaving, and has no save yet.
import { renameSync, rmSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { PORT_OFFSET } from "../../src/teaching/classroom/programs.ts";
import type { DaemonProcess } from "../helpers/daemon-process.ts";
import { freePorts } from "../helpers/ports.ts";
import { test } from "../helpers/test-with-bed.ts";
import { OldFolder, parseResults } from "./old-folder.ts";

const CLUB = "--network-key club.key --forget-peers --from 9689 --to 9800 --prove-above 0 --double-check 0";
const RITA = `--data-dir rita --id 20200 --name Rita --workers 0 ${CLUB}`;
const DAN = `--data-dir dan --id 20201 --name Dan ${CLUB}`;
const RITAS_PROOFS = "rita/node-20200/proofs";

async function startNode(old: OldFolder, line: string): Promise<DaemonProcess> {
	const node = old.start(`${line} --http 0 --nice 0 --port ${await freePorts()}`);
	await node.logged("node started");
	return node;
}

/** The proofs of which a member, who is alone, warns when it leaves. */
async function proofsAtRisk(old: OldFolder, dataDir: string): Promise<Set<string>> {
	const { stdout, stderr } = await old.run(`leave --data-dir ${dataDir}`);
	const lists = (stdout + stderr).match(/proofs? \([^)]*\)/g) ?? [];
	return new Set(lists.join().match(/M\d+/g));
}

test("a relay keeps its key, results and proofs, including those that were only exported", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0");
	const { stdout } = await old.run("results --data-dir rita --node 20200 --all");
	expect(parseResults(stdout)).toMatchObject(old.resultsIn("expected-results.txt"));

	const rita = await startNode(old, RITA);
	expect((await rita.state()).key).toBe("SlOQtU_kvQOGnVJa1PeMIdlm807iwDHcf8QjeeYIe-U");
	expect(old.find(`${RITAS_PROOFS}/*.proof`)).toHaveLength(9);
	expect((await proofsAtRisk(old, "rita")).size).toBe(9);
});

test("the member that exported proofs keeps them until their upload", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0");
	await (await startNode(old, DAN)).logged("range settled");
	expect((await proofsAtRisk(old, "dan")).size).toBe(9);
});

test("a work folder that was leaving finishes what it promised, even without a save", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0-work");
	// Trial factoring to 61 bits would take half a minute.
	for (const file of ["worktodo.txt", "gimps-data/leaving"]) old.write(file, old.read(file).replace("60,61", "52,53"));

	const { stdout } = await old.run("work --nice 0");
	expect(parseResults(stdout)).toMatchObject([
		{ exponent: 132_059, res64: "C21AF3A480E6D2B8" },
		{ exponent: 100_000_007, status: "NF" },
	]);
	expect(old.read("worktodo.txt")).toBe("# my own list\nTest=9697,99,1\n");
});

// node_exporter reports an error if two files give a metric different help texts.
test("the metrics of work keep their series and help texts", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0-work");
	const form = (): string[] =>
		old
			.read("gimps.prom")
			.split("\n")
			.filter((line) => !line.includes('worker="'))
			.map((line) => (line.startsWith("#") ? line : line.replaceAll(/(folder|version)="[^"]*"| \S+$/g, "")));
	const before = form();
	for (const file of ["gimps.prom", "gimps-data/leaving"]) rmSync(join(old.path, file));
	old.write("worktodo.txt", "Test=9697,99,1\n");

	await old.run("work --nice 0 --exit-when-done --metrics gimps.prom");
	expect(form()).toEqual(expect.arrayContaining(before));
});

test("a class keeps each student's furthest result", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0-class");
	const [http, port, basePort] = [await freePorts(), await freePorts(), await freePorts(PORT_OFFSET + 3)];
	// Node ids are ports, and those of the folder may be in use.
	const moved = (file: string): string =>
		old.read(`gimps-class/${file}`).replaceAll(/\b2050(\d)\b/g, (_, index) => String(basePort + Number(index)));
	old.write("gimps-class/class.json", moved("class.json"));
	const rows = moved("results.csv").trim().split(/\r?\n/).slice(1);

	old.start(`class --port ${port} --http ${http} --visitors off --base-port ${basePort}`);
	await expect.poll(async () => (await fetch(`http://127.0.0.1:${http}/cluster`)).json()).toHaveProperty("lesson");
	// The table is written only after a change, so a third student joins.
	const student = connect(port, "127.0.0.1").on("error", () => {});
	student.write(`${JSON.stringify({ type: "joins", name: "cy", version: 2, isManaged: true })}\n`);
	await expect.poll(() => old.read("gimps-class/results.csv")).toMatch(/^cy,/m);
	student.destroy();

	for (const row of rows) expect(old.read("gimps-class/results.csv")).toContain(row);
	expect(rows).toHaveLength(2);
});

test("the primes of a broadcast storm keep their hops and times", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0-storm");
	const node = await startNode(old, "--id 20200 --workers 0 --search alone --forget-peers");
	await expect
		.poll(async () => (await node.fetch("/nodes/finds")).json())
		.toMatchObject([
			{ exponent: 5, agreed: { 20201: 1_799_097_713.673 }, hops: { length: 2 } },
			{ exponent: 7, agreed: { 20201: 1_799_097_717.662 }, hops: { length: 2 } },
		]);
});

test("a node on a LAN keeps its key, and finishes its test with the same proof", async ({ bed, expect }) => {
	const old = new OldFolder(bed, "1.11.0-lan");
	const port = await freePorts();
	renameSync(join(old.path, "gimps-data/node-20200"), join(old.path, `gimps-data/node-${port}`));

	const lan = `--lan --host 127.0.0.1 --advertise 127.0.0.1:${port} --port ${port}`;
	const node = await old.run(`${lan} --from 216103 --to 216103 --prove-above 0 --kind prp --nice 0 --exit-when-done`);
	expect(await node.logged("listening")).toMatchObject({ key: "VEUX06_bB-yMTC6bkVOsdsqgIOx16rCL4tF95pAO7Fg" });

	await old.run("results --export export");
	expect(old.resultsIn("export/results.json.txt")).toMatchObject([
		{ res64: "3C9588865E7FBD4A", "shift-count": 4_677, proof: { md5: "ea95387b19e1dbf7d882ab3855932665" } },
	]);
});

test("a test continues beside a plan for AVX-512", async ({ bed, expect }) => {
	const { stdout } = await new OldFolder(bed, "1.11.0-plans").run("test 1750009 --iterations 40000 --nice 0 --json");
	expect(JSON.parse(stdout)).toMatchObject({ res64: "0BAA62707AB83209", "shift-count": 217_216 });
});
