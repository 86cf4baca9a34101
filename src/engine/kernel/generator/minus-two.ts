// Generates subtractTwo(), the "- 2" of a Lucas-Lehmer step s := s^2 - 2. The number is stored
// rotated, so the 2 can be any bit of any word. ../assembly/minus-two.ts has written its place in the
// FFT's matrix to a SUBTRACTION record: its group of columns, its band (range of rows), the row in
// that band, the column, the lane of the vector, and `odd`, which is 1 for an imaginary part.
//
// That word is never in memory: it exists only in registers, after the last stage of the inverse FFT
// (turn.ts). This stage is an inverse DFT of one vector from each band. It is linear,
// so adding the DFT of the change to its inputs has the same effect:
//
//   change = -2^bit * the word's weight
//   for each band b:   input[b] += change * DFT matrix[the word's band][b]
import { SUBTRACTION } from "../kernel.ts";
import { COLUMN_WEIGHTS, columnWeightDoubles, CONSTANTS, FLAG_BYTES, FLAGS, WEIGHT_PAIR } from "../tables.ts";
import { ROOT_BYTES } from "./butterflies.ts";
import { loadCarryConstants, trueWeight } from "./carry.ts";
import { add, mapParts, mul } from "./complex.ts";
import { BYTES_PER_DOUBLE, type Complex, type Emitter } from "./emitter.ts";
import { loadColumnWeight, selectByFlag } from "./word-weights.ts";

/** The function is called for each group of columns. `start` is the group's address in row 0. */
export function emitSubtractTwo(e: Emitter): void {
	e.function("subtractTwo(group: i32, start: usize, pitch: usize, bandBytes: usize)", () => {
		e.repeat("residue", e.independentLanes ? e.lanes : 1, () => {
			e.pointers({ record: `g_subtractions + residue * ${SUBTRACTION.bytes}` });
			e.line(`if (${fromRecord("group")} != group) continue;`);
			for (const name of ["band", "row", "odd", "column"] as const) e.line(`const ${name} = ${fromRecord(name)};`);
			e.line("const columnInGroup = column - group * g_groupColumns;");
			pointAtTables(e);
			addToInputs(e, computeChange(e));
		});
	});
}

function fromRecord(name: keyof typeof SUBTRACTION): string {
	return `load<i32>(record, ${SUBTRACTION[name]})`;
}

/** Emits pointers to the word's entries in the tables, whose layouts are in ../tables.ts. */
function pointAtTables(e: Emitter): void {
	const element = (table: string, index: string): string => `${table} + (${index}) * ${BYTES_PER_DOUBLE}`;
	const columnDoubles = columnWeightDoubles(e);
	e.line("const flagIndex = ((group * rowsPerBand() + row) * g_groupColumns + columnInGroup) * g_bands + band;");
	e.pointers({
		flagTable: "g_flagTable",
		flags: `g_flags + flagIndex * ${FLAG_BYTES} + odd`,
		rowWeights: `g_rowWeights + (row * g_bands + band) * ${WEIGHT_PAIR.length * e.vectorBytes}`,
		columnWeights: element("g_columnWeights", `column * ${columnDoubles} + odd * ${columnDoubles / 2}`),
		unitVector: element("g_constants", `${CONSTANTS.unitVectors} + ${fromRecord("lane")} * ${e.lanes}`),
		// Each bit has two complex numbers: -2^bit for an even word, and -2^bit i for an odd one.
		negatedBit: element("g_constants", `${CONSTANTS.negatedBits} + ${fromRecord("bit")} * 4 + odd * 2`),
	});
}

/**
 * A word's weight, the factor with which it enters the FFT, is its row's times its column's. A flag
 * marks the products that reach 2 ("overflow"), and trueWeight() halves these.
 */
function computeChange(e: Emitter): Complex {
	const weights = trueWeight(e, loadCarryConstants(e), {
		weight: () => e.mul(e.load("rowWeights"), loadColumnWeight(e, COLUMN_WEIGHTS.weight)),
		inverseBase: () => loadColumnWeight(e, COLUMN_WEIGHTS.inverseBase),
		magic: selectByFlag(e, "magic", FLAGS.overflows),
	});
	// The unit vector clears all lanes except the word's.
	const weight = e.mul(weights, e.load("unitVector"));
	return mapParts(e.broadcastComplex("negatedBit"), (part) => e.mul(weight, part));
}

function addToInputs(e: Emitter, change: Complex): void {
	e.pointers({
		input: `start + row * pitch + columnInGroup * ${e.complexBytes}`,
		dftMatrix: `g_pointRoots + band * g_bands * ${ROOT_BYTES}`,
	});
	e.repeat("b", "g_bands", () => {
		e.storeComplex("input", add(e, e.loadComplex("input"), mul(e, e.broadcastComplex("dftMatrix"), change)));
		e.advance({ input: "bandBytes", dftMatrix: ROOT_BYTES });
	});
}
