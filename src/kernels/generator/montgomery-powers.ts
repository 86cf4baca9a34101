// Generates the loops of the SIMD code for trial factoring with Montgomery's multiplication. That code tests many
// candidates q for whether they divide 2^p - 1. Each lane of a vector has its own q:
//
//     for each group of candidates:
//         x := start
//         for each step:  x := x^2 / R mod q, doubled if the caller has said so; R is a power of 2
//         keep in `result` the "score" closest to 0; an x of 1 modulo q has a score near 0
//
// The caller (engine/factoring/montgomery-powers.ts) chooses the start and the doublings so that x ends as 2^-p.
// engine/kernel/factor-parameters.ts describes the arguments, and montgomery.ts the arithmetic. This file runs at build
// time: the methods of the emitter `e` append code and compute nothing.
import type { Description } from "../description.ts";
import { MONTGOMERY_PARAMETERS } from "../../engine/kernel/factor-parameters.ts";
import { isNative, type Variant } from "../../engine/kernel/variants.ts";
import { BYTES_PER_DOUBLE, Emitter, range } from "./emitter.ts";
import type { Montgomery } from "./montgomery.ts";
import { DoubleMontgomery } from "./montgomery-doubles.ts";
import { IntegerMontgomery } from "./montgomery-integers.ts";

/** The number of vectors per group, whose operations are interleaved. Eight was the fastest. */
const VECTORS = 8;
/** When the code for several vectors is interleaved, each starts this many operations after the previous one. */
const INTERLEAVE_LAG = 6;

/** The generated functions, and the number of words that each uses for a candidate. */
const TESTS = { testOneWord: 1, testTwoWords: 2 } as const;

export function describeMontgomeryPowers(variant: Variant): Description {
	const e = new Emitter(variant);
	for (const [name, words] of Object.entries(TESTS)) {
		e.block(`export function ${name}(parameters: usize, list: usize, count: i32): i32`, () => {
			e.line(`const steps: i32 = load<i32>(parameters, ${MONTGOMERY_PARAMETERS.steps});`);
			e.block(`for (let i: i32 = 0; i < count; i += ${e.lanes * VECTORS})`, () => {
				e.line(`const group: usize = list + i * ${BYTES_PER_DOUBLE};`);
				if (isNative(variant.name)) e.withHoistedConstants(() => emitGroup(e, new IntegerMontgomery(e, words)));
				else emitGroup(e, new DoubleMontgomery(e, words));
			});
			e.line("return 0;");
		});
	}
	return e.description();
}

function emitGroup(e: Emitter, arithmetic: Montgomery): void {
	const powers = range(VECTORS).map((vector) => arithmetic.start(e.load("group", vector * e.lanes)));

	e.line(`let doublings: usize = parameters + ${MONTGOMERY_PARAMETERS.doublings};`);
	e.block("for (let step: i32 = 0; step < steps; step++)", () => {
		const doubling = arithmetic.loadDoubling("doublings");
		const squarings = powers.map((power) => (): void => power.square(doubling));
		// Force interleaving even in WebAssembly: one squaring is too long for out-of-order execution to overlap it with
		// the next vector's.
		e.interleave(squarings, INTERLEAVE_LAG, true);
		e.line(`doublings += ${BYTES_PER_DOUBLE};`);
	});

	const scores = powers.map((power) => power.score());
	const resultIndex = MONTGOMERY_PARAMETERS.result / BYTES_PER_DOUBLE;
	let result = e.load("parameters", resultIndex);
	for (const score of scores) result = arithmetic.closerToZero(result, score);
	e.store("parameters", result, resultIndex);
}
