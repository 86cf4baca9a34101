// The files of a work folder, used by a process that is killed at random moments, and together with
// other programs.
import { spawn, spawnSync } from "node:child_process";
import { chmod, link, mkdir, readdir, readFile, rename, rm, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, describe, expect, it } from "vitest";
import { ignoredListsWarning } from "../../src/gimps/folder-checks.ts";
import { WorkFolder } from "../../src/gimps/work-folder.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { diskSkipReason } from "../helpers/small-disk.ts";
import { until } from "../helpers/until.ts";
import { SEED } from "../helpers/seed.ts";
import { isFullSweep } from "../helpers/long.ts";
import { seeded } from "../engine/reference.ts";
import { skipFor } from "../helpers/skip.ts";

const skipReason = diskSkipReason();

const RECORDER = fileURLToPath(new URL("recorder.ts", import.meta.url));
const AID = "0123456789ABCDEF0123456789abcdef";
const MAX_KILLS = isFullSweep ? 20 : 8;

describe("a folder with work", () => {
	let folder = "";
	const deletedSaves: number[] = [];
	const dependencies = {
		log: () => {},
		deleteSaves: (exponent: number) => Promise.resolve(void deletedSaves.push(exponent)),
	};
	const open = (signal?: AbortSignal): WorkFolder =>
		new WorkFolder({ folder, dataDir: join(folder, "gimps-data"), signal, ...dependencies });
	const put = (name: string, text: string): Promise<void> => writeFile(join(folder, name), text, "latin1");
	const text = (name: string): Promise<string> => readFile(join(folder, name), "latin1");
	const exponents = async (): Promise<number[]> => (await open().read()).assignments.map(({ exponent }) => exponent);

	beforeEach(async () => {
		deletedSaves.length = 0;
		folder = temporaryFolder();
		await mkdir(join(folder, "gimps-data"));
	});

	it.each(["latin1", "utf16le"] as const)("loses exactly the finished lines of a long list in %s", async (encoding) => {
		const file = join(folder, "worktodo.txt");
		const notes = `${encoding === "latin1" ? "" : "\uFEFF"}${`; ${"note ".repeat(200)}\r\n`.repeat(4_000)}`;
		await writeFile(file, `${notes}Test=61\r\nTest=61\r\nTest=89\r\nTest=107\r\n`, encoding);

		const work = open();
		const [first, , third] = (await work.read()).assignments;
		await work.record(first!, { exponent: 61 });
		await writeFile(file, "Test=127\r\n", { encoding, flag: "a" });
		await work.record(third!, { exponent: 89 });

		// The list was not rewritten for each line, if its encoding allows that.
		expect((await text("worktodo.txt")).includes(";~#~=89")).toBe(encoding === "latin1");

		// Another process takes over, as after a crash.
		const next = open();
		expect((await next.read()).assignments.map(({ exponent }) => exponent)).toEqual([61, 107, 127]);

		await next.tidy();
		expect((await readFile(file, encoding)).slice(notes.length)).toBe("Test=61\r\nTest=107\r\nTest=127\r\n");
	});

	it("refuses a list that would not fit into memory", async () => {
		await put("worktodo.txt", "Test=61\n".repeat(1_000_001));
		await expect(open().read()).rejects.toThrow(/more than \d+ lines: shorten/);
	});

	it.for(["worktodo.txt", "worktodo.add"])("refuses a huge line in %s, and leaves the file as it is", async (name) => {
		await put(name, "x".repeat(100_001));
		await expect(open().read()).rejects.toThrow(`${name} has a line beyond the limit of 100000 bytes`);
		await expect(open().read()).rejects.toThrow(`${name} has a line`);
	});

	it.each([
		["can be replaced", false],
		["has a hard link", true],
	])("loses and duplicates no result of a list that %s, whenever its process is killed", async (_, hasLink) => {
		const seed = SEED;
		const random = seeded(seed);
		const primes = [61, 89, 107, 127, 521, 607, 1279, 2203, 2281, 3217, 4253, 4423, 9689, 9941, 11213, 19937];

		// Some assignments occur twice, some in two parts.
		const lines = primes.flatMap((p, i) =>
			i % 3 === 0 ? [`Test=${p},0,1`] : i % 3 === 1 ? [`Test=${p}`, `Test=${p}`] : [`PRP=1,2,${p},-1,0,0`],
		);
		const expected = lines.flatMap((line) => {
			const exponent = Number(/\d{2,}/.exec(line)?.[0]);
			return line.includes(",0") ? [`${exponent} factors`, `${exponent} whole`] : [`${exponent} whole`];
		});
		await put("worktodo.txt", `; kept\n${lines.slice(0, 9).join("\n")}`);

		const otherName = join(folder, "gimps-data/list");
		if (hasLink) await link(join(folder, "worktodo.txt"), otherName);
		await put("worktodo.add", `${lines.slice(9).join("\r\n")}\r\n`);

		let kills = 0;
		while (kills < MAX_KILLS && !(await finishesWithin(Math.floor(random() * 100)))) kills++;
		if (kills === MAX_KILLS) await finishesWithin(undefined);

		const results = (await text("results.json.txt")).trimEnd().split("\n");
		const found = results.map((line) => JSON.parse(line) as { readonly exponent: number; readonly part: string });
		const message = `seed ${seed}, ${kills} kills`;
		expect(found.map(({ exponent, part }) => `${exponent} ${part}`).toSorted(), message).toEqual(expected.toSorted());
		expect(await text("worktodo.txt"), message).toBe("; kept\n");
		expect((await readdir(folder)).toSorted(), message).toEqual(["gimps-data", "results.json.txt", "worktodo.txt"]);

		if (hasLink) expect(await readFile(otherName, "latin1"), message).toBe("; kept\n");
		expect((await readdir(join(folder, "gimps-data"))).toSorted(), message).toEqual(
			hasLink ? ["list", "reserve"] : ["reserve"],
		);
	});

	/**
	 * Runs the recorder, and kills it this many milliseconds after its start. Returns whether it
	 * finished first.
	 */
	async function finishesWithin(ms: number | undefined): Promise<boolean> {
		const child = spawn(process.execPath, [RECORDER, folder], { stdio: ["ignore", "pipe", "inherit"] });
		let output = "";
		child.stdout.setEncoding("utf8").on("data", (part: string) => {
			output += part;
			if (part.includes("started") && ms !== undefined) setTimeout(() => child.kill("SIGKILL"), ms);
		});
		await new Promise((resolve) => child.on("close", resolve));
		return output.includes("done");
	}

	it("completes a result line that a power cut has truncated, and appends after those of other programs", async () => {
		await put("worktodo.txt", "Test=61\nTest=89\n");
		await put("results.json.txt", "not ours, cut sho");

		const recording = {
			key: "Test,,61",
			rest: null,
			tested: 61,
			result: { line: '\n{"exponent":61}\n', offset: 17 },
			count: null,
		};

		await put("results.json.txt", 'not ours, cut sho\n{"expo');
		await put("gimps-data/recording.json", JSON.stringify(recording));
		await open().recover();
		expect(await text("results.json.txt")).toBe('not ours, cut sho\n{"exponent":61}\n');
		expect(await exponents()).toEqual([89]);
		expect(deletedSaves).toEqual([61]);
	});

	it.each([
		["before", "Test=61\n"],
		["after", "Test=61\nTest=89\nTest=107\n"],
	])("moves added lines to the list once, even if its process was killed %s they were written", async (_, before) => {
		await put("worktodo.txt", before);
		await put("worktodo.adding", "Test=89\nTest=107\n");
		await put("worktodo.add", "Test=127\n");
		await open().recover();
		expect(await exponents()).toEqual([61, 89, 107, 127]);
		expect((await readdir(folder)).toSorted()).toEqual(["gimps-data", "worktodo.txt"]);
	});

	it("keeps lines that it could not write to the list yet when more are added", async () => {
		const work = open();
		await put("worktodo.txt", "Test=61\n");
		await work.read();

		// A full disk leaves the lines in this file.
		await put("worktodo.adding", "Test=89\n");
		await put("worktodo.add", "Test=107\n");
		expect((await work.read()).assignments.map(({ exponent }) => exponent)).toEqual([61, 89, 107]);
	});

	it("merges added lines at the next read, if the list could not be written at the first try", async () => {
		const work = open();
		await put("worktodo.txt", "Test=61\n");
		await work.read();
		await put("worktodo.add", "Test=89\n");

		// A folder in place of the temporary file makes the write fail, as a full disk would.
		const obstacle = join(folder, "worktodo.txt.new");
		await mkdir(obstacle);
		await expect(work.read()).rejects.toThrow("worktodo.txt.new");

		await rm(obstacle, { recursive: true });
		expect((await work.read()).assignments.map(({ exponent }) => exponent)).toEqual([61, 89]);
	});

	it(
		"empties a worktodo.add that is a mount point, also if its process was killed after copying it",
		skipFor(skipReason),
		async () => {
			await put("worktodo.add", "Test=61\nTest=89\n");
			await put("worktodo.adding", "Test=61\nTest=89\n");

			const mount = 'mount --bind worktodo.add worktodo.add && exec "$@"';
			const args = ["--mount", "sh", "-ec", mount, "sh", process.execPath, RECORDER, folder];
			expect(spawnSync("unshare", args, { cwd: folder, encoding: "utf8" })).toMatchObject({ status: 0, stderr: "" });
			expect(await text("worktodo.add")).toBe("");
			expect(await text("worktodo.txt")).toBe("");
			expect(await text("results.json.txt")).toMatch(/^.*"exponent":61.*\n.*"exponent":89.*\n$/);
		},
	);

	it("moves lines from worktodo.add to the list once, and keeps the permissions of the file", async () => {
		await put("worktodo.txt", "Test=61");
		await chmod(join(folder, "worktodo.txt"), 0o666);
		await put("worktodo.add", "Test=89\nTest=107");
		expect(await exponents()).toEqual([61, 89, 107]);
		expect((await readdir(folder)).toSorted()).toEqual(["gimps-data", "worktodo.txt"]);
		expect((await stat(join(folder, "worktodo.txt"))).mode & 0o777).toBe(0o666);
	});

	it("notices changes by other programs, and is empty if there are no files", async () => {
		const work = open();
		expect((await work.read()).assignments).toEqual([]);

		await put("worktodo.txt", "Test=61\n");
		const [first] = (await work.read()).assignments;
		await put("worktodo.txt", "Test=89\nTest=61\n; \u00E4\n");
		await work.record(first!, { exponent: 61 });
		expect(await text("worktodo.txt")).toBe("Test=89\n; \u00E4\n");

		// The user has removed this line in the meantime. Its result is still recorded.
		const [second] = (await work.read()).assignments;
		await put("worktodo.txt", "");
		await work.record(second!, { exponent: 89, user: "h\u00E4l" });
		expect(deletedSaves).toEqual([61, 89]);
		expect(await readFile(join(folder, "results.json.txt"), "utf8")).toBe(
			'{"exponent":61}\n{"exponent":89,"user":"h\u00E4l"}\n',
		);
	});

	it("does not parse a long list again after each result", async () => {
		await put("worktodo.txt", "Test=61\nTest=89\nTest=107\n");
		const work = open();
		const [first, ...others] = (await work.read()).assignments;
		await work.record(first!, { exponent: 61 });

		const left = (await work.read()).assignments;
		expect(left).toHaveLength(2);
		for (const [i, assignment] of left.entries()) expect(assignment).toBe(others[i]);
	});

	const lines = ["; H\u00E4l", "Test=61", "", "PRP=N/A,1,2,89,-1", "[Worker #2]", "Test=107"];
	const utf16 = (content: string): Buffer => Buffer.concat([Buffer.of(0xff, 0xfe), Buffer.from(content, "utf16le")]);
	it.each<[string, string, Buffer]>([
		["worktodo.txt", "on Windows", Buffer.from(lines.join("\r\n"))],
		["worktodo.txt", "by Notepad", Buffer.from(`\uFEFF${lines.join("\r\n")}\r\n`)],
		["worktodo.txt", "by PowerShell", utf16(`${lines.join("\r\n")}\r\n`)],
		["worktodo.txt", "in Windows-1252", Buffer.from(lines.join("\r\n"), "latin1")],
		["worktodo.txt", "with the line ends of old Macs", Buffer.from(lines.join("\r"))],
		[
			"worktodo.txt",
			"with PowerShell's >> after other lines",
			Buffer.concat([Buffer.from("; one\r\n"), utf16(`${lines.join("\r\n")}\r\n`).subarray(2)]),
		],
		["worktodo.add", "by PowerShell", utf16(`${lines.join("\r\n")}\r\n`)],
		["worktodo.add", "by Notepad", Buffer.from(`\uFEFF${lines.join("\r\n")}`)],
		["worktodo.add.txt", "where Windows hides the file extension", Buffer.from(lines.join("\r\n"))],
		["worktodo.txt.txt", "where Windows hides the file extension", Buffer.from(lines.join("\r\n"))],
	])("reads %s if it is saved %s, and removes completed lines", async (name, _, bytes) => {
		await writeFile(join(folder, name), bytes);
		const work = open();
		const { assignments, refused } = await work.read();
		expect(assignments.map(({ exponent }) => exponent)).toEqual([61, 89, 107]);
		expect(refused).toEqual([]);

		await work.record(assignments[1]!, { exponent: 89 });
		expect(await exponents()).toEqual([61, 107]);

		await work.record(assignments[0]!, { exponent: 61 });
		await work.record(assignments[2]!, { exponent: 107 });
		expect(await exponents()).toEqual([]);
		expect((await readdir(folder)).toSorted()).toEqual(["gimps-data", "results.json.txt", "worktodo.txt"]);
	});

	it("deletes the progress file of a result that the next process records", async () => {
		await put("worktodo.txt", "Test=61\nTest=89\n");
		for (const name of ["p61.stat", "p89.stat"]) await put(name, "Iter# = 1");

		const stop = new AbortController();
		const work = open(stop.signal);
		const [first] = (await work.read()).assignments;
		await put("worktodo.txt.lck", "");

		const recorded = work.record(first!, { exponent: 61 });
		stop.abort();
		await expect(recorded).rejects.toThrow("abort");

		await rm(join(folder, "worktodo.txt.lck"));
		await open().recover();
		expect((await readdir(folder)).toSorted()).toEqual(["gimps-data", "p89.stat", "results.json.txt", "worktodo.txt"]);
	});

	it("deletes unfinished files of a killed process, but no files of others", async () => {
		await mkdir(join(folder, "proof"));
		const left = [
			"worktodo.txt.new",
			"results.json.txt.lck.new",
			"gimps-data/plans.json.17.tmp",
			"gimps-data/recordings.json.new",
			"proof/61-3.proof.17.tmp",
		];
		for (const name of [...left, "notes.new", "proof/89-3.proof"]) await put(name, "half");
		await open().recover();
		expect((await readdir(folder, { recursive: true })).toSorted()).toEqual([
			"gimps-data",
			"gimps-data/reserve",
			"notes.new",
			"proof",
			"proof/89-3.proof",
		]);
	});

	it("completes what an older version has started", async () => {
		await put("worktodo.txt", "Test=61\nTest=89\n");
		const recording = {
			key: "Test,,61",
			rest: null,
			tested: 61,
			used: null,
			result: { line: '{"exponent":61}\n', offset: 0 },
			count: 1,
		};

		await put("results.json.txt", '{"exponent":61}\n');
		await put("gimps-data/recording.json", `${JSON.stringify(recording)}\n`);
		await open().recover();
		expect(await text("worktodo.txt")).toBe("Test=89\n");
		expect(await text("results.json.txt")).toBe('{"exponent":61}\n');
		expect(await readdir(join(folder, "gimps-data"))).toEqual(["reserve"]);
	});

	it("replays an entry that has the test's whole new line", async () => {
		await put("worktodo.txt", "Test=110503,40,0\n");
		const recording = { key: "Test,,110503", rest: "Test=110503,52,1", tested: null, result: null, count: null };
		await put("gimps-data/recording.json", JSON.stringify(recording));
		await open().recover();
		expect(await text("worktodo.txt")).toBe("Test=110503,52,1\n");
	});

	it("completes an overwrite of worktodo.txt that an older version has started", async () => {
		await put("worktodo.txt", "Test=89\nTest=89\n");
		await put("gimps-data/worktodo.begun", JSON.stringify({ before: "Test=61\nTest=89\n", after: "Test=89\n" }));
		await open().recover();
		expect(await text("worktodo.txt")).toBe("Test=89\n");
		expect(await readdir(join(folder, "gimps-data"))).toEqual(["reserve"]);
	});

	it("names its write-ahead log if that is damaged, and does not change it", async () => {
		await put("gimps-data/recordings.json", '[{"key":"Test,,61","res');
		await expect(open().recover()).rejects.toThrow(/recordings\.json is damaged: .*delete the file/);
		expect(await text("gimps-data/recordings.json")).toContain("Test,,61");
	});

	it("counts a line as recorded only if a result is for the same work, even if several lines have the same id", async () => {
		const done = [
			{ status: "P", exponent: 61, worktype: "LL", aid: AID },
			{ status: "NF", exponent: 89, worktype: "TF", bitlo: 20, bithi: 22, aid: AID },
			{ status: "NF", exponent: 89, worktype: "P-1", b1: 1000, b2: 9000, aid: AID },
			{ exponent: 89, worktype: "Cert", squarings: 7, aid: AID },
		];
		await put("results.json.txt", done.map((line) => `${JSON.stringify(line)}\n`).join(""));

		const [doneLines, openLines] = [
			[
				`Test=${AID},61`,
				`PRP=${AID},61`,
				`Factor=${AID},89,20,21`,
				`Pminus1=${AID},1,2,89,-1,1000,0`,
				`Pfactor=${AID},1,2,89,-1,20,1`,
				`Cert=${AID},1,2,89,-1,7`,
			],
			[
				`Test=${AID},89`,
				`Test=${AID},107`,
				`Factor=${AID},89,22,23`,
				`Factor=${AID},61,20,21`,
				`Pminus1=${AID},1,2,89,-1,2000,0`,
				`Cert=${AID},1,2,89,-1,8`,
			],
		];
		await put("worktodo.txt", [...doneLines, ...openLines].join("\n"));

		const work = open();
		const recorded = (await work.read()).assignments.map((assignment) => work.isRecorded(assignment));
		expect(recorded).toEqual([...doneLines.map(() => true), ...openLines.map(() => false)]);
	});

	it("recognises an existing result only by its GIMPS id", async () => {
		await put("worktodo.txt", `Test=${AID},61\nTest=61\nPfactor=${AID},1,2,61,-1,5,1\n`);
		const work = open();
		const [withId, without, pfactor] = (await work.read()).assignments;

		await put(
			"results.json.txt",
			`{"status":"NF","exponent":61,"worktype":"TF","aid":"${AID}"}\n{"status":"P","worktype":"LL","exponent":61}\n`,
		);
		expect(work.isRecorded(withId!)).toBe(false);
		expect(work.isRecorded(without!)).toBe(false);
		expect(work.isRecorded(pfactor!)).toBe(false);

		await put("results.json.txt", `cut\n{"status":"P","exponent":61,"worktype":"LL","aid":"${AID.toLowerCase()}"}\n`);
		expect(work.isRecorded(withId!)).toBe(true);
		expect(work.isRecorded(without!)).toBe(false);
		expect(work.isRecorded(pfactor!)).toBe(false);

		await put("results.json.txt", `{"status":"F","exponent":61,"worktype":"TF","aid":"${AID}"}\n`);
		expect(work.isRecorded(withId!)).toBe(true);
		expect(work.isRecorded(without!)).toBe(false);
		expect(work.isRecorded(pfactor!)).toBe(true);
	});

	it.each(["results.json.txt", "worktodo.txt"])(
		"stores a result until the next start if another program has locked %s",
		async (name) => {
			await put("worktodo.txt", "Test=61\n");
			const stop = new AbortController();
			const work = open(stop.signal);
			const [first] = (await work.read()).assignments;
			await put(`${name}.lck`, "");
			const recorded = work.record(first!, { exponent: 61 });

			// The process may be killed at any time, so results that wait for a while are written to the
			// write-ahead log.
			await until("the result is in the write-ahead log", async () =>
				(await text("gimps-data/recordings.json")).includes("exponent"),
			);
			stop.abort(new Error("enough"));
			await expect(recorded).rejects.toThrow("enough");
			expect((await readdir(folder)).includes("results.json.txt")).toBe(false);
			expect(await text("worktodo.txt")).toBe("Test=61\n");

			await rm(join(folder, `${name}.lck`));
			await open().recover();
			expect(await text("worktodo.txt")).toBe("");
			expect(await text("results.json.txt")).toBe('{"exponent":61}\n');
		},
	);

	it("withholds a result in which a bit has flipped while it waited in the write-ahead log", async () => {
		await put("worktodo.txt", "Test=61\n");
		const stop = new AbortController();
		const work = open(stop.signal);
		const [first] = (await work.read()).assignments;
		await put("results.json.txt.lck", "");

		const recorded = work.record(first!, { status: "P", exponent: 61, res64: "0000" });
		await until("the result is in the write-ahead log", async () =>
			(await text("gimps-data/recordings.json")).includes("res64"),
		);
		stop.abort(new Error("enough"));
		await expect(recorded).rejects.toThrow("enough");

		await rm(join(folder, "results.json.txt.lck"));
		await put("gimps-data/recordings.json", (await text("gimps-data/recordings.json")).replace("0000", "0010"));

		const logged: string[] = [];
		const log = (line: string): void => {
			logged.push(line);
		};

		await new WorkFolder({ folder, dataDir: join(folder, "gimps-data"), ...dependencies, log }).recover();
		expect(logged).toEqual([expect.stringContaining("recordings.json contains a damaged result")]);
		expect(await text("worktodo.txt")).toBe("Test=61\n");
		expect(deletedSaves).toEqual([]);
		expect(await readdir(folder)).not.toContain("results.json.txt");
		expect(await readdir(join(folder, "gimps-data"))).toEqual(["reserve"]);
	});

	it.each([
		["added", "Test=61\n", "Test=61\nTest=61\n", "Test=61\n"],
		["removed", "Test=61\nTest=61\n", "Test=61\n", ""],
	])(
		"removes one line for a result that waited for a lock while another line was %s",
		async (_, before, meanwhile, after) => {
			await put("worktodo.txt", before);
			const stop = new AbortController();
			const work = open(stop.signal);
			const [first] = (await work.read()).assignments;
			await put("results.json.txt.lck", "");

			const recorded = work.record(first!, { exponent: 61 });
			await until("the result is in the write-ahead log", async () =>
				(await text("gimps-data/recordings.json")).includes("exponent"),
			);
			stop.abort(new Error("enough"));
			await expect(recorded).rejects.toThrow("enough");

			await rm(join(folder, "results.json.txt.lck"));
			await put("worktodo.txt", meanwhile);
			await open().recover();
			expect(await text("worktodo.txt")).toEqual(after);
			expect(await text("results.json.txt")).toBe('{"exponent":61}\n');
		},
	);

	it("gives a result the id that its line has received in the meantime, and updates the progress in that line", async () => {
		await put("worktodo.txt", "Test=61,20,0\nPRP=N/A,1,2,89,-1,20,1\n");
		const work = open();
		const [first, second] = (await work.read()).assignments;

		// AutoPrimeNet holds the lock while it asks the server, and then replaces the file.
		await put("worktodo.txt.lck", "");

		const recorded = work.record(
			first!,
			{ exponent: 61, worktype: "TF" },
			{ factoringDone: { tfBits: 30, testsSaved: 2 } },
		);

		await put("tmp8n3d", `Test=${AID},61,20,0\nDoubleCheck=${AID.replace("0", "F")},89,20,0\n`);
		await rename(join(folder, "tmp8n3d"), join(folder, "worktodo.txt"));
		await rm(join(folder, "worktodo.txt.lck"));
		expect(await recorded).toEqual({ exponent: 61, worktype: "TF", aid: AID });
		expect(await text("worktodo.txt")).toBe(`Test=${AID},61,30,0\nDoubleCheck=${AID.replace("0", "F")},89,20,0\n`);

		await work.record(first!, { exponent: 61, worktype: "LL" });
		await work.record(second!, { exponent: 89, worktype: "PRP-3" });
		expect(await text("worktodo.txt")).toBe("");

		const ids = (await text("results.json.txt")).trimEnd().split("\n");
		expect(ids.map((line) => JSON.parse(line).aid)).toEqual([AID, AID, AID.replace("0", "F")]);
	});

	it("names the lists of other programs if it has none itself, and always the work that PRPLL has started", async () => {
		for (const name of ["worktodo-0.txt", "worktodo.ini", "worktodo (1).txt", "worktodo.txt.lck", "notes.txt"]) {
			await put(name, "");
		}

		expect(/only (.*): rename/.exec(ignoredListsWarning(folder)!)?.[1]?.split(", ").toSorted()).toEqual([
			"worktodo (1).txt",
			"worktodo-0.txt",
			"worktodo.ini",
		]);

		await put("worktodo.txt", "");
		expect(ignoredListsWarning(folder)).toBeUndefined();

		await put("worktodo-1.txt", "PRP=1,2,4409,-1,70,0\n");
		expect(ignoredListsWarning(folder)).toMatch(/^worktodo-1\.txt contains work started by PRPLL/);
	});
});
