// Changes the engine's source while it is loaded, for the injection of faults (inject.ts). Private
// fields become plain ones, so that a bit can flip in any of them, including those that are added
// later. The intervals are scaled down, so that a test of milliseconds has several checks and many
// steps. Optionally, one protection is removed.
import fs from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";

/** In this file of src/engine, the first text is replaced by the second. */
export type Edit = readonly [file: string, before: string, after: string];

const SCALED_DOWN: readonly Edit[] = [
	["sequence/gerbicz.ts", "MAX_UNCHECKED_SQUARINGS = 1_000_000", "MAX_UNCHECKED_SQUARINGS = 200"],
	["sequence/gerbicz.ts", "MIN_CHECK_INTERVAL_MS = 300_000", "MIN_CHECK_INTERVAL_MS = 0"],
	["host/steps.ts", "FIRST_STEP_BITS = 2e7", "FIRST_STEP_BITS = 4e4"],
	["host/steps.ts", "Math.min(4 * previous,", "Math.min(100,"],
	["sequence/lucas-lehmer.ts", "const INTERVAL_FACTOR = 200", "const INTERVAL_FACTOR = 20"],
	["sequence/lucas-lehmer.ts", "LAST_INTERVAL_FACTOR = 50", "LAST_INTERVAL_FACTOR = 5"],
	["factoring/stage-two.ts", "CHECK_INTERVAL = 25_000", "CHECK_INTERVAL = 100"],
	["saves/save-timer.ts", "MAX_SAVE_SHARE = 0.01", "MAX_SAVE_SHARE = 1"],
	["proof/fermat-verdict.ts", "MAX_ROOT_PRIME = 2 ** 20", "MAX_ROOT_PRIME = 2 ** 10"],
	["proof/prover.ts", "RETRY_MS = { min: 1_000,", "RETRY_MS = { min: 1,"],
	["proof/prover.ts", "Math.max(8_000, exponent / 20)", "8"],
];

/** A run creates several squarers and writes dozens of saves. Without these, that takes most of its time. */
const SPED_UP: readonly Edit[] = [
	["host/flags.ts", "return new WebAssembly.Module(", "return compileKernel[name] ??= new WebAssembly.Module("],
	...["saves/saves.ts", "saves/stage-save.ts"].flatMap((file): Edit[] => [
		[file, "writeAtomically }", "}"],
		[file, "import ", `import { writeAtomically } from "${import.meta.resolve("./write-at-once.ts")}"; import `],
	]),
];

/** Call this before the engine is imported. Loading fails if an edit does not match the source. */
export function openEngine(removal: readonly Edit[]): void {
	for (const name of ["mkdir", "readFile", "rename", "rm"] as const) {
		Reflect.set(fs.promises, name, (...args: unknown[]) =>
			Promise.try(() => Reflect.apply(fs[`${name}Sync`], fs, args)),
		);
	}
	syncBuiltinESMExports();
	registerHooks({
		load(url, context, nextLoad) {
			const loaded = nextLoad(url, context);
			const [, path] = url.split("/src/engine/");
			if (path === undefined) return loaded;

			let source = typeof loaded.source === "string" ? loaded.source : new TextDecoder().decode(loaded.source);
			for (const [file, before, after] of [...SCALED_DOWN, ...SPED_UP, ...removal]) {
				if (file !== path) continue;
				if (!source.includes(before)) throw new Error(`${file} no longer contains: ${before}`);
				source = source.replace(before, after);
			}

			return { ...loaded, source: source.replaceAll(/(?<=[.\s*])#(?=[a-z])/g, "$$") };
		},
	});
}
