// Groups the test files by how much they depend on real time, and orders them so that the
// processors stay busy.
import { statSync } from "node:fs";
import { defineConfig, type TestProjectInlineConfiguration } from "vitest/config";
import { BaseSequencer, type TestSpecification } from "vitest/node";

/**
 * The judge checks deadlines of seconds in these files. They start first, together with other files
 * that mostly wait.
 */
const JUDGED = ["test/lab/judge/{own-daemon,agreement}.test.ts"];
/**
 * The judge checks deadlines below a second in these files, or starts many nodes, so they run after
 * the others. All have the tag `long`.
 */
const MANY_JUDGED = ["test/lab/judge/{foreign-nodes,network,smallest-node}.test.ts"];
/** These files run real processes and browsers in real time. */
const LIVE = [
	"test/end-to-end/**/*.test.ts",
	"test/lab/judge/endings.test.ts",
	"test/web/{page,browser,standalone,exercise,join,class,tampered}.test.ts",
];
/**
 * These files start Chromium, Firefox and WebKit, each of which keeps a processor busy. All have
 * the tag `long`.
 */
const BROWSERS = ["test/web/engines/*.test.ts"];
/** This file is so sensitive to load that it runs alone. */
const TIMED = ["test/end-to-end/attacks.test.ts"];
/** The timeouts are generous, for busy machines. Only a failing test reaches them. */
const common = {
	root: import.meta.dirname,
	testTimeout: 240_000,
	hookTimeout: 240_000,
	expect: { poll: { timeout: 100_000 } },
	// A new worker for each file would cost half a second of processor time.
	isolate: false,
};
/**
 * Real-time tests are retried in case the machine stalled for a moment. --retry=0 turns this off;
 * .ci/run lists the tests that were retried.
 */
const REAL_TIME_RETRIES = 2;
/** The other tests should never fail by chance. CI still retries them once, and lists them. */
const OTHER_RETRIES = process.env["CI"] === undefined ? 0 : 1;
/** The file for a report in JSON, from which .ci/run counts the tests. */
const REPORT = process.env["TEST_REPORT"];

/**
 * Projects with the same `at` run together, after those with a lower one. `files` is how many files
 * run at once; it must be equal within a group.
 */
function project(
	name: string,
	which: { readonly include: string[]; readonly exclude?: string[] },
	{ at, files, retry = 0 }: { readonly at: number; readonly files: number; readonly retry?: number },
): TestProjectInlineConfiguration {
	return { test: { ...common, ...which, name, retry, maxWorkers: files, sequence: { groupOrder: at } } };
}

/**
 * Starts the files that mostly wait first, and within a project the largest first, so that the
 * processors have work until the end.
 */
class WaitingFirst extends BaseSequencer {
	override sort(files: TestSpecification[]): Promise<TestSpecification[]> {
		const rank = ({ project: { name, config } }: TestSpecification): number =>
			10 * config.sequence.groupOrder + ["judged", "live", "tests"].indexOf(name);
		const bytes = ({ moduleId }: TestSpecification): number => statSync(moduleId).size;
		return Promise.resolve(files.toSorted((a, b) => rank(a) - rank(b) || bytes(b) - bytes(a)));
	}
}

export default defineConfig({
	test: {
		...common,
		sequence: { sequencer: WaitingFirst },
		...(REPORT === undefined ? {} : { reporters: ["default", ["json", { outputFile: REPORT }]] }),
		tags: [
			{ name: "long", description: "rare cases that take long; in npm run test:long, not in npm test" },
			{ name: "rounds", description: "in both, with more rounds in npm run test:long (test/long.ts)" },
		],
		coverage: { provider: "v8", include: ["src/**/*.ts"], exclude: ["src/web/**"], reporter: ["text", "html"] },
		projects: [
			// Most tests spend much time waiting, so it takes five files at once to keep two processors
			// busy.
			project("judged", { include: JUDGED }, { at: 0, files: 5, retry: REAL_TIME_RETRIES }),
			project(
				"live",
				{ include: LIVE, exclude: [...JUDGED, ...MANY_JUDGED, ...TIMED] },
				{ at: 0, files: 5, retry: REAL_TIME_RETRIES },
			),
			project(
				"tests",
				{ include: ["test/**/*.test.ts"], exclude: [...LIVE, ...JUDGED, ...MANY_JUDGED, ...BROWSERS, ...TIMED] },
				{ at: 0, files: 5, retry: OTHER_RETRIES },
			),
			project("many judged", { include: MANY_JUDGED }, { at: 1, files: 2, retry: REAL_TIME_RETRIES }),
			project("browsers", { include: BROWSERS }, { at: 2, files: 2, retry: REAL_TIME_RETRIES }),
			project("timed", { include: TIMED }, { at: 3, files: 1, retry: REAL_TIME_RETRIES }),
		],
	},
});
