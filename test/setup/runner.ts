// Adapts vitest's runner in three ways. Properties get a fixed seed. Live tests get the tag `long`,
// except the smoke tests. Tests that --tags-filter leaves out are not reported, so that "skipped"
// always means that this machine cannot run a test.
import { configureGlobal } from "fast-check";
import { type RunnerTask, type RunnerTestFile, TestRunner, type VitestTestRunner } from "vitest";
import { SEED } from "../helpers/seed.ts";

configureGlobal({ seed: SEED });

export default class Runner extends TestRunner {
	override onCollectStart(file: RunnerTestFile): void {
		if (file.name.endsWith(".live.test.ts") && file.projectName !== "smoke") file.tags = [...(file.tags ?? []), "long"];
		super.onCollectStart(file);
	}

	/** Vitest reports the tests before it calls a subclass's onCollected(), so this wraps its own. */
	onBeforeCollect(this: VitestTestRunner): void {
		const report = this.onCollected!.bind(this);
		this.onCollected = (files) => {
			for (const file of files) file.tasks = selected(file.tasks);
			// A file without tests stays an error, unless the filter has emptied it.
			this.config.passWithNoTests = files.every(({ mode }) => mode === "skip");
			return report(files);
		};
	}
}

function selected(tasks: readonly RunnerTask[]): RunnerTask[] {
	return tasks.filter((task) => {
		if (task.type === "test") return TestRunner.matchesTags(task.tags ?? []);
		task.tasks = selected(task.tasks);
		return task.tasks.length > 0 || task.mode !== "skip";
	});
}
