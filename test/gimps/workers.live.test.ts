// The workers of `gimps-node work`, with a real folder and a fake engine whose computations end
// when the test says so.
import { existsSync, writeFileSync } from "node:fs";
import { mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { WorkFolder } from "../../src/gimps/work-folder.ts";
import type { ResidueResult } from "../../src/engine/engine.ts";
import { Workers } from "../../src/gimps/workers.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { until } from "../helpers/until.ts";
import { FakeEngine } from "../engine/fake-engine.ts";
import { certificateHash, littleEndian } from "../engine/proof/reference-proof.ts";
import { powerResidue } from "../engine/reference.ts";
import { P, prpSave, x } from "../engine/saves/prime95-file.ts";

const AID = "0123456789ABCDEF0123456789ABCDEF";

const prime = (exponent: number): ResidueResult => ({
	exponent,
	prime: true,
	kind: "LL",
	res64: "0".repeat(16),
	iterations: exponent - 2,
	shift: 1,
	transformLength: 0,
	roundOff: 0,
	errors: 0,
	seconds: 1,
});

describe("the workers of a folder", () => {
	let folder = "";
	let engine = new FakeEngine();
	let stop = new AbortController();
	let isPaused = false;
	let workers: Workers;
	let logged: string[] = [];
	let ended: Promise<boolean> = Promise.resolve(true);

	beforeEach(async () => {
		folder = temporaryFolder();
		await mkdir(join(folder, "gimps-data"));
		[engine, stop, isPaused, logged] = [new FakeEngine({ parallel: 4 }), new AbortController(), false, []];
	});
	afterEach(async () => {
		stop.abort();
		await ended.catch(() => {});
	});

	async function start(
		lines: readonly string[],
		options: Partial<ConstructorParameters<typeof Workers>[0]> = {},
	): Promise<void> {
		await writeFile(join(folder, "worktodo.txt"), `${lines.join("\n")}\n`);
		const log = (line: string): void => {
			logged.push(line);
		};

		const work = new WorkFolder({
			folder,
			dataDir: join(folder, "gimps-data"),
			log,
			deleteSaves: () => engine.forgetFinishedTests(),
		});
		await work.recover();
		workers = new Workers({
			workers: 2,
			exitWhenDone: true,
			credit: {},
			engine,
			proofFor: () => Promise.resolve(undefined),
			folder: work,
			isPaused: () => isPaused,
			signal: stop.signal,
			log,
			onProgress: () => {},
			onResult: () => {},
			...options,
		});
		ended = workers.run();
		ended.catch(() => {});
	}
	/** Waits until the engine computes exactly these exponents, started in this order. */
	const untilRunning = (...exponents: number[]): Promise<unknown> =>
		until(`M${exponents.join()} run`, () => String(engine.running) === String(exponents));
	const pause = (): void => {
		isPaused = true;
		void workers.pause();
	};
	/**
	 * The running lines as "number: exponent", and the count of all lines, such as "1: 13,2: 17 of
	 * 4".
	 */
	const queue = (): string => {
		const { started, running, waiting } = workers.queue;
		return `${[...running.values()].map(({ number, assignment }) => `${number}: ${assignment.exponent}`).join()} of ${started + waiting.length}`;
	};
	/**
	 * Locks the list as another program would. A write in the background could overlap with the
	 * workers' own lock, and be deleted with it.
	 */
	const lockWorktodo = (): void => writeFileSync(join(folder, "worktodo.txt.lck"), "");
	const worktodo = (): Promise<string> => readFile(join(folder, "worktodo.txt"), "utf8");
	const results = async (): Promise<Record<string, unknown>[]> =>
		(await readFile(join(folder, "results.json.txt"), "utf8"))
			.trimEnd()
			.split("\n")
			.map((line) => JSON.parse(line) as Record<string, unknown>);

	it("take one line each, in order, and never work on the same exponent twice at a time", async () => {
		await start(["Test=13", "DoubleCheck=13", "Test=17", "Test=19"]);
		await untilRunning(13, 17);
		expect(queue()).toBe("1: 13,2: 17 of 4");

		engine.finish(17);
		await untilRunning(13, 19);
		expect(queue()).toBe("1: 13,3: 19 of 4");

		engine.finish(13);
		await untilRunning(19, 13);
		expect(queue()).toBe("3: 19,4: 13 of 4");

		engine.finish(19);
		engine.finish(13);
		expect(await ended).toBe(true);
		expect((await results()).map(({ exponent }) => exponent)).toEqual([17, 13, 19, 13]);
		expect(await worktodo()).toBe("");
	});

	it("give an idle card the first test that no earlier line would factor, and otherwise keep the order", async () => {
		const needsTest = (exponent: number, others: number[]) => exponent > 13 && others.every((other) => other <= 13);
		Object.assign(engine, { pipeline: { needsTest, isForCards: (exponent: number) => exponent > 13 } });
		await start(["Factor=61,20,24", "Test=13", "Factor=89,20,24", "Test=89", "Test=17", "Test=19"]);
		await untilRunning(17, 61);

		engine.finish(17);
		await untilRunning(61, 19);
	});

	it("continue the tests that we or Prime95 have begun before any new line", async () => {
		Object.assign(engine, { savedTests: () => Promise.resolve([{ exponent: 61, done: 0.5 }]) });
		await writeFile(join(folder, `p000${P}`), prpSave(0, 50, 50, [x(50)]));
		await start(["[Worker #1]", "Test=13", "Test=61", "Test=17", "[Worker #2]", `PRP=1,2,${P},-1`]);
		await untilRunning(61, P);
		engine.finish(61);
		await untilRunning(P, 13);
		expect(queue()).toBe(`2: ${P},3: 13 of 4`);
	});

	it("report which lines are worked on, also if one worker has none", async () => {
		await start(["Test=13", "Test=17"]);
		await untilRunning(13, 17);
		engine.finish(13);
		await untilRunning(17);
		await until("the first worker has no line", () => queue() === "2: 17 of 2");
	});

	it("add new lines while all workers are busy, so that a second worktodo.add does not overwrite the first", async () => {
		await start(["Test=13", "Test=17"]);
		await untilRunning(13, 17);

		for (const added of ["Test=19\n", "Test=no\nTest=31\n"]) {
			await writeFile(join(folder, "aside"), added);
			await rename(join(folder, "aside"), join(folder, "worktodo.add"));
			await until("worktodo.add is merged", () => !existsSync(join(folder, "worktodo.add")));
		}
		expect(await worktodo()).toBe("Test=13\nTest=17\nTest=19\nTest=no\nTest=31\n");

		await until("the invalid line is reported", () => logged.some((line) => line.includes("Test=no")));
		expect(queue()).toBe("1: 13,2: 17 of 4");

		// While all workers have work, they do not wait for another program that has locked the list.
		lockWorktodo();
		await writeFile(join(folder, "worktodo.txt"), "Test=13\n");

		using polls = vi.spyOn(WorkFolder.prototype, "isLocked", "get");
		await until("the folder is still polled", () => polls.mock.calls.length >= 2);
		expect(logged.join()).not.toContain("waiting");
		await rm(join(folder, "worktodo.txt.lck"));
	});

	it("write one result for each line, although AutoPrimeNet adds ids to the lines in the meantime", async () => {
		const ids = ["A", "B", "C"].map((digit) => digit.repeat(32));
		await start(["Test=13", "PRP=0,1,2,17,-1", "; mine", "DoubleCheck=N/A,13"]);
		await untilRunning(13, 17);

		// AutoPrimeNet holds the lock while it asks the server, and then replaces the file.
		lockWorktodo();
		engine.finish(13);
		await writeFile(
			join(folder, "tmp3qz_"),
			`Test=${ids[0]},13\nPRP=${ids[1]},1,2,17,-1\n; mine\nDoubleCheck=${ids[2]},13\n`,
		);

		await rename(join(folder, "tmp3qz_"), join(folder, "worktodo.txt"));
		await untilRunning(17);
		await rm(join(folder, "worktodo.txt.lck"));
		await untilRunning(17, 13);
		expect(await worktodo()).toBe(`PRP=${ids[1]},1,2,17,-1\n; mine\nDoubleCheck=${ids[2]},13\n`);
		expect(queue()).toBe("2: 17,3: 13 of 3");

		for (const exponent of [17, 13]) engine.finish(exponent);
		expect(await ended).toBe(true);
		expect(await worktodo()).toBe("; mine\n");

		const found = (await results()).map(({ exponent, aid }) => `${String(exponent)} ${String(aid)}`);
		expect(found).toEqual([`13 ${ids[0]}`, `17 ${ids[1]}`, `13 ${ids[2]}`]);
	});

	it("search for factors as far as the line says, and then test; each result is written before the next step starts", async () => {
		await start(["Test=61,20,0"], { workers: 1 });
		await untilRunning(61);

		// The line receives its id in the meantime.
		await writeFile(join(folder, "worktodo.txt"), `Test=${AID},61,20,0\n`);
		engine.finish(61, { method: "TF", exponent: 61, from: 20, bits: 24, factor: null, seconds: 1 });
		await until("the line is updated", async () => (await worktodo()) === `Test=${AID},61,24,0\n`);
		await untilRunning(61);
		engine.finish(61, { method: "P-1", exponent: 61, b1: 300, b2: 0, transformLength: 0, factor: null, seconds: 1 });

		await until("the line is updated", async () => (await worktodo()) === `Test=${AID},61,24,1\n`);
		await untilRunning(61);
		engine.finish(61);
		expect(await ended).toBe(true);
		expect(await results()).toMatchObject([
			{ status: "NF", worktype: "TF", bitlo: 20, bithi: 24, aid: AID },
			{ status: "NF", worktype: "P-1", b1: 300, aid: AID },
			{ status: "P", worktype: "LL", "shift-count": 0, aid: AID },
		]);
		expect((await results())[1]).not.toHaveProperty("b2");
	});

	it.each([
		["Test=67,20,0", { method: "TF", exponent: 67, from: 20, bits: 28, factor: "193707721", seconds: 1 }],
		["PRP=1,2,67,-1,40,1", { method: "TF", exponent: 67, from: 40, bits: 40, factor: null, seconds: 1 }],
	] as const)("end %s with a factor", async (line, trial) => {
		await start([line], { workers: 1 });
		await untilRunning(67);
		engine.finish(67, trial);

		if (trial.factor === null) {
			await until("P-1 is asked for", () => engine.running.length === 1);
			engine.finish(67, {
				method: "P-1",
				exponent: 67,
				b1: 3000,
				b2: 90_000,
				transformLength: 0,
				factor: "193707721",
				seconds: 1,
			});
		}

		expect(await ended).toBe(true);
		expect(await results()).toMatchObject([{ status: "F", exponent: 67, factors: ["193707721"] }]);
		expect(await worktodo()).toBe("");
	});

	it("write the result of a prime after its first run, and complete the confirmation even after an interruption", async () => {
		const first = { ...prime(61), isUnconfirmed: true } as const;
		await start([`Test=${AID},61`, "DoubleCheck=61"], { workers: 1 });
		await untilRunning(61);
		engine.finish(61, first);
		await until("the line is gone", async () => (await worktodo()) === "DoubleCheck=61\n");
		await untilRunning(61);
		stop.abort(new Error("enough"));
		await expect(ended).rejects.toThrow("enough");
		expect(await results()).toMatchObject([{ status: "P", exponent: 61, aid: AID }]);

		stop = new AbortController();
		await start(["DoubleCheck=61"], { workers: 2 });
		await untilRunning(61);
		engine.finish(61);
		await until("it is confirmed", () => logged.includes("M61 is prime, confirmed by a second run"));
		await untilRunning(61);
		expect(await worktodo()).toBe("DoubleCheck=61\n");
		expect(await results()).toHaveLength(1);
		// If the first run was wrong, the correct result follows.
		engine.finish(61, first);
		await until("the line is gone", async () => (await worktodo()) === "");
		await untilRunning(61);
		engine.finish(61, { ...prime(61), prime: false, res64: "5" });
		expect(await ended).toBe(true);
		expect((await results()).map(({ status }) => status)).toEqual(["P", "P", "C"]);
	});

	it("ignore lines for other programs, and report that everything is done", async () => {
		await start(["ECM2=1,2,4451,-1,50000,5000000,3", "2026, my lines", "Test=13"]);
		await untilRunning(13);
		engine.finish(13);
		expect(await ended).toBe(true);
		expect(logged.filter((line) => line.includes("skipped:"))).toHaveLength(2);
		expect(await worktodo()).toBe("ECM2=1,2,4451,-1,50000,5000000,3\n2026, my lines\n");
	});

	it("write a result for a P-1 line even if P-1 is not worth it", async () => {
		await start([`Pfactor=${AID},1,2,61,-1,70,1`]);
		await untilRunning(61);
		engine.finish(61, { method: "P-1", exponent: 61, b1: 0, b2: 0, transformLength: 0, factor: null, seconds: 0 });
		await untilRunning(61);
		engine.finish(61);
		expect(await ended).toBe(true);
		expect(await results()).toMatchObject([{ status: "NF", worktype: "P-1", b1: 100, aid: AID }]);
	});

	it("skip a line that the engine cannot do, report that once, and do the others", async () => {
		await start(["Test=13", "Test=17"], { workers: 1 });
		await untilRunning(13);

		engine.fail(13, "it is broken");
		await untilRunning(17);
		engine.finish(17);
		expect(await ended).toBe(false);
		expect(logged.filter((line) => line.includes("it is broken"))).toHaveLength(1);
		expect(await worktodo()).toBe("Test=13\n");
	});

	it("only remove a line if its result exists already", async () => {
		await writeFile(join(folder, "results.json.txt"), `{"status":"P","exponent":13,"worktype":"LL","aid":"${AID}"}\n`);
		await start([`Test=${AID},13`, "Test=17"], { workers: 1 });
		await untilRunning(17);
		expect(await worktodo()).toBe("Test=17\n");
		expect(logged).toEqual([expect.stringContaining("is already in results.json.txt")]);
	});

	it("wait for the complete start value of a certificate, and delete it at the end", async () => {
		const file = join(folder, "M13.cert");
		await start([`Cert=${AID},1,2,13,-1,5`, "Test=17"], { workers: 1 });
		await untilRunning(17);
		expect(logged).toEqual([`Cert of M13: waiting for its start value, ${file}`]);

		await writeFile(file, "x");
		engine.finish(17);
		expect(await ended).toBe(false);

		await writeFile(file, new Uint8Array([3, 0]));
		await start([`Cert=${AID},1,2,13,-1,5`], { workers: 1 });
		await untilRunning(13);
		engine.finish(13);
		expect(await ended).toBe(true);

		const sha3 = certificateHash(littleEndian(powerResidue(13, 5, 3n), 2));
		expect((await results()).at(-1)).toMatchObject({ exponent: 13, worktype: "Cert", "sha3-hash": sha3, aid: AID });
		expect(existsSync(file)).toBe(false);
		expect(await worktodo()).toBe("");
	});

	it("interrupt a test for a certificate, which expires soon, and continue it afterwards", async () => {
		await start(["Test=17", "Test=19"]);
		await untilRunning(17, 19);
		await writeFile(join(folder, "M13.cert"), new Uint8Array([3, 0]));
		await writeFile(join(folder, "worktodo.txt"), `Test=17\nTest=19\nCert=${AID},1,2,13,-1,5\n`);
		await untilRunning(19, 13);
		expect(queue()).toBe("2: 19,1: 13 of 3");

		engine.finish(13);
		await untilRunning(19, 17);
		expect(queue()).toBe("2: 19,3: 17 of 3");

		for (const exponent of [19, 17]) engine.finish(exponent);
		expect(await ended).toBe(true);
		expect((await results()).map(({ exponent }) => exponent)).toEqual([13, 19, 17]);
	});

	it("stop during a pause, and continue when it ends", async () => {
		await start(["Test=13", "Test=17"]);
		await untilRunning(13, 17);
		pause();
		await untilRunning();
		await writeFile(join(folder, "worktodo.add"), "Test=19\n");
		await until("the added line is read", () => queue() === "1: 13,2: 17 of 3");
		isPaused = false;

		// Each worker has its own timer, so either may resume first.
		await until("both tests resume", () => String(engine.running.toSorted((a, b) => a - b)) === "13,17");
		pause();
		stop.abort(new Error("enough"));
		await expect(ended).rejects.toThrow("enough");
		expect(await worktodo()).toBe("Test=13\nTest=17\nTest=19\n");
	});

	it.each([
		["was deleted", "Test=19\n"],
		["was moved below another", "Test=19\nTest=13\n"],
	])("continue after a pause with the line that they had started, although it %s in the meantime", async (_, list) => {
		await start(["Test=13"], { workers: 1 });
		await untilRunning(13);
		pause();
		await untilRunning();
		await writeFile(join(folder, "worktodo.txt"), list);
		await until("the list is read", () => queue() === "1: 13 of 2");

		isPaused = false;
		await untilRunning(13);
		engine.finish(13);
		await untilRunning(19);
		engine.finish(19);
		expect(await ended).toBe(true);
		expect(await worktodo()).toBe("");
		expect((await results()).map(({ exponent }) => exponent)).toEqual([13, 19]);
	});
});
