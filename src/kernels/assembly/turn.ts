// Declares the vector code in the middle of the column pass (column-pass.ts), which ../generator/turn.ts generates. The
// "turn" is where one squaring ends and the next begins. It has three steps: the last stage of the inverse FFT, the
// carry, and the first stage of the forward FFT.
//
// The number's digits, or "words", run along the rows of a matrix of SIMD vectors. So carries pass from column to
// column, while the two stages combine different rows. The first column of a thread's range gets its carries last, so
// its turn is "suspended" halfway and "resumed" when they are known.

/** A function that works in place on some neighbouring columns of the matrix, in all rows. */
declare type ColumnsFunction = (
	/** The address of the first column in row 0. */
	start: usize,
	columns: i32,
	/** The bytes from one row to the next. */
	pitch: usize,
	/** The size in bytes of a band, one of the equal ranges of rows. A butterfly takes one input from each band. */
	bandBytes: usize,
	/** The address of one carry vector per row. On entry these are the incoming carries, and on return the outgoing. */
	carries: usize,
	/** The address of the first column's weights, by which words are multiplied for the FFT. */
	columnWeights: usize,
	/**
	 * The address of the first column's flags: bits that give each word's exact weight and size
	 * (engine/kernel/tables.ts).
	 */
	flags: usize,
	/** The bytes from the flags of one row to those of the next. */
	flagPitch: usize,
) => void;

/** Ends one squaring and begins the next: the last inverse FFT stage, carry propagation and the first forward stage. */
export declare const turnColumns: ColumnsFunction;
/** The inverse stage and the carry, for a column whose incoming carries are not known yet. */
export declare const suspendColumns: ColumnsFunction;
/** Completes a suspended column: adds its incoming carries, and does the forward stage. */
export declare const resumeColumns: ColumnsFunction;

/** The ...Checked variants also measure the round-off error of every word. */
export declare const turnColumnsChecked: ColumnsFunction;
export declare const suspendColumnsChecked: ColumnsFunction;
/** The ...Tripling variants also multiply the number by 3. */
export declare const turnColumnsTripling: ColumnsFunction;
export declare const suspendColumnsTripling: ColumnsFunction;

/** Before the first squaring: weights the words, and does the forward stage. It ignores `carries`. */
export declare const loadColumns: ColumnsFunction;
/** The inverse of loadColumns(). */
export declare const readColumns: ColumnsFunction;

/** Does the work of turnColumns() for the whole matrix in one call. Only the shortest transforms use it. */
export declare function turnShort(): void;

/** Converts the last column's outgoing `carries` to the first column's incoming carries, stored at `wrapped`. */
export declare function wrapCarries(carries: usize, wrapped: usize): void;
