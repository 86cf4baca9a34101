// The command work as a user runs it: what it reads, writes and prints, and how it exits.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, realpathSync } from "node:fs";
import { appendFile, readdir, readFile, rm, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { VERSION } from "../../../src/platform/version.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { CLI } from "../../helpers/daemon-process.ts";
import { descendants, suspend } from "../../helpers/process-tree.ts";
import { until } from "../../helpers/until.ts";
import { ENVIRONMENT, ON_TERMINAL } from "../gimps-node.ts";
import { certificateHash, littleEndian } from "../../engine/proof/reference-proof.ts";
import { powerResidue } from "../../engine/reference.ts";
import { skipIf } from "../../helpers/skip.ts";

const AID = "0123456789ABCDEF0123456789abcdef";
const PROOF = fileURLToPath(new URL("../../old-data/0.1.0-dev2/M10007-3.proof", import.meta.url));

interface Work {
	readonly child: ChildProcess;
	readonly out: () => string;
	readonly stderr: () => string;
	readonly ended: Promise<number | null>;
}

describe("the command work", () => {
	let folder = "";
	const running: Work[] = [];

	beforeEach(() => {
		folder = temporaryFolder();
	});
	afterEach(async () => {
		for (const { child } of running) child.kill("SIGKILL");
		await Promise.all(running.splice(0).map(({ ended }) => ended));
	});

	function start(args: readonly string[], command = "work"): Work {
		const folderArgs = ["work", "pause", "resume", "status", "leave"].includes(command)
			? ["--dir", folder]
			: ["--data-dir", join(folder, "gimps-data")];
		const child = spawn(process.execPath, [...ON_TERMINAL, CLI, command, ...args, ...folderArgs], { env: ENVIRONMENT });
		let [out, stderr] = ["", ""];
		child.stdout.setEncoding("utf8").on("data", (text: string) => (out += text));
		child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));

		const ended = new Promise<number | null>((resolve) => child.on("close", resolve));
		const work = { child, out: () => out, stderr: () => stderr, ended };
		running.push(work);
		return work;
	}

	const put = (text: string, name = "worktodo.txt"): Promise<void> => writeFile(join(folder, name), text);
	const text = (name = "worktodo.txt"): Promise<string> => readFile(join(folder, name), "utf8");
	const md5Of = async (proof: string): Promise<string> =>
		createHash("md5")
			.update(await readFile(join(folder, "proof", proof)))
			.digest("hex");
	const results = async (): Promise<Record<string, unknown>[]> =>
		(await text("results.json.txt"))
			.trimEnd()
			.split("\n")
			.map((line) => JSON.parse(line) as Record<string, unknown>);

	it("after leave, finishes the test in progress and starts no other, even across a restart", async () => {
		const leave = async (...args: string[]): Promise<string> => {
			const command = start(args, "leave");
			return `${await command.ended}: ${command.stderr()}`;
		};

		await put("Test=86249,99,1\nTest=127\n");
		const first = start(["--throttle=1"]);
		await until("the test has made progress", () => /86249.*\d %/.test(first.stderr()));
		expect(await leave()).toMatch(/^0: .*exits after M86249;/);

		const status = start([], "status");
		await status.ended;
		expect(status.out()).toContain("leaving: no new assignments");
		expect(await leave("--undo")).toBe("0: the work is no longer leaving\n");

		await leave();
		first.child.kill("SIGTERM");
		await first.ended;
		expect(await leave()).toMatch(/^1: .*work is not running either/);

		const stopped = start([], "status");
		await stopped.ended;
		expect(stopped.out()).toContain("not running, and still leaving");

		const second = start(["--workers=2"]);
		expect(await second.ended).toBe(0);
		expect(second.stderr()).toContain("1 assignment is still in worktodo.txt");
		expect(await leave("--undo")).toMatch(/^1: .*work is neither running nor leaving/);
		expect(await text()).toBe("Test=127\n");
		expect(await start(["--exit-when-done"]).ended).toBe(0);
		expect(await text()).toBe("");
	});

	it.each([
		["P-1", "Pminus1=1,2,216091,-1,30000,30000"],
		["TF", "Factor=N/A,216091,45,47"],
	])(
		"after leave and a restart, finishes the %s that it promised, but no other line of that exponent",
		async (worktype, line) => {
			await put(`${line}\nFactor=N/A,216091,40,41\nTest=127\n`);
			const first = start(["--throttle=1"]);
			await until("the work has begun", () => first.stderr().includes("216091"));

			// The work is held still, or it could end before leave has started.
			const computing = await until("its process runs", () => descendants(first.child.pid!)[0]);
			const wake = await suspend(computing);
			const leave = start([], "leave");
			await leave.ended;
			expect(leave.stderr()).toContain("exits after M216091;");
			first.child.kill("SIGTERM");
			wake();
			await first.ended;

			expect(await start([]).ended).toBe(0);
			expect(await results()).toMatchObject([{ exponent: 216_091, worktype }]);
			expect(await text()).toBe("Factor=N/A,216091,40,41\nTest=127\n");
		},
	);

	it("says how to cancel a test whose line was deleted", async () => {
		await put("PRP=1,2,2976221,-1\n");
		const work = start([]);
		await until("the test starts", () => work.stderr().includes("2976221"));

		await put("");
		await until("it warns", () => work.stderr().includes("still running: to cancel it, restart"));
		work.child.kill("SIGTERM");
		await work.ended;
		expect(await start(["--exit-when-done"]).ended).toBe(0);
	});

	it("chooses workers and threads with --cores, and says so", async () => {
		await put("Test=4423\nTest=4409\nFactor=N/A,160000103,30,31\n");
		const work = start(["--cores", "2", "--exit-when-done"]);
		expect(await work.ended).toBe(0);
		expect(work.stderr()).toContain("using 2 workers with 1 thread each");
		expect(await text()).toBe("");

		const refused = start(["--cores", "all", "--threads", "2"]);
		expect(await refused.ended).toBe(2);
		expect(refused.stderr()).toContain("--cores sets --threads automatically");
	});

	it("does lines of every kind, and reports each unsupported line once", async () => {
		const left = ["; my machine", "ECM2=N/A,1,2,4409,-1,50000,5000000,3", "Test=15", "[Worker #2]"];
		const done = [
			`Test=${AID},4423,60,1`,
			"doublecheck=N/A,4409,60,1,\r",
			"PRP=1,2,4409,-1",
			`PRPDC=${AID.replace("0", "F")},1,2,4391,-1,5,0`,
			"Factor=N/A,60000359,26,30",
			"Factor=60000359,40,41",
			"Factor=N/A,1000000007,44,45",
			"Pfactor=N/A,1,2,2203,-1,40,2",
			"Pminus1=1,2,67,-1,2677,100000",
			`CERT=${AID.replace("0", "E")},1,2,1279,-1,500`,
		];

		await writeFile(join(folder, "M1279.cert"), littleEndian(12_345n, 160));
		await put(`${[...left.slice(0, 2), ...done, ...left.slice(2)].join("\n")}\n`);

		const work = start(["--exit-when-done", "--user", "me", "--computer", "häl", "--proof-power", "2"]);
		// Test=15 is invalid, so not all lines could be done.
		expect(await work.ended).toBe(1);
		expect(await text()).toBe(`${left.join("\n")}\n`);

		const found = await results();
		expect(work.out()).toBe(await text("results.json.txt"));

		const program = { name: "gimps-node", version: VERSION };
		const sha3 = certificateHash(littleEndian(powerResidue(1_279, 500, 12_345n), 160));
		const origin = {
			user: "me",
			computer: "häl",
			program,
			timestamp: expect.stringMatching(/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/),
		};

		const trialFields = {
			...origin,
			os: expect.any(Object),
			checksum: { version: 1, checksum: expect.stringMatching(/^[\dA-F]{8}$/) },
		};
		expect(found).toEqual([
			// The certificate comes first, because it expires soon.
			expect.objectContaining({
				exponent: 1279,
				worktype: "Cert",
				"sha3-hash": sha3,
				aid: AID.replace("0", "E"),
				...origin,
			}),
			expect.objectContaining({
				status: "P",
				exponent: 4423,
				worktype: "LL",
				"shift-count": expect.any(Number),
				aid: AID,
				...origin,
			}),
			expect.objectContaining({
				status: "C",
				exponent: 4409,
				worktype: "LL",
				res64: expect.stringMatching(/^[0-9A-F]{16}$/),
				...origin,
			}),
			expect.objectContaining({
				status: "C",
				exponent: 4409,
				worktype: "PRP-3",
				"residue-type": 1,
				res2048: expect.stringMatching(/^[0-9A-F]{512}$/),
				...origin,
				proof: { version: 2, power: 2, hashsize: 64, md5: await md5Of("4409-2.proof") },
			}),
			expect.objectContaining({
				status: "F",
				exponent: 4391,
				worktype: "TF",
				bitlo: 5,
				factors: [expect.any(String)],
				...trialFields,
			}),
			{
				status: "F",
				exponent: 60000359,
				worktype: "TF",
				bitlo: 26,
				bithi: 30,
				rangecomplete: false,
				factors: ["120000719"],
				...trialFields,
			},
			{ status: "NF", exponent: 60000359, worktype: "TF", bitlo: 40, bithi: 41, rangecomplete: true, ...trialFields },
			{ status: "NF", exponent: 1000000007, worktype: "TF", bitlo: 44, bithi: 45, rangecomplete: true, ...trialFields },
			expect.objectContaining({
				status: "NF",
				exponent: 2203,
				worktype: "P-1",
				b1: 100,
				"fft-length": expect.any(Number),
				...origin,
			}),
			{ status: "F", exponent: 67, worktype: "P-1", b1: 2677, b2: 100000, factors: ["193707721"], ...origin },
		]);
		expect(found.filter(({ aid }) => aid !== undefined).map(({ exponent }) => exponent)).toEqual([1279, 4423, 4391]);
		expect((await readdir(folder)).toSorted()).toEqual(["gimps-data", "proof", "results.json.txt", "worktodo.txt"]);
		expect(found[2]!["shift-count"]).toEqual(expect.any(Number));
		expect(work.stderr().match(/skipped:/g)).toHaveLength(2);
		expect(work.stderr()).toContain("M4423 is prime, confirmed by a second run");
		expect(await readdir(join(folder, "gimps-data", "tests")).catch(() => [])).toEqual([]);
	});

	it("says that GIMPS has no use for a small proof, and shortens a name that is too long for GIMPS", async () => {
		await put("PRP=1,2,4409,-1\n");
		const long = `${"rack-".repeat(4)}01`;
		const work = start(["--exit-when-done", "--user", `${"ä".repeat(20)}xyz`, "--computer", long]);
		expect(await work.ended).toBe(0);
		expect(work.stderr()).toContain("GIMPS does not use proofs below power 5");
		expect(work.stderr().match(/at most 20 characters/g)).toHaveLength(2);

		const [result] = await results();
		expect(result).toMatchObject({ exponent: 4409, user: "ä".repeat(20), proof: { power: 2 } });
		// Names that differ only at their end are still different after shortening.
		expect(result!["computer"]).toMatch(/^rack-rack-rack--[0-9a-f]{4}$/);

		const other = start(["--exit-when-done", "--computer", long.replace("01", "02")]);
		await other.ended;
		expect(other.stderr()).not.toContain(String(result!["computer"]));
	});

	it("names the list that it expects if there is only another program's, and reports a failure", async () => {
		await put("DoubleCheck=9941,70,1\n", "worktodo-0.txt");
		const work = start(["--exit-when-done"]);
		expect(await work.ended).toBe(1);
		expect(work.stderr()).toContain("there is no worktodo.txt here, only worktodo-0.txt");
	});

	it("says once that it is out of work, picks up new lines, and exits with 130 on Ctrl-C", async () => {
		const work = start([]);
		await until("it is out of work", () => work.stderr().includes("out of work"));
		await put("Test=61\n", "worktodo.add");
		await until("the line is done", () => work.out().includes('"exponent":61'));
		await until("it is out of work again", () => work.stderr().match(/out of work/g)?.length === 2);

		await appendFile(join(folder, "worktodo.txt"), "Test=89");
		await until("the next is done", () => work.out().includes('"exponent":89'));
		work.child.kill("SIGINT");
		expect(await work.ended).toBe(130);
		expect(await text()).toBe("");
	});

	it(
		"saves when interrupted, locks its saves against other processes, and resumes from them",
		{ tags: "long" },
		async () => {
			await put("PRP=1,2,756839,-1\n");
			const first = start([]);
			await until("it makes progress", () => /iteration \d/.test(first.stderr()));

			const [second, test] = [start([]), start(["61"], "test")];
			for (const [refused, option] of [
				[second, "--dir"],
				[test, "--data-dir"],
			] as const) {
				expect(await refused.ended).toBe(1);
				const inUse = `the data folder ${join(folder, "gimps-data")} is in use by process ${first.child.pid}`;
				expect(refused.stderr()).toBe(
					`gimps-node: ${inUse}: stop that process first, or choose another folder with ${option}\n`,
				);
			}

			// A command that only reads needs no lock.
			const verify = start([PROOF], "verify");
			expect(await verify.ended, verify.stderr()).toBe(0);

			first.child.kill("SIGTERM");
			expect(await first.ended).toBe(130);
			expect(first.stderr()).toContain("run the same command to resume");

			const reached = Number(/iteration (\d+)/.exec(first.stderr())?.[1]);
			const again = start([]);
			await until("it continues", () => /iteration \d/.test(again.stderr()));
			expect(Number(/resumes from iteration (\d+)/.exec(again.stderr())?.[1])).toBeGreaterThanOrEqual(reached);
			expect(await text()).toBe("PRP=1,2,756839,-1\n");
		},
	);

	it("names an old lock by its full path, because status may run in another folder", async () => {
		await put("");
		await put("", "other.lck");
		await utimes(join(folder, "other.lck"), 0, 0);

		spawnSync(process.execPath, [CLI, "work", "--dir", ".", "--exit-when-done"], { cwd: folder, env: ENVIRONMENT });

		const { warnings } = JSON.parse(await text("gimps-data/status.json"));
		expect(warnings).toEqual([expect.stringContaining(join(realpathSync(folder), "other.lck"))]);
	});

	it("waits for another program's lock, and continues when it is gone", async () => {
		await put("Test=61\n");
		await put("", "worktodo.txt.lck");

		const work = start(["--exit-when-done"]);
		await until("it reports the lock", () =>
			work.stderr().includes(`waiting for another program to delete ${join(folder, "worktodo.txt.lck")}`),
		);
		expect(work.out()).toBe("");

		await rm(join(folder, "worktodo.txt.lck"));
		expect(await work.ended).toBe(0);
		expect(existsSync(join(folder, "worktodo.txt.lck"))).toBe(false);
	});

	it(
		"pauses on SIGUSR1, and continues on the next one",
		skipIf(process.platform === "win32", "needs Unix"),
		async () => {
			await put("PRP=1,2,756839,-1\n");
			const work = start([]);
			await until("it makes progress", () => /iteration \d/.test(work.stderr()));
			work.child.kill("SIGUSR1");

			await until("it pauses", () => work.stderr().includes("paused and saved"));
			await until("there is a save", () => existsSync(join(folder, "gimps-data", "tests", "M756839-prp.save")));
			work.child.kill("SIGUSR1");
			await until("it continues", () => work.stderr().includes("continuing"));
			work.child.kill("SIGINT");
			expect(await work.ended).toBe(130);
		},
	);

	it("does not claim to have paused work that is not running, or saved what it could not", async () => {
		await put("PRP=1,2,756839,-1\n");
		for (const name of ["pause", "resume"]) {
			const command = start([], name);
			expect(await command.ended).toBe(0);
			expect(command.stderr()).toContain("not running");
		}

		const work = start(["--proof-power", "0"]);
		await until("it makes progress", () => /iteration [1-9]/.test(work.stderr()));
		await rm(join(folder, "gimps-data", "tests"), { recursive: true, force: true });
		await put("a file in place of the folder", "gimps-data/tests");
		await put("", "gimps-data/paused");
		await until("it pauses", () => work.stderr().includes("paused"));
		expect(work.stderr()).toContain("paused, but the work since the last save was lost");

		const pause = start([], "pause");
		expect(await pause.ended).toBe(0);
		expect(pause.stderr()).toContain("has paused, but could not save");

		const status = async (): Promise<string> => {
			const command = start([], "status");
			await command.ended;
			return command.out();
		};

		await until("status shows the save", async () => /A save failed.*M756839: cannot save/.test(await status()));
		await start([], "resume").ended;
		await until("status shows the line", async () => /An assignment failed.*cannot read/.test(await status()));
	});

	it("runs the command of --on-prime for a prime only", async () => {
		await put("Test=4409\nTest=4423\n");
		const work = start(["--exit-when-done", "--on-prime", "echo alert $GIMPS_EXPONENT"]);
		expect(await work.ended).toBe(0);
		expect(work.stderr().match(/alert \d+/g)).toEqual(["alert 4423"]);
	});

	it("does not report zero seconds to go before it has read its lines", async () => {
		await put("PRP=1,2,756839,-1\n");
		const work = start(["--status", join(folder, "status.json")]);
		const written = (): Promise<string> => text("status.json").catch(() => "");
		await until("it has written its status", async () => (await written()) !== "");
		expect(JSON.parse(await written()).secondsToGo).not.toBe(0);

		work.child.kill("SIGINT");
		await work.ended;
	});

	it(
		"pauses on the command pause, even across a restart, and shows that in its status file",
		{ tags: "long" },
		async () => {
			await put("PRP=1,2,756839,-1\n");
			const status = async (): Promise<{ readonly running: boolean }> => JSON.parse(await text("status.json"));
			const args = ["--status", join(folder, "status.json")];
			const work = start(args);
			await until("it makes progress", () => /iteration \d/.test(work.stderr()));
			expect(await status()).toMatchObject({
				program: { name: "gimps-node" },
				running: true,
				paused: null,
				results: 0,
			});

			await start([], "pause").ended;
			await until("it pauses", () => work.stderr().includes("pausing: until gimps-node resume"));
			work.child.kill("SIGINT");
			expect(await work.ended).toBe(130);
			expect((await status()).running).toBe(false);

			const again = start(args);
			await until("it is still paused", () => again.stderr().includes("paused and saved"));

			const resume = start([], "resume");
			expect(await resume.ended).toBe(0);
			expect(resume.stderr()).toContain("continues");

			await until("it continues from its save", () =>
				/continuing[^]*resumes from iteration [1-9]/.test(again.stderr()),
			);
			again.child.kill("SIGINT");
			expect(await again.ended).toBe(130);
		},
	);

	it.each([
		[["--hours", "22"], "hours, days or both"],
		[["--hours", "25-3"], "hours, days or both"],
		[["--pause-when-busy", "much"], "from 0.1 to 1000"],
		[["--workers", "0"], "--workers 0 needs --gpu"],
		[["--gpu", "first"], "a card's number from 0"],
		[["--user", ""], "must not be empty"],
	])("refuses %j with one line and exit code 2", async (args, line) => {
		const work = start(args);
		expect(await work.ended).toBe(2);
		expect(work.out()).toBe("");
		expect(work.stderr()).toContain(line);
	});
});
