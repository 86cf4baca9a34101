// Emits the SIMD code for trial factoring with fused multiply-add. It tests many candidates
// q = 2kp + 1 at once for whether they divide 2^p - 1: it computes x = 2^p mod q by repeated
// squaring and doubling, and reports how close any x comes to 1. Each lane has its own q.
//
// All numbers are doubles, and each square is reduced by Barrett's method: x := x^2 - n q, where n
// is about x^2 / q. Two idioms keep this exact:
//
//   (y + R) - R           rounds y to a multiple of 2^i, if R is 1.5 * 2^(52 + i)
//   a b + (s - u)         is the rounding error of u = s + a b, if s - u is exact
//
// docs/ARITHMETIC.md, "Powers in doubles", proves the limits of each function, with the same names.
// ../../factoring/double-powers.ts computes the parameters.
import type { Description, Vector } from "../description.ts";
import { DOUBLE_PARAMETERS, DOUBLE_TEST_BATCH, FACTOR_GROUP_SIZE, type Variant } from "../variants.ts";
import { BYTES_PER_DOUBLE, Emitter, range } from "./emitter.ts";

/** Adding this to a double rounds it to an integer. */
const ROUNDING = 1.5 * 2 ** 52;

/** What is kept in memory for each vector of candidates: x = a + c, q = q1 + q0, and 1 / q1. */
const STATE = { a: 0, q1: 1, inverse: 2, c: 3, q0: 4 } as const;

interface State {
	load(name: keyof typeof STATE): Vector;
	store(name: keyof typeof STATE, value: Vector): void;
}

/** Each method emits one step for one vector of candidates. */
interface PowerSteps {
	/** Computes q from its number j in the list, and the first x. */
	start(state: State, j: Vector): void;
	square(state: State, isDoubled: boolean): void;
	/** Returns x - 1, which is 0 only for a factor. */
	difference(state: State): Vector;
}

/** The emitted functions get the address of the parameters, and a list of `count` numbers j. */
export function describeDoublePowers(variant: Variant): Description {
	const e = new Emitter(variant);
	emitTest(e, "testOneDouble", () => oneDoubleSteps(e));
	emitTest(e, "testTwoDoubles", () => twoDoublesSteps(e, { isLong: false }));
	emitTest(e, "testLongDoubles", () => twoDoublesSteps(e, { isLong: true }));
	return e.description();
}

/**
 * Each step is done for a batch of candidates before the next, so that no step waits for another.
 */
function emitTest(e: Emitter, name: string, createSteps: () => PowerSteps): void {
	const fields = Object.keys(STATE).length;
	/** Emits a loop over the batch that interleaves the operations of `count` vectors. */
	const forBatch = (count: number, emit: (state: State, i: number) => void, after = ""): void => {
		const stateOf = (i: number): State => ({
			load: (field) => e.load("state", (i * fields + STATE[field]) * e.lanes),
			store: (field, value) => e.store("state", value, (i * fields + STATE[field]) * e.lanes),
		});
		const step = `state += ${count * fields * e.vectorBytes}`;
		e.block(`for (let state: usize = numbers + ${DOUBLE_PARAMETERS.state}; state < end; ${step})`, () => {
			const emitters = range(count).map((i) => () => emit(stateOf(i), i));
			e.interleave(emitters);
			e.line(after);
		});
	};
	// Four vectors fill the 16 registers of AVX2, and eight the 32 of AVX-512.
	const vectors = e.native ? e.lanes : 1;
	e.block(`export function ${name}(numbers: usize, list: usize, count: i32): i32`, () => {
		const steps = createSteps();
		e.block(`for (let left: i32 = count; left > 0; left -= ${DOUBLE_TEST_BATCH})`, () => {
			e.line(
				`const groups: i32 = (min(left, ${DOUBLE_TEST_BATCH}) + ${FACTOR_GROUP_SIZE - 1}) / ${FACTOR_GROUP_SIZE};`,
				`const end: usize = numbers + ${DOUBLE_PARAMETERS.state} + groups * ${FACTOR_GROUP_SIZE * fields * BYTES_PER_DOUBLE};`,
			);
			// The list holds the doubles 2^52 + j.
			const start = (state: State, i: number) =>
				steps.start(state, e.sub(e.load("list", i * e.lanes), e.constant(2 ** 52)));
			forBatch(vectors, start, `list += ${vectors * e.vectorBytes};`);
			e.block(`for (let bit: i32 = load<i32>(numbers, ${DOUBLE_PARAMETERS.steps}) - 1; bit >= 0; bit--)`, () => {
				for (const bit of [0, 1]) {
					e.block(`if (((load<i32>(numbers, ${DOUBLE_PARAMETERS.exponent}) >> bit) & 1) == ${bit})`, () => {
						forBatch(vectors, (state) => steps.square(state, bit === 1));
					});
				}
			});
			const result = DOUBLE_PARAMETERS.result / BYTES_PER_DOUBLE;
			const closest = e.variable(e.load("numbers", result));
			forBatch(1, (state) => {
				const difference = steps.difference(state);
				e.assign(closest, e.operation("max", closest, e.subProduct(e.constant(0), difference, difference)));
			});
			e.store("numbers", closest, result);
		});
		e.line("return 0;");
	});
}

function parameter(e: Emitter, name: keyof typeof DOUBLE_PARAMETERS): Vector {
	return e.broadcast("numbers", DOUBLE_PARAMETERS[name] / BYTES_PER_DOUBLE);
}

/**
 * Loads a constant, and returns a function that computes the integer closest to y * inverse with
 * it.
 */
function createQuotient(e: Emitter): (y: Vector, inverse: Vector) => Vector {
	const rounding = e.constant(ROUNDING);
	return (y, inverse) => e.sub(e.addProduct(rounding, y, inverse), rounding);
}

/** For q < 2^49, which fits into one double: q = q1 and x = a. */
function oneDoubleSteps(e: Emitter): PowerSteps {
	const quotient = createQuotient(e);
	return {
		start(state, j) {
			const q = e.addProduct(parameter(e, "high"), j, parameter(e, "distance"));
			const inverse = e.operation("div", e.constant(1), q);
			const power = parameter(e, "start");
			state.store("a", e.subProduct(power, quotient(power, inverse), q));
			state.store("q1", q);
			state.store("inverse", inverse);
		},
		square(state, isDoubled) {
			const a = state.load("a");
			const fa = isDoubled ? e.add(a, a) : a;
			const square = e.mul(a, fa);
			const excess = e.subProduct(square, a, fa);
			const n = quotient(square, state.load("inverse"));
			state.store("a", e.sub(e.subProduct(square, n, state.load("q1")), excess));
		},
		difference: (state) => e.sub(state.load("a"), e.constant(1)),
	};
}

/**
 * For larger q. Here q = q1 + q0, x = a + c and n = n1 + n0, where q1, a and n1 are multiples of a
 * power of 2, W, and the others are about as small as W. isLong: whether c^2 may exceed 53 bits.
 */
function twoDoublesSteps(e: Emitter, { isLong }: { readonly isLong: boolean }): PowerSteps {
	const quotient = createQuotient(e);
	const roundToW = parameter(e, "roundToW");
	const roundBelowW = parameter(e, "roundBelowW");
	/** Returns sum + a b or sum - a b, rounded, and the exact rounding error. */
	const accumulate = (sum: Vector, operation: "addProduct" | "subProduct", a: Vector, b: Vector): [Vector, Vector] => {
		const rounded = e[operation](sum, a, b);
		return [rounded, e[operation](e.sub(sum, rounded), a, b)];
	};
	return {
		start(state, j) {
			// q = high + low + distance * j. The multiples of W go into q1.
			const [offset, rest] = accumulate(roundToW, "addProduct", j, parameter(e, "distance"));
			const small = e.add(rest, parameter(e, "low"));
			const both = e.add(offset, small);
			const q0 = e.add(small, e.sub(offset, both));
			const q1 = e.add(e.sub(both, roundToW), parameter(e, "high"));
			const inverse = e.operation("div", e.constant(1), q1);
			// The starting power of 2 is reduced like a square, but n1 is a multiple of V.
			const power = parameter(e, "start");
			const n1 = e.sub(e.addProduct(parameter(e, "roundBelowV"), power, inverse), parameter(e, "roundToV"));
			const [u, error] = accumulate(e.subProduct(power, n1, q1), "subProduct", n1, q0);
			const n0 = quotient(u, inverse);
			const [v, c] = accumulate(roundToW, "subProduct", n0, q0);
			state.store("a", e.add(e.add(e.subProduct(u, n0, q1), error), e.sub(v, roundToW)));
			state.store("c", c);
			state.store("q1", q1);
			state.store("q0", q0);
			state.store("inverse", inverse);
		},
		square(state, isDoubled) {
			// The terms with two large factors. n1 is a little too small, so that s is positive and
			// larger than the next two products. That makes their rounding errors easy to get.
			const a = state.load("a");
			const twiceA = e.add(a, a);
			const fa = isDoubled ? twiceA : a;
			const square = e.mul(a, fa);
			const excess = e.subProduct(square, a, fa);
			const n1 = e.sub(e.addProduct(roundBelowW, square, state.load("inverse")), roundToW);
			const s = e.sub(e.subProduct(square, n1, state.load("q1")), excess);
			// The terms with one large factor.
			const c = state.load("c");
			const fc = isDoubled ? e.add(c, c) : c;
			const [u1, error1] = accumulate(s, "addProduct", twiceA, fc);
			const [u2, error2] = accumulate(u1, "subProduct", n1, state.load("q0"));
			const errors = e.add(error1, error2);
			const n0 = quotient(u2, state.load("inverse"));
			const large = e.add(e.subProduct(u2, n0, state.load("q1")), errors);
			// The terms with two small factors. Their multiples of W go into the next a.
			const q0 = state.load("q0");
			if (isLong) {
				const [v1, rest1] = accumulate(roundToW, "addProduct", c, fc);
				const [v2, rest2] = accumulate(v1, "subProduct", n0, q0);
				state.store("a", e.add(large, e.sub(v2, roundToW)));
				state.store("c", e.add(rest1, rest2));
			} else {
				const minusCarry = e.sub(roundToW, e.subProduct(e.addProduct(roundToW, c, fc), n0, q0));
				const next = e.addProduct(e.subProduct(minusCarry, n0, q0), c, fc);
				state.store("a", e.sub(large, minusCarry));
				state.store("c", next);
			}
		},
		difference: (state) => e.add(state.load("a"), e.sub(state.load("c"), e.constant(1))),
	};
}
