// Finds the parts of the FFT's matrix on which the column pass works, and their entries in the tables, for the other
// files of the kernel (AssemblyScript). The host has filled the tables, and set the g_ variables
// (engine/kernel/kernel.ts).
//
// A group is a few neighbouring columns, and a segment is a range of groups that one thread takes at a time. A first
// FFT stage of radix g_bands splits the rows into that many ranges, the bands. The matrix begins at g_main, and its
// rows are g_pitch bytes apart. docs/design/arithmetic.md has a picture.
import { FLAG_BYTES } from "../../engine/kernel/tables.ts";
import { COLUMN_WEIGHTS_BYTES, COMPLEX_BYTES } from "./target.ts";

/** Returns g_rows / g_bands, avoiding a slow division. */
export function rowsPerBand(): i32 {
	return g_oddRadix << (2 * g_columnStages);
}

export function bytesPerBand(): usize {
	return rowsPerBand() * g_pitch;
}

/** The address of the group's first column in row 0. */
export function groupAddress(group: i32): usize {
	return g_main + group * g_groupColumns * COMPLEX_BYTES;
}

export function firstGroupOf(segment: i32): i32 {
	return (g_groups * segment) / g_segments;
}

export function columnWeightsOf(group: i32): usize {
	return g_columnWeights + group * g_groupColumns * COLUMN_WEIGHTS_BYTES;
}

/**
 * Returns the address of a column group's flags, which tell carry propagation how to round each word. Their table is
 * laid out like an array flags[group][row in the band][column in the group][band].
 */
export function flagsOf(group: i32): usize {
	return g_flags + group * rowsPerBand() * flagBytesPerRow();
}

export function flagBytesPerRow(): usize {
	return g_groupColumns * flagBytesPerColumn();
}

export function flagBytesPerColumn(): usize {
	return g_bands * FLAG_BYTES;
}
