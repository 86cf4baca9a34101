// Generates the loops of the "turn", where one squaring ends and the next begins: the last stage of
// the inverse FFT, the carry, and the first stage of the forward FFT. Doing the three together keeps
// the data in registers. ../assembly/turn.ts lists the generated functions and their parameters.
//
// That stage divides the rows of the matrix into bands, and each of its butterflies takes one vector
// from each band. The words of the number run along the rows. So the loops are:
//
//   for each row of a band:
//     load one vector of carries for each band
//     for each column:  inverse butterfly, carry, forward butterfly      (turn-column.ts)
//     store the carries
//
// The body is unrolled over the bands, so each number of bands has functions of its own. There are
// also "modes" that do only a part of the turn, "checked" functions that measure every word's
// round-off error, and "tabled" ones for short transforms, whose words have their weights in a table.
// For example, turnColumnsChecked() calls turn8CheckedTabled() for a short transform with 8 bands.
import { NARROW_GROUP_BYTES } from "../kernel.ts";
import {
	columnWeightDoubles,
	CONSTANTS,
	FLAG_BYTES,
	maxLengthWithWeightTable,
	WEIGHT_PAIR,
	WORD_WEIGHT_VECTORS,
} from "../tables.ts";
import { loadCarryConstants } from "./carry.ts";
import { at, BYTES_PER_DOUBLE, type Emitter, range, type Vector } from "./emitter.ts";
import { emitShortTurn } from "./short-turn.ts";
import { emitColumn, type Mode, MODES, type Turn, type TurnVectors } from "./turn-column.ts";

export function emitTurns(e: Emitter): void {
	for (const mode of Object.keys(MODES) as Mode[]) {
		emitMode(e, mode, false);
		if (MODES[mode].measuresRoundOff) emitMode(e, mode, true);
	}
	if (e.processor.hasShortColumnPass) {
		for (const bands of e.processor.firstRadices) emitShortTurn(e, bands);
		e.function("turnShort()", () => switchByBands(e, (bands) => `turnShort${bands}()`));
	}
}

/** Emits a function such as turnColumns(), and the specialised ones among which it chooses. */
function emitMode(e: Emitter, mode: Mode, isChecked: boolean): void {
	const maxTabledWords = MODES[mode].carries ? maxLengthWithWeightTable(e) : 0;
	for (const hasWeightTable of maxTabledWords > 0 ? [true, false] : [false]) {
		for (const bands of e.processor.firstRadices) emitTurn(e, { bands, mode, isChecked, hasWeightTable });
	}
	const args = parametersOf(isChecked).replaceAll(/: \w+/g, "");
	const dispatch = (hasWeightTable: boolean): void =>
		switchByBands(e, (bands) => `${nameOf({ bands, mode, isChecked, hasWeightTable })}(${args})`);
	e.function(`${mode}Columns${isChecked ? "Checked" : ""}(${parametersOf(isChecked)})`, () => {
		if (maxTabledWords === 0) return dispatch(false);
		e.block(`if (g_words <= ${maxTabledWords})`, () => dispatch(true));
		e.block("else", () => dispatch(false));
	});
}

function switchByBands(e: Emitter, call: (bands: number) => string): void {
	e.block("switch (g_bands)", () => {
		for (const bands of e.processor.firstRadices) e.line(`case ${bands}: ${call(bands)}; break;`);
	});
}

function nameOf({ bands, mode, isChecked, hasWeightTable }: Turn): string {
	return `${mode}${bands}${isChecked ? "Checked" : ""}${hasWeightTable ? "Tabled" : ""}`;
}

function parametersOf(isChecked: boolean): string {
	const matrix = "start: usize, columns: i32, pitch: usize, bandBytes: usize";
	const tables = "carries: usize, firstColumnWeights: usize, rowFlags: usize, flagPitch: usize";
	return isChecked ? `${matrix}, ${tables}, triples: i32` : `${matrix}, ${tables}`;
}

/** Returns the address in each band that corresponds to a pointer into band 0. */
type InEachBand = (pointer: string) => string[];

function emitTurn(e: Emitter, turn: Turn): void {
	const { bands, mode, isChecked, hasWeightTable } = turn;
	const prefetches = e.processor.prefetchesColumns && mode === "turn" && !hasWeightTable;
	e.function(`${nameOf(turn)}(${parametersOf(isChecked)})`, () => {
		const constants = loadCarryConstants(e);
		const roundOff = MODES[mode].measuresRoundOff ? e.variable(e.load("g_roundOff")) : undefined;
		const oneOrThree = `g_constants + ${BYTES_PER_DOUBLE} * (${CONSTANTS.oneAndThree} + triples)`;
		const factor = isChecked ? e.broadcast(e.pointer(oneOrThree)) : undefined;
		e.line("const rows = rowsPerBand();");
		const inEachBand = e.stridedAddresses("bandBytes", bands);
		const prefetch = prefetches ? prefetcher(e, inEachBand) : undefined;
		e.pointers({ flagTable: "g_flagTable", rowCarries: "carries", rowWeights: "g_rowWeights" });
		const emitRow = (): void => {
			// A carry of 0 is stored as the number `magic` (carry.ts).
			const loadCarry = (band: number): Vector =>
				e.variable(mode === "suspend" ? constants.magic : e.load("rowCarries", band * e.lanes));
			const carries = MODES[mode].carries ? range(bands).map(loadCarry) : [];
			emitColumnLoop(e, turn, { constants, roundOff, factor, carries }, inEachBand, prefetch);
			carries.forEach((carry, band) => e.store("rowCarries", carry, band * e.lanes));
			e.advance({
				start: "pitch",
				rowFlags: "flagPitch",
				rowCarries: bands * e.vectorBytes,
				rowWeights: bands * WEIGHT_PAIR.length * e.vectorBytes,
			});
		};
		e.withHoistedConstants(() => e.repeat("row", "rows", emitRow));
		if (roundOff !== undefined) e.store("g_roundOff", roundOff);
	});
}

/** Besides `data`, this moves the pointers through which word-weights.ts reads its tables. */
function emitColumnLoop(
	e: Emitter,
	turn: Turn,
	vectors: TurnVectors,
	inEachBand: InEachBand,
	prefetch?: () => void,
): void {
	const { bands, hasWeightTable } = turn;
	const weightBytes = WORD_WEIGHT_VECTORS * e.vectorBytes;
	e.pointers({ data: "start", columnWeights: "firstColumnWeights", flags: "rowFlags" });
	// The table of complete weights has the same order as the flags.
	if (hasWeightTable) e.pointers({ wordWeights: `g_wordWeights + (rowFlags - g_flags) * ${weightBytes / FLAG_BYTES}` });
	e.repeat("column", "columns", () => {
		const addresses = inEachBand("data");
		e.withPrefetches(prefetch, () => emitColumn(e, turn, vectors, addresses));
		e.advance({
			data: e.complexBytes,
			columnWeights: columnWeightDoubles(e) * BYTES_PER_DOUBLE,
			flags: bands * FLAG_BYTES,
		});
		if (hasWeightTable) e.advance({ wordWeights: bands * weightBytes });
	});
}

/**
 * Returns a function that prefetches the next iteration's vectors from the L2 cache, and the same
 * column of the next group from memory. AVX-512 computes too fast for the memory to deliver all of
 * that group. So if there are stages of radix 16, they take over the second half of the bands
 * (../assembly/column-fft.ts).
 */
function prefetcher(e: Emitter, inEachBand: InEachBand): () => void {
	const { hasRadix16 } = e.processor;
	const isNarrow = `g_groupColumns * ${e.complexBytes} == ${NARROW_GROUP_BYTES}`;
	if (hasRadix16) e.line(`const stagesPrefetch: i32 = ${isNarrow} ? g_columnStages >> 1 : 0;`);
	return () => {
		e.pointers({ next: `column + 1 < columns ? data + ${e.complexBytes} : start + pitch` });
		if (hasRadix16) e.pointers({ later: `stagesPrefetch != 0 ? next : data + ${NARROW_GROUP_BYTES}` });
		const addresses = inEachBand("data");
		for (const [band, address] of addresses.entries()) {
			if (hasRadix16 && band >= addresses.length / 2) {
				e.prefetch(at(inEachBand("later"), band), 0, e.complexBytes);
			} else {
				e.prefetch(address, NARROW_GROUP_BYTES, e.complexBytes);
				e.prefetch(at(inEachBand("next"), band), 0, e.complexBytes);
			}
		}
	};
}
