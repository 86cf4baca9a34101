// Emits the carry for one vector of words, the last step of a squaring by the weighted FFT of
// Crandall and Fagin (1994). turn.ts calls it between the inverse FFT and the next forward one. The
// inverse FFT yields x, which is a weight times nearly an integer. For a word of b bits with the
// incoming carry c:
//
//   v      = (x * inverse weight + (c + M)) - M     removes the weight, adds the carry, and rounds to an integer
//   c' + M = v * 2^-b + M                           the outgoing carry
//   digit  = v - c' * 2^b                           the new word, which the caller multiplies by the weight again
//
// M = 1.5 * 2^52 ("magic") rounds any much smaller number added to it. Carries are stored as c + M,
// so that one fused multiply-add both adds and rounds.
//
// Except in some short transforms, a weight is the product of a row's and a column's factor, both
// in [1, 2). If it reaches 2 ("overflows"), it is halved and its inverse doubled, by integer
// arithmetic on the double's exponent. Two precomputed flag bytes have a bit for each lane: whether
// the weight overflows, and whether b is the larger of its two values. With AVX-512 these bytes are
// masks; otherwise they index tables (flagTables() in ../kernel.ts).
import { CONSTANTS, FLAG_BYTES, FLAG_STEP, flagTables } from "../kernel.ts";
import { at, type Emitter, range, type Vector } from "./emitter.ts";

export type CarryConstants = ReturnType<typeof loadCarryConstants>;

export function loadCarryConstants(e: Emitter) {
	return {
		magic: e.broadcast("g_constants", CONSTANTS.magic),
		absoluteMask: e.broadcast("g_constants", CONSTANTS.absoluteMask),
		readScale: e.broadcast("g_constants", CONSTANTS.readScale),
		selectable: e.avx512 ? loadSelectable(e) : undefined,
	};
}

/**
 * For AVX-512: loads the vectors that the flags select: the correction for an overflow, and 2^-b
 * and 2^b, which the table has for big words first.
 */
function loadSelectable(e: Emitter) {
	const { overflow, bases } = flagTables(e.lanes);
	const load = (table: number, index: number) => e.load("g_flagTables", table + index * e.lanes);
	const loadBases = (index: number) => ({ inverse: load(bases, index), base: load(bases, index + 1) });
	return { overflow: load(overflow, 0), small: loadBases(2), big: loadBases(0) };
}

/**
 * The weights of a vector of words and their inverses: either complete, from a table, or as factors
 * for the row and the column.
 */
export type Weights = Readonly<
	Record<"weight" | "inverse", Vector> | Record<"row" | "rowInverse" | "column" | "columnInverse", Vector>
>;

/**
 * Returns functions that emit the steps for one vector of words. Its two flag bytes are
 * `flagOffset` bytes after the emitted pointer `flag`.
 */
export function carrySteps(e: Emitter, constants: CarryConstants, weights: Weights, flagOffset: number) {
	const { magic, absoluteMask, selectable } = constants;
	const { weight, inverseWeight } = weightSteps(e, constants, weights, flagOffset);

	/** Returns 2^-b and 2^b. */
	const loadBases = (): Vector[] => {
		if (selectable === undefined) return lookUp(e, flagOffset + 1, flagTables(e.lanes).bases, 2);
		const { small, big } = selectable;
		const isBig = e.mask("flag", flagOffset + 1);
		return [e.where(isBig, small.inverse, "copy", big.inverse), e.where(isBig, small.base, "copy", big.base)];
	};

	/** Splits the integer v into the digit and c' + M. */
	const split = (v: Vector): { readonly digit: Vector; readonly carry: Vector } => {
		const [inverseBase = "", base = ""] = loadBases();
		const carry = e.addProduct(magic, v, inverseBase);
		return { digit: e.subProduct(v, e.sub(carry, magic), base), carry };
	};

	/** Updates the largest round-off error with |rounded - x * inverse|. */
	const measure = (roundOff: Vector, rounded: Vector, x: Vector, inverse: Vector): void => {
		const distance = e.operation("and", e.subProduct(rounded, x, inverse), absoluteMask);
		e.assign(roundOff, e.operation("max", roundOff, distance));
	};

	return {
		weight,
		/** Returns x / weight, rounded to the nearest integer. */
		round: (x: Vector) => e.sub(e.addProduct(magic, x, inverseWeight()), magic),
		/**
		 * Returns the digit and the outgoing carry for x / weight * factor + c. The variable
		 * `roundOff`, if given, collects the largest round-off error.
		 */
		carry: (x: Vector, carry: Vector, roundOff: Vector | undefined, factor?: Vector) => {
			const inverse = inverseWeight();
			if (factor !== undefined) {
				// The number is rounded first, because the factor would also multiply its round-off error.
				const rounded = e.sub(e.addProduct(magic, x, inverse), magic);
				if (roundOff !== undefined) measure(roundOff, rounded, x, inverse);
				return split(e.sub(e.addProduct(carry, rounded, factor), magic));
			}
			const v = e.sub(e.addProduct(carry, x, inverse), magic);
			if (roundOff !== undefined) measure(roundOff, e.sub(v, e.sub(carry, magic)), x, inverse);
			return split(v);
		},
		/** The same for a word that is already an integer without a weight. */
		addCarry: (digit: Vector, carry: Vector) => split(e.sub(e.add(digit, carry), magic)),
	};
}

/** Returns functions that emit the weight and its inverse. */
function weightSteps(e: Emitter, { selectable }: CarryConstants, weights: Weights, flagOffset: number) {
	if ("weight" in weights) return { weight: () => weights.weight, inverseWeight: () => weights.inverse };
	const mask = selectable && e.mask("flag", flagOffset);
	const lookUpCorrection = () => at(lookUp(e, flagOffset, flagTables(e.lanes).overflow, 1), 0);
	// Machine code for AVX2 looks the correction up for each use, because it has no register to
	// spare.
	const correction = e.native ? selectable?.overflow : lookUpCorrection();
	/** Halves ("subIntegers") or doubles the product in the lanes where the weight overflows. */
	const correct = (operation: "addIntegers" | "subIntegers", product: Vector): Vector => {
		const operands = [product, correction ?? lookUpCorrection()];
		return mask === undefined ? e.operation(operation, ...operands) : e.where(mask, product, operation, ...operands);
	};
	return {
		weight: () => correct("subIntegers", e.mul(weights.row, weights.column)),
		inverseWeight: () => correct("addIntegers", e.mul(weights.rowInverse, weights.columnInverse)),
	};
}

/**
 * Without AVX-512: uses a flag byte as an index into a table whose entries have `count` vectors.
 * `table` is the table's offset in flagTables.
 */
function lookUp(e: Emitter, flagOffset: number, table: number, count: number): Vector[] {
	const scale = (count * e.vectorBytes) / FLAG_STEP;
	const flag = `load<u8>(flag, ${flagOffset})`;
	const loadEntry = (entry: string) => range(count).map((i) => e.load(entry, table + i * e.lanes));
	if (!e.native) return loadEntry(e.pointer(`flagTables + (usize(${flag}) << ${Math.log2(scale)})`));
	// All four flag bytes of a complex vector use the same variable, to save registers. Our compiler
	// for machine code needs no declarations.
	const index = `index${Math.floor(flagOffset / FLAG_BYTES)}`;
	e.line(`${index} = ${flag};`);
	return loadEntry(`flagTables + ${scale} * ${index}`);
}
