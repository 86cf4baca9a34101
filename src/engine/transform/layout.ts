// Decides where everything lies in the memory of a kernel, the SIMD code that squares by FFT: the matrices with the
// residues, the tables, and each thread's work areas. All addresses are in bytes. Each part starts on a new cache line,
// so that threads do not disturb each other.
//
// A residue, a number modulo 2^p - 1, is a matrix of complex vectors, whose rows are `pitch` bytes apart. The kernel
// gets the addresses in its "fields", global variables (../kernel/kernel.ts).
//
// Stage 2 of P-1 factoring also stores many residues, in numbered "slots", and uses them as the coefficients of
// polynomials. The host tells the kernel which slots to multiply or add by writing their numbers into "records" in this
// memory (records.ts).
import {
	CONSTANTS_END,
	COUNTERS,
	type FieldValues,
	MAX_RAISE_BITS,
	MAX_SUMS,
	NARROW_GROUP_BYTES,
	POLYNOMIAL,
	POLYNOMIAL_CACHE_BYTES,
	POLYNOMIAL_PIECE_BYTES,
	SUBTRACTION,
} from "../kernel/kernel.ts";
import { COPRIME_STAGES, hasOddTwiddles } from "../kernel/points.ts";
import { rowPairs, specialRowsOf } from "./row-order.ts";
import type { Shape } from "./shape.ts";
import { mapTables } from "./table-views.ts";

/** A cache line has 64 bytes, or 128 in Apple's processors. */
const CACHE_LINE_BYTES = 128;
const DOUBLE_BYTES = 8;
const I32_BYTES = 4;
const PAGE_BYTES = 4096;
/** Each thread has this many spare rows for the row pass. */
const SCRATCH_ROWS = 3;

/** Unused bytes after each row. Without them, the vectors of a column would all compete for the same few cache sets. */
const ROW_PADDING_BYTES = 128;
/**
 * From this size, rows get over a page of padding. Otherwise the pages of a column would compete for the same few
 * entries of the TLB (address translation cache).
 */
const LONG_ROW_BYTES = 2 ** 17;
const LONG_ROW_PADDING_BYTES = ROW_PADDING_BYTES + PAGE_BYTES + NARROW_GROUP_BYTES;
/** Rows of at least this size get LONGEST_ROW_PADDING_BYTES of padding, which was 2 to 4 % faster on Zen 3. */
const LONGEST_ROW_BYTES = 2 ** 20;
const LONGEST_ROW_PADDING_BYTES = 3 * NARROW_GROUP_BYTES;
/** Matrices up to this size get no padding. */
const MAX_UNPADDED_BYTES = 8192;

/** Size of the record that describes a product of two slots: a product of polynomials with one coefficient. */
export const PRODUCT_BYTES = POLYNOMIAL.entries + POLYNOMIAL.entryBytes;

/**
 * Threads divide the columns into segments. With several segments for each thread, the others can take over work from
 * one that is delayed.
 */
const SEGMENTS_PER_THREAD = 4;

/**
 * Returns the size, in 32-bit integers, of the record that tells the kernel which sums to compute, such as
 * a (b + c) + d (e + f) - g. A sum has up to coefficients / 2 products, each given by three slot numbers.
 */
export function sumsLength(coefficients: number): number {
	// Both estimates are rounded up generously.
	const forProducts = 2 * coefficients;
	const forOtherSlotsAndEndMarks = 12;
	return MAX_SUMS * (forProducts + forOtherSlotsAndEndMarks);
}

export interface LayoutOptions {
	readonly shape: Shape;
	readonly threads: number;
	/** Number of slots, each of which can store a residue in addition to the current one. Default: 0. */
	readonly slots?: number;
	/** Number of coefficients of the longest polynomials that are multiplied. Default: 0. */
	readonly coefficients?: number;
}

export type Layout = ReturnType<typeof layOut>;

export function layOut({ shape, threads, slots = 0, coefficients = 0 }: LayoutOptions) {
	const segments = threads === 1 ? 1 : Math.min(shape.groups, SEGMENTS_PER_THREAD * threads);
	let end = CONSTANTS_END;
	const allocate = (bytes: number): number => {
		const start = end;
		end += Math.ceil(bytes / CACHE_LINE_BYTES) * CACHE_LINE_BYTES;
		return start;
	};

	const vectorBytes = shape.lanes * DOUBLE_BYTES;
	const complexBytes = 2 * vectorBytes;
	const rowBytes = shape.columns * complexBytes;
	const pitch = rowBytes + paddingOf(rowBytes, shape.rows);
	// Round up to an odd number of cache lines, so that slots do not compete for the same cache sets.
	const slotBytes = (Math.ceil((shape.rows * pitch) / CACHE_LINE_BYTES) | 1) * CACHE_LINE_BYTES;
	const multipliesPolynomials = coefficients > 0;

	// The order of the allocate() calls below is the order in memory.
	return {
		pitch,
		slotBytes,
		/** The current residue, the one by which it is multiplied, and the stored ones. */
		main: allocate(slotBytes),
		multiplier: allocate(slotBytes),
		slots: allocate(slots * slotBytes),
		/**
		 * The carries out of each segment (range of columns), plus one set for the carries that wrap around into the first
		 * segment.
		 */
		carries: allocate((segments + 1) * shape.rows * vectorBytes),
		segments,
		/** The counters with which threads divide the work and wait for each other. */
		counters: allocate(COUNTERS.bytes),
		/** For powers of 3: whether each squaring is followed by a multiplication by 3. */
		raiseBits: allocate(I32_BYTES * MAX_RAISE_BITS),
		/** For a product of polynomials: the slots of its coefficients, and its twiddle factors. */
		polynomial: allocate(POLYNOMIAL.entries + coefficients * POLYNOMIAL.entryBytes),
		polynomialRoots: allocate(2 * coefficients * DOUBLE_BYTES),
		/** A record for a product of two slots, for each thread. */
		products: allocate(multipliesPolynomials ? threads * PRODUCT_BYTES : 0),
		sums: allocate(I32_BYTES * sumsLength(coefficients)),
		tables: mapTables(shape, (size) => allocate(size * DOUBLE_BYTES)),
		threads: Array.from({ length: threads }, (_, thread) => ({
			scratch: allocate(SCRATCH_ROWS * rowBytes),
			/** The largest round-off errors so far. */
			roundOff: allocate(vectorBytes),
			/** Where in the matrix a Lucas-Lehmer step subtracts its 2. */
			subtractions: allocate(shape.lanes * SUBTRACTION.bytes),
			polynomialArea: allocate(multipliesPolynomials ? polynomialAreaBytes(coefficients, pitch, thread) : 0),
			/**
			 * This thread's private carry buffer, used instead of `carries` when it processes a polynomial coefficient alone.
			 */
			ownCarries: allocate(multipliesPolynomials ? 2 * shape.rows * vectorBytes : 0),
		})),
		bytes: end,
	};
}

function paddingOf(rowBytes: number, rows: number): number {
	if (rows * rowBytes <= MAX_UNPADDED_BYTES) return 0;
	if (rowBytes >= LONGEST_ROW_BYTES) return LONGEST_ROW_PADDING_BYTES;
	return rowBytes >= LONG_ROW_BYTES ? LONG_ROW_PADDING_BYTES : ROW_PADDING_BYTES;
}

/** The size of a thread's work area for products of polynomials. */
function polynomialAreaBytes(coefficients: number, pitch: number, thread: number): number {
	// The kernel copies ordinary rows into the work area one piece at a time. Each coefficient needs four pieces: two
	// rows from each of the two polynomials. The kernel uses larger pieces if they still fit the cache.
	const forSmallestPieces = 4 * coefficients * POLYNOMIAL_PIECE_BYTES;
	const forPieces = coefficients > 1 ? Math.max(forSmallestPieces, POLYNOMIAL_CACHE_BYTES) : forSmallestPieces;
	// The one or two "special" rows (../kernel/kernel.ts) are copied whole, which needs room for two rows per coefficient
	// plus four scratch rows. Only thread 0 does that for polynomials with more than one coefficient.
	const wholeRows = 2 * (thread === 0 ? coefficients : 1) + 4;
	return Math.max(forPieces, wholeRows * pitch);
}

/** The values of one thread's kernel globals, plus the addresses of two buffers that slot-tasks.ts uses. */
export type ThreadFields = FieldValues & { readonly products: number; readonly ownCarries: number };

/** Returns the fields for thread 0. Those of the other threads differ only in the addresses in `layout.threads`. */
export function fieldValues(shape: Shape, layout: Layout): ThreadFields {
	const [area] = layout.threads;
	if (area === undefined) throw new RangeError("a transform needs a thread");
	// Rows are squared in pairs, except for one or two "special" ones.
	const specialRows = specialRowsOf(shape);
	const isTwiddled = hasOddTwiddles(shape.points, shape.oddRadix);
	return {
		...shape,
		...layout,
		...area,
		...layout.tables,
		// The ranges of rows into which the first stage of the FFT splits the matrix.
		bands: shape.points,
		subtrahend: 0,
		hasOddTwiddles: Number(isTwiddled),
		coprimeStages: isTwiddled ? 0 : (COPRIME_STAGES.get(shape.oddRadix)?.length ?? 0),
		pairCount: rowPairs(shape).length,
		specialRows: specialRows.length,
		secondSpecialRow: specialRows[1] ?? 0,
		threads: layout.threads.length,
		words: shape.length,
	};
}
