// Generates the table look-ups for the carry (carry.ts). The number being squared is a matrix of words, which are
// multiplied by weights between 1 and 2 for the FFT. For a word of b bits, the carry needs:
//
//   inverseWeight      to remove the weight after the inverse FFT
//   magic, nextMagic   large numbers whose addition rounds this word and the next one
//   inverseBase        2^-b, to split off the carry. "Big" words have one bit more than the others.
//   weight             to weight the word for the next FFT
//
// Short transforms have a table with every word's weight. Longer ones multiply a row's weight by a column's, which
// keeps the tables small. Such a product "overflows" if it reaches 2: 1.5 * 1.6 = 2.4 stands for the weight 1.2. The
// word then comes out halved, and so needs half of the usual `magic`.
//
// A "flag" is a byte that tells which lanes of a vector overflow, or which are big. engine/kernel/tables.ts has the
// layouts of all tables. Most look-ups are functions, so that each is emitted where it is needed.
//
// The surrounding code must keep the pointers `wordWeights`, `rowWeights`, `columnWeights`, `wordSplitters` and
// `flags` at the entries for its current row and column. It works on one row in each band (range of rows) at a time, so
// all but `columnWeights` point to one entry for each band.
import {
	COLUMN_WEIGHTS,
	firstSplitter,
	FLAG_BYTES,
	flagBits,
	FLAGGED_VALUES,
	type FlaggedValue,
	FLAGS,
	packedBands,
	WEIGHT_PAIR,
	WORD_WEIGHT_VECTORS,
} from "../../engine/kernel/tables.ts";
import type { CarryConstants, Words } from "./carry.ts";
import { at, BYTES_PER_DOUBLE, type Emitter, range, type Vector } from "./emitter.ts";

/** The real parts of a complex vector are even words, and the imaginary parts the odd ones after them. */
export const EVEN = 0;
export const ODD = 1;

/**
 * Looks up the weights and sizes of the EVEN or ODD words in one band's vector. Pass their rounding constant, `magic`,
 * if it is already loaded.
 */
export type WordsLoader = (band: number, parity: number, magic?: Vector) => Words;

/**
 * Returns the weight look-up for short transforms, which have every word's weight in a table. All words then have the
 * same rounding constant, and a flag gives their sizes.
 */
export function tabledWeights(e: Emitter, constants: CarryConstants): WordsLoader {
	return (band, parity) => {
		const pair = band * WORD_WEIGHT_VECTORS + parity * WEIGHT_PAIR.length;
		return {
			weight: () => e.load("wordWeights", (pair + WEIGHT_PAIR.weight) * e.lanes),
			inverseWeight: () => e.load("wordWeights", (pair + WEIGHT_PAIR.inverse) * e.lanes),
			inverseBase: () => selectByFlag(e, "inverseBase", band * FLAG_BYTES + FLAGS.big + parity),
			magic: constants.magic,
			nextMagic: () => constants.magic,
		};
	};
}

/**
 * Returns the weight look-up for longer transforms, which multiply a row weight by a column weight. The column gives a
 * word's size, and a flag says whether the product overflows (reaches 2).
 */
export function factoredWeights(e: Emitter): WordsLoader {
	const columnEntries = [EVEN, ODD].map((parity) =>
		range(COLUMN_WEIGHTS.length).map((index) => loadColumnWeight(e, parity * COLUMN_WEIGHTS.length + index)),
	);
	// Cache the loaded row weights, since the even and the odd words use the same ones.
	const loaded = new Map<number, Vector>();
	const rowEntry = (band: number, entry: number): Vector => {
		const index = band * WEIGHT_PAIR.length + entry;
		const vector = loaded.get(index) ?? e.load("rowWeights", index * e.lanes);
		loaded.set(index, vector);
		return vector;
	};
	return (band, parity, magic) => {
		const column = at(columnEntries, parity);
		const overflowFlagOffset = band * FLAG_BYTES + FLAGS.overflows + parity;
		return {
			weight: () => e.mul(rowEntry(band, WEIGHT_PAIR.weight), at(column, COLUMN_WEIGHTS.weight)),
			inverseWeight: () => e.mul(rowEntry(band, WEIGHT_PAIR.inverse), at(column, COLUMN_WEIGHTS.inverseWeight)),
			inverseBase: () => at(column, COLUMN_WEIGHTS.inverseBase),
			magic: magic ?? selectByFlag(e, "magic", overflowFlagOffset),
			nextMagic: () => selectByFlag(e, "magic", overflowFlagOffset + 1),
			splitter: e.independentLanes ? undefined : () => loadSplitter(e, band * FLAG_BYTES + FLAGS.splitter + parity),
		};
	};
}

/** Like factoredWeights(), but for independent lanes with a table of every word's splitter. */
export function tabledSplitters(e: Emitter): WordsLoader {
	const factored = factoredWeights(e);
	return (band, parity, magic) => ({
		...factored(band, parity, magic),
		splitter: () => e.load("wordSplitters", (2 * band + parity) * e.lanes),
	});
}

/**
 * Like factoredWeights(), but for kernels with hasLaneWeights(), where `rowWeights` points into the packed table with
 * one double per row. The products for all bands are computed together, and are stored at the pointer `products`.
 */
export function packedWeights(e: Emitter, bands: number): WordsLoader {
	const doubles = packedBands(bands, e.lanes);
	const productsOf = (parity: number, ofRow: number, ofColumn: number): ((band: number) => Vector) => {
		const start = (parity * WEIGHT_PAIR.length + ofRow) * doubles;
		const columnWeight = loadColumnWeight(e, parity * COLUMN_WEIGHTS.length + ofColumn);
		for (let band = 0; band < bands; band += e.lanes) {
			e.store("products", e.mul(e.load("rowWeights", ofRow * doubles + band), columnWeight), start + band);
		}
		return (band) => e.broadcast("products", start + band);
	};

	const inverses = [EVEN, ODD].map((parity) => productsOf(parity, WEIGHT_PAIR.inverse, COLUMN_WEIGHTS.inverseWeight));
	const weights = [EVEN, ODD].map((parity) => productsOf(parity, WEIGHT_PAIR.weight, COLUMN_WEIGHTS.weight));
	const factored = factoredWeights(e);
	return (band, parity, magic) => ({
		...factored(band, parity, magic),
		weight: () => at(weights, parity)(band),
		inverseWeight: () => at(inverses, parity)(band),
	});
}

/** Loads an entry of `columnWeights`. It is broadcast, unless each lane holds a separate number. */
export function loadColumnWeight(e: Emitter, index: number): Vector {
	return e.independentLanes ? e.load("columnWeights", index * e.lanes) : e.broadcast("columnWeights", index);
}

/**
 * Loads a vector that holds the constant `value` in some lanes and half of it in the others, such as (x, x/2, x, x).
 * `flagTable` has a section with all such patterns for each of FLAGGED_VALUES. The byte at `flags + offset` selects the
 * pattern: it is the index of the pattern's first double.
 */
export function selectByFlag(e: Emitter, value: FlaggedValue, offset: number): Vector {
	const flag = `usize(load<u8>(flags, ${offset}))`;
	const pattern = e.address(`flagTable + (${flag} << ${Math.log2(BYTES_PER_DOUBLE)})`);
	const doublesPerSection = flagBits(e.lanes).length;
	return e.load(pattern, FLAGGED_VALUES.indexOf(value) * doublesPerSection);
}

/**
 * Loads the constant that splits a word's carry off (see "Splitter" in carry.ts). These constants are at the end of
 * `flagTable`, indexed by the byte at `flags + offset`.
 */
function loadSplitter(e: Emitter, offset: number): Vector {
	const flag = `usize(load<u8>(flags, ${offset}))`;
	return e.load(e.address(`flagTable + (${flag} << ${Math.log2(e.vectorBytes)})`), firstSplitter(e.lanes));
}
