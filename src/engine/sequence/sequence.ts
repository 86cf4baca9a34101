// The base class of the engine's long computations modulo 2^p - 1: the Lucas-Lehmer test (LL), the
// probable-prime test (PRP) and P-1 factoring. Each repeatedly squares or multiplies one value, the
// "residue", and checks it now and then. After an error it rolls back to the last verified "point"
// (an iteration with its residue). The loop that drives a sequence is in sequence-run.ts.
//
// The residue is held multiplied by 2^shift, which modulo 2^p - 1 just rotates its bits. With a
// random shift, two runs of a test compute with different numbers, so the same bug is unlikely to
// give both the same wrong result.
import type { History, ResidueResult, RunKind } from "../engine.ts";
import { toHex } from "../host/hexadecimal.ts";
import type { Pause } from "../host/thread-task.ts";
import { isZero, divideByNine, rotateBytes, smallResidue } from "../integers/residue-bytes.ts";
import { fullTestIterations } from "../limits.ts";
import type { Point, SequenceState } from "../saves/save-file.ts";
import type { Squarer } from "../squaring/squarer.ts";

export interface SequenceOptions {
	readonly squarer: Squarer;
	readonly iterations: number;
	/** The shift of the start value. It is ignored when a sequence is resumed. Default: random. */
	readonly shift?: number;
	readonly resume?: Pick<SequenceState, "current" | "verified"> | undefined;
}

/** A residue with its shift undone, and the shift that it had. */
export type Unshifted = Pick<Point, "residue" | "shift">;

export abstract class Sequence {
	abstract readonly kind: RunKind;
	readonly exponent: number;
	/**
	 * The squarings requested, and the squarings done. A sequence may run past its end in order to
	 * check the last ones.
	 */
	readonly iterations: number;
	iteration: number;
	squarer: Squarer;
	protected shift: number;
	/** The last point that passed a check, or the start. */
	protected verified: Point;

	/** start: the first residue, little-endian. */
	constructor(
		{ squarer, iterations, shift = randomShift(squarer.exponent), resume }: SequenceOptions,
		start: Uint8Array,
	) {
		const { exponent } = squarer;
		const first = { iteration: 0, shift, residue: rotateBytes(start, shift, exponent) };
		const { current = first, verified = first } = resume ?? {};
		this.exponent = exponent;
		this.iterations = iterations;
		this.squarer = squarer;
		this.verified = verified;
		this.iteration = current.iteration;
		this.shift = current.shift;
		squarer.load(current.residue);
	}

	/** Whether the last point has been reached, and no check is due. */
	get finished(): boolean {
		return this.iteration === this.iterations && !this.checkDue;
	}

	/** Whether a check must be made before the next advance(). */
	abstract get checkDue(): boolean;
	/**
	 * Does up to `count` squarings, or fewer if a check or the end comes first. Returns the number of
	 * squarings done.
	 */
	abstract advance(count: number): number;
	/**
	 * Runs the check that is due. If it passes, the current point becomes the verified one. If it is
	 * aborted, it remains due.
	 */
	abstract check(pause: Pause): Promise<boolean>;

	/** The state from which a later process can resume the sequence. */
	state(): SequenceState {
		return { kind: this.kind, exponent: this.exponent, current: this.point(), verified: this.verified };
	}

	/** Returns to the last verified state, and continues from there with the given squarer. */
	rollBack(squarer: Squarer): void {
		this.squarer = squarer;
		this.iteration = this.verified.iteration;
		this.shift = this.verified.shift;
		squarer.load(this.verified.residue);
	}

	/** The final residue. Call this only when the sequence is finished. */
	result(): Unshifted {
		return unshifted(this.point(), this.exponent);
	}

	protected point(): Point {
		return { iteration: this.iteration, shift: this.shift, residue: this.squarer.readBytes() };
	}
}

export function unshifted({ residue, shift }: Point, exponent: number): Unshifted {
	return { residue: rotateBytes(residue, (exponent - shift) % exponent, exponent), shift };
}

/**
 * The low 64 bits as 16 upper-case hex digits, the form in which GIMPS programs compare results.
 */
export function res64(residue: Uint8Array): string {
	return lowBits(residue, 64);
}

function lowBits(residue: Uint8Array, bits: number): string {
	return toHex(residue.slice(0, bits / 8).toReversed())
		.toUpperCase()
		.padStart(bits / 4, "0");
}

/**
 * Turns the final residue of a test into its result. A full test reports a prime if LL ends with 0,
 * or if PRP finds 3^(2^p - 2) = 1.
 */
export function residueResult(
	{ residue: last, shift }: Unshifted,
	details: History & Pick<ResidueResult, "kind" | "exponent" | "iterations" | "transformLength">,
): ResidueResult {
	const { kind, exponent, iterations } = details;
	const isFullTest = iterations === fullTestIterations(exponent, kind);
	// The p squarings of PRP give 3^(2^p), which is 9 times the wanted power.
	const residue = kind === "PRP" && isFullTest ? divideByNine(last, exponent) : last;
	const indicatesPrime =
		kind === "LL" ? isZero(residue) : smallResidue(1, exponent).every((byte, i) => byte === residue[i]);
	return {
		...details,
		shift,
		prime: isFullTest && indicatesPrime,
		res64: res64(residue),
		...(kind === "PRP" ? { res2048: lowBits(residue, 2048) } : {}),
	};
}

/** Never 0, because in a node's published results that marks a residue taken from a proof. */
export function randomShift(exponent: number): number {
	return 1 + Math.floor(Math.random() * (exponent - 1));
}
