// Declares the vector code in the middle of the column pass (column-pass.ts), which
// ../generator/turn.ts generates. The "turn" is where one squaring ends and the next begins. It has
// three steps: the last stage of the inverse FFT, the carry, and the first stage of the forward FFT.

/** A function that works in place on some neighbouring columns of the matrix, in all rows. */
declare type ColumnsFunction = (
	/** The address of the first column in row 0. */
	start: usize,
	columns: i32,
	/** The bytes from one row to the next. */
	pitch: usize,
	/** The bytes from one input of a butterfly to the next. */
	bandBytes: usize,
	/** A vector for each row: the carries into the first column, replaced by those out of the last. */
	carries: usize,
	/** The first column's entries in the carry's two tables (../tables.ts). */
	columnWeights: usize,
	flags: usize,
	/** The bytes from the flags of one row to those of the next. */
	flagPitch: usize,
	/** Only for the checked functions: 1 to multiply the number by 3, otherwise 0. */
	triples?: i32,
) => void;

/** The whole turn. */
export declare const turnColumns: ColumnsFunction;
/** The inverse stage and the carry, for a column whose incoming carries are not known yet. */
export declare const suspendColumns: ColumnsFunction;
/** Adds those carries, and does the forward stage. */
export declare const resumeColumns: ColumnsFunction;

/** These also measure the round-off error of every word. */
export declare const turnColumnsChecked: ColumnsFunction;
export declare const suspendColumnsChecked: ColumnsFunction;

/** Weights plain words, and does the forward stage. It ignores `carries`. */
export declare const loadColumns: ColumnsFunction;
/** The inverse of loadColumns(). */
export declare const readColumns: ColumnsFunction;

/** The turn of the whole matrix, for the shortest transforms. */
export declare function turnShort(): void;

/** Rearranges the carries out of the last column for the first (../generator/wrap-carries.ts). */
export declare function wrapCarries(carries: usize, wrapped: usize): void;
