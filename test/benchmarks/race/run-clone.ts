// run-clone.ts CLONE FOLDER WORK: does the work with that clone's engine, and prints its progress as
// mprime does.
import { join } from "node:path";
import type { Engine, FactorProgress } from "../../../src/engine/engine.ts";
import type { Settings } from "./programs.ts";
import type { Work } from "./work.ts";

/** The engine measures no shapes for a test this short. */
const UNTUNED_ITERATIONS = 50_000;

const [clone, dataDir, json] = process.argv.slice(2) as [string, string, string];
const { exponents, threads = 1, memoryMib = 1_000, search, avx2, tunes }: Work & Settings = JSON.parse(json);
const { createEngine } = await import(join(clone, "src/engine/create-engine.ts"));
const kernel = avx2 ? "native-256" : "auto";
const engine: Engine = await createEngine({ workers: exponents.length, threads, memoryMib, dataDir, nice: 0, kernel });
await Promise.all(exponents.map(run));
console.log("No work to do");
await engine.close();

function run(exponent: number): Promise<unknown> {
	if (search !== undefined) return engine.factor(exponent, search, { onProgress });
	const length = tunes || exponent < 20_000_000 ? {} : { iterations: UNTUNED_ITERATIONS };
	return engine.test(exponent, { kind: "PRP", factorFirst: false, ...length, onProgress });
}

function onProgress(progress: FactorProgress): void {
	const worker = exponents.indexOf(progress.exponent) + 1;
	const print = (done: number): void => console.log(`[Worker #${worker}] ${(100 * done).toFixed(12)}% complete`);
	if (progress.kind === "TF") print(progress.done);
	else if (progress.kind === "PRP") print(progress.iteration / progress.exponent);
	else if (progress.kind === "P-1") print(progress.iteration / progress.iterations);
}
