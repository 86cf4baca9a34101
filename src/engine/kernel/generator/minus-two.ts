// Emits the "- 2" of a Lucas-Lehmer step, s := s^2 - 2 modulo 2^p - 1. The residue is stored
// rotated left by `shift` bits, and each squaring doubles the shift. The bit with the value 2 is
// then b = shift + 1 modulo p. The residue is cut into N words, and bit b lies in word j = floor(b
// N / p), at position floor(b - j p / N). Each word is stored multiplied by a weight (carry.ts).
//
// That word cannot simply be changed in memory, because it exists only as an intermediate result,
// between the last inverse stage of the FFT and the first forward one (turn.ts). The data is a
// matrix whose rows form T bands, and that stage is a DFT of T points, one from each band. As it is
// linear, the DFT of the change is added to its T inputs instead. In the emitted AssemblyScript,
// g_NAME is the field NAME of FIELDS (../kernel.ts); g_points is T.
import {
	COLUMN_WEIGHTS,
	columnWeightDoubles,
	CONSTANTS,
	FLAG_BYTES,
	FLAGS,
	OPERATION,
	SUBTRACTION,
} from "../kernel.ts";
import { loadCarryConstants, selectByFlag, trueWeight } from "./carry.ts";
import { add, mapParts, mul } from "./complex.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";
import { loadColumnWeight } from "./turn.ts";

/**
 * Emits locateTwo(), which runs before the column pass. In a Lucas-Lehmer step it doubles each
 * shift, and writes bit b's position to a SUBTRACTION record.
 */
export function emitLocateTwo(e: Emitter): void {
	const { lanes, independentLanes } = e;
	// Pairs of words (complex numbers) fill the first lane of a row, then its second lane, and so on.
	// Each lane has 4^rowStages of them.
	const log2PairsPerRow = independentLanes ? "2 * g_rowStages" : `2 * g_rowStages + ${Math.log2(lanes)}`;
	e.line(`
function locateTwo(operation: i32): void {
	for (let i: i32 = 0; i < ${independentLanes ? lanes : 1}; i++) {
		const record: usize = g_subtractions + i * ${SUBTRACTION.bytes};
		// No group has the number -1, so other operations subtract nothing.
		store<i32>(record, -1, ${SUBTRACTION.group});
		if (operation != ${OPERATION.squareMinusTwo}) continue;
		const p: i64 = load<i32>(record, ${SUBTRACTION.exponent});
		const words: i64 = g_words;
		// shift = 2 * shift mod p, without a branch, which the processor would often mispredict.
		const excess = i64(load<i32>(record, ${SUBTRACTION.shift})) * 2 - p;
		const shift = excess + ((excess >> 63) & p);
		store<i32>(record, i32(shift), ${SUBTRACTION.shift});
		const bit = shift + 1 == p ? 0 : shift + 1;
		const word = bit * words / p;
		const pair = i32(word >> 1);
		const column = pair & (g_columns - 1);
		const rowAndBand = load<i32>(g_carryOrder + (pair >> (${log2PairsPerRow})) * 4);
		const row: i32 = rowAndBand / g_points;
		store<i32>(record, g_groups == 1 ? 0 : column / g_groupColumns, ${SUBTRACTION.group});
		store<i32>(record, rowAndBand - row * g_points, ${SUBTRACTION.band});
		store<i32>(record, row, ${SUBTRACTION.row});
		store<i32>(record, column, ${SUBTRACTION.column});
		store<i32>(record, ${independentLanes ? "i" : `(pair >> (2 * g_rowStages)) & ${lanes - 1}`}, ${SUBTRACTION.lane});
		store<i32>(record, i32(word & 1), ${SUBTRACTION.odd});
		store<i32>(record, i32((bit * words - word * p) / words), ${SUBTRACTION.bit});
	}
}`);
}

/**
 * Emits subtractTwo(), which the column pass calls for each group g of columns. If the word is in
 * this group, it adds the DFT of -2^bit * weight.
 */
export function emitSubtractTwo(e: Emitter): void {
	const columnDoubles = columnWeightDoubles(e);
	const rootBytes = 2 * BYTES_PER_DOUBLE;
	e.block("function subtractTwo(g: i32, buffer: usize, rowStride: usize, bandStride: usize): void", () => {
		e.block(`for (let i: i32 = 0; i < ${e.independentLanes ? e.lanes : 1}; i++)`, () => {
			e.line(`
		const record: usize = g_subtractions + i * ${SUBTRACTION.bytes};
		if (load<i32>(record, ${SUBTRACTION.group}) != g) continue;
		const band = load<i32>(record, ${SUBTRACTION.band});
		const row = load<i32>(record, ${SUBTRACTION.row});
		const odd = load<i32>(record, ${SUBTRACTION.odd});
		const column = load<i32>(record, ${SUBTRACTION.column}); const columnInGroup = column - g * g_groupColumns;
		// The word's entries in the tables, from which its weight is computed.
		const flagIndex: i32 = ((g * (g_rows / g_points) + row) * g_groupColumns + columnInGroup) * g_points + band;
		const flagTable: usize = g_flagTable; const flag: usize = g_flags + flagIndex * ${FLAG_BYTES} + odd;
		const rowWeights: usize = g_rowWeights + (row * g_points + band) * ${2 * e.vectorBytes};
		const columnWeights: usize = g_columnWeights + (column * ${columnDoubles} + odd * ${columnDoubles / 2}) * ${BYTES_PER_DOUBLE};
		const unitVector: usize = g_constants + (${CONSTANTS.unitVectors} + load<i32>(record, ${SUBTRACTION.lane}) * ${e.lanes}) * ${BYTES_PER_DOUBLE};
		const negatedBit: usize = g_constants + (${CONSTANTS.negatedBits} + load<i32>(record, ${SUBTRACTION.bit}) * 4 + odd * 2) * ${BYTES_PER_DOUBLE};`);
			const constants = loadCarryConstants(e);
			const column = (index: number) => loadColumnWeight(e, "columnWeights", index);
			const word = {
				weight: () => e.mul(e.load("rowWeights"), column(COLUMN_WEIGHTS.weight)),
				inverseBase: () => column(COLUMN_WEIGHTS.inverseBase),
				magic: selectByFlag(e, "magic", FLAGS.overflows),
			};
			// The unit vector clears all lanes except the word's.
			const weight = e.mul(trueWeight(e, constants, word), e.load("unitVector"));
			const value = mapParts(e.broadcastComplex("negatedBit"), (part) => e.mul(weight, part));
			e.line(`let z: usize = buffer + row * rowStride + columnInGroup * ${e.complexBytes};`);
			e.line(`let root: usize = g_pointRoots + band * g_points * ${rootBytes};`);
			// Adds the value to the vector z in each band c, times the element (band, c) of the DFT's
			// matrix.
			e.block("for (let c: i32 = 0; c < g_points; c++)", () => {
				e.storeComplex("z", add(e, e.loadComplex("z"), mul(e, e.broadcastComplex("root"), value)));
				e.line(`z += bandStride; root += ${rootBytes};`);
			});
		});
	});
}
