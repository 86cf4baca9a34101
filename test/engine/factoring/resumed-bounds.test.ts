// P-1 chooses its bounds by the available memory, which may have changed when it resumes.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { loadFactorKernel } from "../../../src/engine/factoring/factor-kernel.ts";
import { searchFactor } from "../../../src/engine/factoring/factor-search.ts";
import { Factoring } from "../../../src/engine/factoring/factoring.ts";
import { CostModel } from "../../../src/engine/host/cost-model.ts";
import { bigIntSquarers } from "../squaring/bigint-source.ts";

function contextIn(dataDir: string | null) {
	const quiet = { dataDir, onProgress: () => {}, onSquarings: () => {}, onWarning: () => {} };
	const factoring = new Factoring({ ...quiet, loadKernel: loadFactorKernel, costs: new CostModel() });
	return { ...quiet, factoring, squarers: bigIntSquarers, saveIntervalMs: 1e6, signal: new AbortController().signal };
}

it("finishes a saved stage 2 even if a larger B1 is now better", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-bounds-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	const context = contextIn(dataDir);
	const first = { exponent: 1_277, search: { method: "P-1", b1: 20, b2: 1_000 } } as const;
	const stop = new AbortController();
	await expect(
		searchFactor(first, { ...context, signal: stop.signal, onStageTwo: () => stop.abort() }),
	).rejects.toThrow("abort");

	const search = { method: "P-1", b1: "auto", factoredBits: 0, testsSaved: 200 } as const;
	expect(await searchFactor({ ...first, search }, context)).toMatchObject(first.search);
});

it("skips P-1 before a short test, unless it is requested", async () => {
	const context = contextIn(null);
	const { factoring } = context;
	expect(await factoring.chooseBounds(185_021, 100)).toEqual({ b1: 0, b2: 0 });
	expect((await factoring.chooseBounds(300_007, 100)).b1).toBeGreaterThan(0);

	const search = { method: "P-1", b1: "auto", factoredBits: 0, testsSaved: 200 } as const;
	expect((await searchFactor({ exponent: 1_277, search }, context)).b1).toBeGreaterThan(0);
});
