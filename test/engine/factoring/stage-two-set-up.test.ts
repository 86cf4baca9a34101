import { afterEach, expect, it, vi } from "vitest";
import { StageTwo } from "../../../src/engine/factoring/stage-two.ts";
import { chooseStageTwo } from "../../../src/engine/factoring/stage-two-plan.ts";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { setClock } from "../host/clock.ts";
import { residueBytes } from "../reference.ts";

afterEach(() => vi.restoreAllMocks());

it("if stage 2 of P-1 is still setting up after minutes, its save tells the next process to use half the memory", () => {
	let ms = 0;
	setClock(() => (ms += 1_000));

	const range = { b1: 100, from: 10_000, b2: 100_000 };
	const plan = chooseStageTwo(range.from, range.b2, 60)!;
	const base = residueBytes(9n, 89);
	const stage = new StageTwo({ ...range, squarer: new BigIntSquarer(89), plan, base, start: base });
	expect(stage.state().maxSlots, "a quick stop says nothing about the set-up").toBeUndefined();

	// Each state() reads the clock, which then advances by 1 s. So 200 s pass without progress.
	for (let reading = 0; reading < 200; reading++) stage.state();
	expect(stage.state().maxSlots).toBe(Math.max(16, Math.floor(plan.slots / 2)));

	while (stage.iteration < stage.iterations) stage.advance(100);
	expect(stage.state().maxSlots, "a stage that advances keeps its memory").toBeUndefined();
});
