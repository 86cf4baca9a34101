// The Fermat probable-prime test (PRP). If N = 2^p - 1 is prime, then 3^(N-1) = 1 modulo N.
// Starting from 3, the test squares p times modulo N, so its i-th value, or "residue", is
// x(i) = 3^(2^i). The base class handles rollback and the random bit rotation ("shift").
//
// Every squaring is covered by the Gerbicz error check (R. Gerbicz, GIMPS forum, 2017). Starting at
// the last verified iteration v, the squarings are divided into blocks of length L, and the residue
// at the end of each block is multiplied into a running product:
//     d(0) = x(v),  d(k) = d(k-1) * x(v + kL)
// L more squarings move each factor one block further, so d(k) = x(v) * d(k-1)^(2^L). For example,
// with v = 0 and L = 2:
//     x(0) x(2) x(4) = x(0) * (x(0) x(2))^4
// Practically every error breaks this equation, and checking it costs only L squarings and two
// multiplications, however many blocks it covers. Shifted values are also a sequence of squarings,
// so the equation holds for them too.
import { hash } from "node:crypto";
import type { Pause } from "../host/thread-task.ts";
import { isZero, smallResidue } from "../integers/residue-bytes.ts";
import type { ResidueStore } from "../proof/residue-store.ts";
import type { Point, SequenceState } from "../saves/save-file.ts";
import type { Digits, Squarer } from "../squaring/squarer.ts";
import { Sequence, type SequenceOptions, type Unshifted, unshifted } from "./sequence.ts";

/**
 * The approximate maximum distance between two checks. It limits the work that an error can cost.
 */
const MAX_UNCHECKED_SQUARINGS = 1_000_000;
/**
 * For S squarings between two checks, the best block length is L = sqrt(S * BLOCK_COST_RATIO). That
 * minimizes the overhead: S / L multiplications that each take as long as 12 squarings, plus a
 * check that takes as long as 1.5 L.
 */
const BLOCK_COST_RATIO = 12 / 1.5;
/**
 * A check pauses whenever it has squared this many bits in total, which typically takes less than a
 * tenth of a second.
 */
const CHECK_STEP_BITS = 2e8;

interface ProbablePrimeOptions extends SequenceOptions {
	readonly resume?: SequenceState | undefined;
	/** The start value, little-endian. Default: 3. */
	readonly start?: Uint8Array;
	/** Stores residues of the sequence for a proof. */
	readonly residues?: ResidueStore | undefined;
}

export class ProbablePrime extends Sequence {
	readonly kind = "PRP";
	readonly #residues: ResidueStore | undefined;
	#blockLength: number;
	#product: Digits;
	/**
	 * True at the end of a block that must be checked. Its residue is then not in #product, which is
	 * d(k-1) in the equation above.
	 */
	#isCheckDue: boolean;
	/**
	 * The result, once the requested iteration has been reached. Squaring continues to the end of the
	 * block, so that it can be checked.
	 */
	#final: Point | undefined;
	/** Holds the current point while a check uses the squarer for other values. */
	#pointUnderCheck: Point | undefined;

	constructor(options: ProbablePrimeOptions) {
		const { squarer } = options;
		super(options, options.start ?? smallResidue(3, squarer.exponent));
		const gerbicz = options.resume?.gerbicz;
		this.#residues = options.residues;
		this.#blockLength = gerbicz?.block ?? gerbiczBlockLength(options.iterations);
		this.#product = squarer.digitsOf(gerbicz?.product ?? this.verified.residue);
		// A test imported from Prime95 may have stopped exactly at its last iteration. Its current
		// point is then the result.
		this.#final = gerbicz?.final ?? (this.iteration === this.iterations ? options.resume?.current : undefined);
		this.#isCheckDue = gerbicz?.checkDue ?? this.#isCheckDueInOldSave();
	}

	override get finished(): boolean {
		return this.#final !== undefined && this.verified.iteration >= this.iterations;
	}

	get checkDue(): boolean {
		return this.#isCheckDue;
	}

	advance(count: number): number {
		let left = count;
		while (left > 0 && !this.checkDue) {
			const toBlockEnd = this.#blockLength - ((this.iteration - this.verified.iteration) % this.#blockLength);
			const nextToStore = this.#nextIterationToStore();
			const squarings = Math.min(left, toBlockEnd, nextToStore - this.iteration);
			this.squarer.square(squarings);
			this.iteration += squarings;
			this.shift = shiftAfter(this.shift, squarings, this.exponent);
			left -= squarings;
			if (this.iteration === nextToStore) this.#storePoint();
			if (squarings === toBlockEnd) this.#endBlock();
		}
		return count - left;
	}

	/**
	 * Computes both sides of the equation above. Afterwards the sequence continues from exactly the
	 * bytes that were checked.
	 */
	async check(pause: Pause): Promise<boolean> {
		const squarer = this.squarer;
		const point = this.point();
		this.#pointUnderCheck = point;
		try {
			// The left side: d(k) = d(k-1) * the current residue.
			squarer.restore(this.#product);
			this.#multiplyBy(point.residue);
			const expected = this.#digest();
			// The right side: d(k-1)^(2^L) * x(v).
			squarer.restore(this.#product);
			const step = Math.max(1, Math.floor(CHECK_STEP_BITS / this.exponent));
			for (let done = 0; done < this.#blockLength; done += step) {
				squarer.square(Math.min(step, this.#blockLength - done));
				await pause();
			}
			this.#multiplyBy(this.verified.residue);
			// After an error that produces zero, all further residues are zero and satisfy the equation.
			// A power of 3 is never zero.
			if (expected === undefined || this.#digest() !== expected) return false;
		} finally {
			squarer.load(point.residue);
			this.#pointUnderCheck = undefined;
		}
		this.verified = point;
		this.#product = squarer.digitsOf(point.residue);
		this.#isCheckDue = false;
		return true;
	}

	/** Also halves the block length, so that the next check comes sooner. */
	override rollBack(squarer: Squarer): void {
		super.rollBack(squarer);
		this.#blockLength = Math.max(2, Math.floor(this.#blockLength / 2));
		if (this.iteration < this.iterations) this.#final = undefined;
		this.#product = squarer.save();
		this.#isCheckDue = false;
	}

	protected override point(): Point {
		return this.#pointUnderCheck ?? super.point();
	}

	override state(): SequenceState {
		const product = this.squarer.bytesOf(this.#product);
		const gerbicz = { block: this.#blockLength, product, checkDue: this.#isCheckDue, final: this.#final };
		return { ...super.state(), gerbicz };
	}

	override result(): Unshifted {
		if (this.#final === undefined) throw new Error("a PRP sequence has no result before its end");
		return unshifted(this.#final, this.exponent);
	}

	/** The next iteration whose residue is needed, for the proof or as the result, or infinity. */
	#nextIterationToStore(): number {
		if (this.iteration >= this.iterations) return Number.POSITIVE_INFINITY;
		const nextForProof = this.#residues?.nextIteration(this.iteration) ?? Number.POSITIVE_INFINITY;
		return Math.min(nextForProof, this.iterations);
	}

	/**
	 * Stores the current residue for the proof, if there is one, and as the result if this is the
	 * requested iteration.
	 */
	#storePoint(): void {
		const point = this.point();
		this.#residues?.add(this.iteration, unshifted(point, this.exponent).residue);
		if (this.iteration !== this.iterations) return;
		this.#final = point;
		// Continues from the bytes that were read, so that the next check also covers the reading.
		this.squarer.load(point.residue);
	}

	/**
	 * A check is due after the test's last block, or after the number of squarings for which this
	 * block length is the best.
	 */
	#endBlock(): void {
		const done = this.iteration - this.verified.iteration;
		this.#isCheckDue = done >= this.#blockLength ** 2 / BLOCK_COST_RATIO || this.iteration >= this.iterations;
		if (!this.#isCheckDue) this.#multiplyIntoProduct();
	}

	/**
	 * Saves of earlier versions do not say whether a check is due. Those versions checked after L
	 * blocks, and after the last block.
	 */
	#isCheckDueInOldSave(): boolean {
		const done = this.iteration - this.verified.iteration;
		return (
			done > 0 &&
			done % this.#blockLength === 0 &&
			(done === this.#blockLength ** 2 || this.iteration >= this.iterations)
		);
	}

	#multiplyIntoProduct(): void {
		const current = this.squarer.save();
		this.squarer.multiply(this.#product);
		this.#product = this.squarer.save(this.#product);
		this.squarer.restore(current);
	}

	/** This is a separate method so that the converted residue can be freed when it returns. */
	#multiplyBy(residue: Uint8Array): void {
		this.squarer.multiply(this.squarer.digitsOf(residue));
	}

	/**
	 * Returns a hash of the current residue, because two whole residues would take too much memory.
	 * Returns undefined if the residue is zero.
	 */
	#digest(): string | undefined {
		const residue = this.squarer.readBytes();
		return isZero(residue) ? undefined : hash("sha256", residue);
	}
}

/** The best block length L for a test with this many squarings. */
export function gerbiczBlockLength(iterations: number): number {
	return Math.max(2, Math.ceil(Math.sqrt(BLOCK_COST_RATIO * Math.min(iterations, MAX_UNCHECKED_SQUARINGS))));
}

/** Each squaring doubles the shift, modulo the exponent. */
export function shiftAfter(shift: number, squarings: number, exponent: number): number {
	let after = shift;
	for (let i = 0; i < squarings; i++) after = (after * 2) % exponent;
	return after;
}
