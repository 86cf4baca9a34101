// Runs each test once as it is, and then again with each mutant that would have changed a value in
// that run and that no test has noticed yet. Writes the survivors to dist/mutants.txt, and the test
// that noticed each of the others to dist/mutants.json.
import { readFileSync, writeFileSync } from "node:fs";
import { type RunnerTestCase, TestRunner } from "vitest";
import { CHANGES } from "./changes.ts";
import type { Mutant } from "./mutate.ts";

export interface Plan {
	readonly mutants: readonly Mutant[];
	/** The name of a test, by the id of the mutant that it has noticed. */
	readonly noticedBy: Record<string, string>;
	/** Tests that take more processor time are not tried with mutants. */
	readonly maxTestMs: number;
}

const inDist = (file: string): URL => new URL(`../../dist/${file}`, import.meta.url);

const processorMs = (): number => process.threadCpuUsage().user / 1_000;

function createRun() {
	const plan = JSON.parse(readFileSync(inDist("mutants-plan.json"), "utf8")) as Plan;
	const changes = plan.mutants.map(({ change }) => CHANGES[change]);
	const run = {
		...plan,
		reached: new Set<number>(),
		/** For each mutant, whether it would have changed a value in the current test. */
		differs: new Uint8Array(changes.length),
		active: -1,
		steps: 0,
		maxSteps: Infinity,
	};
	const step = (): void => {
		if (++run.steps > run.maxSteps) throw new Error("an endless loop");
	};

	const mutant = (number: number, left: number, right: number): unknown => {
		const change = changes[number]!;
		step();
		if (run.active === number) return change[1](left, right);

		const value = change[0](left, right);
		if (run.active < 0 && run.differs[number] === 0 && change[1](left, right) !== value) run.differs[number] = 1;
		return value;
	};

	// A mutant that doubles a table at every insertion would fill the memory within a few steps.
	const construct = (target: typeof Uint32Array, given: [number]): object => {
		if (run.active >= 0 && typeof given[0] === "number" && given[0] > 2 ** 26) throw new Error("a huge array");
		return new target(...given);
	};

	Object.assign(globalThis, { mutant, step, Uint32Array: new Proxy(Uint32Array, { construct }) });
	return run;
}

// Vitest makes a runner for each file, so the state is global.
const run = ((globalThis as { mutationRun?: ReturnType<typeof createRun> }).mutationRun ??= createRun());

export default class MutantRunner extends TestRunner {
	async runTask(test: RunnerTestCase): Promise<void> {
		const body = TestRunner.getTestFn(test);
		const passesWith = async (active: number): Promise<boolean> => {
			Object.assign(run, { active, steps: 0 });
			try {
				await reset(test);
				await body();
				// expect.soft() records a failure instead of throwing it.
				return test.result!.state !== "fail";
			} catch {
				return false;
			} finally {
				run.active = -1;
				Object.assign(test.result!, { state: "run", errors: undefined });
			}
		};

		const startedAt = processorMs();
		Object.assign(run, { steps: 0, maxSteps: Infinity }).differs.fill(0);
		await body();
		if (test.result!.state === "fail") return;

		const isCheap = processorMs() - startedAt < run.maxTestMs;
		run.maxSteps = 20 * run.steps + 100_000;

		const failing: string[] = [];
		for (const [number, { id }] of run.mutants.entries()) {
			if (run.differs[number] === 0 || id in run.noticedBy) continue;
			run.reached.add(number);
			if (isCheap && !(await passesWith(number))) failing.push(id);
		}

		const isRepeatable = failing.length === 0 || (await passesWith(-1));
		run.maxSteps = Infinity;
		if (!isRepeatable) throw new Error("this test cannot run twice, so it says nothing about the mutants");
		for (const id of failing) run.noticedBy[id] = `${test.file.name}: ${test.name}`;

		// A run may be interrupted.
		if (processorMs() - startedAt > 3_000) writeReport();
	}

	override onAfterRunFiles(): void {
		super.onAfterRunFiles();
		writeReport();
	}
}

/** Vitest calls a test's hooks only once, so each further run needs its own clean-up and its file's set-up. */
async function reset({ onFinished = [], context, file }: RunnerTestCase): Promise<void> {
	for (const cleanUp of onFinished.splice(0).toReversed()) await cleanUp(context);
	for (const setUp of TestRunner.getSuiteHooks(file).beforeEach) await setUp(context, file);
}

function writeReport(): void {
	const { mutants, noticedBy, reached } = run;
	const lines = mutants.flatMap(({ id, file, line, original, change }, number) =>
		id in noticedBy ? [] : `${file}:${line}: ${original}: ${change}${reached.has(number) ? "" : " (not reached)"}\n`,
	);
	const summary = `${mutants.length - lines.length} of ${mutants.length} mutants were noticed\n`;
	writeFileSync(inDist("mutants.txt"), lines.join("") + summary);
	writeFileSync(inDist("mutants.json"), JSON.stringify(noticedBy, null, "\t"));
}
