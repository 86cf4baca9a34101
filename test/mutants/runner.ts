// Runs each test once as it is, and then again with each mutant that it has reached and that no
// test has noticed yet. After each test it writes the mutants that are left to dist/mutants.txt.
import { writeFileSync } from "node:fs";
import { type RunnerTestCase, TestRunner } from "vitest";
import type { Mutant } from "./mutate.ts";

const REPORT = new URL("../../dist/mutants.txt", import.meta.url);

interface Run {
	readonly mutants: readonly Mutant[];
	readonly noticed: Set<number>;
	readonly everReached: Set<number>;
	/** How often the current test has reached each mutant. */
	readonly hits: Map<number, number>;
	active: number | null;
	/** A mutant that is reached more often than this has caused an endless loop. */
	hitsLeft: number;
}

// Vitest makes a runner for each file, so the state is global.
const shared = globalThis as { mutationRun?: Run; isOn?: (number: number) => boolean };
const run = (shared.mutationRun ??= {
	mutants: JSON.parse(process.env["GIMPS_MUTANT_LIST"]!) as Mutant[],
	noticed: new Set(),
	everReached: new Set(),
	hits: new Map(),
	active: null,
	hitsLeft: 0,
});

shared.isOn = (number) => {
	if (run.active === null) run.hits.set(number, (run.hits.get(number) ?? 0) + 1);
	else if (run.active === number && --run.hitsLeft < 0) throw new Error("an endless loop");
	return run.active === number;
};

export default class MutantRunner extends TestRunner {
	async runTask(test: RunnerTestCase): Promise<void> {
		const body = TestRunner.getTestFn(test);
		const passes = async (): Promise<boolean> => {
			try {
				await body();
				return true;
			} catch {
				return false;
			}
		};
		run.hits.clear();
		await body();
		const failing: number[] = [];
		for (const [number, hits] of new Map(run.hits)) {
			run.everReached.add(number);
			if (run.noticed.has(number)) continue;
			Object.assign(run, { active: number, hitsLeft: 10_000 + 100 * hits });
			if (!(await passes())) failing.push(number);
			run.active = null;
		}
		// A test that cannot run twice says nothing about the mutants.
		if (failing.length > 0 && (await passes())) for (const number of failing) run.noticed.add(number);
		writeReport(test);
	}
}

function writeReport({ file }: RunnerTestCase): void {
	const lines = run.mutants.flatMap(({ file: source, line, original, replacement }, number) => {
		const change = `${original}  ->  ${replacement || "(left out)"}`.replaceAll(/\s+/g, " ");
		return run.noticed.has(number)
			? []
			: `${source}:${line}${run.everReached.has(number) ? "" : " (not reached)"}: ${change}\n`;
	});
	writeFileSync(
		REPORT,
		`${lines.sort().join("")}${run.noticed.size} of ${run.mutants.length} mutants were noticed, up to ${file.name}\n`,
	);
}
