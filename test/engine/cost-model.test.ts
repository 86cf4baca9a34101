// What the estimates of a test's time learn from.
import { expect, it } from "vitest";
import type { TestResult } from "../../src/engine/engine.ts";
import { CostModel } from "../../src/engine/host/cost-model.ts";
import { isLongTest } from "../../src/search/limits.ts";

function afterTest(exponent: number, seconds: number): CostModel {
	const costs = new CostModel();
	costs.recordResult({ kind: "LL", exponent, iterations: exponent, prime: false, seconds } as TestResult);
	return costs;
}

it.for([11, 23, 1_277])("a wait for the processor during the test of %i changes no estimate", (exponent) => {
	for (const next of [41, 9_689]) {
		expect(afterTest(exponent, 5).testSeconds(next)).toBe(new CostModel().testSeconds(next));
	}
});

it("a test that takes real work does", () => {
	expect(afterTest(86_249, 5).testSeconds(86_249)).toBeCloseTo(5);
});

it.for([6_599, 50_021, 99_991])("a starved test of %i stays a short test", (exponent) => {
	expect(isLongTest(exponent, afterTest(exponent, 600).testSeconds(exponent))).toBe(false);
});

it("a larger test takes as long as it was measured to take", () => {
	expect(afterTest(200_003, 600).testSeconds(200_003)).toBeCloseTo(600);
});

it("a test that was mostly run on another device does not replace the speed of this one", () => {
	const exponent = 160_000_103;
	const costs = afterTest(exponent, 20_000);
	costs.recordResult({ kind: "PRP", exponent, iterations: exponent, prime: false, seconds: 3_000_000 } as TestResult);
	expect(costs.testSeconds(exponent)).toBeCloseTo(20_000);
});
