// What the three implementations of lane mixing share. Mixing is the stage of the FFT that works
// across the lanes of a vector, and unmixing is its inverse (lane-mixing.ts).
import type { Complex, Emitter } from "./emitter.ts";

export const MIXING_FUNCTIONS = { forward: "mixLanes", inverse: "unmixLanes" } as const;

/**
 * These functions work on the `columns` complex vectors at `data`. `roots` points to the row's
 * twiddle factors. Machine code meanwhile prefetches half a row at `nextRow`.
 */
export const MIXING_PARAMETERS = "data: usize, columns: i32, roots: usize, nextRow: usize";

/** Emits the code for single vectors of one row. */
export interface RowMixer {
	/** Loads the complex vector that is `offset` doubles after the pointer, and mixes it. */
	readonly mix: (pointer: string, offset: number) => Complex;
	readonly unmix: (z: Complex) => Complex;
}

/** Loads a row's twiddle factors from the pointer `roots`. A mirror row is the second of a pair. */
export type LaneMixer = (roots: string, isMirrorRow?: boolean) => RowMixer;

/** Emits the variant for mirror rows of a function, where they differ only in their twiddle factors. */
export function emitMirroredAlias(e: Emitter, name: string): void {
	e.function(`${name}Mirrored(${MIXING_PARAMETERS})`, () => e.line(`${name}(data, columns, roots, nextRow);`));
}

/** Loads the complex vector (a b c d) as (a b a b) and (c d c d), which needs no shuffle. */
export function loadHalves(e: Emitter, pointer: string, offset: number): [lower: Complex, upper: Complex] {
	const loadHalf = (start: number): Complex => ({
		re: e.load(pointer, start, "half"),
		im: e.load(pointer, start + e.lanes, "half"),
	});
	return [loadHalf(offset), loadHalf(offset + e.lanes / 2)];
}
