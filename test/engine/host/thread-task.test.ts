import { expect, it } from "vitest";
import { runInThread } from "../../../src/engine/host/thread-task.ts";
import { gcd, HALF_GCD_MODULE, jacobi } from "../../../src/engine/integers/half-gcd.ts";
import { tune, TUNE_MODULE } from "../../../src/engine/squaring/tune.ts";

const pause = (): Promise<void> => Promise.resolve();

it("returns the function's result, or rejects with its error", async () => {
	expect(await runInThread(HALF_GCD_MODULE, gcd, [12n, 18n], pause)).toBe(6n);
	expect(await runInThread(HALF_GCD_MODULE, jacobi, [5n, 7n], pause)).toBe(-1);
	await expect(runInThread(TUNE_MODULE, tune, [1e10], pause)).rejects.toThrow("too large");
});

it("terminates the thread when the work is aborted", async () => {
	const aborted = Promise.reject(new Error("aborted"));
	aborted.catch(() => {});
	await expect(runInThread(TUNE_MODULE, tune, [10_000_019, { msPerCandidate: 1e5 }], () => aborted)).rejects.toThrow(
		"aborted",
	);
});
