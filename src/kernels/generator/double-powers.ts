// Generates the loops of the SIMD code for trial factoring with fused multiply-add. That code tests many candidates q
// for whether they divide 2^p - 1. Each lane of a vector has its own q:
//
//     for each batch of candidates:
//         for each q:  x := start mod q                     start is 2^(the leading bits of p)
//         for each further bit of p:
//             for each q:  x := x^2 mod q, or 2 x^2 mod q if the bit is 1
//         for each q:  result := max(result, -(x - 1)^2)    so 0 means that there is a factor
//
// The loops over q are innermost, so that no operation waits for the one before it. barrett-steps.ts supplies the
// arithmetic, and engine/kernel/factor-parameters.ts describes the arguments. This file runs at build time: the methods
// of the emitter `e` append code and compute nothing.
import type { Description } from "../description.ts";
import { DOUBLE_PARAMETERS, GROUP_SIZE, LIST_OFFSET } from "../../engine/kernel/factor-parameters.ts";
import type { Variant } from "../../engine/kernel/variants.ts";
import { oneDoubleSteps, type PowerSteps, type State, STATE_FIELDS, twoDoublesSteps } from "./barrett-steps.ts";
import { BYTES_PER_DOUBLE, Emitter, range } from "./emitter.ts";
import type { Processor } from "./processors.ts";

/** How many candidates are processed together. Their working state fits the L1 cache. */
const BATCH_SIZE = 384;
const STATE_BYTES_PER_GROUP = GROUP_SIZE * STATE_FIELDS.length * BYTES_PER_DOUBLE;

/** How the loops over a batch are unrolled. Fewer vectors would wait for results, and more would not fit the registers. */
interface Unrolling {
	/** The vectors per iteration of the first reduction. They must divide a group of candidates. */
	readonly start: number;
	/** The vectors per iteration of a squaring. They must divide a batch, and may include unused state in the last. */
	readonly square: number;
	/** By how many operations the squaring of each vector lags behind that of the previous one. */
	readonly lag: number;
}

const UNROLLING: Readonly<Record<Processor["name"], Unrolling>> = {
	webAssembly: { start: 1, square: 1, lag: 0 },
	avx2: { start: 4, square: 4, lag: 2 },
	avx512: { start: 8, square: 6, lag: 1 },
};

const TESTS: Readonly<Record<string, (e: Emitter) => PowerSteps>> = {
	testOneDouble: oneDoubleSteps,
	testTwoDoubles: (e) => twoDoublesSteps(e, "both"),
	testMediumDoubles: (e) => twoDoublesSteps(e, "square"),
	testLongDoubles: (e) => twoDoublesSteps(e, "neither"),
};

export function describeDoublePowers(variant: Variant): Description {
	const e = new Emitter(variant);
	const unrolling = UNROLLING[e.processor.name];
	for (const [name, createSteps] of Object.entries(TESTS)) {
		e.block(`export function ${name}(parameters: usize, list: usize, count: i32): i32`, () => {
			const steps = createSteps(e);
			e.block(`for (let left: i32 = count; left > 0; left -= ${BATCH_SIZE})`, () => {
				e.line(`const groups: i32 = (min(left, ${BATCH_SIZE}) + ${GROUP_SIZE - 1}) / ${GROUP_SIZE};`);
				e.line(`const stateEnd: usize = parameters + ${DOUBLE_PARAMETERS.state} + groups * ${STATE_BYTES_PER_GROUP};`);
				emitStart(e, steps, unrolling.start);
				emitSquarings(e, steps, unrolling);
				emitResult(e, steps);
			});
			e.line("return 0;");
		});
	}
	return e.description();
}

function emitStart(e: Emitter, steps: PowerSteps, unrolling: number): void {
	const readList = (vector: number) => e.sub(e.load("list", vector * e.lanes), e.constant(LIST_OFFSET));
	loopOverBatch(e, unrolling, (states) => {
		e.interleave(states.map((state, vector) => () => steps.start(state, readList(vector))));
		e.line(`list += ${unrolling * e.vectorBytes};`);
	});
}

function emitSquarings(e: Emitter, steps: PowerSteps, { square, lag }: Unrolling): void {
	const bitCount = `load<i32>(parameters, ${DOUBLE_PARAMETERS.steps})`;
	const p = `load<i32>(parameters, ${DOUBLE_PARAMETERS.exponent})`;
	const squareBatch = (isDoubled: boolean): void =>
		loopOverBatch(e, square, (states) => {
			const squarings = states.map((state) => () => steps.square(state, isDoubled));
			e.interleave(squarings, lag);
		});
	e.block(`for (let bit: i32 = ${bitCount} - 1; bit >= 0; bit--)`, () => {
		e.block(`if (((${p} >> bit) & 1) == 0)`, () => squareBatch(false));
		e.block(`if (((${p} >> bit) & 1) == 1)`, () => squareBatch(true));
	});
}

function emitResult(e: Emitter, steps: PowerSteps): void {
	const resultIndex = DOUBLE_PARAMETERS.result / BYTES_PER_DOUBLE;
	const result = e.variable(e.load("parameters", resultIndex));
	loopOverBatch(e, 1, ([state]) => {
		const xMinusOne = steps.minusOne(state!);
		const minusSquare = e.subProduct(e.constant(0), xMinusOne, xMinusOne);
		e.assign(result, e.operation("max", result, minusSquare));
	});
	e.store("parameters", result, resultIndex);
}

/**
 * Emits a loop over a batch of candidates, `unrolling` vectors per iteration. `emitBody` receives an accessor for the
 * stored state of each vector.
 */
function loopOverBatch(e: Emitter, unrolling: number, emitBody: (states: readonly State[]) => void): void {
	const states = range(unrolling).map((vector): State => {
		const first = vector * STATE_FIELDS.length;
		return {
			load: (field) => e.load("state", (first + STATE_FIELDS.indexOf(field)) * e.lanes),
			store: (field, value) => e.store("state", value, (first + STATE_FIELDS.indexOf(field)) * e.lanes),
		};
	});
	const start = `parameters + ${DOUBLE_PARAMETERS.state}`;
	const stepBytes = unrolling * STATE_FIELDS.length * e.vectorBytes;
	e.block(`for (let state: usize = ${start}; state < stateEnd; state += ${stepBytes})`, () => emitBody(states));
}
