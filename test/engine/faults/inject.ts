// `npm run verify -- faults`: flips one bit in each of many runs of the engine, at a random moment and in
// a random piece of its state, in memory or on disk. A run must end with the right result, or with
// none and a message.
//   npm run verify -- faults [--runs N] [--group PRP|LL|P-1] [--seed FIRST] [--verbose]
// Prints a line of JSON for each wrong result, and one with the totals. The exit code is 1 if a
// result of the group PRP is wrong, or any after a fault in a table; docs/design/engine.md says which
// other faults can be missed.
//   npm run verify -- faults --aimed [--without PROTECTION]
// Runs the faults of protections.ts instead, and prints a line for each protection.
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { openEngine } from "./open-engine.ts";
import { PROTECTIONS } from "./protections.ts";

const { values } = parseArgs({
	options: {
		runs: { type: "string", default: "1000" },
		group: { type: "string", default: "PRP" },
		seed: { type: "string", default: "1" },
		aimed: { type: "boolean", default: false },
		without: { type: "string" },
		verbose: { type: "boolean", default: false },
	},
});
const removed = values.without === undefined ? undefined : PROTECTIONS[values.without];
if (values.without !== undefined && removed === undefined) {
	throw new Error(`--without takes one of: ${Object.keys(PROTECTIONS).join(", ")}`);
}
openEngine(removed === undefined ? [] : [removed.removal]);
const { FaultyRuns } = await import("./faulty-run.ts");
const { SCENARIOS } = await import("./scenarios.ts");

// A run writes dozens of saves, which is several times faster in memory.
const folder = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "faults-"));
const runs = new FaultyRuns(folder);
const hasPassed = await (values.aimed ? injectAimed() : injectAtRandom()).finally(() =>
	rmSync(folder, { recursive: true }),
);
process.exitCode = hasPassed ? 0 : 1;

async function injectAtRandom(): Promise<boolean> {
	const scenarios = SCENARIOS.filter(({ group }) => group === values.group);
	if (scenarios.length === 0) throw new Error("--group takes PRP, LL or P-1");

	const totals = { unaffected: 0, repaired: 0, withheld: 0, wrong: 0 };
	let hasFailed = false;
	const first = Number(values.seed);
	for (let seed = first; seed < first + Number(values.runs); seed++) {
		const scenario = scenarios[seed % scenarios.length]!;
		const outcome = await runs.run(scenario, seed);
		totals[outcome.end]++;
		hasFailed ||= outcome.end === "wrong" && (values.group === "PRP" || outcome.fault.includes(".tables"));

		const isShown = values.verbose || outcome.end === "wrong" || outcome.end === "withheld";
		if (isShown) console.log(JSON.stringify({ seed, scenario: scenario.name, ...outcome }));
	}

	console.log(JSON.stringify({ totals }));
	return !hasFailed;
}

async function injectAimed(): Promise<boolean> {
	let hasFailed = false;
	for (const [name, protection] of Object.entries(PROTECTIONS)) {
		if (removed !== undefined && protection !== removed) continue;

		const scenario = SCENARIOS.find((each) => each.name === protection.scenario)!;
		const outcomes = [];
		for (let seed = 1; seed <= (protection.runs ?? 3); seed++) {
			outcomes.push(await runs.runAimed(scenario, protection, seed));
		}

		const bad = outcomes.find(({ end }) => end === "wrong" || end === "withheld");
		const isNoticed = outcomes.some(({ details }) => protection.message.test(details));
		let failure = isNoticed ? undefined : "no run has noticed its fault";
		if (bad !== undefined) failure = `the result is ${bad.end}: ${bad.details}`;
		console.log(JSON.stringify({ protection: name, failure }));
		hasFailed ||= failure !== undefined;
	}

	return !hasFailed;
}
