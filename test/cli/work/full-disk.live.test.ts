// PRP tests on a disk that fills up: a needed proof waits, and any other gets a lower power.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { globSync, readFileSync, rmSync, statfsSync, writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { until } from "../../helpers/until.ts";
import { preloadArgs } from "../gimps-node.ts";

/**
 * Blocks the program after it has chosen its proof, until a byte arrives on stdin. Otherwise the
 * short test could end before the disk is full.
 */
const BLOCK_BEFORE_TEST = preloadArgs(`
	import { readSync } from "node:fs";
	const write = process.stderr.write.bind(process.stderr);
	process.stderr.write = (text, ...rest) => {
		const result = write(text, ...rest);
		if (String(text).includes("a proof of power 3")) readSync(0, Buffer.alloc(1));
		return result;
	};
`);

const obstacle = diskSkipReason();

it("a result waits until there is disk space for its proof", { tags: "long" }, async ({ skip }) => {
	skip(obstacle !== undefined, obstacle);
	const folder = temporaryFolder();
	const disk = await SmallDisk.open(folder, 2_048);
	const [nsenter, ...args] = disk.program;

	const script = `cd ${folder} && echo PRP=1,2,60013,-1,99,0 > worktodo.txt && exec "$@" --exit-when-done --nice 0 --proof-power 3`;
	const child = spawn(nsenter, [
		...args,
		"sh",
		"-ec",
		script,
		"sh",
		process.execPath,
		...BLOCK_BEFORE_TEST,
		CLI,
		"work",
	]);
	const ended = once(child, "close");
	let [out, stderr] = ["", ""];
	child.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
	child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));

	try {
		await until("the proof is chosen", () => stderr.includes("a proof of power 3"));
		disk.fill();
		child.stdin.write("\n");
		await until("the result waits for disk space", () => stderr.includes("until there is room for its proof"));
		expect(out).toBe("");

		const status = execFileSync(nsenter, [...args, process.execPath, CLI, "status", "--dir", folder]);
		expect(String(status)).toMatch(/^folder .*: waiting for disk space\n/);

		disk.empty();
		expect(await ended, stderr).toEqual([0, null]);
		expect(JSON.parse(out)).toMatchObject({ exponent: 60013, worktype: "PRP-3", proof: { power: 3 } });
	} finally {
		child.kill();
		await disk.close();
	}
});

it("a test whose proof is not needed frees its residues if another program fills the disk for good", async ({
	skip,
}) => {
	skip(obstacle !== undefined, obstacle);
	const folder = temporaryFolder();
	const disk = await SmallDisk.open(folder, 1_024);
	const moduleAt = (path: string): string => JSON.stringify(new URL(`../../${path}.ts`, import.meta.url).href);

	// The test runs in the script's own process, so that the disk can be filled exactly in its
	// middle.
	const script = `
		import { spawnSync } from "node:child_process";
		import { ExponentTest } from ${moduleAt("../src/engine/task/exponent-test")};
		import { CostModel } from ${moduleAt("../src/engine/host/cost-model")};
		import { squarers } from ${moduleAt("engine/proof/verify-in-process")};
		const dataDir = ${JSON.stringify(folder)};
		let left = 15_000;
		const onSquarings = (count) => {
			if ((left -= count) > 0) return;
			left = Infinity;
			spawnSync("cp", ["/dev/zero", dataDir + "/filler"]);
		};
		const proof = { power: 6, file: dataDir + "/30011-6.proof" };
		const factoring = { costs: new CostModel() };
		const context = { dataDir, squarers, factoring, signal: AbortSignal.timeout(100_000), onSquarings, onProgress() {}, onWarning: console.log };
		const result = await new ExponentTest({ exponent: 30_011, kind: "PRP", factorFirst: false, proof }, context).test();
		console.log("power", result.proof?.power);`;
	try {
		const [nsenter, ...args] = disk.program;
		const out = execFileSync(nsenter, [...args, process.execPath, "--input-type=module", "--eval", script], {
			encoding: "utf8",
		});
		expect(out).toMatch(/to power 5[^]*\npower [45]\n$/);
		expect(out).not.toContain("waits until");
	} finally {
		await disk.close();
	}
});

it(
	"the proof keeps its power if the disk is full at the start, halfway and at a restart",
	{ tags: "long" },
	async ({ skip, onTestFinished }) => {
		skip(obstacle !== undefined, obstacle);
		const folder = temporaryFolder();
		const disk = await SmallDisk.open(folder, 8_192);
		onTestFinished(() => disk.close());
		const outside = (path: string): string => `${disk.folderFromOutside}/${path}`;
		const residues = () => globSync(outside("gimps-data/tests/*/*.residue"));
		const start = () => {
			const [nsenter, ...args] = disk.program;
			const options = "--exit-when-done --nice 0 --throttle 10 --proof-power 6".split(" ");
			const child = spawn(nsenter, [...args, process.execPath, CLI, "work", "--dir", folder, ...options]);
			onTestFinished(() => void child.kill());
			let stderr = "";
			child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
			return { child, ended: once(child, "close"), waits: () => stderr.split("the test waits until").length - 1 };
		};

		// This leaves room for a proof of power 4 at most.
		writeFileSync(outside("worktodo.txt"), "PRP=1,2,110527,-1,99,0\n");
		const leaveFree = (kib: number): void => {
			const { bavail, bsize } = statfsSync(outside(""));
			writeFileSync(outside("download"), Buffer.alloc(Math.max(0, bavail * bsize - 1_024 * kib)), { flag: "a" });
		};
		leaveFree(640);
		const first = start();
		await until("it waits at the start", () => first.waits() === 1);
		rmSync(outside("download"));

		await until("it stores residues", () => residues().length >= 4);
		disk.fill();
		await until("it waits halfway", () => first.waits() === 2);
		first.child.kill();
		await first.ended;
		const stored = residues();

		disk.empty();
		leaveFree(200);
		const second = start();
		await until("it waits after the restart", () => second.waits() >= 1);
		expect(residues()).toEqual(expect.arrayContaining(stored));

		rmSync(outside("download"));
		expect(await second.ended).toEqual([0, null]);
		expect(JSON.parse(readFileSync(outside("results.json.txt"), "utf8"))).toMatchObject({ proof: { power: 6 } });
	},
);

it("a full disk still takes the marker of leave", async ({ skip }) => {
	skip(obstacle !== undefined, obstacle);
	const folder = temporaryFolder();
	const disk = await SmallDisk.open(folder, 1_024);
	const [nsenter, ...args] = disk.program;
	const script = `
		import { hasMarker, setMarker } from ${JSON.stringify(new URL("../../../src/control/markers.ts", import.meta.url).href)};
		const folder = ${JSON.stringify(folder)};
		process.stdout.write(JSON.stringify([setMarker(folder, "leaving", true, ["PRP,,60013"]), hasMarker(folder, "leaving")]));
	`;

	try {
		disk.fill();
		const output = execFileSync(nsenter, [...args, process.execPath, "--input-type=module", "-e", script]);
		expect(JSON.parse(String(output))).toEqual([null, true]);
	} finally {
		await disk.close();
	}
});
