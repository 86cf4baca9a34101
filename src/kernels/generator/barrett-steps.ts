// Generates x := x^2 mod q in floating point, for the SIMD code of trial factoring (double-powers.ts). That code tests
// whether a candidate q divides 2^p - 1, by computing 2^p mod q from a smaller power of 2, `start`. The caller gives
// the candidates as q = first + distance * j, with first = high + low.
//
// It uses Barrett's reduction, x := x^2 - n q, where n is x^2 times 1/q, rounded to an integer. An n that is slightly
// wrong only leaves a larger x. Everything else must be exact, although the products have more than the 53 bits of a
// double. Two idioms achieve that:
//
//   Rounding        (y + R) - R rounds y to a multiple of 2^i, if R is 1.5 * 2^(52 + i).
//   Exact errors    A fused multiply-add rounds only once. So if u is s + a b, rounded, then
//                   (s - u) + a b gives exactly what was lost.
//
// For example, with three decimal digits, 123 * 456 is rounded to 56100, and the error is -12. The end of this file
// proves that each operation is exact.
//
// The emitter `e` appends operations on vectors to the code. e.addProduct(s, a, b) is s + a b, and
// e.subProduct(s, a, b) is s - a b.
import type { Vector } from "../description.ts";
import { DOUBLE_PARAMETERS, ROUNDING } from "../../engine/kernel/factor-parameters.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";

/**
 * The values stored for each vector of candidates: the running power x = x1 + x0, the candidate q = q1 + q0, and
 * 1 / q1.
 */
export const STATE_FIELDS = ["x1", "q1", "inverse", "x0", "q0"] as const;

export interface State {
	load(field: (typeof STATE_FIELDS)[number]): Vector;
	store(field: (typeof STATE_FIELDS)[number], value: Vector): void;
}

/**
 * The steps of computing x = 2^p modulo a candidate factor q. Each method emits the code for one vector of candidates.
 */
export interface PowerSteps {
	/** Computes the candidate q from its index j, and initializes the running power: x := start mod q. */
	start(state: State, j: Vector): void;
	/** Squares the running power modulo q, and doubles it if `isDoubled`. */
	square(state: State, isDoubled: boolean): void;
	/** Returns the running power minus 1, which at the end is 0 if the candidate is a factor. */
	minusOne(state: State): Vector;
}

/** Returns the modular arithmetic for candidates q < 2^49, which fit in one double. It leaves x0 and q0 unused. */
export function oneDoubleSteps(e: Emitter): PowerSteps {
	const roundToInteger = e.constant(ROUNDING);
	return {
		start(state, j) {
			const q = e.addProduct(parameter(e, "high"), j, parameter(e, "distance"));
			const inverse = e.operation("div", e.constant(1), q);
			const start = parameter(e, "start");
			const n = roundedProduct(e, start, inverse, roundToInteger);
			state.store("x1", e.subProduct(start, n, q));
			state.store("q1", q);
			state.store("inverse", inverse);
		},
		square(state, isDoubled) {
			const x = state.load("x1");
			const fx = isDoubled ? e.add(x, x) : x;
			// The exact product x * fx is square - excess, where `excess` is the rounding error of `square`.
			const square = e.mul(x, fx);
			const excess = e.subProduct(square, x, fx);
			const n = roundedProduct(e, square, state.load("inverse"), roundToInteger);
			state.store("x1", e.sub(e.subProduct(square, n, state.load("q1")), excess));
		},
		minusOne: (state) => e.sub(state.load("x1"), e.constant(1)),
	};
}

/**
 * The constants R for which (y + R) - R rounds y to an integer, or to a multiple of W (see twoDoublesSteps()). `belowW`
 * is `toW` - 3 W, so (y + belowW) - toW rounds y and also subtracts 3 W.
 */
type Rounding = Readonly<Record<"toInteger" | "toW" | "belowW", Vector>>;

/**
 * How much of a squaring's lowest terms, f x0^2 - n0 q0, fits in a double: all of it, only the square, or neither
 * product. That depends on the size of q, and these cases take 23, 24 and 28 operations.
 */
export type ExactLowTerms = "both" | "square" | "neither";

/**
 * Returns the modular arithmetic for candidates q that need two doubles. Each number is the sum of a high part (q1, x1,
 * n1), which is a multiple of a power of 2 called W, and a low part (q0, x0, n0) of at most a few W.
 */
export function twoDoublesSteps(e: Emitter, exact: ExactLowTerms): PowerSteps {
	const rounding: Rounding = {
		toInteger: e.constant(ROUNDING),
		toW: parameter(e, "roundToW"),
		belowW: parameter(e, "roundBelowW"),
	};
	return {
		start: (state, j) => startInTwoParts(e, state, rounding, j),
		square: (state, isDoubled) => squareInTwoParts(e, state, rounding, { isDoubled, exact }),
		minusOne: (state) => e.add(state.load("x1"), e.sub(state.load("x0"), e.constant(1))),
	};
}

/**
 * Emits x := f x^2 mod q, where f is 1 or 2, by long multiplication, from the largest terms to the smallest:
 *
 *     f x^2 - n q = (f x1^2 - n1 q1) + (2 f x1 x0 - n1 q0 - n0 q1) + (f x0^2 - n0 q0)
 *
 * As in long division, n1 is estimated from the first bracket, and n0 from what then remains. In decimal, with W = 100,
 * q = 9700 + 13, x = 4200 + 31 and f = 1:
 *
 *     n1 = 1800 - 3 W = 1500    s     = 4200^2 - 1500 * 9700          = 3090000
 *                               u2    = s + 2 * 4200 * 31 - 1500 * 13 = 3330900
 *     n0 = u2 / 9700 = 343      large = u2 - 343 * 9700               = 3800
 *                               31^2 - 343 * 13                       = -3500 + 2
 *
 * So the new x is 300 + 2, which is 4231^2 - 1843 q.
 */
function squareInTwoParts(
	e: Emitter,
	state: State,
	rounding: Rounding,
	{ isDoubled, exact }: { readonly isDoubled: boolean; readonly exact: ExactLowTerms },
): void {
	// Compute the high terms, s := f x1^2 - n1 q1. The quotient n1 is deliberately too small, so that s exceeds the two
	// products that are added next. Only then can their rounding errors be recovered exactly. The proof at the end of
	// this file gives the bounds.
	const x1 = state.load("x1");
	const twiceX1 = e.add(x1, x1);
	const fx1 = isDoubled ? twiceX1 : x1;
	const square = e.mul(x1, fx1);
	const excess = e.subProduct(square, x1, fx1);
	const n1 = e.sub(e.addProduct(rounding.belowW, square, state.load("inverse")), rounding.toW);
	const s = e.sub(e.subProduct(square, n1, state.load("q1")), excess);

	// Add the middle terms: large := s + 2 f x1 x0 - n1 q0 - n0 q1. The quotient n0 reduces |large| to about q / 2 or
	// less.
	const x0 = state.load("x0");
	const fx0 = isDoubled ? e.add(x0, x0) : x0;
	const u1 = addWithError(e, s, twiceX1, fx0);
	const u2 = subWithError(e, u1.rounded, n1, state.load("q0"));
	const n0 = roundedProduct(e, u2.rounded, state.load("inverse"), rounding.toInteger);
	const large = e.add(e.subProduct(u2.rounded, n0, state.load("q1")), u2.error);

	// Add the low terms, f x0^2 - n0 q0, and u1's error. Adding them to `toW` rounds them to a multiple of W, which is
	// carried into x1. The remainder is the new x0.
	const q0 = state.load("q0");
	if (exact === "neither") {
		const lowSquare = addWithError(e, rounding.toW, x0, fx0);
		const low = splitLowTerms(e, lowSquare.rounded, lowSquare.error, n0, q0);
		state.store("x1", e.add(e.add(large, u1.error), e.sub(low.rounded, rounding.toW)));
		state.store("x0", low.rest);
	} else if (exact === "square") {
		const low = splitLowTerms(e, rounding.toW, e.addProduct(u1.error, x0, fx0), n0, q0);
		state.store("x1", e.sub(large, low.minusCarry));
		state.store("x0", low.rest);
	} else {
		const low = e.subProduct(e.addProduct(u1.error, x0, fx0), n0, q0);
		const carry = e.sub(e.add(low, rounding.toW), rounding.toW);
		state.store("x1", e.add(large, carry));
		state.store("x0", e.sub(low, carry));
	}
}

/**
 * Splits h - n0 q0, which may not fit in a double, exactly into carry + rest. `base` is near `toW`, so the carry is a
 * multiple of W. `rounded` is base + carry.
 */
function splitLowTerms(
	e: Emitter,
	base: Vector,
	h: Vector,
	n0: Vector,
	q0: Vector,
): { rounded: Vector; minusCarry: Vector; rest: Vector } {
	const rounded = e.add(base, e.subProduct(h, n0, q0));
	const minusCarry = e.sub(base, rounded);
	return { rounded, minusCarry, rest: e.add(e.subProduct(minusCarry, n0, q0), h) };
}

/**
 * Emits x := start mod q for a two-double q, with the same reduction as squareInTwoParts():
 *
 *   start - n q = (start - n1 q1) - (n1 q0 + n0 q1) - n0 q0
 *
 * The quotient n can have more bits than in a squaring, so n1 is rounded to a multiple of V, a power of 2 that is at
 * least W.
 */
function startInTwoParts(e: Emitter, state: State, rounding: Rounding, j: Vector): void {
	const { q1, q0 } = splitCandidate(e, rounding, j);
	const inverse = e.operation("div", e.constant(1), q1);
	const start = parameter(e, "start");
	const n1 = e.sub(e.addProduct(parameter(e, "roundBelowV"), start, inverse), parameter(e, "roundToV"));
	const u = subWithError(e, e.subProduct(start, n1, q1), n1, q0);
	const n0 = roundedProduct(e, u.rounded, inverse, rounding.toInteger);
	const small = subWithError(e, rounding.toW, n0, q0);

	const large = e.add(e.subProduct(u.rounded, n0, q1), u.error);
	const carry = e.sub(small.rounded, rounding.toW);
	state.store("x1", e.add(large, carry));
	state.store("x0", small.error);
	state.store("q1", q1);
	state.store("q0", q0);
	state.store("inverse", inverse);
}

/** Computes q = high + low + distance * j. Its multiples of W go into q1, and the rest into q0. */
function splitCandidate(e: Emitter, rounding: Rounding, j: Vector): { q1: Vector; q0: Vector } {
	const product = addWithError(e, rounding.toW, j, parameter(e, "distance"));
	const small = e.add(product.error, parameter(e, "low"));
	const withCarry = e.add(product.rounded, small);
	const minusCarry = e.sub(product.rounded, withCarry);
	const q0 = e.add(small, minusCarry);
	const q1 = e.add(e.sub(withCarry, rounding.toW), parameter(e, "high"));
	return { q1, q0 };
}

/** Emits sum + a * b, and returns the rounded result and its exact rounding error. */
function addWithError(e: Emitter, sum: Vector, a: Vector, b: Vector): { rounded: Vector; error: Vector } {
	const rounded = e.addProduct(sum, a, b);
	return { rounded, error: e.addProduct(e.sub(sum, rounded), a, b) };
}

/** Emits sum - a * b, and returns the rounded result and its exact rounding error. */
function subWithError(e: Emitter, sum: Vector, a: Vector, b: Vector): { rounded: Vector; error: Vector } {
	const rounded = e.subProduct(sum, a, b);
	return { rounded, error: e.subProduct(e.sub(sum, rounded), a, b) };
}

function roundedProduct(e: Emitter, a: Vector, b: Vector, rounding: Vector): Vector {
	return e.sub(e.addProduct(rounding, a, b), rounding);
}

/** Loads a field of the generated function's argument `parameters` into every lane. */
function parameter(e: Emitter, name: keyof typeof DOUBLE_PARAMETERS): Vector {
	return e.broadcast("parameters", DOUBLE_PARAMETERS[name] / BYTES_PER_DOUBLE);
}

// Proof that the arithmetic above is exact. It writes a and c for x1 and x0.
//
// A double has 53 bits, and an operation on doubles is exact if its result is a multiple of some 2^i and at most
// 2^(i + 53). No factor is missed, because every operation is exact except those that compute n, and a wrong n only
// leaves a larger x. Let f be 1 or 2, depending on the exponent's next bit.
//
// One double, q < 2^49. Suppose |x| < 0.6 q. Then f x^2 / q < 0.72 * 2^49. The product and 1/q are rounded, each with a
// relative error of at most 2^-53, and n is rounded to an integer. So the next x is below
// (1/2 + 2 * 0.72 / 16) q = 0.59 q. It is an integer below 2^53.
//
// Two doubles, 2^(m - 2) < q < 2^m. With W = 2^(m - 51), let q = q1 + q0, x = a + c and n = n1 + n0, where q1, a and n1
// are multiples of W, and |q0| <= W/2. Suppose |a| < 0.51 q and |c| < 0.501 W. A step computes f x^2 - n q in parts:
//
//   - s = f a^2 - n1 q1, where n1 is f a^2 / q1 rounded to a multiple of W, minus 3 W.
//     Size: (3 ± 0.77) q W: 1/2 from that rounding, and 0.27 from two others.
//     Why it is exact: a multiple of W^2 below 4 * 2^m W = 2^53 W^2.
//
//   - u1 = s + 2 f a c and u2 = u1 - n1 q0, both rounded.
//     Size: the products are below 1.03 q W and 0.27 q W, so 1.2 q W < u1, and 0.9 q W < u2 < 5.1 q W.
//     Why it is exact: both sums exceed their product, so s - u1 and u1 - u2 are exact, and give
//     the rounding errors: multiples of W up to W^2.
//
//   - u2 - n0 q1, where n0 < 5.1 W is u2 / q1 rounded.
//     Size: (1/2 + 2^-14) q.
//     Why it is exact: a multiple of W; with u2's error it goes into the next a.
//
//   - h - n0 q0, where h is f c^2 plus u1's error. It is split into a multiple of W and the next c.
//     Size: |h| < 1.51 W^2, and |n0 q0| < 2.55 W^2.
//     Why it is exact: for m <= 76, all these are integers below 8 W^2 <= 2^53. For m = 77, the
//     difference is rounded, but only chooses the carry. h, and -carry - n0 q0 = c - h, are still
//     below 2 W^2 = 2^53. For larger m, the multiples of W in h go straight into the next a, and
//     leave |h| <= W/2. The rounding of the difference adds less than 2^-17 W to |c|.
//
// So the next |a| is below (1/2 + 2^-14) q + 6 W^2, which is less than 0.51 q for m <= 85. The first x is 2^e, reduced
// in the same way, except that n1 is a multiple of V = max(W, 2^(e - 50) / 2^floor(log2 q)). There, 2^e - n1 q1 is
// (3 ± 0.63) q V, and |n1 q0| <= q V. For V <= 2^38 the remainders of 4 V W stay below 0.005 q. So e can be 87 more
// than the bits of q, which saves one squaring in 21 at record size. For m <= 51, W is 1, and q0 and c are 0.
