// Decides where everything lies in the memory of a kernel, the SIMD code that squares by FFT: the
// matrices with the residues, the tables, and each thread's work areas. All addresses are in bytes.
// Each part starts on a new cache line, so that threads do not disturb each other. Most names here
// are those of the kernel's fields (global variables), which FIELDS in ../kernel/kernel.ts
// describes.
import {
	CONSTANTS_END,
	COUNTERS,
	MAX_RAISE_BITS,
	MAX_SUMS,
	NARROW_GROUP_BYTES,
	POLYNOMIAL,
	POLYNOMIAL_CACHE_BYTES,
	POLYNOMIAL_PIECE_BYTES,
	SUBTRACTION,
} from "../kernel/kernel.ts";
import {
	columnWeightDoubles,
	CONSTANTS,
	FLAG_BYTES,
	FLAGGED_VALUES,
	flagBits,
	laneRootVectors,
	maxLengthWithWeightTable,
} from "../kernel/kernel.ts";
import type { FieldValues } from "../kernel/kernel.ts";
import { hasOddTwiddles } from "../kernel/points.ts";
import { rowPairs, type Shape, specialRowsOf } from "./shape.ts";

/** A cache line has 64 bytes, or 128 in Apple's processors. */
const CACHE_LINE_BYTES = 128;
const DOUBLE_BYTES = 8;

/**
 * Unused bytes after each row. Without them, the vectors of a column would all compete for the same
 * few cache sets.
 */
const ROW_PADDING_BYTES = 128;
/**
 * From this size, rows get a page and a narrow group more. Otherwise the pages of a column would
 * compete in the same way for the cache of address translations.
 */
const LONG_ROW_BYTES = 2 ** 17;
const LONG_ROW_PADDING_BYTES = ROW_PADDING_BYTES + 4096 + NARROW_GROUP_BYTES;
/** Matrices up to this size get no padding. */
const MAX_UNPADDED_BYTES = 8192;

/**
 * Size of the record that describes a product of two slots: a product of polynomials with one
 * coefficient.
 */
export const PRODUCT_BYTES = POLYNOMIAL.entries + POLYNOMIAL.entryBytes;

/**
 * Threads divide the columns into segments. With several segments for each thread, the others can
 * take over work from one that is delayed.
 */
const SEGMENTS_PER_THREAD = 4;

/** Room for the list of MAX_SUMS sums, each with a few more slots than there are coefficients. */
export function sumsLength(coefficients: number): number {
	return MAX_SUMS * (2 * coefficients + 12);
}

export interface LayoutOptions {
	readonly shape: Shape;
	readonly threads: number;
	/**
	 * Number of slots, each of which can store a residue in addition to the current one. Default: 0.
	 */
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
	const padding = rowBytes >= LONG_ROW_BYTES ? LONG_ROW_PADDING_BYTES : ROW_PADDING_BYTES;
	const pitch = rowBytes + (shape.rows * rowBytes > MAX_UNPADDED_BYTES ? padding : 0);
	// An odd number of lines, for the same reason as the padding of the rows.
	const slotBytes = (Math.ceil((shape.rows * pitch) / CACHE_LINE_BYTES) | 1) * CACHE_LINE_BYTES;
	const multipliesPolynomials = coefficients > 0;
	/**
	 * The kernel's convolve() needs at least four pieces for each coefficient. For the special rows,
	 * which it processes whole, it needs two rows for each coefficient, and four more. Only thread 0
	 * does this for long polynomials; the others do it for products of two slots, which have one
	 * coefficient.
	 */
	const polynomialAreaBytes = (thread: number): number =>
		Math.max(
			coefficients > 1 ? POLYNOMIAL_CACHE_BYTES : 0,
			4 * coefficients * POLYNOMIAL_PIECE_BYTES,
			(2 * (thread === 0 ? coefficients : 1) + 4) * pitch,
		);
	// The parts are placed in this order.
	return {
		pitch,
		slotBytes,
		main: allocate(slotBytes),
		multiplier: allocate(slotBytes),
		slots: allocate(slots * slotBytes),
		carries: allocate((segments + 1) * shape.rows * vectorBytes),
		segments,
		counters: allocate(COUNTERS.bytes),
		raiseBits: allocate(4 * MAX_RAISE_BITS),
		polynomial: allocate(POLYNOMIAL.entries + coefficients * POLYNOMIAL.entryBytes),
		polynomialRoots: allocate(2 * coefficients * DOUBLE_BYTES),
		/** A record for a product of two slots, for each thread. */
		products: allocate(multipliesPolynomials ? threads * PRODUCT_BYTES : 0),
		sums: allocate(4 * sumsLength(coefficients)),
		tables: mapTables(shape, (size) => allocate(size * DOUBLE_BYTES)),
		threads: Array.from({ length: threads }, (_, thread) => ({
			scratch: allocate(3 * rowBytes),
			roundOff: allocate(vectorBytes),
			subtractions: allocate(shape.lanes * SUBTRACTION.bytes),
			polynomialArea: allocate(multipliesPolynomials ? polynomialAreaBytes(thread) : 0),
			/**
			 * Replaces `carries` when this thread carries a coefficient of a polynomial on its own, as a
			 * single segment.
			 */
			ownCarries: allocate(multipliesPolynomials ? 2 * shape.rows * vectorBytes : 0),
		})),
		bytes: end,
	};
}

/**
 * The fields of one thread's kernel, and the further addresses that the host needs in that thread.
 */
export type ThreadFields = FieldValues & { readonly products: number; readonly ownCarries: number };

/**
 * Returns the fields for thread 0. Those of the other threads differ only in the addresses in
 * `layout.threads`.
 */
export function fieldValues(shape: Shape, layout: Layout): ThreadFields {
	const [area] = layout.threads;
	if (area === undefined) throw new RangeError("a transform needs a thread");
	const specialRows = specialRowsOf(shape);
	return {
		...shape,
		...layout,
		...area,
		...layout.tables,
		subtrahend: 0,
		hasOddTwiddles: Number(hasOddTwiddles(shape.points, shape.oddRadix)),
		pairCount: rowPairs(shape).length,
		specialRows: specialRows.length,
		secondSpecialRow: specialRows[1] ?? 0,
		threads: layout.threads.length,
		words: shape.length,
	};
}

type Table = keyof ReturnType<typeof tableSizes>;

export type TableViews = ReturnType<typeof viewTables>;

/** Returns a typed array for each table in the kernel's memory. All but four are Float64Arrays. */
export function viewTables(buffer: SharedArrayBuffer, shape: Shape, { tables }: Layout) {
	const sizes = tableSizes(shape);
	return {
		...mapTables(shape, (size, table) => new Float64Array(buffer, tables[table], size)),
		specialMirrors: new Int32Array(buffer, tables.specialMirrors, sizes.specialMirrors),
		pairs: new Int32Array(buffer, tables.pairs, sizes.pairs),
		carryOrder: new Int32Array(buffer, tables.carryOrder, sizes.carryOrder),
		flags: new Uint8Array(buffer, tables.flags, sizes.flags),
	};
}

function mapTables<T>(shape: Shape, create: (size: number, table: Table) => T): Record<Table, T> {
	const entries = Object.entries(tableSizes(shape)).map(([table, size]) => [table, create(size, table as Table)]);
	return Object.fromEntries(entries);
}

/**
 * The number of elements in each table; the layout reserves 8 bytes for each. A complex number has
 * 2 elements, and the twiddles w, w^2, w^3 have 6.
 */
function tableSizes(shape: Shape) {
	const { lanes, points, oddRadix, columnStages, rowStages, rows, columns } = shape;
	return {
		columnRoots: (6 * shape.chunks * (4 ** columnStages - 1)) / 3,
		oddRoots: hasOddTwiddles(points, oddRadix) ? 2 * points * (oddRadix - 1) : 0,
		rowRoots: 6 * 4 ** (rowStages - 1),
		rowTwiddles: rows * rowStages * 6 * lanes,
		laneRoots: rows * laneRootVectors(lanes) * 2 * lanes,
		specialWeights: 2 * columns * 2 * lanes,
		specialMirrors: 2 * columns * lanes,
		pairs: rows,
		carryOrder: rows,
		rowWeights: rows * 2 * lanes,
		columnWeights: columns * columnWeightDoubles(shape),
		wordWeights: shape.length <= maxLengthWithWeightTable(shape) ? 2 * shape.length : 0,
		constants: CONSTANTS.length,
		flags: rows * columns * FLAG_BYTES,
		flagTable: flagBits(lanes).length * FLAGGED_VALUES.length,
		pointRoots: 2 * points * points,
	};
}
