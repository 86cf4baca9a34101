import { spawnSync } from "node:child_process";
import { mkdir, readdir, readFile, rm, truncate, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { withChecksum } from "../../../src/engine/checksums.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { decodeSave, encodeSave, InvalidSaveError, summaryOf } from "../../../src/engine/saves/save-file.ts";
import type { Save } from "../../../src/engine/saves/save.ts";
import { removeFinishedSaves, removeOldFiles, removeSuperseded } from "../../../src/engine/saves/remove-saves.ts";
import { savedTests } from "../../../src/engine/saves/saved-tests.ts";
import { savedBounds, SaveStore } from "../../../src/engine/saves/saves.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { diskSkipReason, SmallDisk } from "../../helpers/small-disk.ts";
import { powerResidue, residueBytes, seeded } from "../reference.ts";
import { skipFor } from "../../helpers/skip.ts";

const EXPONENT = 521;
const obstacle = diskSkipReason();

function save(iteration: number, seconds = 1.5): Save {
	const residue = (at: number) => residueBytes(powerResidue(EXPONENT, at), EXPONENT);
	const point = (at: number) => withChecksum({ iteration: at, shift: at % EXPONENT, residue: residue(at) });
	const gerbicz = { block: 20, product: residue(7), checkDue: false, final: point(EXPONENT) };
	const state = {
		kind: "PRP",
		exponent: EXPONENT,
		current: point(iteration),
		verified: point(iteration >> 1),
		gerbicz,
	} as const;
	return { iterations: EXPONENT, state, history: { seconds, errors: 2, roundOff: 0.25 } };
}

describe("the save format", () => {
	it("decodes what was encoded, with and without the Gerbicz state", () => {
		const withGerbicz = save(100);
		expect(decodeSave(Buffer.concat([...encodeSave(withGerbicz)]))).toEqual(withGerbicz);
		const { current, verified } = withGerbicz.state;
		const without: Save = { ...withGerbicz, state: { kind: "LL", exponent: EXPONENT, current, verified } };
		expect(decodeSave(Buffer.concat([...encodeSave(without)]))).toEqual(without);
	});

	it("refuses every truncation, and a flipped bit in any byte", () => {
		const file = Buffer.concat([...encodeSave(save(100))]);
		for (let length = 0; length < file.length; length++) {
			expect(() => decodeSave(file.subarray(0, length))).toThrow(InvalidSaveError);
		}

		for (let at = 0; at < file.length; at++) {
			const flipped = Uint8Array.from(file);
			flipped[at] = (flipped[at] ?? 0) ^ (1 << (at % 8));
			expect(() => decodeSave(flipped), `byte ${at}`).toThrow(InvalidSaveError);
		}
		expect(() => decodeSave(Buffer.concat([file, Buffer.of(0)]))).toThrow(InvalidSaveError);
	});

	it("refuses a header that had lost a field before the SHA-256 was computed", () => {
		const file = Buffer.concat([...encodeSave({ ...save(100), history: undefined as never })]);
		expect(() => decodeSave(file)).toThrow(InvalidSaveError);
	});

	it("shows in its first bytes whether the test has finished", () => {
		expect(summaryOf(Buffer.concat([...encodeSave(save(100))]).subarray(0, 4096))).toMatchObject({
			isFinished: false,
			done: 100 / EXPONENT,
			seconds: 1.5,
		});
		expect(summaryOf(Buffer.concat([...encodeSave(save(EXPONENT))]).subarray(0, 4096)).isFinished).toBe(true);
	});
});

describe("the saves of a test", () => {
	let folder = "";
	const warnings: string[] = [];
	const open = () => new SaveStore(folder, "M521-prp", (line) => warnings.push(line));
	const path = (name: string) => join(folder, name);
	const readIteration = async () => (await open().read({ exponent: EXPONENT, kind: "PRP" }))?.state.current.iteration;

	beforeEach(() => {
		folder = join(temporaryFolder(), "tests");
		warnings.length = 0;
	});

	it("are limited to the last two, of which the latest is read", async () => {
		expect(await readIteration()).toBeUndefined();
		for (const iteration of [10, 20, 30]) await open().write(save(iteration));
		expect(await readIteration()).toBe(30);
		expect((await readdir(folder)).toSorted()).toEqual(["M521-prp.previous.save", "M521-prp.save"]);
		expect(decodeSave(await readFile(path("M521-prp.previous.save"))).state.current.iteration).toBe(20);
	});

	it("fall back on the older one if the latest is damaged, and the next write does not destroy it", async () => {
		const random = seeded(6);
		for (const iteration of [10, 20]) await open().write(save(iteration));

		const latest = await readFile(path("M521-prp.save"));
		const at = Math.floor(random() * latest.length);
		latest[at] = (latest[at] ?? 0) ^ 4;
		await writeFile(path("M521-prp.save"), latest);
		expect(await readIteration()).toBe(10);
		expect(warnings.join()).toContain("refused");

		await open().write(save(30));
		await truncate(path("M521-prp.save"), 40);
		expect(await readIteration()).toBe(10);
	});

	it("are ignored if both are damaged", async () => {
		for (const iteration of [10, 20]) await open().write(save(iteration));
		await truncate(path("M521-prp.save"), 0);
		await truncate(path("M521-prp.previous.save"), 100);
		expect(await readIteration()).toBeUndefined();
		expect(warnings).toHaveLength(2);
	});

	it("are removed long after the test's end, and never before it", async () => {
		const old = new Date(Date.now() - 40 * 24 * 3600 * 1000);
		await open().write(save(10));
		await utimes(path("M521-prp.save"), old, old);
		await removeOldFiles(folder);
		expect(await readIteration()).toBe(10);

		await open().write(save(EXPONENT));
		await removeOldFiles(folder);
		expect(await readIteration()).toBe(EXPONENT);

		await utimes(path("M521-prp.save"), old, old);
		await removeOldFiles(folder);
		expect(await readdir(folder)).toEqual([]);
		await removeOldFiles(path("missing"));
	});

	it("expire while an engine keeps running", async () => {
		const engine = await createEngine({ workers: 1, dataDir: folder });
		await new SaveStore(path("tests"), "M521-prp", () => {}).write(save(EXPONENT));
		await utimes(path("tests/M521-prp.save"), 1, 1);
		await engine.removeSupersededSaves(() => false);
		expect(await readdir(path("tests"))).toEqual([]);
		await engine.close();
	});

	it("of a prime stay while its second run has a save, however long that takes, and only the first run is listed", async () => {
		await open().write(save(EXPONENT));
		await utimes(path("M521-prp.save"), 1, 1);
		await new SaveStore(folder, "M521-prp-confirm1", () => {}).write(save(10));
		await removeOldFiles(folder);
		expect(await savedTests(folder)).toEqual([{ exponent: EXPONENT, done: 1 }]);
	});

	it("of a finished test stay until its proof is made, however long the machine is off", async () => {
		await open().write(save(EXPONENT));
		await utimes(path("M521-prp.save"), 1, 1);
		await mkdir(path("M521-prp-residues"));
		await removeOldFiles(folder);
		expect(await readIteration()).toBe(EXPONENT);
	});

	it("leave no temporary files of killed processes, but files that may still be written stay", async () => {
		await open().write(save(10));
		const { pid: dead } = spawnSync(process.execPath, ["-e", ""]);
		const [orphaned, old, current] = [
			`M521-prp.save.${dead}.tmp`,
			`M523-prp.save.${process.pid}.tmp`,
			`M541-prp.save.${process.pid}.tmp`,
		];
		for (const name of [orphaned, old, current]) await writeFile(path(name), "half");

		const hourAgo = new Date(Date.now() - 3_600_000);
		await utimes(path(old), hourAgo, hourAgo);
		await removeOldFiles(folder);
		expect((await readdir(folder)).toSorted()).toEqual(["M521-prp.save", current]);
	});

	it("are removed when their test has ended and its result is recorded, and those of other tests stay", async () => {
		await open().write(save(10));
		await removeFinishedSaves(folder, EXPONENT);
		expect(await readIteration()).toBe(10);

		await open().write(save(EXPONENT));
		await removeFinishedSaves(folder, EXPONENT - 2);
		expect(await readIteration()).toBe(EXPONENT);

		await removeFinishedSaves(folder, EXPONENT);
		expect(await readdir(folder)).toEqual([]);

		// On a full disk there may be no save at all. The residues for a proof, which can take
		// gigabytes, must be removed then too.
		await mkdir(path("M521-prp-residues"));
		await removeFinishedSaves(folder, EXPONENT);
		expect(await readdir(folder)).toEqual([]);
		await removeFinishedSaves(path("missing"), EXPONENT);
	});

	it("are removed with all related files when superseded, after a delay that grows with the work in them", async () => {
		const others = ["M523-ll.save", "M5-factoring.json", "plans.json"];
		await mkdir(path("M521-prp-residues"), { recursive: true });
		for (const name of [...others, "M521-factoring.json"]) await writeFile(path(name), "");
		await writeFile(path("M521-prp-residues/20.residue"), "");

		const removeAtAge = async (minutes: number): Promise<void> => {
			const then = new Date(Date.now() - minutes * 60_000);
			for (const name of await readdir(folder)) await utimes(path(name), then, then);
			await removeSuperseded(folder, (exponent) => exponent === EXPONENT);
		};

		for (const [seconds, minutes] of [
			[0.1, 1],
			[60, 100],
			[3_600, 6_000],
			[1_000_000, 30 * 24 * 60],
		] as const) {
			await open().write(save(10, seconds));
			await removeAtAge(minutes - 0.5);
			expect(await readIteration()).toBe(10);
			await removeAtAge(minutes + 0.5);
			expect((await readdir(folder)).toSorted()).toEqual(others.toSorted());
		}
		await removeSuperseded(path("missing"), () => true);
	});

	it("are written under Node's permission model too", async () => {
		const module = new URL("../../../src/platform/atomic-file.ts", import.meta.url);
		const script = `import { writeAtomically } from ${JSON.stringify(module.href)}; await writeAtomically(${JSON.stringify(path("a.save"))}, ["whole"]);`;
		const flags = ["--permission", "--allow-fs-read=*", "--allow-fs-write=*", "--input-type=module"];
		expect(spawnSync(process.execPath, [...flags, "-e", script], { encoding: "utf8" }).stderr).toBe("");
		expect(await readFile(path("a.save"), "utf8")).toBe("whole");
	});

	it("are still written on a full disk, by removing the older one", skipFor(obstacle), async () => {
		await mkdir(folder, { recursive: true });

		const disk = await SmallDisk.open(folder, 96);
		try {
			const source = (name: string): string =>
				JSON.stringify(new URL(`../../../src/engine/saves/${name}`, import.meta.url).href);
			const script = `
				import { writeFileSync } from "node:fs";
				import { savedBounds, SaveStore } from ${source("saves.ts")};
				const store = new SaveStore(${JSON.stringify(folder)}, "M150001-ll", console.error);
				const point = (iteration) => ({ iteration, shift: 0, residue: new Uint8Array(18_751) });
				const history = { seconds: 0, errors: 0, roundOff: 0 };
				for (let at = 1; at <= 4; at++) {
					const state = { kind: "LL", exponent: 150_001, current: point(at), verified: point(at) };
					// Two of 40 KiB fit the disk.
					await store.write({ iterations: 9, state, history }).catch((error) => console.log(at, error.code));
				}
				console.log((await store.read({ exponent: 150_001, kind: "LL" })).state.current.iteration);`;
			const [file, ...args] = [...disk.program, process.execPath, "-e", script];
			expect(spawnSync(file, args, { encoding: "utf8" })).toMatchObject({ stderr: "", stdout: "4\n" });
		} finally {
			await disk.close();
		}
	});

	it("survive a crash between any two steps of a write", async () => {
		await open().write(save(10));
		// The unfinished file of a process that died.
		await writeFile(path("M521-prp.save.1.tmp"), "half a sa");
		expect(await readIteration()).toBe(10);

		// The process died after the old save was renamed.
		await open().write(save(20));
		await rm(path("M521-prp.save"));
		expect(await readIteration()).toBe(10);
	});
});

it("finds the bounds of a P-1 that has begun, in either stage", async () => {
	const dataDir = temporaryFolder();
	expect(savedBounds(dataDir, 521)).toBeUndefined();

	await mkdir(join(dataDir, "tests"));
	for (const name of ["M521-p-1-100.save", "M521-p-1-50-7000.save", "M5210-p-1-100-9000.save"]) {
		await writeFile(join(dataDir, "tests", name), "");
	}
	expect(savedBounds(dataDir, 521)).toEqual({ b1: 100 });

	await writeFile(join(dataDir, "tests", "M521-p-1-100-3000.save"), "");
	expect(savedBounds(dataDir, 521)).toEqual({ b1: 100, b2: 3_000 });
});
