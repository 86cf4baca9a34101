// Prints the tests that fail and a summary, and on a terminal the progress meanwhile.
// `npm test -- --reporter=verbose` lists every test.
import { DefaultReporter, type TestCase, type TestModule, type TestModuleState } from "vitest/node";

export default class Reporter extends DefaultReporter {
	protected override printTestModule(module: TestModule): void {
		if (module.state() === "failed") super.printTestModule(module);
	}

	protected override printTestCase(moduleState: TestModuleState, test: TestCase): void {
		if (test.result().state === "failed") super.printTestCase(moduleState, test);
	}
}
