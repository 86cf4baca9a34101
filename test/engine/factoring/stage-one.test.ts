import { describe, expect, it } from "vitest";
import { stageOneExponent } from "../../../src/engine/factoring/stage-one.ts";
import { convertOldSave } from "../../../src/engine/factoring/stage-one-old-saves.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { leastCommonMultiple, residueBytes } from "../reference.ts";

describe("the exponent of stage 1", () => {
	it("is 2p times the least common multiple of 1 to B1", () => {
		for (const [exponent, b1] of [
			[3, 2],
			[23, 40],
			[31, 1],
			[86_243, 300],
		] as const) {
			expect(BigInt(`0b${stageOneExponent(exponent, b1)}`)).toBe(2n * BigInt(exponent) * leastCommonMultiple(b1));
		}
	});

	it("is resumed at the right bit from every save of earlier versions, which used sliding windows", () => {
		const [exponent, window] = [2203, 4];
		const power = stageOneExponent(exponent, 60);

		const modulus = (1n << BigInt(exponent)) - 1n;
		const squarer = new BigIntSquarer(exponent);
		for (let iteration = 0; iteration <= power.length - window; iteration++) {
			const save = oldSave({ exponent, power, window, iteration });
			const { iterations, state } = convertOldSave(save, power, squarer);
			expect(iterations).toBe(power.length - 1);
			expect(state.current.iteration).toBe(iteration + window - 1);

			squarer.load(1n);
			squarer.raise(Uint8Array.from(power.slice(0, iteration + window), Number));
			expect(state.current.residue).toEqual(residueBytes(squarer.read() % modulus, exponent));
			expect(convertOldSave({ iterations, state, history: save.history }, power, squarer).state).toBe(state);
		}
	});
});

/**
 * A save as those versions wrote it. Its residue includes the first window and every later one that
 * had ended.
 */
function oldSave({
	exponent,
	power,
	window,
	iteration,
}: {
	exponent: number;
	power: string;
	window: number;
	iteration: number;
}) {
	const squarer = new BigIntSquarer(exponent);
	squarer.load(3n ** BigInt(`0b${power.slice(0, window)}`));

	let next = power.indexOf("1", window);
	for (let index = window; index < window + iteration; index++) {
		squarer.square(1);
		const end = power.lastIndexOf("1", next + window - 1) + 1;
		if (next < 0 || end !== index + 1) continue;
		squarer.multiply(squarer.digitsOf(3n ** BigInt(`0b${power.slice(next, end)}`)));
		next = power.indexOf("1", end);
	}

	const point = { iteration, shift: 0, residue: squarer.readBytes() };
	const history = { seconds: 1, errors: 0, roundOff: 0 };
	return {
		iterations: power.length - window,
		state: { kind: "P-1" as const, exponent, current: point, verified: point },
		history,
	};
}
