// Adds a handwritten file from ../assembly/ to a kernel, the SIMD code that squares. Those files contain the loops and
// the address arithmetic, and call the vector code that this folder generates.
//
// They are written in the part of AssemblyScript (TypeScript with integer types) that the compiler for machine code
// also accepts. It has no booleans at run time, no `||`, and no `break` in loops, and only the first argument of a call
// may contain a call that is not inlined.
import { readFileSync } from "node:fs";
import * as kernel from "../../engine/kernel/kernel.ts";
import * as tables from "../../engine/kernel/tables.ts";
import { TWIDDLES_BYTES } from "./butterflies.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";
import { BLOCK_COLUMNS } from "./long-rows.ts";
import { type Constants, preprocess } from "./preprocessor.ts";

/** The functions that the host can call. Other exports are only for the other files of the kernel. */
const ENTRY_POINTS: readonly (keyof kernel.KernelFunctions)[] = [
	"iterate",
	"iterateTogether",
	"runPass",
	"prepareMultiplier",
	"convolve",
	"settle",
	"sumPhase",
	"loadGroup",
	"readGroup",
];

/** Appends a file from ../assembly/ to the kernel. `ownConstants` supplies its `declare const` values. */
export function include(e: Emitter, file: string, ownConstants: Constants = {}): void {
	const source = readFileSync(new URL(`../assembly/${file}`, import.meta.url), "utf8");
	e.line(preprocess(source, { ...kernel, ...tables, ...targetConstants(e), ...ownConstants }, ENTRY_POINTS));
}

/** The values of the constants that ../assembly/target.ts declares and explains. */
function targetConstants(e: Emitter): Constants {
	return {
		PROCESSOR: e.processor,
		LANES: e.lanes,
		INDEPENDENT_LANES: e.independentLanes,
		I32_BYTES: Int32Array.BYTES_PER_ELEMENT,
		DOUBLE_BYTES: BYTES_PER_DOUBLE,
		VECTOR_BYTES: e.vectorBytes,
		COMPLEX_BYTES: e.complexBytes,
		NODE_BYTES: e.nodeBytes,
		TWIDDLES_BYTES,
		ROW_TWIDDLES_BYTES: e.rowTwiddlesBytes,
		COLUMN_WEIGHTS_BYTES: tables.columnWeightDoubles(e) * BYTES_PER_DOUBLE,
		BLOCK_COLUMNS,
		PLAIN_ROW: 0,
		MIRROR_ROW: 1,
	};
}
