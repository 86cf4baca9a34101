// The transform lengths for exponents of record size.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createEngine } from "../../../src/engine/create-engine.ts";
import { VARIANTS } from "../../../src/engine/kernel/variants.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { largestExponent, supportsLength } from "../../../src/engine/squaring/lengths.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { LENGTHS } from "../../../src/engine/transform/shape.ts";
import { temporaryFolder } from "../../helpers/clean-up.ts";
import { isFullSweep } from "../../helpers/long.ts";

const K = 1024;
const EXPONENT = 155_000_023;
const kernel = availableKernels()[0]!;
const pause = (): Promise<void> => Promise.resolve();

test("every kernel supports every length of record size", () => {
	const lengths = LENGTHS.filter((length) => length >= 7168 * K);
	for (const { name } of VARIANTS) expect(lengths.filter((length) => !supportsLength(name, length))).toEqual([]);
});

test("only a test with Gerbicz's check does without the safety margin", async () => {
	const source = new SquarerSource({
		threads: 1,
		kernels: new TrustedKernels([kernel]),
		plans: new PlanFile({ dataDir: null }),
	});
	const exponent = largestExponent(8320 * K, kernel) + 1;
	expect((await source.fastest(exponent, { pause, isChecked: true })).transformLength).toBe(8320 * K);
	expect((await source.fastest(exponent, { pause })).transformLength).toBe(8448 * K);
});

test("a plan of 1.2.0 that chose 8400K words does no harm, and the residue is the same", async () => {
	const dataDir = temporaryFolder();
	const run = async (exponent: number, options: object) => {
		const engine = await createEngine({ workers: 1, threads: 1, dataDir, nice: 0 });
		return engine.test(exponent, { kind: "PRP", factorFirst: false, ...options }).finally(() => engine.close());
	};
	// The start of a long test writes plans.json, with this machine's key.
	const started = new AbortController();
	await expect(run(756_839, { signal: started.signal, onProgress: () => started.abort() })).rejects.toThrow(/abort/i);
	const file = join(dataDir, "plans.json");
	const [machine] = Object.keys(JSON.parse(readFileSync(file, "utf8")));

	const shape = { points: 21, columnStages: 0, groupColumns: 4 };
	const entry = { length: 8400 * K, replaces: 8320 * K, kernel, threads: 1, ...shape, msPerIteration: 1 };
	writeFileSync(file, JSON.stringify({ [machine!]: [entry] }));
	// Version 1.1.0 computed the first residue, with 8960K words, and GMP the second.
	const [iterations, res64] = isFullSweep ? [300, "3F801CD99D8965EF"] : [30, "C797DDBC6C85A5C8"];
	expect(await run(EXPONENT, { iterations })).toMatchObject({
		res64,
		transformLength: 8320 * K,
		errors: 0,
	});
}, 900_000);
