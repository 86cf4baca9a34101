// Commands go by what a folder contains: its saves, its list of work, and whose journal it has.
import { cpSync, globSync, mkdirSync, readFileSync, writeFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { findOccupants } from "../../../src/control/occupants.ts";
import { savedShares } from "../../../src/engine/saved-work.ts";
import type { DaemonProcess } from "../../helpers/daemon-process.ts";
import { freePorts } from "../../helpers/ports.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";

const bed = new TestBed();
afterEach(() => bed.close());

test("a folder is not one of work because of its name", async () => {
	const home = bed.folder();
	for (const name of ["work-2024", "work-2025/gimps-data/node-5001", "work-3"]) {
		mkdirSync(join(home, name), { recursive: true });
	}
	writeFileSync(join(home, "work-3/worktodo.txt"), "");
	expect(await findOccupants({ "data-dir": join(home, "gimps-data") })).toMatchObject([{ name: "work-3" }]);
});

test("paused or stopped work shows how far its save is", async () => {
	const home = bed.folder();
	writeFileSync(join(home, "worktodo.txt"), "PRP=1,2,756839,-1\n");

	const work = start(home, "work --nice 0 --proof-power 9");
	await until("a residue is stored", () => residuesIn(home) > 0);
	await run(home, "pause");

	const share = (await savedShares(join(home, "gimps-data"))).get(756_839)!;
	const line = `saved    M756839 PRP ${(100 * share).toFixed(2)} %`;
	expect(await run(home, "status --dir .")).toContain(line);

	await work.end("SIGTERM");
	expect(await run(home, "status --dir .")).toContain(line);
});

test("a renamed folder without a name is one's own, and in a club it is not left out unnoticed", async () => {
	const home = bed.folder();
	for (const p of [9697, 9719]) {
		await run(home, `--port ${await freePorts()} --id ${p} --from ${p} --to ${p} --nice 0 --exit-when-done`);
	}
	renameSync(join(home, "gimps-data/node-9697"), join(home, "gimps-data/node-laptop"));
	expect(await run(home, "results --mine")).toContain('"exponent":9697');

	writeFileSync(join(home, "gimps-data/invitation.txt"), "");
	const inClub = start(home, "results --mine");
	expect(await inClub.ended).toMatchObject({ code: 1 });
	expect(inClub.stdout).toMatch(/^[^\n]*"exponent":9719[^\n]*\n$/);
	expect(inClub.stderr).toContain("(node-laptop) do not count as yours");
});

test("an export leaves out the folder of another member, and says whose results it takes", async () => {
	const [ben, elsewhere] = [bed.folder(), bed.folder()];
	for (const [home, id, name, p] of [
		[ben, 1, "Ben", 9697],
		[elsewhere, 2, "Sophie", 9719],
		[elsewhere, 3, "Ben", 9721],
	] as const) {
		await run(
			home,
			`--port ${await freePorts()} --id ${id} --name ${name} --from ${p} --to ${p} --nice 0 --exit-when-done`,
		);
	}
	const copy = (from: string, to: string): void =>
		cpSync(join(elsewhere, "gimps-data", from), join(ben, "gimps-data", to), { recursive: true });
	const exported = () => new Set(readFileSync(join(ben, "out/results.json.txt"), "utf8").match(/(?<="exponent":)\d+/g));
	copy("node-2", "node-sophie");
	copy("node-3", "node-laptop");
	expect(await run(ben, "results --export out")).toContain("Sophie (node-sophie) do not count as yours");
	expect(await run(ben, "results --export out --all")).toContain("a test without a proof cannot be verified here");
	expect(exported()).toEqual(new Set(["9697", "9721"]));
	expect(await run(ben, "results --mine")).not.toContain('"exponent":9719');

	copy("node-2", "node-2");
	for (const args of ["", " --all"]) {
		const refused = start(ben, `results --export out${args}`);
		expect(await refused.ended).toMatchObject({ code: 1 });
		expect(refused.stderr).toMatch(
			/^[^\n]*Ben \(node-1\), Sophie \(node-2\) may belong to different people.*--node.*\n$/,
		);
	}
	await run(ben, "results --export out --node 1");
	expect(exported()).not.toContain("9719");

	// The folder of a Slurm job may have any name.
	writeFileSync(join(ben, "gimps-data/node-2/job.json"), JSON.stringify({ id: "7", index: "2", workDir: ben }));
	await run(ben, "results --export out");
	expect(exported()).toContain("9719");
});

test("a folder that arrives late replaces a running test only if its save is further", async () => {
	// No factor ends this test, and its proof has 32 residues.
	const exponent = 105_019;
	const [sophie, ben] = [bed.folder(), bed.folder()];
	const startNode = async (home: string, throttle: number): Promise<DaemonProcess> => {
		const search = `--from ${exponent} --to ${exponent} --prove-above 0 --nice 0 --throttle ${throttle}`;
		return start(home, `--port ${await freePorts()} --id 1 ${search}`);
	};
	const stopAt = async (home: string, residues: number): Promise<void> => {
		const node = await startNode(home, 30);
		await until("enough residues are stored", () => residuesIn(home) >= residues);
		await node.end("SIGTERM");
	};
	await stopAt(sophie, 16);
	await stopAt(ben, 1);
	const slow = await (await startNode(ben, 1)).listening();
	cpSync(join(sophie, "gimps-data/node-1"), join(ben, "gimps-data/node-sophie"), { recursive: true });
	expect(await run(ben, `drop ${exponent} --take-over`)).toContain("from the save in node-sophie");
	expect(await run(ben, `drop ${exponent} --take-over`)).toContain("no other folder has a save that is further");
	await slow.end("SIGTERM");

	// The shift is drawn at the start of a test, so equal ones show that Ben has continued hers.
	const finish = async (home: string): Promise<object> => {
		const node = await startNode(home, 100);
		await node.logged("range settled");
		await node.end("SIGTERM");
		const result = JSON.parse(await run(home, "results --node 1"));
		return { res64: result.res64, shift: result["shift-count"] };
	};
	expect(await finish(ben)).toEqual(await finish(sophie));
}, 600_000);

function start(cwd: string, line: string): DaemonProcess {
	return bed.run(line.split(" "), { cwd });
}

async function run(cwd: string, line: string): Promise<string> {
	const command = start(cwd, line);
	await command.ended;
	return command.stdout + command.stderr;
}

function residuesIn(cwd: string): number {
	return globSync("**/*.residue", { cwd }).length;
}
