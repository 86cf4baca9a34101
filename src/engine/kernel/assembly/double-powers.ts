// A kernel for trial factoring, in AssemblyScript. It tests many candidates q = 2kp + 1 at once for whether they divide 2^p - 1: it computes x = 2^p mod q
// by repeated squaring and doubling, and reports how close any x comes to 1. ../../factoring/double-powers.ts calls it.
//
// All numbers are doubles, and each square is reduced by Barrett's method: x := x^2 - n q, where n is x^2 * (1 / q), rounded. Two idioms keep this exact:
//   (y + ROUND) - ROUND    rounds y to an integer; with the larger ROUND_TO_ constants, to a multiple of a power of 2
//   madd(a, b, -high)      yields the exact rest of a * b, if high is a * b rounded (madd is the fused a * b + c, and nmadd is c - a * b)
// docs/ARITHMETIC.md, "Powers in doubles", proves the limits of each function. Names that begin with "minus" hold the negated value, which saves an operation.
//
// A variable whose name ends with $ is a vector of 256 bits. The build duplicates each line of code with a $ for the two halves of 128 bits, which V8 joins again.
// So these statements must not contain line breaks.

/** Offsets of the two halves of a vector in bytes. The code below selects them with the same dollar suffix as its vectors. */
const HALF_0: usize = 0;
const HALF_1: usize = 16;
const VECTOR: usize = 32;

/** Offsets in bytes of the parameters, which the caller writes to the address `numbers`. STEPS is the number of squarings. */
const STEPS: usize = 0;
/** The candidates are q = high + low + distance * j, for the `count` numbers j in `list`. */
const LOW: usize = 8;
const HIGH: usize = 16;
const DISTANCE: usize = 24;
/** The power of 2 with which the squarings start. */
const START: usize = 32;
/** 2^K and its reciprocal. K is 47 more than the bits of the largest q. */
const TWO_TO_K: usize = 40;
const ONE_BY_TWO_TO_K: usize = 48;
const ONE: usize = 56;
/** In each lane, -(x - 1)^2 for the candidate whose x is closest to 1. */
const RESULT: usize = 64;
const TWO: usize = 96;
/** 1.5 * 2^52, and its products with W, W^2 and 2^K. A number of two doubles is a multiple of W plus a small part, where W is 2^33 or 2^43. */
const ROUND: usize = 104;
const ROUND_TO_W: usize = 112;
const ROUND_TO_W_SQUARED: usize = 120;
const ROUND_TO_K: usize = 128;
/** 2^52. The list contains the doubles 2^52 + j. */
const LIST_OFFSET: usize = 136;
/** The factor f for each squaring: 2 if the next bit of p is set, otherwise 1. */
const MULTIPLIERS: usize = 144;

/** VECTORS vectors of candidates are processed together. Each has a state of up to 7 vectors, which the first loop of each function below stores. */
const STATE: usize = 512;
const STATE_BYTES: usize = 7 * VECTOR;
const VECTORS: usize = 16;
const END: usize = STATE + VECTORS * STATE_BYTES;
const LANES: i32 = 4;

/* @inline */
function splat(numbers: usize, offset: usize): v128 {
	return v128.load64_splat(numbers + offset);
}

/** For q < 2^49, which fits into one double. The state is x, q and 1 / q. The three loops set it up, square x, and compare x with 1. */
export function testOneDouble(numbers: usize, list: usize, count: i32): void {
	let result$: v128 = v128.load(numbers + RESULT, HALF$);
	for (let i: i32 = 0; i < count; i += LANES * <i32>VECTORS) {
		let from: usize = list + 8 * i;
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const round = splat(numbers, ROUND);
			const one = splat(numbers, ONE);
			const j$ = f64x2.sub(v128.load(from, HALF$), splat(numbers, LIST_OFFSET));
			const high$ = f64x2.relaxed_madd(j$, splat(numbers, DISTANCE), splat(numbers, HIGH));
			const q$ = f64x2.add(high$, splat(numbers, LOW));
			const inverse$ = f64x2.div(one, q$);
			const start = splat(numbers, START);
			const quotient$ = f64x2.sub(f64x2.relaxed_madd(start, inverse$, round), round);
			const x$ = f64x2.relaxed_nmadd(quotient$, q$, start);
			v128.store(state, x$, HALF$);
			v128.store(state + VECTOR, q$, HALF$);
			v128.store(state + 2 * VECTOR, inverse$, HALF$);
			from += VECTOR;
		}
		for (let step: usize = numbers + MULTIPLIERS; step < numbers + MULTIPLIERS + 8 * load<u32>(numbers, STEPS); step += 8) {
			const f = v128.load64_splat(step);
			for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
				const round = splat(numbers, ROUND);
				const x$ = v128.load(state, HALF$);
				const y$ = f64x2.mul(x$, f);
				const square$ = f64x2.mul(x$, y$);
				const rest$ = f64x2.relaxed_madd(x$, y$, f64x2.neg(square$));
				const quotient$ = f64x2.sub(f64x2.relaxed_madd(square$, v128.load(state + 2 * VECTOR, HALF$), round), round);
				const next$ = f64x2.add(f64x2.relaxed_nmadd(quotient$, v128.load(state + VECTOR, HALF$), square$), rest$);
				v128.store(state, next$, HALF$);
			}
		}
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const one = splat(numbers, ONE);
			const difference$ = f64x2.sub(v128.load(state, HALF$), one);
			result$ = f64x2.relaxed_max(result$, f64x2.neg(f64x2.mul(difference$, difference$)));
		}
	}
	v128.store(numbers + RESULT, result$, HALF$);
}

/** For 2^48 < q < 2^67, if the largest q of a call is less than twice the smallest. The lower double has 33 bits. */
export function testTwoDoubles(numbers: usize, list: usize, count: i32): void {
	testPairOfDoubles(numbers, list, count, /* isLong */ false);
}

/** The same for q up to 2^72. The lower double has 43 bits. */
export function testLongDoubles(numbers: usize, list: usize, count: i32): void {
	testPairOfDoubles(numbers, list, count, /* isLong */ true);
}

/** Returns a * b + c * d + minusHigh exactly, as the upper bits cancel. With W = 2^43 each product must cancel separately: minusFirst cancels a * b. */
/* @inline */
function exactLowPart(a: v128, b: v128, c: v128, d: v128, minusHigh: v128, minusFirst: v128, isLong: bool): v128 {
	if (!isLong) return f64x2.relaxed_madd(c, d, f64x2.relaxed_madd(a, b, minusHigh));
	return f64x2.add(f64x2.relaxed_madd(a, b, minusFirst), f64x2.relaxed_madd(c, d, f64x2.sub(minusHigh, minusFirst)));
}

/**
 * Here q = q1 + q0 and x = a + c, where q1 and a are multiples of W, and q0 and c are small. isLong means W = 2^43. A step computes f (a^2 + 2 a c + c^2),
 * and splits each product into exact parts. The quotient n would be too large for a double, so the step first replaces `top`, the multiple of 2^K in f a^2,
 * by top * (p1 + p0), which is the same modulo q. The state is a, c, q1, q0, 1 / q, p1 and -p0.
 */
/* @inline */
function testPairOfDoubles(numbers: usize, list: usize, count: i32, isLong: bool): void {
	let result$: v128 = v128.load(numbers + RESULT, HALF$);
	for (let i: i32 = 0; i < count; i += LANES * <i32>VECTORS) {
		let from: usize = list + 8 * i;
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const round = splat(numbers, ROUND);
			const roundToW = splat(numbers, ROUND_TO_W);
			const one = splat(numbers, ONE);
			const j$ = f64x2.sub(v128.load(from, HALF$), splat(numbers, LIST_OFFSET));
			// Splits q = high + low + distance * j. The multiples of W in distance * j (-minusHigh) and in the remaining sum (carry) go into q1.
			const distance = splat(numbers, DISTANCE);
			const minusHigh$ = f64x2.sub(roundToW, f64x2.relaxed_madd(j$, distance, roundToW));
			const sum$ = f64x2.add(f64x2.relaxed_madd(j$, distance, minusHigh$), splat(numbers, LOW));
			const carry$ = f64x2.sub(f64x2.add(sum$, roundToW), roundToW);
			const q0$ = f64x2.sub(sum$, carry$);
			const q1$ = f64x2.sub(f64x2.add(splat(numbers, HIGH), carry$), minusHigh$);
			const inverse$ = f64x2.div(one, f64x2.add(q1$, q0$));
			// p1 + p0 = (2^K modulo q) / 2^K
			const power = splat(numbers, TWO_TO_K);
			const scale = splat(numbers, ONE_BY_TWO_TO_K);
			const n$ = f64x2.sub(f64x2.relaxed_madd(power, inverse$, round), round);
			const minusHighN$ = f64x2.sub(roundToW, f64x2.relaxed_madd(n$, q0$, roundToW));
			const p1$ = f64x2.mul(f64x2.add(f64x2.relaxed_nmadd(n$, q1$, power), minusHighN$), scale);
			const minusP0$ = f64x2.mul(f64x2.relaxed_madd(n$, q0$, minusHighN$), scale);
			// The first x = a + c: the starting power of 2 modulo q.
			const start = splat(numbers, START);
			const m$ = f64x2.sub(f64x2.relaxed_madd(start, inverse$, round), round);
			const minusHighM$ = f64x2.sub(roundToW, f64x2.relaxed_madd(m$, q0$, roundToW));
			const a$ = f64x2.add(f64x2.relaxed_nmadd(m$, q1$, start), minusHighM$);
			const c$ = f64x2.neg(f64x2.relaxed_madd(m$, q0$, minusHighM$));
			v128.store(state, a$, HALF$);
			v128.store(state + VECTOR, c$, HALF$);
			v128.store(state + 2 * VECTOR, q1$, HALF$);
			v128.store(state + 3 * VECTOR, q0$, HALF$);
			v128.store(state + 4 * VECTOR, inverse$, HALF$);
			v128.store(state + 5 * VECTOR, p1$, HALF$);
			v128.store(state + 6 * VECTOR, minusP0$, HALF$);
			from += VECTOR;
		}
		for (let step: usize = numbers + MULTIPLIERS; step < numbers + MULTIPLIERS + 8 * load<u32>(numbers, STEPS); step += 8) {
			const f = v128.load64_splat(step);
			for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
				const round = splat(numbers, ROUND);
				const roundToW = splat(numbers, ROUND_TO_W);
				const roundToWSquared = splat(numbers, ROUND_TO_W_SQUARED);
				const roundToK = splat(numbers, ROUND_TO_K);
				const two = splat(numbers, TWO);
				const a$ = v128.load(state, HALF$);
				const c$ = v128.load(state + VECTOR, HALF$);
				const q1$ = v128.load(state + 2 * VECTOR, HALF$);
				const q0$ = v128.load(state + 3 * VECTOR, HALF$);
				// f a^2 = top + square
				const fa$ = f64x2.mul(a$, f);
				const minusTop$ = f64x2.sub(roundToK, f64x2.relaxed_madd(a$, fa$, roundToK));
				const square$ = f64x2.relaxed_madd(a$, fa$, minusTop$);
				// f a c = high - minusLow. `sum` collects the multiples of W^2.
				const high$ = f64x2.sub(f64x2.relaxed_madd(fa$, c$, roundToWSquared), roundToWSquared);
				const minusLow$ = f64x2.relaxed_nmadd(fa$, c$, high$);
				const sum$ = f64x2.relaxed_madd(two, high$, square$);
				// f c^2 + top * p0 = -minusHigh + low, where minusHigh is a multiple of W.
				const fc$ = f64x2.mul(c$, f);
				const minusP0$ = v128.load(state + 6 * VECTOR, HALF$);
				const rounded$ = f64x2.relaxed_madd(c$, fc$, roundToW);
				const bothRounded$ = f64x2.relaxed_madd(minusTop$, minusP0$, rounded$);
				const minusHigh$ = f64x2.sub(roundToW, bothRounded$);
				const minusFirst$ = f64x2.sub(roundToW, rounded$);
				const low$ = exactLowPart(c$, fc$, minusTop$, minusP0$, minusHigh$, minusFirst$, isLong);
				// -minusRest collects top * p1 and the other multiples of W. The values that take longest to compute are used last.
				const twiceMinusLow$ = f64x2.mul(two, minusLow$);
				const minusTopAndLow$ = f64x2.relaxed_madd(minusTop$, v128.load(state + 5 * VECTOR, HALF$), twiceMinusLow$);
				const minusRest$ = f64x2.add(minusTopAndLow$, minusHigh$);
				// Subtracts n q. The multiples of W form the next a, and the small parts the next c.
				const inverse$ = v128.load(state + 4 * VECTOR, HALF$);
				const n$ = f64x2.sub(f64x2.relaxed_madd(f64x2.sub(sum$, minusRest$), inverse$, round), round);
				const minusHighN$ = f64x2.sub(roundToW, f64x2.relaxed_madd(n$, q0$, roundToW));
				const nextA$ = f64x2.add(f64x2.sub(f64x2.relaxed_nmadd(n$, q1$, sum$), minusRest$), minusHighN$);
				v128.store(state, nextA$, HALF$);
				v128.store(state + VECTOR, f64x2.sub(low$, f64x2.relaxed_madd(n$, q0$, minusHighN$)), HALF$);
			}
		}
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const one = splat(numbers, ONE);
			const difference$ = f64x2.add(v128.load(state, HALF$), f64x2.sub(v128.load(state + VECTOR, HALF$), one));
			result$ = f64x2.relaxed_max(result$, f64x2.neg(f64x2.mul(difference$, difference$)));
		}
	}
	v128.store(numbers + RESULT, result$, HALF$);
}
