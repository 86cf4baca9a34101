// `npm run simulate -- --hunting [SCENARIO...]` runs the scenarios of volunteers.ts, by default
// all: ten machines with four workers search near 160 million for a year. The options change that.
import { parseArgs } from "node:util";
import { runScenario, SCENARIOS, type Size } from "./volunteers.ts";

const DEFAULTS = { seed: 1, days: 365, nodes: 10, workers: 4, "test-days": 30, from: 160_000_000, to: 161_000_000 };

export function simulateHunting(args: readonly string[]): void {
	const options = Object.fromEntries(Object.keys(DEFAULTS).map((name) => [name, { type: "string" } as const]));
	const { values, positionals } = parseArgs({ args: [...args], options, allowPositionals: true });
	const valueOf = (name: keyof typeof DEFAULTS): number => Number(values[name] ?? DEFAULTS[name]);
	const size: Size = {
		seed: valueOf("seed"),
		days: valueOf("days"),
		nodes: valueOf("nodes"),
		workers: valueOf("workers"),
		testDays: valueOf("test-days"),
		from: valueOf("from"),
		to: valueOf("to"),
	};

	const percent = (share: number): string => `${(100 * share).toFixed(1).padStart(5)} %`;
	for (const name of positionals.length > 0 ? positionals : Object.keys(SCENARIOS)) {
		const scenario = SCENARIOS[name];
		if (scenario === undefined) {
			process.stderr.write(`there is no scenario ${name}: choose from ${Object.keys(SCENARIOS).join(", ")}\n`);
			process.exit(2);
		}

		const { useful, quit, results, proofsChecked, checksPerProof } = runScenario(scenario, size);
		const work = `useful ${percent(useful)}, lost by quitting ${percent(quit)}, ${results} results`;
		const proofs = `proofs checked ${percent(proofsChecked)}, ${checksPerProof.toFixed(2)} times each`;
		process.stdout.write(`${`${name} (${scenario.description})`.padEnd(48)} ${work}; ${proofs}\n`);
	}
}
