// Damaged databases: overwritten, truncated, with a single wrong bit, or made by other programs.
import { existsSync } from "node:fs";
import { mkdtemp, readdir, readFile, rename, rm, stat, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, it } from "vitest";
import { StorageError } from "../../src/storage/types.ts";
import { type NodeDatabase, openNodeDatabase } from "../../src/storage/node-database.ts";
import type { HashedBatch } from "../../src/search/batch.ts";
import { PACKED_NUMBERS } from "../../src/search/record.ts";
import { seeded } from "../engine/reference.ts";
import { isFullSweep } from "../helpers/long.ts";
import { JournalMaker, leaseOf, batchesOf } from "./journal-maker.ts";
import { describeWithAndWithoutThread } from "./threads.ts";
import { SEED } from "../helpers/seed.ts";

const ROUNDS = isFullSweep ? 40 : 8;

interface Filled {
	readonly key: string;
	readonly batches: readonly HashedBatch[];
}

describeWithAndWithoutThread("a damaged database", (hasThread) => {
	let folder = "";
	let path = "";
	const reports: string[] = [];
	const open = (): Promise<NodeDatabase> =>
		openNodeDatabase({ folder, onReport: (line) => reports.push(line), hasThread });
	const filesMovedAside = async (): Promise<string[]> =>
		(await readdir(folder)).filter((name) => name.startsWith("ledger.sqlite.damaged-"));

	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "database-"));
		path = join(folder, "ledger.sqlite");
		reports.length = 0;
	});
	afterEach(() => rm(folder, { recursive: true }));

	/** Creates a database with a journal of 40 batches, and closes it. */
	async function fill(): Promise<Filled> {
		const maker = new JournalMaker();
		const batches = maker.batches(40, 30);
		const database = await open();
		await database.write({ batches });
		await database.close();
		return { key: maker.key, batches };
	}

	/**
	 * Checks that a new database replaces it, contains this many of its batches, and can be written
	 * to.
	 */
	async function expectReplaced({ key, batches }: Filled, expected: number | "some"): Promise<void> {
		const database = await open();
		const salvaged = expected === "some" ? (database.restored.journals[0]?.seq ?? 0) : expected;
		if (expected === "some") expect(salvaged).toBeGreaterThan(0);

		const journals = salvaged === 0 ? [] : [{ key, seq: salvaged, hash: batches[salvaged - 1]!.hash }];
		expect(database.restored).toMatchObject({ journals, lease: null });
		expect(await batchesOf(database, key)).toEqual(batches.slice(0, salvaged).map(({ batch }) => batch));

		const withBatches = salvaged === 0 ? "" : ` with the ${salvaged} batches that could be read`;
		expect(reports).toEqual([
			expect.stringMatching(
				new RegExp(`damaged.*moved to .*ledger\\.sqlite\\.damaged-.*a new one was created${withBatches}$`),
			),
		]);

		await database.write({ lease: leaseOf(1), batches: batches.slice(salvaged) });
		await database.close();

		const again = await open();
		expect(again.restored).toMatchObject({ lease: leaseOf(1), journals: [{ key, seq: 40 }] });

		await again.close();
		expect(reports).toHaveLength(1);
	}

	it("is still replaced if the process was killed after it had moved only the main file aside", async () => {
		const { key, batches } = await fill();
		await rename(path, `${path}.new`);

		// The write-ahead log of the damaged database must not be applied to the new one.
		const damaged = new DatabaseSync(`${path}.damaged-earlier`);
		damaged.exec("PRAGMA journal_mode = WAL; CREATE TABLE other (value)");
		await writeFile(`${path}-wal`, await readFile(`${path}.damaged-earlier-wal`));
		damaged.close();

		const database = await open();
		expect(await batchesOf(database, key)).toEqual(batches.map(({ batch }) => batch));

		await database.close();
		expect(reports).toEqual([]);
	});

	it("is moved aside if its header was overwritten", async () => {
		const filled = await fill();
		const bytes = await readFile(path);
		bytes.fill(0x55, 0, 200);
		await writeFile(path, bytes);
		await writeFile(`${path}-wal`, "a log of no use");
		await expectReplaced(filled, 0);

		const names = (await filesMovedAside()).filter((name) => !name.endsWith("-shm")).toSorted();
		expect(names).toEqual([expect.stringMatching(/Z$/), expect.stringMatching(/Z-wal$/)]);
		expect(await readFile(join(folder, names[0] ?? ""))).toEqual(bytes);
	});

	it("is moved aside if its end is missing", async () => {
		const filled = await fill();
		await truncate(path, (await stat(path)).size - 20_000);
		await expectReplaced(filled, "some");
	});

	it.each([0, 1])("is moved aside and reported if only %i bytes of it are left", async (bytes) => {
		const filled = await fill();
		await truncate(path, bytes);
		await expectReplaced(filled, 0);
	});

	it("is moved aside if a character in the name of a column has changed", async () => {
		const filled = await fill();
		const bytes = await readFile(path);
		bytes.write("x", bytes.indexOf("low INTEGER"));
		await writeFile(path, bytes);
		await expectReplaced(filled, 40);
	});

	it("is moved aside if its version number has become negative", async () => {
		const filled = await fill();
		const sqlite = new DatabaseSync(path);
		sqlite.exec("PRAGMA user_version = -1");
		sqlite.close();
		await expectReplaced(filled, 40);
	});

	it("is moved aside if its rows are out of order", async () => {
		const filled = await fill();
		const sqlite = new DatabaseSync(path);
		const leaves = sqlite
			.prepare("SELECT pgoffset, pgsize FROM dbstat WHERE name = 'pages' AND pagetype = 'leaf' ORDER BY path")
			.all();
		sqlite.close();

		const [first, , third, fourth] = leaves.map(({ pgoffset }) => Number(pgoffset));
		const bytes = await readFile(path);
		for (const target of [third, fourth]) bytes.copy(bytes, target, first, first! + Number(leaves[0]!["pgsize"]));
		await writeFile(path, bytes);
		await expectReplaced(filled, "some");
	});

	it.each([
		["NULL REFERENCES journals", "NULL REFERENCES journalx"],
		["NULL REFERENCES journals (id)", "NULL REFERENCES journals (ix)"],
		["CHECK (id = 1)", "CHECK (id = 2)"],
	])(
		"is detected at the first write if %s has become %s, and moved aside at the next start",
		async (definition, changed) => {
			const filled = await fill();
			const bytes = await readFile(path);
			bytes.write(changed, bytes.indexOf(definition));
			await writeFile(path, bytes);

			const database = await open();
			await expect(database.write({ lease: leaseOf(1), batches: new JournalMaker().batches(1) })).rejects.toMatchObject(
				{ code: "damaged" },
			);

			await database.close();
			await expectReplaced(filled, 40);
		},
	);

	it("is moved aside if an index lacks a journal that exists", async () => {
		const filled = await fill();
		const sqlite = new DatabaseSync(path);
		const { key } = filled;
		const index =
			"SELECT rootpage, page_size AS bytes FROM sqlite_schema, pragma_page_size WHERE name = 'sqlite_autoindex_journals_1'";
		const { rootpage, bytes: pageBytes } = sqlite.prepare(index).get()!;
		sqlite.close();

		const bytes = await readFile(path);
		bytes.write("!", bytes.indexOf(key, (Number(rootpage) - 1) * Number(pageBytes)));
		await writeFile(path, bytes);
		await expectReplaced(filled, 40);
	});

	it.each(["notes (name, text) VALUES ('unwritten', '[[31,')", "leases (id, value) VALUES (1, '{')"])(
		"is moved aside if a value in it is not JSON any more: %s",
		async (values) => {
			const filled = await fill();
			const sqlite = new DatabaseSync(path);
			sqlite.exec(`INSERT OR REPLACE INTO ${values}`);
			sqlite.close();
			await expectReplaced(filled, 40);
		},
	);

	it("is moved aside if it belongs to another program", async () => {
		const sqlite = new DatabaseSync(path);
		sqlite.exec("CREATE TABLE dishes (name TEXT); INSERT INTO dishes VALUES ('soup')");
		sqlite.close();
		reports.length = 0;

		const database = await open();
		expect(reports).toEqual([expect.stringContaining("it was moved to")]);

		await database.close();
		const moved = new DatabaseSync(join(folder, (await filesMovedAside())[0] ?? ""));
		expect(moved.prepare("SELECT name FROM dishes").get()).toEqual({ name: "soup" });
		moved.close();
	});

	it("is not considered damaged if a user has added indexes, views, tables, columns or values", async () => {
		const { key, batches } = await fill();
		const sqlite = new DatabaseSync(path);
		sqlite.exec(`
			CREATE INDEX mine ON pages (high);
			CREATE VIEW largest AS SELECT max(high) FROM pages;
			CREATE TABLE notebook (line TEXT);
			ALTER TABLE pages ADD COLUMN mine TEXT;
			ALTER TABLE journals ADD COLUMN owner TEXT;
			ALTER TABLE journals ADD COLUMN place TEXT;
			ANALYZE;
			VACUUM`);
		sqlite.close();

		const database = await open();
		expect(database.restored).toMatchObject({ journals: [{ key, seq: 40 }] });
		expect(await batchesOf(database, key)).toEqual(batches.map(({ batch }) => batch));

		await database.write({ lease: leaseOf(1) });
		await database.close();
		expect(reports).toEqual([]);
	});

	it("is not changed if a later version of the program made it", async () => {
		await fill();
		const sqlite = new DatabaseSync(path);
		sqlite.exec("PRAGMA user_version = 99");
		sqlite.close();

		const bytes = await readFile(path);
		await expect(open()).rejects.toMatchObject({ code: "newer", message: expect.stringContaining("newer version") });
		expect(await readFile(path)).toEqual(bytes);
		expect(reports).toEqual([]);
	});

	it("is detected when a batch with a wrong bit is read, and moved aside at the next start", async () => {
		const filled = await fill();
		const { key, batches } = filled;
		const bytes = await readFile(path);
		// The changed character belongs to a residue, so that the text is still valid JSON and
		// hexadecimal.
		const at = bytes.indexOf(batches[20]!.batch.records[15]![2] as string);
		bytes[at] = bytes[at] === 0x30 ? 0x31 : 0x30;
		await writeFile(path, bytes);

		const database = await open();
		expect(reports).toEqual([]);

		const damage = { name: "StorageError", code: "damaged", message: expect.stringContaining(`batch 21 of ${key}`) };
		await expect(database.records(() => undefined)).rejects.toMatchObject(damage);
		expect(await batchesOf(database, key, 1, 20)).toHaveLength(20);
		await expect(batchesOf(database, key, 15)).rejects.toMatchObject(damage);

		await database.close();
		await expectReplaced(filled, 20);
	});

	it("never returns wrong data and never causes an unexpected error, whatever bytes change", async () => {
		const { key, batches } = await fill();
		const good = await readFile(path);
		const seed = SEED;
		const random = seeded(seed);
		const outcomes = { good: 0, moved: 0, damaged: 0 };
		for (let round = 0; round < ROUNDS; round++) {
			for (const name of await readdir(folder)) await rm(join(folder, name));
			const bytes = Buffer.from(good);
			for (let change = 0; change <= round % 4; change++) {
				bytes[Math.floor(random() * bytes.length)] = Math.floor(random() * 256);
			}
			await writeFile(path, bytes);
			outcomes[await read(key, batches, `seed ${seed}, round ${round}`)]++;
		}

		expect(outcomes.good + outcomes.moved + outcomes.damaged).toBe(ROUNDS);
		expect(outcomes.damaged + outcomes.moved, `seed ${seed}`).toBeGreaterThan(0);
	});

	async function read(
		key: string,
		batches: readonly HashedBatch[],
		hint: string,
	): Promise<"good" | "moved" | "damaged"> {
		let database: NodeDatabase | undefined;
		try {
			database = await open();
			const { journals } = database.restored;
			if ((await filesMovedAside()).length > 0) {
				const salvaged = journals[0]?.seq ?? 0;
				expect(await batchesOf(database, key), hint).toEqual(batches.slice(0, salvaged).map(({ batch }) => batch));
				return "moved";
			}

			expect(journals, hint).toMatchObject([{ key, seq: 40, hash: batches.at(-1)?.hash }]);

			const exponents: number[] = [];
			await database.records((chunk) => exponents.push(...chunk.rows.filter((_, at) => at % PACKED_NUMBERS === 1)));
			expect(exponents, hint).toEqual(batches.flatMap(({ batch }) => batch.records.map(([exponent]) => exponent)));

			const found = await batchesOf(database, key);
			expect(found, hint).toEqual(batches.map(({ batch }) => batch));

			return "good";
		} catch (error) {
			if (!(error instanceof StorageError)) throw error;
			expect(["damaged", "newer"], hint).toContain(error.code);
			expect(existsSync(path), hint).toBe(true);
			return "damaged";
		} finally {
			await database?.close();
		}
	}
});
