// The constants that describe the kernel for which the files in this folder are being compiled. These files are the
// handwritten part of the SIMD code that squares. The build compiles them once for each kernel, and
// ../generator/include.ts supplies the values. An `if` on a constant costs nothing at run time.
import type { Processor } from "../generator/processors.ts";

export declare const PROCESSOR: Processor;
/** The number of doubles in a vector: 2, 4 or 8. */
export declare const LANES: i32;
/** Whether each lane holds a separate number with its own exponent, rather than a part of one. */
export declare const INDEPENDENT_LANES: bool;

export declare const I32_BYTES: i32;
export declare const DOUBLE_BYTES: i32;
export declare const VECTOR_BYTES: i32;
/** The size of a complex vector: a vector of real parts, followed by one of imaginary parts. */
export declare const COMPLEX_BYTES: i32;
/** The size of the smallest sub-FFT ("node"), which has four complex vectors. */
export declare const NODE_BYTES: i32;
/** The size of the twiddle factors w, w^2, w^3 of a radix-4 butterfly, as three complex numbers. */
export declare const TWIDDLES_BYTES: i32;
/** The size of w, w^2, w^3 as three complex vectors, for twiddle factors that differ from lane to lane. */
export declare const ROW_TWIDDLES_BYTES: i32;
/** The size of one column's entry in the table of the columns' weights. */
export declare const COLUMN_WEIGHTS_BYTES: i32;

/** In a long row, a sub-FFT of this many vectors goes through all its stages before the next sub-FFT starts. */
export declare const BLOCK_COLUMNS: i32;

/** The values, 0 and 1, for the `isMirror` parameters, which say whether a row is the second of its pair (rows.ts). */
export declare const PLAIN_ROW: i32;
export declare const MIRROR_ROW: i32;
