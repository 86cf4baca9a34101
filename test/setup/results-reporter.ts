// Appends a line of JSON to a file whenever a test file ends, so that even an interrupted run leaves its results.
// .ci/summary.js reads these lines.
import { appendFileSync } from "node:fs";
import type { Reporter, TestModule } from "vitest/node";

export default class ResultsReporter implements Reporter {
	readonly #path: string;

	constructor({ outputFile }: { readonly outputFile: string }) {
		this.#path = outputFile;
	}

	onTestModuleEnd(module: TestModule): void {
		const { collectDuration, duration } = module.diagnostic();
		const result = {
			file: module.relativeModuleId,
			state: module.state(),
			wallMs: Math.round(collectDuration + duration),
			cpuMs: Math.round(module.meta().cpuMs ?? 0),
			tests: Array.from(module.children.allTests(), (test) => ({
				name: test.fullName,
				state: test.result().state,
				wallMs: Math.round(test.diagnostic()?.duration ?? 0),
			})),
		};
		appendFileSync(this.#path, `${JSON.stringify(result)}\n`);
	}
}
