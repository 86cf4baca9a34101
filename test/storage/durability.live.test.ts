// Data whose storage was acknowledged survives when the process is killed or the disk is full.
import { spawnSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { batchText } from "../../src/search/batch.ts";
import { hashText } from "../../src/storage/signatures.ts";
import { seeded } from "../engine/reference.ts";
import { temporaryFolder } from "../helpers/clean-up.ts";
import { isFullSweep, isLong } from "../helpers/long.ts";
import { Child } from "./child.ts";
import { leaseOf, batchesOf } from "./journal-maker.ts";
import { SEED } from "../helpers/seed.ts";
import { skipIf } from "../helpers/skip.ts";

const KILLS = isFullSweep ? 20 : 5;
const MAX_KILL_DELAY_MS = 300;

describe("a database under failures", () => {
	let folder = "";
	let child: Child | undefined;

	beforeEach(() => {
		folder = temporaryFolder();
	});
	afterEach(async () => {
		await child?.kill();
	});

	/**
	 * Checks that every acknowledged batch exists, and that no journal has a gap. Returns the number
	 * of the stored lease.
	 */
	async function expectStored(acknowledged: readonly string[]): Promise<number> {
		const database = await openNodeDatabase({
			folder,
			onReport: (line) => expect.unreachable(line),
			hasThread: isLong,
		});
		const hashes = new Map<string, string[]>();
		for (const { key, seq } of database.restored.journals) {
			const batches = await batchesOf(database, key, 1, seq + 1);
			expect(batches.map((batch) => batch.seq)).toEqual(Array.from({ length: seq }, (_, at) => at + 1));
			hashes.set(
				key,
				batches.map((batch) => hashText(batchText(batch))),
			);
		}

		for (const line of acknowledged) {
			const [, key = "", seq, hash] = line.split(" ");
			expect(hashes.get(key)?.[Number(seq) - 1], line).toBe(hash);
		}

		await database.close();
		return database.restored.lease?.number ?? 0;
	}

	it("contains everything that it acknowledged, whenever the process was killed", async () => {
		const seed = SEED;
		const random = seeded(seed);

		const acknowledged: string[] = [];
		for (let kill = 0; kill < KILLS; kill++) {
			child = new Child("endless-writer.ts", [folder]);
			// This line follows the first two acknowledged batches.
			await child.line("lease");
			await sleep(random() * MAX_KILL_DELAY_MS);
			await child.kill();
			acknowledged.push(...child.lines.filter((line) => line.startsWith("stored ")));

			const lease = await expectStored(acknowledged).catch((error: unknown) => {
				throw new Error(`seed ${seed}, kill ${kill}`, { cause: error });
			});
			const lastLease = Number(child.lines.findLast((line) => line.startsWith("lease "))?.split(" ")[1] ?? 0);
			expect(lease, `seed ${seed}, kill ${kill}`).toBeGreaterThanOrEqual(lastLease);
		}
		expect(acknowledged.length).toBeGreaterThan(KILLS);
	});

	it("refuses all calls after an unexpected error, but can be closed and opened again", async () => {
		const database = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line) });
		await database.write({ lease: leaseOf(1) });

		const writing = database.write({
			primes: [{ exponent: 31, finder: "a name" as never, message: null, isTested: true }],
		});
		await expect(writing).rejects.toThrow("cannot store TEXT value");
		await expect(database.write({ lease: leaseOf(2) })).rejects.toThrow("cannot store TEXT value");
		await expect(batchesOf(database, "key")).rejects.toThrow("cannot store TEXT value");

		await database.close();
		expect(await expectStored([])).toBe(1);
	});

	const canLimit = process.platform === "linux" && spawnSync("prlimit", ["--version"]).status === 0;
	it(
		"refuses data if the disk is full, stores no partial change, and continues when there is space again",
		skipIf(!canLimit, "needs a shell that can limit file sizes"),
		async () => {
			child = new Child("full-disk-writer.ts", [folder], ["prlimit", "--fsize=3000000:unlimited"]);
			expect(await child.line("refused")).toMatch(/^refused unusable cannot use .*ledger\.sqlite/);
			expect(await child.line("refused again")).toBe("refused again unusable");

			spawnSync("prlimit", ["--pid", `${child.pid}`, "--fsize=unlimited"]);
			child.writeLine("there is room");
			await child.line("closed");

			const reports = child.lines.filter((line) => line.startsWith("report "));
			// The caller reports the error to the user.
			expect(reports).toEqual([]);

			const stored = child.lines.filter((line) => line.startsWith("stored "));
			await child.kill();
			await expectStored(stored);

			const database = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line) });
			expect(database.restored.journals[0]?.seq).toBe(stored.length);
			// Each change consists of a batch and a prime, which are stored together or not at all.
			expect(database.restored.primes).toHaveLength(stored.length);
			await database.close();
		},
	);
});
