// Stores batches of two journals until it is killed, several at the same time, and prints each as
// soon as it is acknowledged.
import { openNodeDatabase } from "../../src/storage/node-database.ts";
import { JournalMaker, leaseOf } from "./journal-maker.ts";

const database = await openNodeDatabase({
	folder: process.argv[2] ?? "",
	onReport: (line) => console.log(`report ${line}`),
});
const makers = [new JournalMaker(), new JournalMaker()];

async function store(at: number): Promise<void> {
	const batches = makers.flatMap((maker) => maker.batches(1, at % 7 === 0 ? 400 : 5));
	await database.write({ batches, lease: leaseOf(at) }, { durable: at % 3 > 0 });
	for (const { batch, hash } of batches) console.log(`stored ${batch.key} ${batch.seq} ${hash}`);
	console.log(`lease ${at}`);
}

for (let at = 1; ;) {
	const several = Array.from({ length: 1 + (at % 5) }, () => store(at++));
	await Promise.all(several);
}
