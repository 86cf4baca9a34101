// Generates the whole column pass of the shortest transforms as one function, because separate calls
// and loops would take as long as the arithmetic. Their matrix has so few rows that the FFT of a column
// is a single DFT. So the pass is only the "turn" of each column: the inverse DFT, the carry, and the
// forward DFT (turn-column.ts). The carries stay in registers:
//
//   first column     "suspend": the inverse DFT and the carry, with nothing carried in yet
//   other columns    the whole turn
//   first column     "resume": adds the carries out of the last column, and does the forward DFT
import { FLAG_BYTES, WORD_WEIGHT_VECTORS } from "../tables.ts";
import { loadCarryConstants } from "./carry.ts";
import { at, type Emitter, range, type Vector } from "./emitter.ts";
import { shiftLanes } from "./shuffles.ts";
import { emitColumn, type Mode } from "./turn-column.ts";

/** `flags` and `wordWeights` point to the sizes and the weights of the current column's words. */
export function emitShortTurn(e: Emitter, rows: number): void {
	e.function(`turnShort${rows}()`, () => {
		const constants = loadCarryConstants(e);
		const roundOff = e.variable(e.load("g_roundOff"));
		// A carry of 0 is stored as the number `magic` (carry.ts).
		const outgoing = range(rows).map(() => e.variable(constants.magic));
		e.pointers({ pitch: "g_pitch", flagTable: "g_flagTable" });
		const inEachRow = e.stridedAddresses("pitch", rows);
		const emitStep = (mode: Mode, carries: readonly Vector[]): void => {
			const turn = { bands: rows, mode, isChecked: false, hasWeightTable: true };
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
		// Back in the first column, each carry moves on by one lane, as in wrap-carries.ts.
		e.line("data = g_main; flags = g_flags; wordWeights = g_wordWeights;");
		const incoming = outgoing.map((carry, row) => shiftLanes(e, carry, at(outgoing, (row + rows - 1) % rows)));
		emitStep("resume", incoming);
		e.store("g_roundOff", roundOff);
	});
}
