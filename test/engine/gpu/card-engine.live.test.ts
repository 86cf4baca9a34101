// Whole tests on an engine with a card, which PoCL stands in for. The processor does most squarings, being much faster.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { type EngineOptions, GpuError, type TestOptions } from "../../../src/engine/engine.ts";
import { createEngine as createLibraryEngine } from "../../../src/library/engine.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { descendants, killAndWait } from "../../helpers/process-tree.ts";
import { NEEDS_POCL, POCL, stubDriver } from "./drivers.ts";

const COMPOSITE = 620_003;
/** Its factor 2kp + 1 has the prime k = 2477, so only stage 2 finds it. */
const [FACTORED, FACTOR] = [621_043, "3076647023"];
const SETTINGS = { workers: 1, threads: 1, nice: 0, progressIntervalMs: 0 };

function useDriver(env: Record<string, string>): void {
	for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
}
beforeEach(() => useDriver(POCL));
afterEach(() => void vi.unstubAllEnvs());

async function start(options: Partial<EngineOptions> = {}) {
	const engine = await createEngine({ ...SETTINGS, ...options });
	onTestFinished(() => engine.close());
	return engine;
}

/** Runs the test up to about this iteration, and returns the iteration at which it had resumed. */
async function runUpTo(end: number, options: Partial<EngineOptions>, request: TestOptions, isKilled = false) {
	const others = descendants(process.pid);
	const engine = await start(options);
	const stop = new AbortController();
	let resumed = -1;
	const test = engine.test(COMPOSITE, {
		...request,
		signal: stop.signal,
		onProgress: ({ iteration, resumedAt }) => {
			resumed = resumedAt;
			if (iteration < end || stop.signal.aborted) return;
			if (isKilled) killAndWait(descendants(process.pid).filter((pid) => !others.includes(pid)));
			stop.abort();
		},
	});

	await expect(test).rejects.toThrow("aborted");
	await engine.close();
	return resumed;
}

describe("an engine with a card", { ...NEEDS_POCL, timeout: 900_000 }, () => {
	it("gives the processor's residue and proof, after kills and changes of device", async () => {
		const [dataDir, referenceDir] = [temporaryFolder(), temporaryFolder()];
		const request = (folder: string) =>
			({ kind: "PRP", factorFirst: false, proof: { power: 7, file: join(folder, "proof") } }) as const;
		const reference = await (await start({ dataDir: referenceDir })).test(COMPOSITE, request(referenceDir));

		// After a kill, the test resumes from its first stored residue, that of iteration 4,844.
		const [onCard, onProcessor] = [{ dataDir, gpu: 0 }, { dataDir }];
		await runUpTo(5_500, onCard, request(dataDir), true);
		expect(await runUpTo(11_000, onProcessor, request(dataDir), true)).toBeGreaterThan(4_800);
		const resumedAt = await runUpTo(0, onCard, request(dataDir));
		expect(resumedAt).toBeGreaterThan(4_800);
		expect(await runUpTo(COMPOSITE - 9_000, onProcessor, request(dataDir))).toBeGreaterThan(resumedAt);

		const log: string[] = [];
		const engine = await start({ dataDir, gpu: 0, onLog: (line) => log.push(line) });
		const result = await engine.test(COMPOSITE, request(dataDir));

		expect(result).toMatchObject({ res2048: reference.res2048, errors: 0, transformLength: 36 * 1024 });
		expect(readFileSync(join(dataDir, "proof")).equals(readFileSync(join(referenceDir, "proof")))).toBe(true);
		expect(log).toEqual([]);
	});

	it("does certificates and P-1 like the processor, through the library", async () => {
		const file = join(temporaryFolder(), "start");
		writeFileSync(file, Buffer.alloc(Math.ceil(COMPOSITE / 8), 5));
		const request = { exponent: COMPOSITE, squarings: 100, file };
		const [onCard, onProcessor] = [await start({ gpu: 0 }), await start()];
		expect((await onCard.certify(request)).sha3).toBe((await onProcessor.certify(request)).sha3);

		await using engine = await createLibraryEngine({ gpu: 0, dataDir: temporaryFolder() });
		const search = { method: "P-1", b1: 100, b2: 5_000 } as const;
		const { factor, transformLength } = await engine.factor(FACTORED, search);
		expect([factor, transformLength]).toEqual([FACTOR, 36 * 1024]);
	});

	it("gives up a card that hangs, and tries the next request in a new process", async () => {
		useDriver(stubDriver({ STUB_FAULT: "hang", STUB_AT: "9" }));
		// The self-test must not count as a hang while PoCL compiles it.
		const request = { kind: "PRP", iterations: 300 } as const;
		vi.stubEnv("STUB_AT", "0");
		const expected = await (await start({ gpu: 0, kernel: "opencl-doubles" })).test(COMPOSITE, request);

		vi.stubEnv("STUB_AT", "9");
		const engine = await start({ gpu: 0, kernel: "opencl-doubles", timerScale: 0.1 });
		const failure = await engine.test(COMPOSITE, request).catch((error) => error);
		expect(failure).toBeInstanceOf(GpuError);
		expect(failure.message).toMatch(/^card 0 .* has stopped working \(it does not answer\)/);

		vi.stubEnv("STUB_AT", "0");
		expect(await engine.test(COMPOSITE, request)).toMatchObject({ res64: expected.res64 });
	});

	it("keeps the processor's native code after its driver has crashed", async () => {
		useDriver(stubDriver({ STUB_FAULT: "crash", STUB_AT: "1" }));
		const kernels: unknown[] = [];
		const engine = await start({ gpu: 0, onReady: (report) => kernels.push(report.kernels) });

		await expect(engine.test(COMPOSITE, { iterations: 10 })).rejects.toBeInstanceOf(GpuError);
		expect(kernels).toEqual(Array(5).fill(kernels[0]));
	});
});
