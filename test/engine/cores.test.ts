import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { availableParallelism, cpus, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { divideCores, possibleDivisions, preferFewerTests } from "../../src/engine/cores.ts";
import { countLinuxCores, physicalCores } from "../../src/platform/physical-cores.ts";

const dataDir = mkdtempSync(join(tmpdir(), "gimps-cores-"));
afterAll(() => rmSync(dataDir, { recursive: true }));

const NO_PROOF = { power: 0, diskGib: 10 };

const listed = (cores: number, maxWorkers: number): string =>
	possibleDivisions(cores, maxWorkers)
		.map(({ workers, threads }) => `${workers}x${threads}`)
		.join(" ");

describe("the division of cores into workers and threads", () => {
	it.each([
		[2, 99, "1x2 2x1"],
		[7, 99, "1x7 7x1"],
		[12, 99, "1x12 2x6 3x4 4x3 6x2 12x1"],
		[12, 3, "1x12 2x6 3x4"],
		[8, 0, "1x8"],
		[64, 2, "2x16"],
		[64, 9, "4x16 5x12 6x10 7x9 8x8 9x7"],
	])("of %i cores, with room for %i tests, is one of %s", (cores, maxWorkers, expected) => {
		expect(listed(cores, maxWorkers)).toBe(expected);
	});

	it("never uses more cores, tests or threads than allowed", () => {
		for (let cores = 1; cores <= 200; cores++) {
			for (const maxWorkers of [1, 3, 10, 500]) {
				const divisions = possibleDivisions(cores, maxWorkers);
				expect(divisions.length).toBeGreaterThan(0);
				expect(
					divisions.filter(({ workers, threads }) => workers * threads > cores || workers > maxWorkers || threads > 16),
				).toEqual([]);
			}
		}
	});

	it("has the fewest tests that cost less than a tenth of the throughput", () => {
		const divisions = possibleDivisions(4, 4);
		expect(preferFewerTests(divisions, [93, 97, 100]).division).toEqual({ workers: 1, threads: 4 });
		expect(preferFewerTests(divisions, [80, 97, 100])).toEqual({ division: { workers: 2, threads: 2 }, share: 0.97 });
		expect(preferFewerTests(divisions, [60, 80, 100]).division).toEqual({ workers: 4, threads: 1 });
	});

	it("gives each short test one core, without a measurement", async () => {
		const choice = await divideCores({
			cores: 3,
			exponent: 1_000_003,
			dataDir,
			proof: NO_PROOF,
			onMeasure: () => expect.unreachable(),
		});
		expect(choice).toMatchObject({ workers: 3, threads: 1 });
	});

	it.for([
		[4, 1, 10_000_139, 1, 4, "fewer assignments"],
		[4, 3, 10_000_139, 2, 2, "fewer assignments"],
		[4, 1, 160_000_003, 1, 4, "fewer assignments"],
		[2, 2, 10_000_139, 2, 1, "would not speed up"],
		[2, 1, 1_000_003, 2, 1, "would not speed up"],
	] as const)(
		"uses %i cores for %i assignments near %i",
		async ([cores, assignments, exponent, workers, threads, why]) => {
			const request = { cores, assignments, exponent, dataDir, proof: NO_PROOF, onMeasure: expect.unreachable };
			expect(await divideCores(request)).toEqual({ workers, threads, reason: expect.stringContaining(why) });
		},
	);

	it.each([
		[200, 4, "--threads is 1"],
		[25, 2, "the disk limits"],
	])("keeps --threads 1 for long tests with %i GiB of disk", async (freeGib, workers, why) => {
		const request = { cores: 4, exponent: 160_000_003, wantsOneThread: true, dataDir, onMeasure: expect.unreachable };
		const choice = await divideCores({ ...request, proof: { power: 9, diskGib: 11 } }, async () => freeGib * 2 ** 30);
		expect(choice).toEqual({ workers, threads: 1, reason: expect.stringContaining(why) });
	});

	it("stays as an earlier start has stored it", async () => {
		const key = `${cpus()[0]?.model.trim() ?? process.arch}, 6 cores, exponents near 2^27`;
		writeFileSync(join(dataDir, "cores.json"), JSON.stringify({ [key]: { workers: 2, threads: 3 } }));
		const choice = await divideCores({
			cores: 6,
			exponent: 160_000_003,
			dataDir,
			proof: NO_PROOF,
			onMeasure: () => expect.unreachable(),
		});
		expect(choice).toMatchObject({ workers: 2, threads: 3 });
	});

	it.each([
		// At this size a proof of power 9 takes 10 GiB, and one of power 10 twice that.
		["the power that --proof-disk allows", 45, null, 10, undefined, 4],
		["a higher --proof-disk", 45, null, 30, undefined, 2],
		["--proof-power", 13, 7, 10, undefined, 4],
		["tests without proofs", 0.8, 0, 10, undefined, 4],
		["a small disk", 15, null, 10, undefined, 1],
		["a disk that has grown", 45, null, 10, { workers: 2, threads: 16, maxWorkers: 2 }, 4],
		["a disk that has grown since an earlier version chose", 45, null, 10, { workers: 1, threads: 16 }, 4],
		["a disk that has shrunk", 45, null, 10, { workers: 8, threads: 4, maxWorkers: 32 }, 4],
		["the same disk", 45, null, 10, { workers: 2, threads: 16, maxWorkers: 4 }, 2],
	])("plans for %s", async (_, freeGib, power, diskGib, stored, workers) => {
		const key = `${cpus()[0]?.model.trim() ?? process.arch}, 32 cores, exponents near 2^27`;
		writeFileSync(join(dataDir, "cores.json"), JSON.stringify({ [key]: stored }));
		// Without a measurement, the choice is the most workers that fit.
		const request = { cores: 32, exponent: 160_000_003, dataDir, onMeasure: () => {}, signal: AbortSignal.abort() };
		const choice = await divideCores({ ...request, proof: { power, diskGib } }, async () => freeGib * 2 ** 30);
		expect(choice.workers).toBe(workers);
	});

	it("is not measured to its end, nor stored, if the start is interrupted", async () => {
		const stop = new AbortController();
		rmSync(join(dataDir, "cores.json"), { force: true });
		await divideCores({
			cores: 2,
			exponent: 20_000_000,
			dataDir,
			proof: NO_PROOF,
			onMeasure: () => stop.abort(),
			signal: stop.signal,
		});
		expect(existsSync(join(dataDir, "cores.json"))).toBe(false);
	});

	it(
		"is measured for long tests if the file is damaged, and stored unless the machine is busy",
		{ tags: "long" },
		async () => {
			writeFileSync(join(dataDir, "cores.json"), "{");
			let measurements = 0;
			const { workers, threads, reason } = await divideCores({
				cores: 2,
				exponent: 20_000_000,
				dataDir,
				proof: NO_PROOF,
				onMeasure: () => measurements++,
			});
			expect(measurements).toBe(1);
			expect(workers * threads).toBe(2);
			expect(readFileSync(join(dataDir, "cores.json"), "utf8").includes(`"threads": ${threads}`), reason).toBe(
				!reason.includes("busy"),
			);
		},
	);
});

describe("physical cores", () => {
	it("are those with an allowed logical core that is online", () => {
		const siblings: Record<string, string> = { 0: "0,4", 1: "1,5", 2: "2,6", 4: "0,4", 5: "1,5", 8: "8" };
		const read = (path: string): string => {
			const text = path.startsWith("/proc")
				? "Name:\tnode\nCpus_allowed_list:\t0-1,4-5,8-9\n"
				: siblings[/cpu(\d+)/.exec(path)![1]!];
			if (text === undefined) throw new Error("ENOENT");
			return text;
		};
		expect(countLinuxCores(read)).toBe(3);
	});

	it("are at least one, and at most the logical ones", () => {
		expect(physicalCores()).toBeGreaterThanOrEqual(1);
		expect(physicalCores()).toBeLessThanOrEqual(availableParallelism());
	});
});
