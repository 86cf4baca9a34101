// Runs many plans: `npm run simulate -- --storm --seeds N`. A plan that fails is shrunk, printed,
// and added to failed-storms.jsonl, which the tests replay from then on. The exit code is 1 if a
// plan failed, or if a mutation (--plant) was not detected.
import { appendFileSync, existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { commandOf, failureOf, planOf, shrink } from "./storm.ts";
import { MUTATION_NAMES } from "./mutations.ts";
import type { Plan } from "./storm.ts";
import { FAULTS } from "./faults.ts";

/** One plan on each line. */
const FAILED_PLANS_FILE = fileURLToPath(new URL("failed-storms.jsonl", import.meta.url));

/** The parts of the plan that the command line sets. The rest follows from the seed. */
export interface StormOptions {
	readonly seed?: string | undefined;
	readonly seeds?: string | undefined;
	readonly nodes?: string | undefined;
	readonly minutes?: string | undefined;
	readonly liars?: string | undefined;
	readonly naive?: string | undefined;
	readonly loss?: string | undefined;
	readonly search?: string | undefined;
	readonly troubles?: string | undefined;
	readonly plant?: string | undefined;
}

export function runStorms(options: StormOptions): void {
	const started = performance.now();
	const seeds = seedsOf(options);
	let failed = 0;
	for (const seed of seeds) {
		const plan = planFor(seed, options);
		const error = failureOf(plan);
		if (error === null) continue;

		failed++;
		process.stdout.write(`seed ${seed}: ${error.message}\n${seeds.length === 1 ? `${error.stack}\n` : ""}`);
		if (plan.mutation === undefined) appendFileSync(FAILED_PLANS_FILE, `${JSON.stringify(shrinkAndReport(plan))}\n`);
	}

	process.stdout.write(
		`${seeds.length} storms, ${failed} failed, ${((performance.now() - started) / 1_000).toFixed(1)} s\n`,
	);
	if (failed > 0) process.exitCode = 1;
}

/**
 * Looks for the first seed that detects the mutation with this name, or each mutation if the name
 * is "all".
 */
export function detectMutations(name: string, options: StormOptions): void {
	for (const mutation of MUTATION_NAMES.filter((each) => name === "all" || name === each)) {
		const seed = seedsOf(options).find((each) => failureOf({ ...planFor(each, options), mutation }) !== null);
		process.stdout.write(`${mutation}: ${seed === undefined ? "not found" : `found by seed ${seed}`}\n`);
		if (seed === undefined) process.exitCode = 1;
		else shrinkAndReport({ ...planFor(seed, options), mutation });
	}
}

function shrinkAndReport(plan: Plan): Plan {
	const smallest = shrink(plan);
	process.stdout.write(`  ${failureOf(smallest)?.message}\n  ${commandOf(smallest)}\n`);
	return smallest;
}

function seedsOf({ seed = "1", seeds = "1" }: StormOptions): number[] {
	return Array.from({ length: Number(seeds) }, (_, index) => Number(seed) + index);
}

/** The plans that have failed before. */
export function failedStorms(): Plan[] {
	if (!existsSync(FAILED_PLANS_FILE)) return [];
	const lines = readFileSync(FAILED_PLANS_FILE, "utf8").split("\n").filter(Boolean);
	return lines.map((line): Plan => JSON.parse(line));
}

function planFor(seed: number, { nodes, minutes, liars, naive, loss, search, troubles, plant }: StormOptions): Plan {
	const plan = planOf(seed);
	const mutation = MUTATION_NAMES.find((name) => name === plant);
	return {
		seed,
		nodes: nodes === undefined ? plan.nodes : Number(nodes),
		minutes: minutes === undefined ? plan.minutes : Number(minutes),
		liars: liars === undefined ? plan.liars : Number(liars),
		naive: naive === undefined ? plan.naive : Number(naive),
		isLoss: loss === undefined ? plan.isLoss : loss === "1",
		search: search === "alone" || search === "shared" ? search : plan.search,
		troubles: troubles === undefined ? FAULTS : FAULTS.filter((fault) => troubles.split(",").includes(fault)),
		...(mutation === undefined ? {} : { mutation }),
	};
}
