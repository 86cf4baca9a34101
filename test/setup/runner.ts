// Adapts vitest's runner:
// - Properties and Math.random() get a fixed seed.
// - Live tests get the tag `long`.
// - Tests that --tags-filter leaves out are not reported, so "skipped" always means that this machine cannot run a test.
// - Tests that share what a beforeAll() has started keep their order under --sequence.shuffle.
// - No process or temporary folder outlives its file.
// - Each file reports its CPU time.
// - A spare worker waits for an idle processor.
import { readFileSync } from "node:fs";
import { crc32 } from "node:zlib";
import { configureGlobal } from "fast-check";
import { type RunnerTask, type RunnerTestFile, type RunnerTestSuite, TestRunner, type VitestTestRunner } from "vitest";
import { SeededRandom } from "../../src/simulation/random.ts";
import { cleanUp } from "../helpers/clean-up.ts";
import { SEED } from "../helpers/seed.ts";
import { awaitTurn } from "./spare-workers.ts";

declare module "vitest" {
	interface TaskMeta {
		cpuMs?: number;
	}
}

configureGlobal({ seed: SEED });

export default class Runner extends TestRunner {
	#cpuMsAtStart = 0;

	override onCollectStart(file: RunnerTestFile): void {
		this.#cpuMsAtStart = cpuMs();
		if (file.name.endsWith(".live.test.ts")) file.tags = [...(file.tags ?? []), "long"];
		seedFor(file);
		super.onCollectStart(file);
	}

	override onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
		if (suite === suite.file) {
			cleanUp();
			suite.meta.cpuMs = cpuMs() - this.#cpuMsAtStart;
		}
		return super.onAfterRunSuite(suite);
	}

	override onBeforeRunSuite(suite: RunnerTestSuite): Promise<void> {
		seedFor(suite);
		if (hasSharedState(suite)) suite.shuffle = false;
		return super.onBeforeRunSuite(suite);
	}

	override onBeforeRunTask(test: RunnerTask): Promise<void> {
		seedFor(test);
		return super.onBeforeRunTask(test);
	}

	/** Vitest reports the tests before it calls a subclass's onCollected(), so this wraps its own. */
	onBeforeCollect(this: VitestTestRunner): Promise<void> {
		const report = this.onCollected!.bind(this);
		this.onCollected = (files) => {
			for (const file of files) file.tasks = selected(file.tasks);
			// A file without tests stays an error, unless the filter has emptied it.
			this.config.passWithNoTests = files.every(({ mode }) => mode === "skip");
			return report(files);
		};
		return awaitTurn();
	}
}

/** The CPU time of this process and, on Linux, of the child processes that it has waited for. */
function cpuMs(): number {
	const { user, system } = process.cpuUsage();
	const ownMs = (user + system) / 1_000;
	if (process.platform !== "linux") return ownMs;
	// These are cutime and cstime in proc(5), in ticks of 10 ms.
	const ticks = readFileSync("/proc/self/stat", "utf8").replace(/.*\) /, "").split(" ").slice(13, 15);
	return ownMs + 10 * (Number(ticks[0]) + Number(ticks[1]));
}

/** A test gets the same numbers whether it runs alone or after others. */
function seedFor({ fullName }: RunnerTask): void {
	Math.random = new SeededRandom(crc32(`${SEED} ${fullName}`)).next;
}

function hasSharedState(suite: RunnerTestSuite): boolean {
	const isShared = TestRunner.getSuiteHooks(suite).beforeAll.length > 0;
	return isShared || (suite !== suite.file && hasSharedState(suite.suite ?? suite.file));
}

function selected(tasks: readonly RunnerTask[]): RunnerTask[] {
	return tasks.filter((task) => {
		if (task.type === "test") return TestRunner.matchesTags(task.tags ?? []);
		task.tasks = selected(task.tasks);
		return task.tasks.length > 0 || task.mode !== "skip";
	});
}
