// Generates the table look-ups that give the carry (carry.ts) the weight and the size of each word.
// The FFT works on words that are multiplied by weights between 1 and 2. Short transforms have a
// table with every word's weight. Longer ones multiply a row's weight by a column's, which keeps the
// tables small. ../tables.ts has the layouts.
//
// Such a product "overflows" if it reaches 2. The carry rounds a word by adding a large number, its
// `magic`, which must then be halved. A "flag" is a byte that tells for which lanes of a vector this
// is so, or which of them have the larger word size. A word of b bits has the `inverseBase` 2^-b.
//
// The surrounding code must keep the pointers `wordWeights`, `rowWeights`, `columnWeights` and `flags`
// at the entries for its current row and column. It works on one row in each band (range of rows) at
// a time, so all but `columnWeights` point to one entry for each band.
import {
	COLUMN_WEIGHTS,
	FLAG_BYTES,
	flagBits,
	FLAGGED_VALUES,
	type FlaggedValue,
	FLAGS,
	WEIGHT_PAIR,
	WORD_WEIGHT_VECTORS,
} from "../tables.ts";
import type { CarryConstants, Words } from "./carry.ts";
import { at, BYTES_PER_DOUBLE, type Emitter, range, type Vector } from "./emitter.ts";

/** The real parts of a complex vector are even words, and the imaginary parts the odd ones after them. */
export const EVEN = 0;
export const ODD = 1;

/** Describes the EVEN or the ODD words of a band. Passing their `magic` saves loading it again. */
export type WordsLoader = (band: number, parity: number, magic?: Vector) => Words;

/** With the true weights, all words are rounded alike, and a flag gives their sizes. */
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

/** With products as weights, the column gives the size, and a flag says how to round. */
export function factoredWeights(e: Emitter): WordsLoader {
	const columnEntries = [EVEN, ODD].map((parity) =>
		range(COLUMN_WEIGHTS.length).map((index) => loadColumnWeight(e, parity * COLUMN_WEIGHTS.length + index)),
	);
	// The even and the odd words share the loads of a row's weights.
	const loaded = new Map<number, Vector>();
	const rowEntry = (band: number, entry: number): Vector => {
		const index = band * WEIGHT_PAIR.length + entry;
		const vector = loaded.get(index) ?? e.load("rowWeights", index * e.lanes);
		loaded.set(index, vector);
		return vector;
	};
	return (band, parity, magic) => {
		const column = at(columnEntries, parity);
		const flag = band * FLAG_BYTES + FLAGS.overflows + parity;
		return {
			weight: () => e.mul(rowEntry(band, WEIGHT_PAIR.weight), at(column, COLUMN_WEIGHTS.weight)),
			inverseWeight: () => e.mul(rowEntry(band, WEIGHT_PAIR.inverse), at(column, COLUMN_WEIGHTS.inverseWeight)),
			inverseBase: () => at(column, COLUMN_WEIGHTS.inverseBase),
			magic: magic ?? selectByFlag(e, "magic", flag),
			nextMagic: () => selectByFlag(e, "magic", flag + 1),
		};
	};
}

/** The lanes share an entry of `columnWeights`, unless each holds a separate number. */
export function loadColumnWeight(e: Emitter, index: number): Vector {
	return e.independentLanes ? e.load("columnWeights", index * e.lanes) : e.broadcast("columnWeights", index);
}

/**
 * Loads a vector that has the value in some lanes and half of it in the others. The byte at `flags +
 * offset` says which: it is an index into the table at the pointer `flagTable`.
 */
export function selectByFlag(e: Emitter, value: FlaggedValue, offset: number): Vector {
	const entry = e.address(`flagTable + (usize(load<u8>(flags, ${offset})) << ${Math.log2(BYTES_PER_DOUBLE)})`);
	return e.load(entry, FLAGGED_VALUES.indexOf(value) * flagBits(e.lanes).length);
}
