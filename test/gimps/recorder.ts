// Records a fake result for each assignment in a folder, as fast as possible, until none is left or
// it is killed. A test that has had no trial factoring gets two results, and the first only updates
// its line. work-folder.live.test.ts runs this as a child process.
import { join } from "node:path";
import { WorkFolder } from "../../src/gimps/work-folder.ts";

const folder = process.argv[2] ?? "";
const work = new WorkFolder({
	folder,
	dataDir: join(folder, "gimps-data"),
	log: console.log,
	deleteSaves: () => Promise.resolve(),
});
console.log("started");
await work.recover();
for (;;) {
	const [next] = (await work.read()).assignments;
	if (next === undefined) break;
	const { type, exponent } = next;
	const needsFactoring = type === "test" && next.tfBits === 0;
	await work.record(
		next,
		{ exponent, part: needsFactoring ? "factors" : "whole" },
		{
			factoringDone: needsFactoring ? { tfBits: 9, testsSaved: next.testsSaved } : undefined,
		},
	);
}
console.log("done");
