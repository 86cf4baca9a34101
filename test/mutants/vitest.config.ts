// `npm run mutants` measures the tests of the core by the mistakes that they do not notice. It
// draws GIMPS_MUTANTS mutants (default: 200) of the protocol, the search and the node with
// GIMPS_MUTANT_SEED, runs each test again for every mutant that it reaches (runner.ts), and lists
// those that survive in dist/mutants.txt. Arguments select test files, as for `npm test`.
import { globSync, readFileSync } from "node:fs";
import { defineConfig } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";
import { SeededRandom } from "../../src/simulation/random.ts";
import { type Mutant, mutantsOf, withSwitches } from "./mutate.ts";

const root = new URL("../..", import.meta.url).pathname;
/** The simulator caches the answers of exponents.ts, so a mutant there would outlive its turn. */
const files = globSync("src/{protocol,search,node}/**/*.ts", { cwd: root }).filter(
	(file) => !file.endsWith("/exponents.ts"),
);

function draw(count: number, random: SeededRandom): Mutant[] {
	const pool = files.toSorted().flatMap((file) => mutantsOf(file, readFileSync(root + file, "utf8")));
	const drawn: Mutant[] = [];
	while (drawn.length < count && pool.length > 0) {
		const mutant = pool.splice(random.integer(0, pool.length - 1), 1)[0]!;
		if (!drawn.some(({ file, start, end }) => file === mutant.file && start < mutant.end && mutant.start < end))
			drawn.push(mutant);
	}
	return drawn;
}

const { GIMPS_MUTANTS = "200", GIMPS_MUTANT_SEED = "1" } = process.env;
const mutants = draw(Number(GIMPS_MUTANTS), new SeededRandom(Number(GIMPS_MUTANT_SEED))).map((mutant, number) => ({
	...mutant,
	number,
}));

/**
 * The cheap tests come first, so that few mutants are left for the simulations. Of those, the
 * worlds notice most.
 */
class CheapFirst extends BaseSequencer {
	override sort(specifications: TestSpecification[]): Promise<TestSpecification[]> {
		const rank = ({ moduleId }: TestSpecification): number =>
			moduleId.includes("/world/") ? 1 : 2 * Number(moduleId.includes("/simulation/"));
		return Promise.resolve(specifications.toSorted((a, b) => rank(a) - rank(b)));
	}
}

export default defineConfig({
	plugins: [
		{
			name: "mutants",
			enforce: "pre",
			transform: (source, id) =>
				withSwitches(
					source,
					mutants.filter(({ file }) => root + file === id),
				),
		},
	],
	test: {
		root,
		include: ["test/{protocol,search,node,simulation}/**/*.test.ts"],
		tags: [{ name: "long" }],
		runner: "test/mutants/runner.ts",
		env: { GIMPS_MUTANT_LIST: JSON.stringify(mutants) },
		sequence: { sequencer: CheapFirst },
		isolate: false,
		maxWorkers: 1,
		testTimeout: 0,
	},
});
