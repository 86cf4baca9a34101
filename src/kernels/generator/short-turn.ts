// Generates the "turn" from one squaring to the next for the shortest FFTs. The number is a matrix with so few rows
// that a column fits one DFT. Turning a column means: the inverse DFT, which yields words of the square, then their
// carry, then the forward DFT (turn-column.ts). All columns are turned in one function, because separate calls would
// take as long as the arithmetic.
//
// Each row's carry moves from column to column in a register. The carries out of the last column belong in the first,
// so that one is visited twice:
//
//   first column     "suspend": the inverse DFT and the carry, with nothing carried in yet
//   other columns    the whole turn
//   first column     "resume": adds the carries out of the last column, and does the forward DFT
import { FLAG_BYTES, WORD_WEIGHT_VECTORS } from "../../engine/kernel/tables.ts";
import { loadCarryConstants } from "./carry.ts";
import { at, type Emitter, range, type Vector } from "./emitter.ts";
import { shiftLanes } from "./shuffles.ts";
import { emitColumn, type Mode } from "./turn-column.ts";

/**
 * Emits the function that runs the inverse DFT, the carry and the forward DFT on every column of a matrix with `rows`
 * rows. It maintains the table pointers `flags`, `wordWeights` and `flagTable`, which emitColumn() uses by name.
 */
export function emitShortTurn(e: Emitter, rows: number): void {
	e.function(`turnShort${rows}()`, () => {
		const constants = loadCarryConstants(e);
		const roundOff = e.variable(e.load("g_roundOff"));
		// The carries start at 0. A carry c is stored as magic - c, where magic is a constant for rounding.
		const outgoing = range(rows).map(() => e.variable(constants.magic));
		e.pointers({ pitch: "g_pitch", flagTable: "g_flagTable" });
		const inEachRow = e.stridedAddresses("pitch", rows);
		const emitStep = (mode: Mode, carries: readonly Vector[]): void => {
			// The DFT takes one input from every row, so `bands` equals `rows`. The round-off error is only sampled.
			const turn = { bands: rows, mode, carryKind: "", hasWeightTable: true } as const;
			emitColumn(e, turn, { constants, roundOff, carries }, inEachRow("data"));
		};

		e.pointers({ data: "g_main", flags: "g_flags", wordWeights: "g_wordWeights" });
		emitStep("suspend", outgoing);
		e.block("for (let column: i32 = 1; column < g_columns; column++)", () => {
			e.advance({
				data: e.complexBytes,
				flags: rows * FLAG_BYTES,
				wordWeights: rows * WORD_WEIGHT_VECTORS * e.vectorBytes,
			});
			emitStep("turn", outgoing);
		});
		e.line("data = g_main; flags = g_flags; wordWeights = g_wordWeights;");
		// Wrap the last column's carries around to the first column. Each moves up one lane, or from the last lane to the
		// next row. With two rows, (a b c d) (e f g h) becomes (h a b c) (d e f g).
		const carryOfRowBefore = (row: number): Vector => at(outgoing, (row + rows - 1) % rows);
		const incoming = outgoing.map((carry, row) => shiftLanes(e, carry, carryOfRowBefore(row)));
		emitStep("resume", incoming);
		e.store("g_roundOff", roundOff);
	});
}
