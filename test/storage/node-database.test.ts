// What the node database guarantees.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type NodeDatabase, openNodeDatabase } from "../../src/storage/node-database.ts";
import { type HashedBatch, batchText } from "../../src/search/batch.ts";
import { PACKED_NUMBERS, type JournalRecord } from "../../src/search/record.ts";
import { MAX_BATCHES_PER_WANT } from "../../src/search/limits.ts";
import type { Want } from "../../src/search/payloads.ts";
import { DEFAULT_LIMITS } from "../../src/net/limits.ts";
import { JournalMaker, leaseOf, batchesOf, residue } from "./journal-maker.ts";
import { describeWithAndWithoutThread } from "./threads.ts";

let hasThread = true;
const open = (folder: string): Promise<NodeDatabase> =>
	openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line), hasThread });
const reopen = async (database: NodeDatabase, folder: string): Promise<NodeDatabase> => {
	await database.close();
	return open(folder);
};

/** The results in the batches, with the index of their journal. */
async function allRecords(database: NodeDatabase): Promise<(readonly (string | number)[])[]> {
	const found: (readonly (string | number)[])[] = [];
	const hex = (value: number) => value.toString(16).toUpperCase().padStart(8, "0");
	await database.records(({ rows }) => {
		for (let at = 0; at < rows.length; at += PACKED_NUMBERS) {
			const [key, exponent, kind, high, low, shift] = rows.subarray(at) as unknown as [
				number,
				number,
				number,
				number,
				number,
				number,
			];
			found.push([key, exponent, ["factor", "LL", "PRP"][kind] ?? "unknown", `${hex(high)}${hex(low)}`, shift]);
		}
	});
	return found;
}

/** The total size of the signed texts. */
const bytesOf = (batches: readonly HashedBatch[]): number =>
	batches.reduce((sum, { batch }) => sum + Buffer.byteLength(batchText(batch)), 0);

describeWithAndWithoutThread("the node database", (isThread) => {
	let folder = "";
	let database: NodeDatabase;

	beforeEach(async () => {
		hasThread = isThread;
		folder = join(await mkdtemp(join(tmpdir(), "database-")), "made", "by it");
		database = await open(folder);
	});
	afterEach(async () => {
		await database.close();
		await rm(join(folder, "..", ".."), { recursive: true });
	});

	it("is empty at first", async () => {
		expect(database.restored).toEqual({
			journals: [],
			lease: null,
			primes: [],
			peers: [],
			standing: { known: [], wrong: [] },
			unwritten: [],
			forks: [],
			lostKey: "",
			givenUpKey: "",
		});
		expect(await allRecords(database)).toEqual([]);
	});

	it("returns the finders of primes with the results, also for batches that contain nothing else", async () => {
		const keys = ["k".repeat(43), "l".repeat(43)];
		await database.write({ batches: [new JournalMaker().batch([[31, "C", ...keys]])] });
		database = await reopen(database, folder);

		const found: unknown[] = [];
		await database.records(({ finders }) => found.push(...finders));
		expect(found).toEqual([{ exponent: 31, keys, key: 0 }]);
	});

	it("returns everything that was stored", async () => {
		const maker = new JournalMaker();
		const batches = maker.batches(3);
		const conflicting = [1, 2].map((time) => ({ ...batches[0]!.batch, time })) as never;
		const lease = { number: 3, cells: [31, 61], until: 1_800_000_000.5, from: 2 };
		const primes = [
			{ exponent: 31, finder: 5002, message: { msg_type: "PRIME", data: 31 }, isTested: true },
			{ exponent: 61, finder: 5001, message: null, isTested: false },
		];

		const peers = [
			{ address: "127.0.0.1:5002", id: 5002, lastSeenAt: 1_700_000_000_123 },
			{ address: "127.0.0.1:5003", id: 5003, isLost: true, lastSeenAt: 1_600_000_000_000 },
			{ address: "127.0.0.1:5004", id: 5004, contact: "none" as const },
			{ address: `dht:${"A".repeat(43)}`, id: 7, dht: { join: "club", udpAddress: "10.0.0.2:49741" } },
		];
		const values = {
			lease,
			primes,
			peers,
			standing: { known: ["a"], wrong: ["b"] },
			unwritten: [residue(31)],
			unwrittenTimes: [1_800_000_100],
			delivered: { key: maker.key, seq: 2 },
			givenUpKey: "c",
		};
		const forks = [{ key: maker.key, batches: conflicting }];
		await database.write({ batches, forks, ...values });
		database = await reopen(database, folder);

		const [, , last] = batches;
		const bytes = bytesOf(batches) + Buffer.byteLength(JSON.stringify(conflicting));
		expect(database.restored).toEqual({
			journals: [{ key: maker.key, seq: 3, hash: last?.hash, bytes }],
			forks,
			lostKey: "",
			...values,
		});
		expect(await batchesOf(database, maker.key)).toEqual(batches.map(({ batch }) => batch));
	});

	it("leaves alone what a change does not mention, and replaces older values", async () => {
		const first = { exponent: 31, finder: 5002, message: null, isTested: true };
		const unwritten = [residue(31)];
		await database.write({
			lease: leaseOf(1),
			primes: [first],
			peers: [{ address: "a:1", id: 1 }],
			unwritten,
			givenUpKey: "a",
		});
		await database.write({});
		await database.write({ primes: [{ ...first, finder: 5001 }], isJournalRecovered: true });
		database = await reopen(database, folder);

		const changed = {
			lease: leaseOf(1),
			primes: [{ finder: 5001 }],
			peers: [{ address: "a:1" }],
			unwritten,
			givenUpKey: "",
		};
		expect(database.restored).toMatchObject(changed);

		await database.write({ lease: leaseOf(2), peers: [], unwritten: [] });
		database = await reopen(database, folder);
		expect(database.restored).toMatchObject({ ...changed, lease: leaseOf(2), peers: [], unwritten: [] });
	});

	it("performs all calls in order", async () => {
		const maker = new JournalMaker();
		const resolved: number[] = [];
		const writes = maker.batches(50).map(async (batch, at) => {
			await database.write({ batches: [batch], lease: leaseOf(at) }, { durable: at % 3 === 0 });
			resolved.push(at);
		});

		// This is the last call, so it resolves after all others.
		expect(await batchesOf(database, maker.key)).toHaveLength(50);

		await Promise.all(writes);
		expect(resolved).toEqual(Array.from({ length: 50 }, (_, at) => at));

		database = await reopen(database, folder);
		expect(database.restored.lease).toEqual(leaseOf(49));
	});

	it("accepts a batch that it has already, and keeps the first of two batches with the same number", async () => {
		const maker = new JournalMaker();
		const [first, second] = maker.batches(2);
		await database.write({ batches: [first!, second!] });

		const other = { ...first!, batch: { ...first!.batch, time: 1 } };
		await database.write({ batches: [other, first!, second!] });
		expect(await batchesOf(database, maker.key)).toEqual([first!.batch, second!.batch]);

		database = await reopen(database, folder);
		expect(database.restored.journals).toMatchObject([{ key: maker.key, seq: 2, bytes: bytesOf([first!, second!]) }]);
	});

	it("refuses a change with a batch whose predecessor is missing, but accepts the other changes", async () => {
		const maker = new JournalMaker();
		const [first, second, third] = maker.batches(3);
		const writes = [
			database.write({ batches: [first!] }),
			database.write({ batches: [third!], lease: leaseOf(1) }),
			database.write({ givenUpKey: "kept" }),
		];
		const outcomes = await Promise.allSettled(writes);
		expect(outcomes.map(({ status }) => status)).toEqual(["fulfilled", "rejected", "fulfilled"]);
		expect(outcomes[1]).toMatchObject({ reason: { name: "StorageError", code: "gap" } });

		await database.write({ batches: [second!, third!] });
		database = await reopen(database, folder);
		expect(database.restored).toMatchObject({ lease: null, journals: [{ seq: 3, hash: third!.hash }] });
		expect(database.restored.givenUpKey).toBe("kept");
	});

	it("returns the wanted batches in parts that fit into a message, each once and in order", async () => {
		const makers = [1, 500, 300].map((recordsEach) => ({ maker: new JournalMaker(), recordsEach }));
		const batches = makers.flatMap(({ maker, recordsEach }) => maker.batches(MAX_BATCHES_PER_WANT, recordsEach));
		await database.write({ batches });

		const sigs: string[] = [];
		for (
			let remaining: readonly Want[] = makers.map(({ maker }) => [maker.key, 1, MAX_BATCHES_PER_WANT]);
			remaining.length > 0;
		) {
			const answer = await database.batches(remaining);
			expect(answer.batches.length).toBeGreaterThan(0);
			expect(JSON.stringify(answer.batches).length).toBeLessThan(DEFAULT_LIMITS.lineLimitBytes);
			expect(answer.bytes).toBe(answer.batches.reduce((sum, batch) => sum + Buffer.byteLength(batchText(batch)), 0));

			sigs.push(...answer.batches.map(({ sig }) => sig));
			({ remaining } = answer);
		}
		expect(sigs).toEqual(batches.map(({ batch }) => batch.sig));

		const { key } = makers[0]!.maker;
		expect((await batchesOf(database, key, 6)).map(({ seq }) => seq)).toEqual([6, 7, 8]);
		expect(await batchesOf(database, key, 9)).toEqual([]);
		expect(await batchesOf(database, new JournalMaker().key)).toEqual([]);
	});

	it("streams the results that existed when it was opened, each once and with its journal", async () => {
		const makers = [new JournalMaker(), new JournalMaker(), new JournalMaker()];
		const batches = makers.map((maker, at) => maker.batches(7, 400 + at));
		await database.write({ batches: batches.flat() });

		const special: JournalRecord[] = [
			[67, "F", "193707721"],
			[89, "X", "a kind of later days"],
			[279_999_999, "R", "FFFFFFFFFFFFFFFF", 279_999_998],
			[89, "L", "0000000000000000", 7],
		];
		await database.write({ batches: [makers[1]!.batch(special)] });
		database = await reopen(database, folder);
		await database.write({ batches: makers[0]!.batches(5) });

		const found = await allRecords(database);
		expect(found).toHaveLength(7 * (400 + 401 + 402) + 3);

		const keyOf = (index: number) => database.restored.journals[index]?.key;
		for (const [at, maker] of makers.entries()) {
			const exponents = found.filter(([index]) => keyOf(index as number) === maker.key).map(([, exponent]) => exponent);
			const made = batches[at]!.flatMap(({ batch }) => batch.records.map(([exponent]) => exponent));
			expect(exponents.slice(0, made.length)).toEqual(made);
		}

		const index = database.restored.journals.findIndex(({ key }) => key === makers[1]!.key);
		expect(found).toContainEqual([index, 67, "factor", "0000000000000000", 0]);
		expect(found).toContainEqual([index, 279_999_999, "PRP", "FFFFFFFFFFFFFFFF", 279_999_998]);
		expect(found).toContainEqual([index, 89, "LL", "0000000000000000", 7]);

		const [exponent, , res64, shift] = residue(7_001);
		expect(found).toContainEqual([0, exponent, "LL", res64, shift]);
	});

	it("deletes the data of dropped keys, which can be stored again later", async () => {
		const [one, other] = [new JournalMaker(), new JournalMaker()];
		const batches = one.batches(3);
		const fork = { key: one.key, batches: [batches[0]!.batch, batches[0]!.batch] } as const;
		await database.write({ batches: [...batches, ...other.batches(2)], forks: [fork] });

		// The batches are deleted, but the evidence against the key stays.
		await database.write({ dropKeys: [one.key, new JournalMaker().key], forks: [fork] });
		database = await reopen(database, folder);
		expect(database.restored.journals.map(({ key }) => key)).toEqual([other.key]);
		expect(database.restored.forks).toEqual([fork]);

		await database.write({ dropKeys: [one.key] });
		await database.write({ batches: batches.slice(0, 1) });
		database = await reopen(database, folder);
		expect(database.restored.forks).toEqual([]);
		expect(database.restored.journals.find(({ key }) => key === one.key)?.bytes).toBe(bytesOf(batches.slice(0, 1)));
		expect(await batchesOf(database, one.key)).toEqual([batches[0]!.batch]);
	});

	it("can be closed repeatedly, completes earlier calls, and refuses later ones", async () => {
		const maker = new JournalMaker();
		const writing = database.write({ batches: maker.batches(5) }, { durable: false });
		await Promise.all([database.close(), database.close()]);
		await database.close();
		await writing;
		await expect(database.write({ lease: leaseOf(1) })).rejects.toMatchObject({
			name: "StorageError",
			message: "the database is closed",
		});

		database = await reopen(database, folder);
		expect(database.restored).toMatchObject({ lease: null, journals: [{ seq: 5 }] });
	});
});
