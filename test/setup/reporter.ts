// Prints the tests that fail and a summary, with the seed after a failure and the reasons for any
// skipped tests. `npm test -- --reporter=verbose` lists every test.
//
// If EXPECTED_SKIPS is set, as in .ci/run, any skip whose reason does not match that pattern fails the run.
import { DefaultReporter, type TestCase, type TestModule, type TestModuleState } from "vitest/node";
import { SEED } from "../helpers/seed.ts";

const MAX_PREVIEW_LENGTH = 1_500;

export default class Reporter extends DefaultReporter {
	protected override printTestModule(module: TestModule): void {
		if (module.state() === "failed") super.printTestModule(module);
	}

	protected override printTestCase(moduleState: TestModuleState, test: TestCase): void {
		if (test.result().state === "failed") super.printTestCase(moduleState, test);
	}

	/** Prints a failure immediately, because vitest's own account comes only when the whole run has ended. */
	override onTestCaseResult(test: TestCase): void {
		super.onTestCaseResult(test);
		const { state, errors } = test.result();
		if (state !== "failed" || this.isTTY) return;

		this.log(`FAILED ${test.module.relativeModuleId} > ${test.fullName}`);
		for (const { stack, message, cause, diff } of errors) {
			const texts = [stack ?? message, cause?.message, diff];
			for (const text of texts) {
				if (text) this.log(text.slice(0, MAX_PREVIEW_LENGTH));
			}
		}
	}

	override onTestRunEnd(...[modules, errors, outcome]: Parameters<DefaultReporter["onTestRunEnd"]>): void {
		super.onTestRunEnd(modules, errors, outcome);
		if (outcome === "interrupted") return;

		this.#printSkips(modules.flatMap((module) => [...module.children.allTests("skipped")]));
		if (outcome === "passed") this.#failIfNoneRan(modules.flatMap((module) => [...module.children.allTests()]));

		const { GIMPS_SEED } = process.env;
		if (outcome === "failed") {
			this.log(`Seed: ${GIMPS_SEED === undefined ? `${SEED}, the default` : `GIMPS_SEED=${SEED}`}`);
			const { shuffle, seed } = this.ctx.config.sequence;
			if (shuffle) this.log(`Order: --sequence.shuffle --sequence.seed=${seed}`);
		}
	}

	/** Without this, a mistyped -t would look like a passing run. */
	#failIfNoneRan(tests: readonly TestCase[]): void {
		const pattern = this.ctx.config.testNamePattern;
		if (pattern === undefined || tests.some((test) => test.result().state === "passed")) return;
		this.error(`No test ran with -t ${pattern.source}: check the name, and use npm run test:all for long tests`);
		process.exitCode = 1;
	}

	#printSkips(tests: readonly TestCase[]): void {
		const { EXPECTED_SKIPS: expected = "." } = process.env;
		const pattern = this.ctx.config.testNamePattern;
		for (const [reason, { length }] of Map.groupBy(tests, (test) => reasonOf(test, pattern))) {
			const isExpected = expected !== "" && new RegExp(expected).test(reason);
			this.log(
				`${isExpected ? "Skipped" : "UNEXPECTEDLY skipped"} ${length} ${length === 1 ? "test" : "tests"}: ${reason}`,
			);
			if (!isExpected) process.exitCode = 1;
		}
	}
}

function reasonOf(test: TestCase, namePattern: RegExp | undefined): string {
	const result = test.result();
	const reason = (result.state === "skipped" && result.note) || test.meta().skipReason;
	if (reason) return reason;
	return namePattern === undefined ? `no reason is given in ${test.module.relativeModuleId}` : "not selected by -t";
}
