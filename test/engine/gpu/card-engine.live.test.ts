// An engine with a card, which PoCL stands in for. In test/pipeline/gpu.live.test.ts, a card ends a test and proves it.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { type EngineOptions, GpuError, type TestOptions } from "../../../src/engine/engine.ts";
import { digestOf } from "../../../src/engine/host/digest.ts";
import { proofPoints } from "../../../src/engine/proof-points.ts";
import { residueFolder } from "../../../src/engine/proof-power.ts";
import { createEngine as createLibraryEngine } from "../../../src/library/engine.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { descendants, killAndWait } from "../../helpers/process-tree.ts";
import { FACTOR, FACTORED, FIRST, NEEDS_POCL, POCL, stubDriver } from "./drivers.ts";

/** With this proof power, a test soon stores its first residue. */
const POWER = 8;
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
	const test = engine.test(FIRST, {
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
	it("stores the processor's residues for a proof, after kills and changes of device", async () => {
		const [dataDir, referenceDir] = [temporaryFolder(), temporaryFolder()];
		const request = (folder: string) =>
			({ kind: "PRP", factorFirst: false, proof: { power: POWER, file: join(folder, "proof") } }) as const;

		// After a kill, the test resumes from its first stored residue, that of iteration 2,422.
		const [onCard, onProcessor] = [{ dataDir, gpu: 0 }, { dataDir }];
		await runUpTo(3_100, onCard, request(dataDir), true);
		expect(await runUpTo(6_200, onProcessor, request(dataDir), true)).toBeGreaterThan(2_400);

		const log: string[] = [];
		const onLog = (line: string) => log.push(line);
		const resumedAt = await runUpTo(0, { ...onCard, onLog }, request(dataDir));
		expect(resumedAt).toBeGreaterThan(2_400);
		const end = resumedAt + 15_000;
		expect(await runUpTo(end, { ...onProcessor, onLog }, request(dataDir))).toBeGreaterThan(resumedAt);
		expect(log).toEqual([]);

		await runUpTo(end, { dataDir: referenceDir }, request(referenceDir));
		const points = proofPoints(FIRST, POWER).filter((point) => point < end - 5_000);
		const digestsIn = (folder: string) =>
			points.map((point) => digestOf(readFileSync(join(residueFolder(folder, FIRST), `${point}.residue`))));
		expect(digestsIn(dataDir)).toEqual(digestsIn(referenceDir));
	});

	it("does certificates and P-1 like the processor, through the library", async () => {
		const file = join(temporaryFolder(), "start");
		writeFileSync(file, Buffer.alloc(Math.ceil(FIRST / 8), 5));
		const request = { exponent: FIRST, squarings: 100, file };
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
		const expected = await (await start({ gpu: 0, kernel: "opencl-doubles" })).test(FIRST, request);

		vi.stubEnv("STUB_AT", "9");
		const engine = await start({ gpu: 0, kernel: "opencl-doubles", timerScale: 0.1 });
		const failure = await engine.test(FIRST, request).catch((error) => error);
		expect(failure).toBeInstanceOf(GpuError);
		expect(failure.message).toMatch(/^card 0 .* has stopped working \(it does not answer\)/);

		vi.stubEnv("STUB_AT", "0");
		expect(await engine.test(FIRST, request)).toMatchObject({ res64: expected.res64 });
	});

	it("keeps the processor's native code after its driver has crashed", async () => {
		useDriver(stubDriver({ STUB_FAULT: "crash", STUB_AT: "1" }));
		const kernels: unknown[] = [];
		const engine = await start({ gpu: 0, onReady: (report) => kernels.push(report.kernels) });

		await expect(engine.test(FIRST, { iterations: 10 })).rejects.toBeInstanceOf(GpuError);
		expect(kernels).toEqual(Array(5).fill(kernels[0]));
	});
});
