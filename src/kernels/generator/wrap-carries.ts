// Generates wrapCarries(), which turns the carries out of the last column of the FFT's matrix into the carries into its
// first column. Both are arrays with one vector for each row.
//
// The words of the number run from left to right through lane 0 of a row, then through lane 1, and so on, and then
// through the next row. The first word follows the last, because 2^p = 1. So each carry moves on by one lane. With two
// rows of four lanes:
//
//   a b c d        h a b c
//   e f g h   ->   d e f g
//
// If each lane holds a separate number, a carry stays in its lane and moves on by one row.
import { carryForFirstColumn } from "./carry.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";
import { shiftLanes } from "./shuffles.ts";

export function emitWrapCarries(e: Emitter): void {
	// The carry arrays list the rows in a permuted order. g_carryOrder maps a row's position in the number to its index.
	const offsetOf = (position: string): string =>
		`load<i32>(g_carryOrder + ${position} * ${Int32Array.BYTES_PER_ELEMENT}) * ${e.vectorBytes}`;
	e.function("wrapCarries(carries: usize, wrapped: usize)", () => {
		e.pointers({ previous: `carries + ${offsetOf("(g_rows - 1)")}` });
		e.repeat("position", "g_rows", () => {
			e.pointers({ offset: offsetOf("position"), current: "carries + offset", target: "wrapped + offset" });
			if (e.independentLanes) e.store("target", e.load("previous"));
			else if (e.processor.hasShuffles) e.store("target", shiftLanes(e, e.load("current"), e.load("previous")));
			else shiftLanesInMemory(e);
			// Some carries are stored halved (carry.ts). The first column needs them all at full scale.
			e.store("target", carryForFirstColumn(e, e.load("target")));
			e.line("previous = current;");
		});
	});
}

function shiftLanesInMemory(e: Emitter): void {
	const copy = (source: string, fromLane: number, toLane: number): void =>
		e.line(`store<f64>(target, load<f64>(${source}, ${fromLane * BYTES_PER_DOUBLE}), ${toLane * BYTES_PER_DOUBLE});`);
	copy("previous", e.lanes - 1, 0);
	for (let lane = 1; lane < e.lanes; lane++) copy("current", lane - 1, lane);
}
