// Emits the "turn": the part of the column pass (column-pass.ts) where one squaring's inverse FFT
// ends and the next one's forward FFT begins. The data is a matrix of complex vectors
// (../kernel.ts), whose rows form T bands. The outermost stage of the FFT is a DFT of T points, one
// from each band. So the emitted AssemblyScript does this, as far as possible in registers:
//
//   for each row of a band, for each column:
//     load T complex vectors, one from each band, and do the inverse DFT     now the real parts are the even words, the imaginary parts the odd ones
//     for each of them: remove the weights, round, carry, apply the weights  (carry.ts)
//     do the forward DFT, and store the vectors
//
// Each lane of a row holds successive words, so a carry goes to the same lane of the next column.
// Each T and each mode gets a function of its own.
import {
	COLUMN_WEIGHTS,
	columnWeightDoubles,
	CONSTANTS,
	FLAG_BYTES,
	FLAGS,
	maxLengthWithWeightTable,
	NARROW_GROUP_BYTES,
} from "../kernel.ts";
import { type CarryConstants, carrySteps, loadCarryConstants, selectByFlag, trueWeight, type Words } from "./carry.ts";
import { mulParts } from "./complex.ts";
import { forward, inverse, inverseAndForward } from "./dft.ts";
import { at, BYTES_PER_DOUBLE, type Complex, type Emitter, range, type Vector } from "./emitter.ts";

/**
 * The whole turn and its parts. A column whose incoming carries are not known yet gets `close`
 * first, which leaves its words as fractions (carry.ts), and `open` when they are. `load` and
 * `read` let the host write and read the words as plain integers. "Points" are outputs of the
 * forward DFT.
 */
const MODES = {
	turn: { from: "points", to: "points", carries: true, measuresRoundOff: true },
	close: { from: "points", to: "words", carries: true, measuresRoundOff: true },
	open: { from: "words", to: "points", carries: true, measuresRoundOff: false },
	load: { from: "words", to: "points", carries: false, measuresRoundOff: false },
	read: { from: "points", to: "words", carries: false, measuresRoundOff: false },
} as const;

/** One of the emitted functions. */
interface Turn {
	/** T */
	readonly points: number;
	readonly mode: keyof typeof MODES;
	/**
	 * Whether it measures the round-off error of all words, and can multiply them by 3. Otherwise it
	 * measures at most the even words of band 0.
	 */
	readonly checkAll: boolean;
	/**
	 * Whether it reads complete weights from a table, as some short transforms do, instead of
	 * multiplying a row's and a column's factor.
	 */
	readonly isTabled: boolean;
}

/** The vectors and addresses with which the code for one column works. */
interface Column {
	readonly constants: CarryConstants;
	/** A variable for the largest round-off error, in the modes that measure it. */
	readonly roundOff: Vector | undefined;
	/**
	 * With checkAll: the factor for the words, which is 3 in some steps of computing a power of 3,
	 * and otherwise 1.
	 */
	readonly factor?: Vector | undefined;
	/**
	 * For each band, a variable with the carry (in the modes that carry), and the address of the
	 * complex vector.
	 */
	readonly carries: readonly Vector[];
	readonly addresses: readonly string[];
}

/**
 * The functions process `columns` columns, starting at `buffer`. The strides are the bytes to the
 * next row, band, and row of flags. `carries` has a vector for each row. columnWeights and flags
 * point to the first column's entries in the tables that carry.ts needs.
 */
const PARAMETERS =
	"buffer: usize, columns: i32, rowStride: usize, bandStride: usize, carries: usize, columnWeights: usize, flags: usize, flagStride: usize";
const ARGUMENTS = PARAMETERS.replaceAll(/: \w+/g, "");

/**
 * Emits all variants, and functions that choose the variant for the transform at run time:
 * turnColumns(), closeColumns() and so on.
 */
export function emitTurns(e: Emitter, pointCounts: readonly number[]): void {
	const longestTabled = maxLengthWithWeightTable(e);
	const switchByPoints = (call: (points: number) => string): string =>
		`switch (g_points) { ${pointCounts.map((points) => `case ${points}: ${call(points)}; break;`).join("\n")} }`;
	for (const mode of Object.keys(MODES) as Turn["mode"][]) {
		for (const checkAll of MODES[mode].measuresRoundOff ? [false, true] : [false]) {
			const hasTabled = longestTabled > 0 && MODES[mode].carries;
			for (const isTabled of hasTabled ? [true, false] : [false])
				for (const points of pointCounts) emitTurn(e, { points, mode, checkAll, isTabled });
			const dispatch = (isTabled: boolean) =>
				switchByPoints((points) => `${turnName({ points, mode, checkAll, isTabled })}(${ARGUMENTS})`);
			e.block(`function ${mode}Columns${checkAll ? "All" : ""}(${PARAMETERS}): void`, () => {
				e.line(
					hasTabled ? `if (g_words <= ${longestTabled}) ${dispatch(true)} else ${dispatch(false)}` : dispatch(false),
				);
			});
		}
	}
	if (!e.native || longestTabled === 0) return;
	for (const points of pointCounts) emitShortTurn(e, points);
	e.block("function turnShort(): void", () => e.line(switchByPoints((points) => `turnShort${points}()`)));
}

function turnName({ points, mode, checkAll, isTabled }: Turn): string {
	return `${mode}${points}${checkAll ? "All" : ""}${isTabled ? "Tabled" : ""}`;
}

/**
 * Emits the loops over the rows of a band and over the columns. The pointers z, column, flag and
 * weights advance from column to column.
 */
function emitTurn(e: Emitter, turn: Turn): void {
	const { points, mode, checkAll, isTabled } = turn;
	e.block(`function ${turnName(turn)}(${PARAMETERS}): void`, () => {
		const constants = loadCarryConstants(e);
		const roundOff = MODES[mode].measuresRoundOff ? e.variable(e.load("g_roundOff")) : undefined;
		const factorAddress = `g_constants + ${BYTES_PER_DOUBLE} * (${CONSTANTS.oneAndThree} + tripled)`;
		const factor = checkAll ? e.broadcast(e.pointer(factorAddress)) : undefined;
		e.line(`const rows: i32 = g_oddRadix << (2 * g_columnStages);`);
		const addressesFrom = e.stridedAddresses("bandStride", points);
		const prefetch =
			mode === "turn" && e.native && !e.independentLanes && !isTabled ? prefetcher(e, addressesFrom) : undefined;
		e.line(
			"const flagTable: usize = g_flagTable; let rowCarries: usize = carries; let rowWeights: usize = g_rowWeights;",
		);
		e.withHoistedConstants(() =>
			e.block("for (let r: i32 = 0; r < rows; r++)", () => {
				const carries = range(MODES[mode].carries ? points : 0).map((band) =>
					e.variable(mode === "close" ? constants.magic : e.load("rowCarries", band * e.lanes)),
				);
				e.line("let z: usize = buffer; let column: usize = columnWeights; let flag: usize = flags;");
				// For each FLAG_BYTES of flags, the table of weights has 4 vectors.
				if (isTabled)
					e.line(`let weights: usize = g_wordWeights + (flags - g_flags) * ${(4 * e.vectorBytes) / FLAG_BYTES};`);
				e.block("for (let v: i32 = 0; v < columns; v++)", () => {
					const column = { constants, roundOff, factor, carries, addresses: addressesFrom("z") };
					e.withPrefetches(prefetch, () => emitColumn(e, turn, column));
					e.line(
						`z += ${e.complexBytes}; column += ${columnWeightDoubles(e) * BYTES_PER_DOUBLE}; flag += ${points * FLAG_BYTES};`,
					);
					if (isTabled) e.line(`weights += ${points * 4 * e.vectorBytes};`);
				});
				carries.forEach((carry, band) => e.store("rowCarries", carry, band * e.lanes));
				e.line(
					`buffer += rowStride; flags += flagStride; rowCarries += ${points * e.vectorBytes}; rowWeights += ${2 * points * e.vectorBytes};`,
				);
			}),
		);
		if (roundOff !== undefined) e.store("g_roundOff", roundOff);
	});
}

/**
 * Returns a function that prefetches the next column, and the next narrow group. AVX-512 computes
 * too fast for the memory to deliver all of that group, so it leaves the second half of the bands
 * to the double stages (column-pass.ts), if there are any.
 */
function prefetcher(e: Emitter, addressesFrom: (pointer: string) => string[]): () => void {
	if (e.avx512)
		e.line(
			`const isShared: i32 = g_groupColumns * ${e.complexBytes} == ${NARROW_GROUP_BYTES} ? g_columnStages >> 1 : 0;`,
		);
	return () => {
		e.line(`const next: usize = v + 1 < columns ? z + ${e.complexBytes} : buffer + rowStride;`);
		if (e.avx512) e.line(`const later: usize = isShared != 0 ? next : z + ${NARROW_GROUP_BYTES};`);
		addressesFrom("z").forEach((address, band, { length }) => {
			const isOwn = !e.avx512 || band < length / 2;
			if (isOwn) e.prefetch(address, NARROW_GROUP_BYTES, e.complexBytes);
			e.prefetch(at(addressesFrom(isOwn ? "next" : "later"), band), 0, e.complexBytes);
		});
	};
}

/** Emits the body of these loops, for T complex vectors. */
function emitColumn(
	e: Emitter,
	{ mode, checkAll, isTabled }: Turn,
	{ constants, roundOff, factor, carries, addresses }: Column,
): void {
	const wordsOf = isTabled ? tabledWords(e, constants) : factoredWords(e);
	/** Does the work between the two DFTs for the vector of one band. */
	const convert = ({ re, im }: Complex, band: number): Complex => {
		const evenWords = wordsOf(band, 0);
		if (!MODES[mode].carries) {
			const convertWords = (x: Vector, words: Words): Vector =>
				mode === "load"
					? e.mul(x, trueWeight(e, constants, words))
					: carrySteps(e, constants, words).round(e.mul(x, constants.readScale));
			return { re: convertWords(re, evenWords), im: convertWords(im, wordsOf(band, 1)) };
		}
		const even = carrySteps(e, constants, evenWords);
		const carry = at(carries, band);
		// Nothing is carried into a column that is being closed.
		const incoming = mode === "close" ? evenWords.magic : carry;
		const measured = checkAll || band === 0 ? roundOff : undefined;
		const first = mode === "open" ? even.normalize(even.absorb(re, carry)) : even.carry(re, incoming, measured, factor);
		const oddWords = wordsOf(band, 1, first.nextMagic);
		const odd = carrySteps(e, constants, oddWords);
		const weighted = (a: Vector, b: Vector): Complex =>
			mulParts(e, { re: a, im: b }, { re: evenWords.weight(), im: oddWords.weight() });
		// The incoming carry goes no further than the odd word, which absorbs the rest of it.
		if (mode === "open") return weighted(first.fraction, odd.absorb(im, first.carry));
		const second = odd.carry(im, first.carry, checkAll ? roundOff : undefined, factor);
		e.assign(carry, second.carry);
		return mode === "close" ? { re: first.fraction, im: second.fraction } : weighted(first.fraction, second.fraction);
	};
	const store = (value: Complex, band: number): void => e.storeComplex(at(addresses, band), value);
	const inputs = addresses.map((address) => e.loadComplex(address));
	if (mode === "turn") return inverseAndForward(e, inputs, convert, store);
	const { from, to } = MODES[mode];
	const converted = (from === "words" ? inputs : inverse(e, inputs)).map(convert);
	(to === "words" ? converted : forward(e, converted)).forEach(store);
}

/**
 * Emits the whole column pass of a transform with only T rows as one function, with the carries in
 * registers: it closes the first column, turns the others, and opens the first. In such short
 * transforms, separate calls and loops would take as long as the arithmetic.
 */
function emitShortTurn(e: Emitter, points: number): void {
	e.block(`function turnShort${points}(): void`, () => {
		const constants = loadCarryConstants(e);
		const roundOff = e.variable(e.load("g_roundOff"));
		const outgoing = range(points).map(() => e.variable(constants.magic));
		e.line("const pitch = g_pitch;");
		e.line("const flagTable = g_flagTable;");
		const addressesFrom = e.stridedAddresses("pitch", points);
		const emit = (mode: Turn["mode"], carries: readonly Vector[]) =>
			emitColumn(
				e,
				{ points, mode, checkAll: false, isTabled: true },
				{ constants, roundOff, carries, addresses: addressesFrom("z") },
			);
		e.line("let z: usize = g_main; let flag: usize = g_flags; let weights: usize = g_wordWeights;");
		emit("close", outgoing);
		e.block("for (let v: i32 = 1; v < g_columns; v++)", () => {
			e.line(`z += ${e.complexBytes}; flag += ${points * FLAG_BYTES}; weights += ${points * 4 * e.vectorBytes};`);
			emit("turn", outgoing);
		});
		e.line("z = g_main; flag = g_flags; weights = g_wordWeights;");
		// The carry of a lane continues in the next lane, that of the last lane in the next row, and
		// that of the last row in the first.
		const incoming = outgoing.map((carry, row) => e.shiftLanes(carry, at(outgoing, (row + points - 1) % points)));
		emit("open", incoming);
		e.store("g_roundOff", roundOff);
	});
}

/**
 * Describes the even (0) or the odd (1) words of a band, in the current row and column. `magic` is
 * their M, if the caller has it already.
 */
type WordsLoader = (band: number, part: number, magic?: Vector) => Words;

/** The table has the true weights, so nothing overflows, but the sizes differ from lane to lane. */
function tabledWords(e: Emitter, constants: CarryConstants): WordsLoader {
	return (band, part) => ({
		weight: () => e.load("weights", (4 * band + 2 * part) * e.lanes),
		inverseWeight: () => e.load("weights", (4 * band + 2 * part + 1) * e.lanes),
		inverseBase: () => selectByFlag(e, "inverseBase", band * FLAG_BYTES + FLAGS.big + part),
		magic: constants.magic,
		nextMagic: () => constants.magic,
	});
}

function factoredWords(e: Emitter): WordsLoader {
	const columnFactors = [0, 1].map((part) =>
		range(COLUMN_WEIGHTS.length).map((index) => loadColumnWeight(e, "column", part * COLUMN_WEIGHTS.length + index)),
	);
	// The even and the odd words share these loads.
	const rowFactors = new Map<number, Vector>();
	const rowFactor = (index: number): Vector => {
		const factor = rowFactors.get(index) ?? e.load("rowWeights", index * e.lanes);
		rowFactors.set(index, factor);
		return factor;
	};
	return (band, part, magic) => {
		const column = at(columnFactors, part);
		const magicOf = (word: number) => selectByFlag(e, "magic", band * FLAG_BYTES + FLAGS.overflows + word);
		return {
			weight: () => e.mul(rowFactor(2 * band), at(column, COLUMN_WEIGHTS.weight)),
			inverseWeight: () => e.mul(rowFactor(2 * band + 1), at(column, COLUMN_WEIGHTS.inverseWeight)),
			inverseBase: () => at(column, COLUMN_WEIGHTS.inverseBase),
			magic: magic ?? magicOf(part),
			nextMagic: () => magicOf(part + 1),
		};
	};
}

/** Loads a number of `columnWeights`, which is a vector if each lane holds a separate residue. */
export function loadColumnWeight(e: Emitter, pointer: string, index: number): Vector {
	return e.independentLanes ? e.load(pointer, index * e.lanes) : e.broadcast(pointer, index);
}
