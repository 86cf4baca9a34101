// Reading a node's database without its lock, as `gimps-node results` does.
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type NodeDatabase, openNodeDatabase } from "../../src/storage/node-database.ts";
import { DatabaseReader } from "../../src/storage/reader.ts";
import { JournalMaker, residue } from "./journal-maker.ts";
import { describeWithAndWithoutThread } from "./threads.ts";

describeWithAndWithoutThread("a reader of a node database", (hasThread) => {
	let folder = "";
	let database: NodeDatabase | undefined;

	beforeEach(async () => {
		folder = await mkdtemp(join(tmpdir(), "database-"));
	});
	afterEach(async () => {
		await database?.close();
		await rm(folder, { recursive: true });
	});
	const open = async (): Promise<NodeDatabase> =>
		(database = await openNodeDatabase({ folder, onReport: (line) => expect.unreachable(line), hasThread }));

	it("streams all batches while a daemon writes, including new ones", async () => {
		const writer = await open();
		const maker = new JournalMaker();
		const batches = maker.batches(100);
		await writer.write({ batches });

		const reader = new DatabaseReader(folder);
		const found = [];
		for (const batch of reader.batches()) {
			if (found.length === 10) await writer.write({ batches: maker.batches(100) });
			found.push(batch);
		}

		reader.close();
		reader.close();
		expect(found).toHaveLength(200);
		expect(found.slice(0, 100)).toEqual(batches.map(({ batch }) => batch));
	});

	it("finds a large exponent in a batch that an older release has stored", async () => {
		const writer = await open();
		await writer.write({ batches: [new JournalMaker().batch([[3, "F@332192909", "1046407663351"]])] });
		await writer.close();

		const count = (): number => {
			const reader = new DatabaseReader(folder);
			const batches = [...reader.batches({ from: 332_192_909, to: 332_192_909 })];
			reader.close();
			return batches.length;
		};
		expect(count()).toBe(1);

		const raw = new DatabaseSync(join(folder, "ledger.sqlite"));
		raw.exec("UPDATE pages SET low = 3, high = 3");
		raw.close();
		expect(count()).toBe(1);
	});

	it("reads a closed database, and returns only the batches of a range and a key", async () => {
		const [one, other] = [new JournalMaker(), new JournalMaker()];
		const writer = await open();
		await writer.write({
			batches: [one.batch([residue(500), residue(100)]), other.batch([residue(300)]), one.batch([residue(700)])],
		});
		await writer.close();

		const reader = new DatabaseReader(folder);
		const first = (range: Parameters<typeof reader.batches>[0]) =>
			[...reader.batches(range)].map(({ records }) => records[0]?.[0]);
		expect(first({})).toEqual([500, 300, 700]);
		expect(first({ from: 100, to: 100 })).toEqual([500]);
		expect(first({ from: 301 })).toEqual([500, 700]);
		expect(first({ to: 99 })).toEqual([]);
		expect(first({ key: one.key, to: 600 })).toEqual([500]);
		reader.close();
	});

	it("explains if there is no database, or none that it can read", async () => {
		expect(() => new DatabaseReader(folder)).toThrow(`there is no database in ${folder}`);
		await (await open()).close();

		const path = join(folder, "ledger.sqlite");
		const good = await readFile(path);
		await writeFile(path, good.fill(0x55, 0, 100));
		expect(() => new DatabaseReader(folder)).toThrow(
			expect.objectContaining({ name: "StorageError", code: "damaged" }),
		);

		await rm(path);
		const sqlite = new DatabaseSync(path);
		sqlite.exec("PRAGMA user_version = 99");
		sqlite.close();
		expect(() => new DatabaseReader(folder)).toThrow(expect.objectContaining({ code: "newer" }));
	});
});
