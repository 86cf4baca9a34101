// Generates the one stage of the FFT that works across the lanes of a vector; all other stages treat each lane
// separately. It is the first stage of a row, and is said to "mix" the lanes. Its inverse "unmixes" them.
//
// Mixing is a small DFT with twiddle factors. It takes the numbers in a vector as the coefficients of a polynomial, and
// evaluates that at another root of unity in each lane. With two lanes:
//
//   mix:     (a, b)  ->  (a + b w, a - b w)          w depends on the row
//   unmix:   (x, y)  ->  (x + y, (x - y) / w)        which is (2 a, 2 b)
//
// In general it is split() of ../reference/fft.ts, with the number of lanes as the radix. Processors differ in how they
// move numbers between lanes, so each has its own file, and this one chooses.
import type { Emitter } from "./emitter.ts";
import { emitAvx2Mixing } from "./lane-mixing-avx2.ts";
import { emitAvx512Mixing } from "./lane-mixing-avx512.ts";
import { emitWebAssemblyMixing } from "./lane-mixing-web-assembly.ts";

const EMITTERS = { webAssembly: emitWebAssemblyMixing, avx2: emitAvx2Mixing, avx512: emitAvx512Mixing };

/**
 * Emits mixLanes() and unmixLanes(), which work on a whole row in place. Rows are squared in pairs, and the second one,
 * the mirror row, needs its results in the opposite order of lanes. For that there are mixLanesMirrored() and
 * unmixLanesMirrored().
 */
export function emitLaneMixing(e: Emitter): void {
	EMITTERS[e.processor.name](e);
}
