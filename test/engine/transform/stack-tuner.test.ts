// Each call is made exactly once, whatever the stack address, and its errors are passed on.
import { expect, test } from "vitest";
import { StackTuner } from "../../../src/engine/transform/stack-tuner.ts";

test("each call is made once and in order, during and between the trials of stack depths", () => {
	const tuner = new StackTuner();
	const made: number[] = [];
	for (let i = 0; i < 80; i++) {
		tuner.run(1, () => {
			made.push(i);
			// Calls of at least a millisecond are compared.
			for (const start = performance.now(); performance.now() - start < 1;);
		});
	}
	expect(made).toEqual(Array.from({ length: 80 }, (_, i) => i));
	expect(() =>
		tuner.run(1, () => {
			throw new RangeError("thrown inside");
		}),
	).toThrow("thrown inside");
});
