// The lengths of the transform at record size: which ones an exponent may use, how the machine chooses
// among them, and that a test gives the same residue whichever it continues with.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { VARIANTS } from "../../../src/engine/kernel/variants.ts";
import { defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { candidateLengths, largestExponent, supportsLength } from "../../../src/engine/squaring/lengths.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { tune } from "../../../src/engine/squaring/tune.ts";
import { LENGTHS, OPTIONAL_LENGTHS } from "../../../src/engine/transform/shape.ts";

const K = 1024;
const EXPONENT = 155_000_023;
const kernel = availableKernels()[0]!;
const pause = (): Promise<void> => Promise.resolve();

test("every kernel supports every length of record size", () => {
	const lengths = [...LENGTHS, ...OPTIONAL_LENGTHS].filter((length) => length >= 7168 * K);
	for (const { name } of VARIANTS) expect(lengths.filter((length) => !supportsLength(name, length))).toEqual([]);
});

test("only lengths that fit are candidates, and an optional one is never the default", () => {
	for (let exponent = 130e6; exponent < 180e6; exponent += 100_000) {
		const lengths = candidateLengths(exponent, kernel);
		expect(LENGTHS).toContain(lengths[0]);
		expect(lengths.filter((length) => largestExponent(length, kernel) < exponent)).toEqual([]);
	}
	expect(candidateLengths(157_000_000, "native-512", true)).toEqual([8448 * K, 8960 * K, 8400 * K]);
	expect(candidateLengths(157_000_000, "native-512", false)).toEqual([8448 * K, 8960 * K]);
});

test("a measurement is found again for its exponent, whichever length has won", async () => {
	const lengths = [2560, 2304, 4096] as const;
	const entry = tune(44_497, { kernels: [kernel], lengths, msPerCandidate: 1 });
	const plans = new PlanFile({ dataDir: null });
	await plans.add(entry);
	expect(lengths).toContain(entry.length);
	expect(plans.find(2304, 1)).toEqual(entry);
	expect(plans.findExactly(entry.length, 1)).toEqual(entry);
});

test("a length that has won for one exponent is not used for a test that it does not fit", async () => {
	const plans = new PlanFile({ dataDir: null });
	await plans.add(winner(8400 * K, 8400 * K));
	const source = new SquarerSource({ threads: 1, kernels: new TrustedKernels([kernel]), plans });
	const exponent = largestExponent(8400 * K, kernel) + 1;
	expect((await source.fastest(exponent, { pause, isChecked: true })).transformLength).toBe(8400 * K);
	expect((await source.fastest(exponent, { pause })).transformLength).toBe(8448 * K);
});

test("a saved test continues at each length that a host may choose, with the same residue", async () => {
	const dataDir = mkdtempSync(join(tmpdir(), "gimps-lengths-"));
	onTestFinished(() => rmSync(dataDir, { recursive: true }));
	const run = async (exponent: number, options: object) => {
		const engine = await createEngine({ workers: 1, threads: 1, dataDir, nice: 0 });
		return engine.test(exponent, { kind: "PRP", factorFirst: false, ...options }).finally(() => engine.close());
	};
	// The start of a long test writes plans.json, with this machine's key.
	const started = new AbortController();
	await expect(run(756_839, { signal: started.signal, onProgress: () => started.abort() })).rejects.toThrow(/abort/i);
	const file = join(dataDir, "plans.json");
	const [machine] = Object.keys(JSON.parse(readFileSync(file, "utf8")));

	const iterations = 300;
	const starts = new Map<number, number>();
	let result;
	for (const length of [8960 * K, 8320 * K, 8400 * K, 8448 * K]) {
		writeFileSync(file, JSON.stringify({ [machine!]: [winner(length, 8320 * K)] }));
		const stop = new AbortController();
		const onProgress = ({ transformLength, resumedAt, iteration }): void => {
			starts.set(transformLength, resumedAt);
			if (length !== 8448 * K && iteration > resumedAt + 30) stop.abort();
		};
		result = await run(EXPONENT, { iterations, signal: stop.signal, onProgress }).catch((error) => error);
	}
	expect([...starts.keys()]).toEqual([8960 * K, 8320 * K, 8400 * K, 8448 * K]);
	expect(new Set(starts.values()).size).toBe(4);
	// The residue that version 1.1.0 computes, with 8960K words throughout.
	expect(result).toMatchObject({ res64: "3F801CD99D8965EF", errors: 0 });
}, 900_000);

function winner(length: number, replaces: number) {
	const { points, columnStages, groupColumns } = defaultShape(length, kernel);
	return { length, replaces, kernel, threads: 1, points, columnStages, groupColumns, msPerIteration: 1 };
}
