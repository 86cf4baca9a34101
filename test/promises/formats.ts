// Runs the commands whose output other programs read, and lists the fields of each kind of line with
// their types. The list of the last release is formats.json. At each release it is updated with
//   node test/promises/formats.ts > test/promises/formats.json
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../helpers/ports.ts";
import { TestBed } from "../helpers/test-bed.ts";

/** Each kind of work, with each of its outcomes. */
const WORKTODO = `Test=0123456789ABCDEF0123456789ABCDEF,9697
Test=4423
PRP=1,2,9697,-1
PRP=1,2,4253,-1
Factor=100003,20,30
Factor=86243,20,30
Pminus1=1,2,10007,-1,100,1000
Pminus1=1,2,9689,-1,100,1000
`;
/** The log lines that every run of the node has. */
const USUAL_LOG_LINES = /"msg":"(listening|node started|node stopped|range settled|prime found)"/;

/** Returns rows such as "results.json.txt LL C: program.name string". */
export async function formats(): Promise<string[]> {
	const bed = new TestBed();
	const folder = bed.folder();
	const read = (file: string): string => readFileSync(join(folder, file), "utf8");

	const run = async (words: string, ...paths: string[]): Promise<string> => {
		const command = bed.run([...words.split(" "), ...paths]);
		if ((await command.ended).code !== 0) throw new Error(`${words}: ${command.stderr}`);
		return command.stdout;
	};

	try {
		writeFileSync(join(folder, "worktodo.txt"), WORKTODO);
		await run("work --exit-when-done --nice 0 --user ada --computer lab7 --proof-power 2 --dir", folder);

		// A busy machine factors deeper, so one composite number might leave no test.
		const search = "--log-format json --from 9680 --to 9735 --prove-above 0 --exit-when-done --nice 0";
		const log = await run(`--port ${await freePorts()} ${search} --data-dir`, folder);
		await run("results --user ada --from 9680 --data-dir", folder, "--export", join(folder, "export"));

		const outputs = {
			"results.json.txt": read("results.json.txt"),
			"status.json": read("gimps-data/status.json"),
			export: read("export/results.json.txt"),
			results: await run("results --data-dir", folder),
			verify: await run("verify --json", join(folder, "proof", "9697-2.proof")),
			log: log
				.split("\n")
				.filter((line) => USUAL_LOG_LINES.test(line))
				.join("\n"),
		};
		return [...new Set(Object.entries(outputs).flatMap(([name, text]) => rowsOf(name, text)))].toSorted();
	} finally {
		await bed.close();
	}
}

function rowsOf(name: string, text: string): string[] {
	const lines = text.trim().split("\n");
	return lines.flatMap((line) => {
		const fields = JSON.parse(line) as Record<string, string | undefined>;
		const kind = [name, fields["worktype"], fields["status"], fields["msg"]].filter(Boolean).join(" ");
		return leavesOf(fields, []).map((leaf) => `${kind}: ${leaf}`);
	});
}

function leavesOf(value: unknown, path: readonly string[]): string[] {
	if (typeof value !== "object" || value === null) return [`${path.join(".")} ${value === null ? null : typeof value}`];
	return Object.entries(value).flatMap(([name, field]) => leavesOf(field, [...path, name]));
}

if (import.meta.main) process.stdout.write(`${JSON.stringify(await formats(), null, "\t")}\n`);
