import { describe, expect, it } from "vitest";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import type { TestRequest } from "../../../src/engine/engine.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { ExponentTest } from "../../../src/engine/task/exponent-test.ts";
import { bigIntSquarers } from "../squaring/bigint-source.ts";

describe("P-1 before a test", () => {
	const quiet = {
		dataDir: null,
		saveIntervalMs: 1e6,
		signal: new AbortController().signal,
		onProgress: () => {},
		onSquarings: () => {},
		onWarning: () => {},
	};

	it("comes after trial factoring, once, and never in an interim run", async () => {
		const calls: string[] = [];
		const factoring = new Factoring({
			dataDir: null,
			loadKernel: loadFactorKernel,
			costs: new CostModel(),
			onWarning: expect.unreachable,
		});
		factoring.trialFactor = () => Promise.resolve(void calls.push("2kp + 1"));
		factoring.chooseBounds = (exponent) =>
			Promise.resolve(calls.push(`bounds of ${exponent}`) > 2 ? { b1: 100, b2: 200 } : { b1: 300, b2: 2677 });
		factoring.recordBounds = (_, { b1 }) => Promise.resolve(void calls.push(`tried ${b1}`));

		const work = { ...quiet, squarers: bigIntSquarers, factoring };
		const test = async (request: TestRequest): Promise<unknown> => {
			const exponentTest = new ExponentTest({ exponent: 67, ...request }, work);
			return (await exponentTest.findFactor()) ?? exponentTest.test();
		};

		expect(await test({ factorFirst: true })).toMatchObject({ prime: false, factor: "193707721", b1: 300, b2: 2677 });
		expect(await test({ factorFirst: true })).toMatchObject({ prime: false, iterations: 65 });
		expect(await test({ factorFirst: true, iterations: 20 })).toMatchObject({ iterations: 20 });
		expect(await test({ factorFirst: false })).toMatchObject({ iterations: 65 });
		expect(calls).toEqual(["2kp + 1", "bounds of 67", "2kp + 1", "bounds of 67", "tried 100"]);
	});
});
