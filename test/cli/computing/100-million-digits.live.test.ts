// The largest exponents: their residues, and what a user hears if the machine or the command is too small.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, onTestFinished, test } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { describeShortage } from "../../../src/engine/requirements.ts";
import vectors from "../../engine/vectors/100-million-digits.json" with { type: "json" };
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { TestBed } from "../../helpers/test-bed.ts";
import { until } from "../../helpers/until.ts";
import { isFullSweep } from "../../helpers/long.ts";
import { freePorts } from "../../helpers/ports.ts";
import { runGimpsNode } from "../gimps-node.ts";

const EXPONENT = 332_192_897;
const skipReason = diskSkipReason();

const bed = new TestBed();
afterEach(() => bed.close());

test.for(vectors.cases.filter(({ exponent }) => isFullSweep || exponent === EXPONENT))(
	"M$exponent has GMP's residue",
	{ tags: "long", timeout: 900_000 },
	async ({ exponent, iterations, res64 }) => {
		const engine = await createEngine({ workers: 1, threads: 1, nice: 0 });
		onTestFinished(() => engine.close());
		expect(await engine.test(exponent, { kind: "PRP", iterations })).toMatchObject({ res64, errors: 0 });
	},
);

test.for([`test ${EXPONENT}`, "work"])("%s warns of too little memory at its start", async (command) => {
	const cwd = bed.folder();
	writeFileSync(join(cwd, "worktodo.txt"), `PRP=1,2,${EXPONENT},-1,70,1\n`);

	const env = { SLURM_CPUS_ON_NODE: "1", SLURM_MEM_PER_NODE: "512" };
	const run = bed.run([...command.split(" "), "--nice", "0"], { cwd, env });
	await until("it warns", () => run.stderr.includes("typical core"));
	expect(run.stderr).toMatch(/needs up to \d+ MiB of memory, but there is only 512 MiB.* about \d+ days/);
});

test("a disk that is too small for the saves is named", async ({ skip }) => {
	skip(skipReason !== undefined, skipReason);
	const disk = await SmallDisk.open(bed.folder(), 4_096);
	onTestFinished(() => disk.close());
	expect(await describeShortage(EXPONENT, { dataDir: disk.folderFromOutside, workers: 1 })).toContain(
		"only 4 MiB free",
	);
});

test("P-1 refuses a second stage without memory before it runs the first", async () => {
	const run = bed.run(`factor ${EXPONENT} --b1 2000000 --b2 60000000 --memory 512 --nice 0`.split(" "), {
		cwd: bed.folder(),
	});
	expect((await run.ended).code).toBe(1);
	expect(run.stderr).toContain("increase --memory");
});

test("a club takes such a range, and a factor that one member imports reaches another", async () => {
	const [port, dataDir, memberDir, folder] = [await freePorts(), bed.folder(), bed.folder(), bed.folder()];
	const [file, list] = [join(folder, "club.txt"), join(folder, "list")];
	const range = ["--from=332192909", "--to=332192909"];
	const invited = await runGimpsNode(["invite", file, ...range, `--peers=${port}`], { dataDir });
	expect(invited.stderr).toMatch(/9 months.* of memory.* of disk/);

	writeFileSync(list, "332192909,1046407663351\n");
	await runGimpsNode(["known", list], { dataDir: memberDir });

	const founder = await bed.node(["join", file, "--port", String(port), "--data-dir", dataDir]);
	await bed.node(["join", file, "--data-dir", memberDir]);
	await founder.logged("range settled");
	await founder.end("SIGTERM");
	expect((await runGimpsNode(["results", ...range], { dataDir })).out).toContain('"factors":["1046407663351"]');
});

test("a node refuses a range that the engine cannot test", async () => {
	const run = bed.run(["--from", "400000001"], { cwd: bed.folder() });
	expect((await run.ended).code).toBe(2);
	expect(run.stderr).toContain("400000000");
});
