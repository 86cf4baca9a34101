// Calls the SIMD code that does trial factoring with floating-point numbers. A candidate q divides 2^p - 1 if 2^p = 1
// modulo q, and that code (kernels/generator/double-powers.ts) computes this power for many q at once. This file writes
// its parameters and reads its result.
//
// The leading bits of p give a start value, and each other bit takes a squaring, followed by a doubling if the bit
// is 1. For example, p = 405 = 110010101 in binary could go 2^101, 2^202, 2^405.
//
// That code reduces a number y to y - n q, where n is the quotient y / q, rounded. A q or n that is too long for one
// double is split into two: an upper part, a multiple of a power of 2, and the rest. The power is W, except for the
// first quotient, start / q, which can be longer and is split at V. With q of 70 bits, W = 2^19. The start may then be
// 2^157, which gives a quotient of 88 bits and V = 2^38.
//
// The upper part of n is (n + roundBelowW) - roundToW. Both constants are near ROUNDING * W, where successive doubles
// are W apart, so the addition rounds n to a multiple of W. The proof in barrett-steps.ts shows that the limits below
// keep the remainders exact.
import { DOUBLE_PARAMETERS, ROUNDING } from "../kernel/factor-parameters.ts";
import type { Candidates, CandidateTester, TestFunction } from "./candidate-tester.ts";
import { ParameterRecord } from "./parameter-record.ts";

type DoubleParameters = ParameterRecord<keyof typeof DOUBLE_PARAMETERS>;

/** When a long number is split into two doubles, the upper one gets this many bits. */
const UPPER_BITS = { candidate: 51, firstQuotient: 50 } as const;
/**
 * The SIMD code deliberately underestimates each quotient, to keep the remainder positive. It subtracts this many times
 * the unit to which the quotient's upper part is rounded (W or V in the file header).
 */
const QUOTIENT_BIAS = 3;
/** By how many bits the start value may exceed the smallest candidate, keyed by the number of doubles per candidate. */
const START_EXTRA_BITS = { 1: 47, 2: 87 } as const;

/** Creates the driver for a floating-point SIMD function, `test`, which reads its parameters from `memory`. */
export function createDoubleTester(test: TestFunction, doublesPerNumber: 1 | 2, memory: Float64Array): CandidateTester {
	const parameters = new ParameterRecord(memory, DOUBLE_PARAMETERS);
	const result = parameters.vectorOfDoubles("result");
	let p = 1;
	return {
		setExponent(exponent) {
			p = exponent;
		},
		setCandidates(candidates) {
			const log2W = Math.max(0, bitLength(candidates.last) - UPPER_BITS.candidate);
			writeCandidates(parameters, candidates, log2W);

			const firstBits = bitLength(candidates.first);
			const log2Start = writeStart(parameters, p, firstBits + START_EXTRA_BITS[doublesPerNumber]);
			const quotientBits = log2Start - (firstBits - 1);
			const log2V = Math.max(log2W, quotientBits - UPPER_BITS.firstQuotient);
			parameters.setDouble("roundToV", ROUNDING * 2 ** log2V);
			parameters.setDouble("roundBelowV", (ROUNDING - QUOTIENT_BIAS) * 2 ** log2V);
		},
		mayContainFactor(list, count) {
			// The kernel leaves the maximum of -((2^p mod q) - 1)^2 in each lane of `result`, so a 0 means that some
			// candidate q is a factor.
			result.fill(Number.NEGATIVE_INFINITY);
			test(parameters.address, list, count);
			return result.includes(0);
		},
	};
}

/** Passes the candidates q = first + distance * j to the kernel, with `first` split into high + low. */
function writeCandidates(parameters: DoubleParameters, { first, distance }: Candidates, log2W: number): void {
	const low = BigInt.asIntN(log2W, first);
	parameters.setDouble("low", low);
	parameters.setDouble("high", first - low);
	parameters.setDouble("distance", distance);
	parameters.setDouble("roundToW", ROUNDING * 2 ** log2W);
	parameters.setDouble("roundBelowW", (ROUNDING - QUOTIENT_BIAS) * 2 ** log2W);
}

/** Writes the parameters for computing 2^p from the largest allowed start value, and returns log2 of that value. */
function writeStart(parameters: DoubleParameters, p: number, maxLog2Start: number): number {
	let steps = 0;
	while (p >>> steps > maxLog2Start) steps++;

	const log2Start = p >>> steps;
	parameters.setInteger("exponent", p);
	parameters.setInteger("steps", steps);
	parameters.setDouble("start", 2 ** log2Start);
	return log2Start;
}

function bitLength(value: bigint): number {
	return value.toString(2).length;
}
