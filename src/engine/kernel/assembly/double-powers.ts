// A kernel for trial factoring, in AssemblyScript. It tests many candidates q = 2kp + 1 at once for whether they divide 2^p - 1: it computes x = 2^p mod q
// by repeated squaring and doubling, and reports how close any x comes to 1. ../../factoring/double-powers.ts calls it.
//
// All numbers are doubles, and each square is reduced by Barrett's method: x := x^2 - n q, where n is x^2 * (1 / q), rounded. Two idioms keep this exact:
//   (y + ROUND) - ROUND    rounds y to an integer; with the larger ROUND_TO_ constants, to a multiple of a power of 2
//   madd(a, b, -high)      yields the exact rest of a * b, if high is a * b rounded (madd is the fused a * b + c, and nmadd is c - a * b)
// docs/ARITHMETIC.md, "Powers in doubles", proves the limits of each function. Names that begin with "minus" hold the negated value, which saves an operation.
//
// A name that ends with $ is a vector of 256 bits. The build duplicates each line with such a name for the two halves of 128 bits, which V8 joins again.
// So these statements must not contain line breaks.

/** Offsets of the two halves of a vector in bytes. */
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
/** 1.5 * 2^52, and its products with W, W^2 and 2^K. W is 2^33 or 2^43, the power at which numbers of two doubles are split. */
const ROUND: usize = 104;
const ROUND_TO_WORD: usize = 112;
const ROUND_TO_WORDS: usize = 120;
const ROUND_TO_K: usize = 128;
/** 2^52. The list contains the doubles 2^52 + j. */
const LIST_OFFSET: usize = 136;
/** 1 or 2 for each squaring: whether the result is doubled. */
const MULTIPLIERS: usize = 144;

/** VECTORS vectors of candidates are processed together. Between squarings each has x, q and 1/q here or, with two doubles, a, c, q1, q0, 1/q, p1 and -p0. */
const STATE: usize = 512;
const STATE_BYTES: usize = 7 * VECTOR;
const VECTORS: usize = 16;
const END: usize = STATE + VECTORS * STATE_BYTES;
const LANES: i32 = 4;

/* @inline */
function splat(numbers: usize, offset: usize): v128 {
	return v128.load64_splat(numbers + offset);
}

/** For q < 2^49, which fits into one double. */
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
			const multiplier = v128.load64_splat(step);
			for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
				const round = splat(numbers, ROUND);
				const x$ = v128.load(state, HALF$);
				const y$ = f64x2.mul(x$, multiplier);
				const square$ = f64x2.mul(x$, y$);
				const rest$ = f64x2.relaxed_madd(x$, y$, f64x2.neg(square$));
				const quotient$ = f64x2.sub(f64x2.relaxed_madd(square$, v128.load(state + 2 * VECTOR, HALF$), round), round);
				const next$ = f64x2.add(f64x2.relaxed_nmadd(quotient$, v128.load(state + VECTOR, HALF$), square$), rest$);
				v128.store(state, next$, HALF$);
			}
		}
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const one = splat(numbers, ONE);
			const distance$ = f64x2.sub(v128.load(state, HALF$), one);
			result$ = f64x2.relaxed_max(result$, f64x2.neg(f64x2.mul(distance$, distance$)));
		}
	}
	v128.store(numbers + RESULT, result$, HALF$);
}

/** For 2^48 < q < 2^67, if the largest q of a call is less than twice the smallest. The lower double has 33 bits. */
export function testTwoDoubles(numbers: usize, list: usize, count: i32): void {
	testPairOfDoubles(numbers, list, count, false);
}

/** The same for q up to 2^72. The lower double has 43 bits. */
export function testLongDoubles(numbers: usize, list: usize, count: i32): void {
	testPairOfDoubles(numbers, list, count, true);
}

/** Returns a * b + c * d + minusHigh, where the upper bits cancel. With W = 2^43, each product must cancel separately; minusFirst is the part for a * b. */
/* @inline */
function exactLowPart(a: v128, b: v128, c: v128, d: v128, minusHigh: v128, minusFirst: v128, isWide: bool): v128 {
	if (!isWide) return f64x2.relaxed_madd(c, d, f64x2.relaxed_madd(a, b, minusHigh));
	return f64x2.add(f64x2.relaxed_madd(a, b, minusFirst), f64x2.relaxed_madd(c, d, f64x2.sub(minusHigh, minusFirst)));
}

/**
 * Here q = q1 + q0 and x = a + c, where q1 and a are multiples of W, and q0 and c are small. A squaring adds up a^2 + 2 a c + c^2. To keep the quotient n
 * small, it first replaces `top`, the multiple of 2^K in a^2, by top * (p1 + p0), which is the same modulo q. isWide means W = 2^43.
 */
/* @inline */
function testPairOfDoubles(numbers: usize, list: usize, count: i32, isWide: bool): void {
	let result$: v128 = v128.load(numbers + RESULT, HALF$);
	for (let i: i32 = 0; i < count; i += LANES * <i32>VECTORS) {
		let from: usize = list + 8 * i;
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const round = splat(numbers, ROUND);
			const roundWord = splat(numbers, ROUND_TO_WORD);
			const one = splat(numbers, ONE);
			const j$ = f64x2.sub(v128.load(from, HALF$), splat(numbers, LIST_OFFSET));
			// Splits q = high + low + distance * j. The multiples of W in distance * j (-minusHigh) and in the remaining sum (carry) go into q1.
			const distance = splat(numbers, DISTANCE);
			const minusHigh$ = f64x2.sub(roundWord, f64x2.relaxed_madd(j$, distance, roundWord));
			const sum$ = f64x2.add(f64x2.relaxed_madd(j$, distance, minusHigh$), splat(numbers, LOW));
			const carry$ = f64x2.sub(f64x2.add(sum$, roundWord), roundWord);
			const q0$ = f64x2.sub(sum$, carry$);
			const q1$ = f64x2.sub(f64x2.add(splat(numbers, HIGH), carry$), minusHigh$);
			const inverse$ = f64x2.div(one, f64x2.add(q1$, q0$));
			// p1 + p0 = (2^K modulo q) / 2^K
			const power = splat(numbers, TWO_TO_K);
			const scale = splat(numbers, ONE_BY_TWO_TO_K);
			const n$ = f64x2.sub(f64x2.relaxed_madd(power, inverse$, round), round);
			const minusHighN$ = f64x2.sub(roundWord, f64x2.relaxed_madd(n$, q0$, roundWord));
			const p1$ = f64x2.mul(f64x2.add(f64x2.relaxed_nmadd(n$, q1$, power), minusHighN$), scale);
			const minusP0$ = f64x2.mul(f64x2.relaxed_madd(n$, q0$, minusHighN$), scale);
			// The first x = a + c: the starting power of 2 modulo q.
			const start = splat(numbers, START);
			const m$ = f64x2.sub(f64x2.relaxed_madd(start, inverse$, round), round);
			const minusHighM$ = f64x2.sub(roundWord, f64x2.relaxed_madd(m$, q0$, roundWord));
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
			const multiplier = v128.load64_splat(step);
			for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
				const round = splat(numbers, ROUND);
				const roundWord = splat(numbers, ROUND_TO_WORD);
				const roundWords = splat(numbers, ROUND_TO_WORDS);
				const roundToK = splat(numbers, ROUND_TO_K);
				const two = splat(numbers, TWO);
				const a$ = v128.load(state, HALF$);
				const c$ = v128.load(state + VECTOR, HALF$);
				const q1$ = v128.load(state + 2 * VECTOR, HALF$);
				const q0$ = v128.load(state + 3 * VECTOR, HALF$);
				// a * a = top + square. a2 and c2 are a and c times the multiplier.
				const a2$ = f64x2.mul(a$, multiplier);
				const minusTop$ = f64x2.sub(roundToK, f64x2.relaxed_madd(a$, a2$, roundToK));
				const square$ = f64x2.relaxed_madd(a$, a2$, minusTop$);
				// a * c = high - minusLow, which counts twice.
				const high$ = f64x2.sub(f64x2.relaxed_madd(a2$, c$, roundWords), roundWords);
				const minusLow$ = f64x2.relaxed_nmadd(a2$, c$, high$);
				const sum$ = f64x2.relaxed_madd(two, high$, square$);
				// c * c + top * p0 = low - minusHigh
				const c2$ = f64x2.mul(c$, multiplier);
				const minusP0$ = v128.load(state + 6 * VECTOR, HALF$);
				const rounded$ = f64x2.relaxed_madd(c$, c2$, roundWord);
				const bothRounded$ = f64x2.relaxed_madd(minusTop$, minusP0$, rounded$);
				const minusHigh$ = f64x2.sub(roundWord, bothRounded$);
				const minusFirst$ = f64x2.sub(roundWord, rounded$);
				const low$ = exactLowPart(c$, c2$, minusTop$, minusP0$, minusHigh$, minusFirst$, isWide);
				// -minusMore collects top * p1 and the other multiples of W. The values that take longest to compute are used last.
				const twiceMinusLow$ = f64x2.mul(two, minusLow$);
				const minusTopAndLow$ = f64x2.relaxed_madd(minusTop$, v128.load(state + 5 * VECTOR, HALF$), twiceMinusLow$);
				const minusMore$ = f64x2.add(minusTopAndLow$, minusHigh$);
				// Subtracts the quotient times q.
				const inverse$ = v128.load(state + 4 * VECTOR, HALF$);
				const n$ = f64x2.sub(f64x2.relaxed_madd(f64x2.sub(sum$, minusMore$), inverse$, round), round);
				const minusHighN$ = f64x2.sub(roundWord, f64x2.relaxed_madd(n$, q0$, roundWord));
				const nextA$ = f64x2.add(f64x2.sub(f64x2.relaxed_nmadd(n$, q1$, sum$), minusMore$), minusHighN$);
				v128.store(state, nextA$, HALF$);
				v128.store(state + VECTOR, f64x2.sub(low$, f64x2.relaxed_madd(n$, q0$, minusHighN$)), HALF$);
			}
		}
		for (let state: usize = numbers + STATE; state < numbers + END; state += STATE_BYTES) {
			const one = splat(numbers, ONE);
			const distance$ = f64x2.add(v128.load(state, HALF$), f64x2.sub(v128.load(state + VECTOR, HALF$), one));
			result$ = f64x2.relaxed_max(result$, f64x2.neg(f64x2.mul(distance$, distance$)));
		}
	}
	v128.store(numbers + RESULT, result$, HALF$);
}
