// What P-1 costs at record size, if a card does its first stage and the processor its second.
import { expect, it } from "vitest";
import { Factoring } from "../../src/engine/factoring/factoring.ts";
import { loadFactorKernel } from "../../src/engine/factoring/factor-kernel.ts";
import { bestBounds, costInSquarings, factorProbability } from "../../src/engine/factoring/p-minus-1-bound.ts";
import { CostModel } from "../../src/engine/host/cost-model.ts";
import { DEEP_FACTORING_TESTS } from "../../src/pipeline/estimates.ts";

const [EXPONENT, SLOTS] = [160_000_103, 100];

it.each([30, 300])("beside a card that is %d times as fast, P-1 pays and fits into the previous test", (speedup) => {
	const costs = new CostModel();
	const factoring = new Factoring({
		dataDir: null,
		costs,
		loadKernel: () => loadFactorKernel({}),
		onWarning: () => {},
	});
	const boundsWith = (hasCard: boolean) => {
		const testSeconds = (DEEP_FACTORING_TESTS * costs.testSeconds(EXPONENT)) / speedup;
		const prices = factoring.withDepth({ testSeconds, isTrialOnly: false, hasCard }).prices(EXPONENT);
		return bestBounds({ exponent: EXPONENT, factoredBits: 76, slots: SLOTS, ...prices });
	};

	const bounds = boundsWith(true);
	const stageOne = costInSquarings(SLOTS, { ...bounds, b2: 0 });
	const stageTwo = costInSquarings(SLOTS, bounds) - stageOne;
	expect(stageOne / EXPONENT).toBeLessThan(factorProbability({ exponent: EXPONENT, factoredBits: 76, ...bounds }));
	expect((stageTwo * speedup) / EXPONENT).toBeLessThan(0.25);
	expect(bounds.b1).toBeGreaterThan(2 * boundsWith(false).b1);
});
