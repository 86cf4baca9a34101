// For each line on stdin, records a fake result for the next assignment in a folder, and prints
// whether it has to wait for disk space. full-disk.live.test.ts runs this as a child process.
import { createInterface } from "node:readline";
import { join } from "node:path";
import { WorkFolder } from "../../src/gimps/work-folder.ts";

const folder = process.argv[2] ?? "";
const work = new WorkFolder({
	folder,
	dataDir: join(folder, "gimps-data"),
	log: console.log,
	deleteSaves: () => Promise.resolve(),
});
await work.recover();
const { assignments } = await work.read();
console.log("ready");
let done = 0;
for await (const _ of createInterface(process.stdin)) {
	const next = assignments[done++]!;
	await work.record(next, { exponent: next.exponent }, { onWait: () => console.log(`M${next.exponent} waits`) });
	console.log(`M${next.exponent} recorded`);
}
