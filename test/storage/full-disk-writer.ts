// Stores batches until the disk is full, tries once more, and after a line on stdin stores
// everything that was refused.
import { once } from "node:events";
import { type StorageError } from "../../src/storage/types.ts";
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import type { HashedBatch } from "../../src/search/batch.ts";
import { JournalMaker } from "./journal-maker.ts";

const database = await openNodeDatabase({
	folder: process.argv[2] ?? "",
	onReport: (line) => console.log(`report ${line}`),
});
const maker = new JournalMaker();

async function store(hashed: HashedBatch): Promise<void> {
	const { batch, hash } = hashed;
	await database.write({
		batches: [hashed],
		primes: [{ exponent: batch.seq, finder: 1, message: null, isTested: true }],
	});
	console.log(`stored ${batch.key} ${batch.seq} ${hash}`);
}

let [refused] = maker.batches(1, 500);
try {
	for (;;) {
		await store(refused!);
		[refused] = maker.batches(1, 500);
	}
} catch (error) {
	const { code, message } = error as StorageError;
	console.log(`refused ${code} ${message}`);
}
await store(refused!).catch((error: StorageError) => console.log(`refused again ${error.code}`));
await once(process.stdin, "data");
await store(refused!);
await store(maker.batches(1, 500)[0]!);
await database.close();
console.log("closed");
