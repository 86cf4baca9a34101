// A user whose machine could compute faster is told so once, with the remedy.
import { afterEach, expect, it, vi } from "vitest";
import { createEngine } from "../../src/engine/create-engine.ts";
import type { EngineOptions } from "../../src/engine/engine.ts";
import { skipIf } from "../helpers/skip.ts";

const hasMachineCode = process.arch === "x64" && ["linux", "win32"].includes(process.platform);
afterEach(() => {
	vi.unstubAllEnvs();
});

/**
 * Runs a short test and the start of days of trial factoring in processes without an FFI. Returns
 * the log after each.
 */
async function logsWithoutFfi(options: Pick<EngineOptions, "kernel">): Promise<string[][]> {
	// A Node that does not know the flag has no node:ffi anyway.
	const hasFlag = process.allowedNodeEnvironmentFlags.has("--no-experimental-ffi");
	vi.stubEnv("NODE_OPTIONS", hasFlag ? "--no-addons --no-experimental-ffi" : "--no-addons");

	const lines: string[] = [];
	const engine = await createEngine({ workers: 1, threads: 1, nice: 0, onLog: (line) => lines.push(line), ...options });
	try {
		await engine.test(4_423);
		const afterShortWork = [...lines];
		const stop = new AbortController();
		let reports = 0;
		const onProgress = (): void => (++reports === 2 ? stop.abort() : undefined);
		await expect(
			engine.factor(160_000_103, { method: "TF", bits: 75 }, { signal: stop.signal, onProgress }),
		).rejects.toThrow("abort");

		return [afterShortWork, lines];
	} finally {
		await engine.close();
	}
}

it(
	"long work without machine code warns once, and short work does not",
	skipIf(!hasMachineCode, "there are no native kernels for this platform"),
	async () => {
		expect(await logsWithoutFfi({})).toEqual([
			[],
			[expect.stringMatching(/longer than it could.*has no node:ffi.*koffi.*: use Node 26/)],
		]);
	},
);

it(
	"there is no warning if the user has chosen the kernel",
	skipIf(!hasMachineCode, "there are no native kernels for this platform"),
	async () => {
		expect(await logsWithoutFfi({ kernel: "wasm-fma-128" })).toEqual([[], []]);
	},
);

it(
	"--kernel native fails with one cause and its remedy",
	skipIf(!hasMachineCode, "there are no native kernels for this platform"),
	async () => {
		await expect(logsWithoutFfi({ kernel: "native" })).rejects.toThrow(/here; [^;]*koffi[^;]*: use Node 26[^;]*$/);
	},
);
