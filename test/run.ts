// Runs a benchmark (`npm run benchmark -- NAME`) or a longer check (`npm run verify -- NAME`), and passes on all
// further arguments.
import { globSync } from "node:fs";
import { basename } from "node:path";

const FILES: Record<string, Record<string, string>> = {
	benchmark: {
		...Object.fromEntries(globSync("test/benchmarks/*.bench.ts").map((file) => [basename(file, ".bench.ts"), file])),
		profile: "test/benchmarks/profile/main.ts",
		proof: "test/benchmarks/record-proof/main.ts",
	},
	verify: {
		arm: "test/end-to-end/arm/verify.sh",
		cards: "test/engine/gpu/verify.ts",
		engine: "test/engine/verify.ts",
		events: "test/events/verify.ts",
		factors: "test/engine/factoring/verify.ts",
		faults: "test/engine/faults/inject.ts",
		protections: "test/engine/faults/remove-protections.ts",
		slurm: "test/end-to-end/slurm/verify.ts",
		soak: "test/soak/soak.ts",
		windows: "test/end-to-end/windows/verify.ts",
	},
};

const [script = "", name = "", ...args] = process.argv.slice(2);
const files = FILES[script]!;
if (!Object.hasOwn(files, name)) {
	console.error(`usage: npm run ${script} -- NAME, where NAME is one of ${Object.keys(files).toSorted().join(", ")}`);
	process.exit(2);
}

const file = files[name]!;
const program = file.endsWith(".sh") ? ["/usr/bin/env", "bash"] : [process.execPath];
// The simulations allocate many short-lived objects.
const flags = name === "fleet" ? ["--max-semi-space-size=64"] : [];
process.execve!(program[0]!, [...program, ...flags, file, ...args], process.env);
