// `work --cores` gives spare cores to a short list only if no further assignments are expected.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { withCores } from "../../../src/cli/work/cores.ts";

const LINE = "PRP=N/A,1,2,10000019,-1\n";
const LONG = "Test=20996011\n";

it.each([
	{ name: "one line", list: LINE, primenet: false, workers: 1, threads: 2 },
	{ name: "one line and PrimeNet", list: LINE, primenet: true, workers: 2, threads: 1 },
	{ name: "one line and --threads 1", list: LINE, primenet: false, given: ["threads"], workers: 2, threads: 1 },
	{ name: "a long test and --threads 1", list: LONG, primenet: false, given: ["threads"], workers: 2, threads: 1 },
	{ name: "an empty list", list: "", primenet: false, workers: 2, threads: 1 },
])("divides two cores for $name", async ({ list, primenet, given, workers, threads }) => {
	const dir = mkdtempSync(join(tmpdir(), "gimps-node-"));
	onTestFinished(() => rmSync(dir, { recursive: true }));
	writeFileSync(join(dir, "worktodo.txt"), list);

	// This preference stands for exponents near 10 million, which need no benchmark.
	const config = { dir, cores: 2, workers: 1, threads: 1, primenet, workpref: "161", given: new Set(given) };
	const log: string[] = [];
	expect(await withCores(config, (line) => log.push(line))).toMatchObject({ workers, threads });
	expect(log[0]!.endsWith(": --threads is 1")).toBe(given !== undefined);
});
