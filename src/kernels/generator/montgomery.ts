// Types and helpers for the two generators of Montgomery multiplication (P. L. Montgomery 1985): montgomery-integers.ts
// and montgomery-doubles.ts. They serve the SIMD code for trial factoring (montgomery-powers.ts), which squares a
// number x modulo each candidate q, again and again.
//
// The method replaces the division by q with one by W, the size of a word, which is a power of 2:
//
//     m := x^2 / q mod W        x := (x^2 - m q) / W
//
// The last division is exact, because m q has the same lowest word as x^2. In decimal, with W = 100, q = 23 and x = 21:
// x^2 = 441, m = 67, m q = 1541, and x becomes -11, which is 441 / 100 mod 23.
import type { Vector } from "../description.ts";
import { MONTGOMERY_PARAMETERS } from "../../engine/kernel/factor-parameters.ts";
import { BYTES_PER_DOUBLE, type Emitter } from "./emitter.ts";

/** The name of a mask, or of a vector of factors, that says whether a square is doubled. */
type Doubling = string;

/** A generator of Montgomery arithmetic. Its methods append code and return the names of the resulting vectors. */
export interface Montgomery {
	/**
	 * Computes the candidate q, its inverse modulo the word size, and the initial power x, for a vector of entries from
	 * the list of candidates.
	 */
	start(entries: Vector): Power;
	/** Loads the value that says whether a step doubles its square, from MONTGOMERY_PARAMETERS.doublings. */
	loadDoubling(pointer: string): Doubling;
	/** Returns, in each lane, the score that is closer to 0. */
	closerToZero(a: Vector, b: Vector): Vector;
}

/** The running power of 2, x, modulo each candidate in one vector. */
export interface Power {
	/** Emits a Montgomery squaring, x := x^2 / W^words mod q for the word size W, doubled if `doubling` says so. */
	square(doubling: Doubling): void;
	/** Returns a number that is close to 0 if the power is 1 modulo the candidate, and hardly ever otherwise. */
	score(): Vector;
}

/**
 * The number of Newton steps v := v (2 - q v) that lead from v = q to 1 / q mod 2^bits. At first 3 bits are correct,
 * because q^2 = 1 mod 8, and each step doubles that.
 */
export function newtonSteps(bits: number): number {
	return Math.ceil(Math.log2(bits / 3));
}

/** Loads a field of the generated function's argument `parameters` into every lane. */
export function parameter(e: Emitter, name: "low" | "high" | "distance" | "start"): Vector {
	return e.broadcast("parameters", MONTGOMERY_PARAMETERS[name] / BYTES_PER_DOUBLE);
}
