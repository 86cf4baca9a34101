// The interface between a kernel, the generated SIMD code (WebAssembly or x86-64) that squares a
// number modulo 2^p - 1, and its host (../transform/): the functions that a kernel exports, the
// fields (global variables) that the host sets, and the layout of the tables that the host fills.
//
// A kernel squares with a weighted FFT (docs/ARITHMETIC.md). The number is cut into N words, and
// each even word forms a complex number, a point, with the next odd one. The points are stored as a
// matrix of vectors. One squaring goes through it twice: the row pass completes the FFT of each
// row, squares it and transforms it back; the column pass completes the inverse FFT, carries from
// word to word, and begins the next FFT.
//
//   weight      Words have one of two sizes. Each word is multiplied by a weight between 1 and 2 that makes up for this (../transform/weights.ts).
//   L           lanes: the doubles in a vector. A complex vector has L real parts, followed by L imaginary parts.
//   R, CL       the numbers of rows and columns of the matrix of complex vectors
//   W, group    The column pass works on a group of W neighbouring columns at a time.
//   T, band     The rows form T bands of successive rows. The first stage of the FFT is a DFT of T points, one from each band.
//   F, chunk    Up to two stages of odd radix divide each band into F chunks; without them F = 1. Later stages have radix 4, or L across the lanes.
//   node, zeta  A node is the input of a sub-FFT: a polynomial modulo y^n - zeta. A stage of radix k splits each node into k smaller ones.
//   twiddles    the factors w, w^2 ... w^(k - 1) by which that stage multiplies the parts of a node, where w^k = zeta
//   mirror      The mirror of a point, node or row is the one with the conjugate zeta. The two must be squared together, because the words are real.
//   special     One or two special rows are their own mirrors. All other rows form pairs.

/**
 * The fields, each with its description. The kernel calls them g_main, g_pitch and so on. Addresses
 * are in bytes; isAddress() relies on "address of".
 */
export const FIELDS = {
	main: "address of the matrix with the residue; between two iterations its columns are transformed and its rows are not",
	pitch: "bytes from one row of a matrix to the next",
	multiplier: "address of the matrix by which main is multiplied, completely transformed",
	subtrahend: "address of the matrix that OPERATION.multiplyDifference subtracts from the multiplier",
	carries:
		"address of the carries: R vectors for each segment, by row of a band and band, and R more for those that wrap around from the last segment to the first",
	columnRoots: "address of the twiddles of the column pass's radix-4 stages: w, w^2, w^3 for each stage and node",
	carryOrder:
		"address of an i32 for each row, in the order of the number's words: the index of its vector in the carries",
	oddRoots: "address of the twiddles of the odd stage, if it has any: w, w^2 ... w^(F - 1) for each band",
	rowRoots:
		"address of the factor of the row pass's twiddles that depends on the node: w, w^2, w^3 for each node of the last stage",
	rowTwiddles:
		"address of the factor of the row pass's twiddles that depends on the row: vectors w, w^2, w^3 for each row and stage",
	laneRoots: "address of the twiddles of the stage that works across the lanes of a vector, for each row",
	specialWeights: "address of (1 + zeta) / 4 for each point of the special rows",
	specialMirrors:
		"address of an i32 for each point of the special rows: the offset of its mirror point in the row, in bytes",
	scratch: "address of this thread's three spare rows, for copies of mirror points and for multiplier - subtrahend",
	pairs: "address of the pairs of a row and its mirror row: two i32 each",
	pairCount: "number of these pairs",
	specialRows: "number of special rows: 2 if R is even, otherwise 1",
	secondSpecialRow: "index of the special row other than row 0",
	rowWeights:
		"address of the rows' factors of the weights: a vector and its inverse for each row of a band and each band",
	columnWeights:
		"address of the columns' factors of the weights: COLUMN_WEIGHTS for the even and the odd word of each column",
	wordWeights:
		"address of the complete weights, in short transforms: 2^b weight and 2 / (N weight) for all words, in the order of the flags",
	constants: "address of the table that CONSTANTS describes",
	flags: "address of the words' flags: FLAG_BYTES for each group, row of a band, column of the group, and band",
	flagTable: "address of each of the FLAGGED_VALUES for each of flagBits()",
	bands: "T",
	oddRadix: "F",
	hasOddTwiddles: "1 if F is one stage with twiddles, 0 if it is coprime to T",
	chunks: "T * F; each chunk has 4^columnStages rows",
	rows: "R = T * F * 4^columnStages",
	columns: "CL = 4^rowStages",
	columnStages: "number of radix-4 stages in the column pass",
	rowStages: "number of radix-4 stages in the row pass",
	groupColumns: "W",
	groups: "CL / W",
	segments:
		"number of segments: ranges of groups that have their own carries, so that threads can process them independently",
	roundOff: "address of this thread's vector of the largest round-off errors (distances of results from integers)",
	pointRoots:
		"address of the matrix of the DFT of T points: T complex numbers for each input, in the order of binOrder()",
	threads: "number of threads that work together",
	counters: "address of the counters that the threads share: COUNTERS",
	subtractions: "address of this thread's SUBTRACTION records, one for each residue",
	words: "N",
	raiseBits: "address of an i32 for each squaring of OPERATION.raise: 1 if the result is multiplied by 3",
	slots: "address of the slots: further matrices, in which the host stores residues",
	slotBytes: "bytes from one slot to the next",
	polynomial: "address of the POLYNOMIAL record",
	polynomialRoots: "address of the twiddles of the FFT over the coefficients of a polynomial, stage by stage",
	polynomialArea: "address of this thread's work area for products of polynomials",
	sums: "address of the list of sums of products (END_OF_LIST)",
} as const;

export type Field = keyof typeof FIELDS;
export type FieldValues = Readonly<Record<Field, number>>;

export function isAddress(field: Field): boolean {
	return FIELDS[field].startsWith("address of ");
}

/** The functions that a squaring kernel exports. All their parameters are 32-bit integers. */
export interface KernelFunctions {
	/** Does `count` iterations of an OPERATION. An iteration is a row pass and a column pass. */
	iterate(count: number, operation: number): void;
	/** The same with several threads, all of which must call it. */
	iterateTogether(count: number, operation: number): void;
	/** Does one PASS of a squaring in this thread, for tests and measurements. */
	runPass(pass: number): void;
	/** Transforms the rows of the residue at `multiplier`, so that main can be multiplied by it. */
	prepareMultiplier(): void;
	/**
	 * Computes one of the CONVOLVE_PARTS parts of a cyclic product of polynomials. The results still
	 * need settle().
	 */
	convolve(coefficients: number, firstRadix: number, part: number): void;
	/**
	 * Turns the result of convolve() at `main` into a normal residue: transforms its rows back, and
	 * does a column pass, which carries. If `isProduct` is 1, the polynomials have one coefficient,
	 * and this also does the work of convolve().
	 */
	settle(isProduct: number): void;
	/**
	 * Does a SUM_PHASE for one of as many parts as there are segments. `main` must be the slot that
	 * gets the first sum.
	 */
	sumPhase(phase: number, part: number): void;
	/** Weights and transforms the columns of a group, after the host has written words there. */
	loadGroup(group: number): void;
	/** The reverse, which leaves the words there for the host to read. */
	readGroup(group: number): void;
}

export interface Kernel {
	readonly functions: KernelFunctions;
	setField(field: Field, value: number): void;
}

/**
 * What an iteration computes: x^2; x^2 - 2; x^2 or 3 x^2, as `raiseBits` says; x * multiplier; x *
 * (multiplier - subtrahend). Kernels rely on the order: every operation before `multiply` squares.
 */
export const OPERATION = { square: 0, squareMinusTwo: 1, raise: 2, multiply: 3, multiplyDifference: 4 } as const;

/** The index of a slot, a cell of memory for one residue. */
export type Slot = number;
/** In place of a slot: the number 0 as an input, or a result that is not needed. */
export const NO_SLOT = -1;

export const PASS = { rows: 0, columns: 1 } as const;

/** The largest number of squarings in one call of OPERATION.raise. */
export const MAX_RAISE_BITS = 1024;

/**
 * The area of the memory where a WebAssembly kernel has the constants that are compiled into it.
 * The host's data follows.
 */
export const CONSTANTS_ADDRESS = 1024;
export const CONSTANTS_END = 4096;

/**
 * Offsets in the record for the "- 2" of a Lucas-Lehmer step. The host writes the exponent, and the
 * shift by which the residue is rotated. In each step the kernel updates the shift, and writes
 * where the bit with the value 2 is: group, band, row in the band, column, lane, odd or even word,
 * bit in the word.
 */
export const SUBTRACTION = {
	exponent: 0,
	shift: 4,
	group: 8,
	band: 12,
	row: 16,
	column: 20,
	lane: 24,
	odd: 28,
	bit: 32,
	bytes: 40,
} as const;

/**
 * Offsets in the record that describes a product of polynomials with n coefficients. It starts with
 * the doubles 1 and 1 / n. Then come n entries of four i32: the slots that hold this coefficient of
 * the first factor, the second factor and the result (-1 for none), and the index of the entry that
 * has the conjugate root after the FFT over the coefficients.
 */
export const POLYNOMIAL = {
	one: 0,
	scale: 8,
	entries: 16,
	first: 0,
	second: 4,
	result: 8,
	mirror: 12,
	entryBytes: 16,
} as const;

/**
 * A product of polynomials takes this many calls of convolve(), because a call cannot be
 * interrupted.
 */
export const CONVOLVE_PARTS = 16;

/** convolve() tries to keep its work area within this size, so that it can stay in the L2 cache. */
export const POLYNOMIAL_CACHE_BYTES = 2 ** 19;
/** But it takes no smaller pieces of a slot than this, because memory delivers them too slowly. */
export const POLYNOMIAL_PIECE_BYTES = 256;

/**
 * `sums` is a list of i32. Each of its sums has the slot for the result, and three lists: products
 * a (b + c) of three slots each, where c may be -1 for none; slots to add; and slots to subtract.
 * This number ends every list.
 */
export const END_OF_LIST = -2;
export const MAX_SUMS = 16;

/**
 * `add` computes all sums, and transforms the rows of the first one back. `turn` and `finish` are
 * its column pass, which carries, and `prepare` transforms its rows again.
 */
export const SUM_PHASE = { add: 0, turn: 1, finish: 2, prepare: 3 } as const;

/**
 * Offsets of the two counters of the threads' barrier, and of the counter of work items. They are
 * 64 bytes apart, a cache line on most processors.
 */
export const COUNTERS = { arrived: 0, generation: 64, items: 128, bytes: 192 } as const;

/**
 * The width of the groups of long transforms in machine code. The column pass prefetches this far
 * ahead, which is then the next group.
 */
export const NARROW_GROUP_BYTES = 512;

/**
 * Whether vectors have the 8 lanes of AVX-512, which can select lanes by masks and permute them
 * freely.
 */
export function isWide(lanes: number): boolean {
	return lanes === 8;
}
