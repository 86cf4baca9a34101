// Records an invented result for each assignment in a folder, as fast as possible, until none is left or it is killed.
// For every third test it first replaces the line by one with more progress.
import { join } from "node:path";
import { WorkFolder } from "../../src/gimps/work-folder.ts";

const folder = process.argv[2] ?? "";
const work = new WorkFolder({ folder, dataDir: join(folder, "gimps-data"), log: console.log, deleteSaves: () => Promise.resolve() });
console.log("started");
await work.recover();
for (;;) {
	const [next] = (await work.read()).assignments;
	if (next === undefined) break;
	const { type, exponent } = next;
	const isFirst = type === "test" && next.tfBits === 0;
	await work.record(
		next,
		{ exponent, part: isFirst ? "factors" : "whole" },
		{
			factoringDone: isFirst ? { tfBits: 9, testsSaved: next.testsSaved } : undefined,
		},
	);
}
console.log("done");
