// Emits the SIMD code for trial factoring, which tests for many candidates q = 2kp + 1 at once
// whether q divides 2^p - 1, that is, whether 2^p = 1 modulo q. Each lane has its own q, and
// computes a power x of 2 by repeated squaring and doubling.
//
// Each square is reduced by Montgomery's method (P. L. Montgomery 1985). Numbers consist of one or
// two words, q = q0 + W q1 and x = x0 + W x1. For machine code (AVX-512 IFMA) W is 2^52, and for
// WebAssembly without fused multiply-add, 2^51 or 2^48. With v = 1 / q modulo W, one word needs:
//
//   m = x^2 v modulo W,   x := (x^2 - m q) / W      The division is exact, because m q has the same lowest word as x^2.
//
// With two words, a second multiple n q clears the next word, and the division is by W^2. Either
// way x remains a power of 2 modulo q, so no conversion to Montgomery form is needed. The host
// chooses the first x and the doublings so that x ends as 2^-p
// (../../factoring/montgomery-powers.ts).
import type { Description, Mask, Vector } from "../description.ts";
import { FACTOR_PARAMETERS, FACTOR_WORD_BITS, type Variant } from "../variants.ts";
import { BYTES_PER_DOUBLE, Emitter, range } from "./emitter.ts";

/**
 * Processing this many independent vectors together was the fastest. The list of candidates must be
 * padded to a multiple of 64 (8 vectors of 8 lanes).
 */
const VECTORS = 8;
/**
 * The operations of these vectors are interleaved: each vector starts this many operations after
 * the previous one. This distance was the fastest.
 */
const INTERLEAVE_LAG = 6;
/**
 * The first approximation of 1 / q modulo W is q, whose lowest 3 bits are correct. Each step of
 * Newton's method doubles the number of correct bits.
 */
const INITIAL_BITS = 3;

/** Emits the steps for one vector of candidates. */
interface PowerSteps {
	/**
	 * Squares x, reduces it, and doubles it if `step` says so. `step` is the mask or factor that the
	 * host has stored for this squaring.
	 */
	readonly square: (step: string) => void;
	/**
	 * For a factor, x ends as 1 plus a small multiple of q. Returns the quotient (x - 1) / q modulo
	 * W; with doubles, minus its square.
	 */
	readonly finish: () => Vector;
}

/**
 * The emitted functions get the address of the parameters (`numbers`), and a list of `count`
 * numbers j. FACTOR_PARAMETERS describes how j determines q.
 */
export function describeMontgomeryPowers(variant: Variant): Description {
	const e = new Emitter(variant);
	for (const hasTwoWords of [false, true]) {
		const name = hasTwoWords ? "testTwoWords" : "testOneWord";
		e.block(`export function ${name}(numbers: usize, list: usize, count: i32): i32`, () => {
			e.line(`const steps: i32 = load<i32>(numbers, ${FACTOR_PARAMETERS.steps});`);
			e.block(`for (let i: i32 = 0; i < count; i += ${e.lanes * VECTORS})`, () => {
				e.line(`const candidates: usize = list + i * ${BYTES_PER_DOUBLE};`);
				if (e.avx512) e.withHoistedConstants(() => emitTests(e, hasTwoWords));
				else emitTests(e, hasTwoWords);
			});
			e.line("return 0;");
		});
	}
	return e.description();
}

function emitTests(e: Emitter, hasTwoWords: boolean): void {
	const createSteps = e.avx512 ? integerSteps(e, hasTwoWords) : doubleSteps(e, hasTwoWords);
	// Each call emits the setup for the vector of candidates at this offset in the list.
	const powers = range(VECTORS).map((i) => createSteps(i * e.lanes));
	e.line(`let stepAddress: usize = numbers + ${FACTOR_PARAMETERS.bits};`);
	e.block("for (let step: i32 = 0; step < steps; step++)", () => {
		const step = e.avx512 ? e.mask("stepAddress", 0) : e.broadcast("stepAddress");
		const squares = powers.map((each) => (): void => each.square(step));
		// Also in WebAssembly: a step is so long that the processor would not reach the next vector's
		// operations early enough.
		e.interleave(squares, INTERLEAVE_LAG, true);
		e.line(`stepAddress += ${BYTES_PER_DOUBLE};`);
	});
	// One vector collects the results of all candidates. If a lane is close to 0, the host looks for
	// the factor among them.
	const closestToZero = (a: Vector, b: Vector) => e.operation(e.avx512 ? "minIntegers" : "max", a, b);
	const result = FACTOR_PARAMETERS.result / BYTES_PER_DOUBLE;
	e.store("numbers", powers.map(({ finish }) => finish()).reduce(closestToZero, e.load("numbers", result)), result);
}

function broadcastNumber(e: Emitter, name: "low" | "high" | "distance" | "start"): Vector {
	return e.broadcast("numbers", FACTOR_PARAMETERS[name] / BYTES_PER_DOUBLE);
}

/** The test with integers: q < 2^51 with one word, q < 2^98 with two. */
function integerSteps(e: Emitter, hasTwoWords: boolean): (offset: number) => PowerSteps {
	const bits = FACTOR_WORD_BITS.native;
	/** Constants are doubles. This denormal one has the same bits as the integer. */
	const integer = (value: number): Vector => e.constant(value * Number.MIN_VALUE);
	const [zero, one, two, mask, wordBits] = [0, 1, 2, 2 ** bits - 1, bits].map(integer) as [
		Vector,
		Vector,
		Vector,
		Vector,
		Vector,
	];
	/** These add the lower or the upper word of a * b to the sum. */
	const addLow = (sum: Vector, a: Vector, b: Vector) => e.operation("addLowProduct", a, b, sum);
	const addHigh = (sum: Vector, a: Vector, b: Vector) => e.operation("addHighProduct", a, b, sum);
	const add = (a: Vector, b: Vector) => e.operation("addIntegers", a, b);
	const sub = (a: Vector, b: Vector) => e.operation("subIntegers", a, b);
	const lowWord = (a: Vector) => e.operation("and", a, mask);
	/** What a sum carries to the next word. */
	const carry = (a: Vector) => e.operation("shiftRight", a, wordBits);
	const doubled = (step: Mask, a: Vector) => e.where(step, a, "addIntegers", a, a);
	return (offset) => {
		const j = e.load("candidates", offset);
		const distance = broadcastNumber(e, "distance");
		// The list holds the doubles 2^52 + j, whose lower 52 bits are j. The multiplications read only
		// these bits.
		const sum = addLow(broadcastNumber(e, "low"), j, distance);
		const q0 = lowWord(sum);
		let v = q0;
		for (let known = INITIAL_BITS; known < bits; known *= 2) v = addLow(zero, v, sub(two, addLow(zero, q0, v)));
		const x0 = e.variable(broadcastNumber(e, "start"));
		const finish = (): Vector => addLow(zero, sub(x0, one), v);
		if (!hasTwoWords) {
			const square = (step: Mask): void => {
				const y = doubled(step, x0);
				const m = addLow(zero, addLow(zero, x0, y), v);
				// The lower words of x0 y and m q are equal, so the difference of the upper words is (x0
				// y - m q) / W.
				const x = sub(addHigh(zero, x0, y), addHigh(zero, m, q0));
				// Adds q if x is negative: as an unsigned integer, a negative x is larger than x + q.
				e.assign(x0, e.operation("minIntegers", x, add(x, q0)));
			};
			return { square, finish };
		}
		const q1 = add(addHigh(broadcastNumber(e, "high"), j, distance), carry(sum));
		const x1 = e.variable(zero);
		// x := (x^2 - (m + W n) q) / W^2 + q, where adding q keeps x positive. Word 0 of x^2 - m q is
		// zero, and t is word 1. Subtracting n q clears the lower 52 bits of t and leaves carry(t).
		// Words 2 and 3 are the result.
		const square = (step: Mask): void => {
			const twiceX1 = add(x1, x1);
			const m = addLow(zero, addLow(zero, x0, x0), v);
			const squareWord1 = addLow(addHigh(zero, x0, x0), x0, twiceX1);
			const t = sub(squareWord1, addLow(addHigh(zero, m, q0), m, q1));
			const n = addLow(zero, t, v);
			const positiveWord2 = add(addLow(addHigh(q0, x0, twiceX1), x1, x1), carry(t));
			const word2 = sub(positiveWord2, addLow(addHigh(addHigh(zero, m, q1), n, q0), n, q1));
			const word3 = sub(addHigh(q1, x1, x1), addHigh(zero, n, q1));
			const [d0, d1] = [doubled(step, word2), doubled(step, word3)];
			e.assign(x0, lowWord(d0));
			e.assign(x1, add(d1, carry(d0)));
		};
		return { square, finish };
	};
}

/** Adding this to a double rounds it to an integer. */
const ROUNDING = 1.5 * 2 ** 52;
/**
 * Without fused multiply-add, exact products need each factor split into two halves of 26 bits,
 * with this constant (T. J. Dekker 1971).
 */
const DEKKER_SPLITTER = 2 ** 27 + 1;

/**
 * The test with doubles: q < 2^48 with one word, q < 2^90 with two. Here q1 and x1 contain the
 * factor W, so that q = q0 + q1 and x = x0 + x1.
 */
function doubleSteps(e: Emitter, hasTwoWords: boolean): (offset: number) => PowerSteps {
	const bits = hasTwoWords ? FACTOR_WORD_BITS.double : FACTOR_WORD_BITS.singleDouble;
	const zero = e.constant(0);
	/** Adding this number rounds a double to a multiple of W^power. */
	const rounding = (power: number): Vector => e.constant(ROUNDING * 2 ** (bits * power));
	/** The results of splitInHalves(), which later products reuse. */
	const halves = new Map<Vector, [Vector, Vector]>();
	const splitInHalves = (value: Vector): [Vector, Vector] => {
		const large = e.mul(value, e.constant(DEKKER_SPLITTER));
		const high = e.sub(large, e.sub(large, value));
		const both: [Vector, Vector] = [high, e.sub(value, high)];
		halves.set(value, both);
		return both;
	};
	/** Returns the rounded product a * b and its rounding error. */
	const exactProduct = (a: Vector, b: Vector): [Vector, Vector] => {
		const [a1, a0] = halves.get(a) ?? splitInHalves(a);
		const [b1, b0] = halves.get(b) ?? splitInHalves(b);
		const product = e.mul(a, b);
		return [product, e.add(e.add(e.add(e.sub(e.mul(a1, b1), product), e.mul(a1, b0)), e.mul(a0, b1)), e.mul(a0, b0))];
	};
	/** Returns sum + a * b exactly, provided that the upper bits cancel. */
	const addExactly = (sum: Vector, a: Vector, b: Vector): Vector => {
		const [product, rest] = exactProduct(a, b);
		return e.add(e.add(sum, product), rest);
	};
	/** Returns c - a * b exactly, provided that the lower bits cancel. */
	const subExactly = (c: Vector, a: Vector, b: Vector): Vector => {
		const [product, rest] = exactProduct(a, b);
		return e.sub(e.sub(c, rest), product);
	};
	/**
	 * Splits a * b into high + low, where high is a * b rounded to a multiple of W^power. So `low` is
	 * the product modulo W^power. `minusHigh` is -high.
	 */
	const splitProduct = (a: Vector, b: Vector, power: number): { minusHigh: Vector; low: Vector } => {
		const minusHigh = e.sub(rounding(power), e.addProduct(rounding(power), a, b));
		return { minusHigh, low: addExactly(minusHigh, a, b) };
	};
	return (offset) => {
		// Computes q = q0 + q1. The list holds 2^52 + j.
		const product = splitProduct(
			e.sub(e.load("candidates", offset), e.constant(2 ** 52)),
			broadcastNumber(e, "distance"),
			1,
		);
		const sum = e.add(product.low, broadcastNumber(e, "low"));
		const carry = e.sub(e.add(sum, rounding(1)), rounding(1));
		const q0 = e.sub(sum, carry);
		const q1 = e.sub(e.add(broadcastNumber(e, "high"), carry), product.minusHigh);
		let v = q0;
		for (let known = INITIAL_BITS; known < bits; known *= 2)
			v = splitProduct(v, e.sub(e.constant(2), splitProduct(q0, v, 1).low), 1).low;
		const x0 = e.variable(broadcastNumber(e, "start"));
		const x1 = e.variable(zero);
		for (const value of [q0, q1, v]) splitInHalves(value);
		const square = (step: Vector): void => {
			const first = splitProduct(x0, x0, 1);
			const m = splitProduct(first.low, v, 1).low;
			// rest = x0^2 - m q0. `step` is 1 or 2, divided by W for one word and by W^2 for two.
			const rest = e.sub(subExactly(first.low, m, q0), first.minusHigh);
			if (!hasTwoWords) return e.assign(x0, e.mul(rest, step));
			// x^2 = x0^2 + 2 x0 x1 + x1^2 = first + second + third. Subtracting m q has cleared word 0,
			// and subtracting n q clears t, which is word 1.
			const second = splitProduct(x0, e.add(x1, x1), 2);
			const third = splitProduct(x1, x1, 3);
			const mq = splitProduct(m, q1, 2);
			const t = e.add(rest, e.sub(second.low, mq.low));
			const n = splitProduct(t, v, 2).low;
			const nq = splitProduct(n, q1, 3);
			const word2 = e.add(e.add(e.sub(mq.minusHigh, second.minusHigh), third.low), e.sub(subExactly(t, n, q0), nq.low));
			e.assign(x0, e.mul(word2, step));
			e.assign(x1, e.mul(e.sub(nq.minusHigh, third.minusHigh), step));
		};
		const finish = (): Vector => {
			const quotient = splitProduct(e.sub(x0, e.constant(1)), v, 1).low;
			return e.sub(zero, e.mul(quotient, quotient));
		};
		return { square, finish };
	};
}
