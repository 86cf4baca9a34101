// Pauses in the middle of a test of the real engine.
import { afterEach, expect, it, onTestFinished } from "vitest";
import { PauseGate } from "../../../src/daemon/compute/pause-gate.ts";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { TestBed } from "../../helpers/test-bed.ts";

const bed = new TestBed();
afterEach(() => bed.close());

it("a paused test is saved, continues from there, and can be cancelled", { timeout: 180_000 }, async () => {
	const gate = new PauseGate();
	const engine = gate.guard(await createEngine({ workers: 1, threads: 1, nice: 0, dataDir: bed.folder() }));
	onTestFinished(() => engine.close());
	const cancel = new AbortController();
	let report = Promise.withResolvers<number>();
	const result = engine.test(756_839, {
		factorFirst: false,
		signal: cancel.signal,
		onProgress: ({ iteration }) => {
			if (iteration > 0) report.resolve(iteration);
		},
	});
	const before = await report.promise;
	await gate.pause();
	expect(gate.runningCount).toBe(0);
	expect(await engine.savedTests()).toMatchObject([{ exponent: 756_839 }]);
	report = Promise.withResolvers();
	gate.resume();
	expect(await report.promise).toBeGreaterThanOrEqual(before);
	await gate.pause();
	cancel.abort(new Error("cancelled"));
	await expect(result).rejects.toThrow("cancelled");
});
