// Data whose storage was acknowledged survives when the process is killed or the disk is full.
import { spawnSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { batchText } from "../../src/search/batch.ts";
import { hashText } from "../../src/storage/signatures.ts";
import { seeded } from "../engine/reference.ts";
import { isLong } from "../long.ts";
import { Child } from "./child.ts";
import { leaseOf, batchesOf } from "./journal-maker.ts";

const KILLS = isLong ? 20 : 2;
const LONGEST_LIFE_MS = 300;

describe("a database whose process ends", () => {
	let folder = "";
	let child: Child | undefined;

	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "ledger-"));
	});
	afterEach(async () => {
		await child?.kill();
		await rm(folder, { recursive: true });
	});

	/** Checks that every acknowledged batch exists, and that no journal has a gap. */
	async function expectKept(acknowledged: readonly string[]): Promise<number> {
		const ledger = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line), hasThread: isLong });
		const hashes = new Map<string, string[]>();
		for (const { key, seq } of ledger.restored.journals) {
			const batches = await batchesOf(ledger, key, 1, seq + 1);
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
		await ledger.close();
		return ledger.restored.lease?.number ?? 0;
	}

	it("contains everything that it acknowledged, whenever the process was killed", async () => {
		const seed = Date.now() % 1_000_000;
		const random = seeded(seed);
		const acknowledged: string[] = [];
		for (let kill = 0; kill < KILLS; kill++) {
			child = new Child("keeper.ts", [folder]);
			await child.line("kept");
			await sleep(random() * LONGEST_LIFE_MS);
			await child.kill();
			acknowledged.push(...child.lines.filter((line) => line.startsWith("kept ")));
			const lease = await expectKept(acknowledged).catch((error: unknown) => {
				throw new Error(`seed ${seed}, kill ${kill}`, { cause: error });
			});
			const lastLease = Number(child.lines.findLast((line) => line.startsWith("lease "))?.split(" ")[1] ?? 0);
			expect(lease, `seed ${seed}, kill ${kill}`).toBeGreaterThanOrEqual(lastLease);
		}
		expect(acknowledged.length).toBeGreaterThan(KILLS);
	});

	it("unlocks the folder even if its caller throws an error", async () => {
		const ledger = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line) });
		await ledger.write({ lease: leaseOf(1) });
		const kept = ledger.write({ primes: [{ exponent: 31, finder: "a name" as never, message: null, isTested: true }] });
		await expect(kept).rejects.toThrow("cannot store TEXT value");
		await expect(ledger.write({ lease: leaseOf(2) })).rejects.toThrow("cannot store TEXT value");
		await expect(batchesOf(ledger, "key")).rejects.toThrow("cannot store TEXT value");
		await ledger.close();
		expect(await expectKept([])).toBe(1);
	});

	const canLimit = process.platform === "linux" && spawnSync("prlimit", ["--version"]).status === 0;
	it.skipIf(!canLimit)("refuses data if the disk is full, writes nothing in part, and continues when there is space again", async () => {
		child = new Child("starved-keeper.ts", [folder], ["prlimit", "--fsize=3000000:unlimited"]);
		expect(await child.line("refused")).toMatch(/^refused unusable cannot use .*ledger\.sqlite/);
		expect(await child.line("refused again")).toBe("refused again unusable");
		spawnSync("prlimit", ["--pid", `${child.pid}`, "--fsize=unlimited"]);
		child.say("there is room");
		await child.line("closed");
		const reports = child.lines.filter((line) => line.startsWith("report "));
		// The caller reports the error to the user.
		expect(reports).toEqual([]);
		const kept = child.lines.filter((line) => line.startsWith("kept "));
		await child.kill();
		await expectKept(kept);
		const ledger = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line) });
		expect(ledger.restored.journals[0]?.seq).toBe(kept.length);
		// Each change consists of a batch and a prime, which are stored together or not at all.
		expect(ledger.restored.primes).toHaveLength(kept.length);
		await ledger.close();
	});
});
