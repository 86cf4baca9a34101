// `npm run benchmark -- profile`, as a contributor runs it.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test } from "vitest";
import { isNative, lanesOf } from "../../../src/engine/kernel/variants.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";

const profile = (...args: string[]) =>
	promisify(execFile)(process.execPath, [join(import.meta.dirname, "main.ts"), ...args]);

test("the passes have about the operations of two FFTs", { timeout: 120_000 }, async ({ skip }) => {
	const kernel = availableKernels()[0]!;
	skip(!isNative(kernel), "the limits are measured in machine code, which does not run here");

	const { stdout } = await profile("1257787", "0.1");
	expect(stdout).toContain("64K words");

	const rows = [...stdout.matchAll(/^\| (?:rows|columns) \| ([\d,]+)(?: \| [\d.]+){5} \|$/gm)];
	expect(rows).toHaveLength(2);

	const counted = rows.reduce((sum, [, count]) => sum + Number(count!.replaceAll(",", "")), 0);
	// 2^15 complex points take 7.5 stages of radix 4, each with 7 operations for each point.
	const twoFfts = (2 * 7.5 * 7 * 2 ** 15) / lanesOf(kernel);
	expect(counted).toBeGreaterThan(twoFfts);
	expect(counted).toBeLessThan(1.5 * twoFfts);
});

test("for WebAssembly it lists the kernel's functions", async () => {
	const { stdout } = await profile("86243", "0.3", "--kernel", "wasm-128");
	// On a busy machine there are few samples, so any one function may be missing.
	expect(stdout).toMatch(/% +wasm-128\/row\w+/);
});
