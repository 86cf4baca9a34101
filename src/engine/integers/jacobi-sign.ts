// Tracks the Jacobi symbol (a | b), a sign from number theory, while Euclid's algorithm reduces a and b (half-gcd.ts).
// That needs only their values modulo 8, and three rules for an odd "denominator" d:
//
//     (n - k d | d) = (n | d)
//     (n | d) = (d | n) for odd n, negated if both are 3 modulo 4 (quadratic reciprocity)
//     (2 n | d) = (n | d), negated if d is 3 or 5 modulo 8
//
// For example, (3 | 7) = -(7 | 3) = -(1 | 3) = -1.

/** The indices of a and b. */
export const A = 0;
export const B = 1;
type Position = typeof A | typeof B;

export class JacobiSign {
	/** The accumulated sign: the Jacobi symbol of the original pair is `sign` times the symbol of the current pair. */
	sign = 1;
	readonly #modulo8: [a: number, b: number];
	#denominator: Position = B;

	constructor(a: bigint, b: bigint) {
		this.#modulo8 = [Number(a & 7n), Number(b & 7n)];
	}

	/** Records that a multiple of the other number was subtracted from the number at `position`. */
	subtract(position: Position, multipleModulo8: number): void {
		const otherPosition = position === A ? B : A;
		const other = this.#modulo8[otherPosition];
		const before = this.#modulo8[position];
		const after = (before - multipleModulo8 * other) & 7;
		this.#modulo8[position] = after;
		if (position !== this.#denominator) return;

		if (other % 2 === 1) {
			// The numbers swap roles by quadratic reciprocity, after which the subtraction leaves the symbol unchanged.
			this.sign *= reciprocity(before, other);
			this.#denominator = otherPosition;
		} else if (other % 4 === 2) {
			// A Jacobi symbol's denominator must be odd, so use other / 2: factor out the 2, swap by reciprocity, subtract,
			// swap back, and restore the 2. If `other` is a multiple of 4, the sign changes cancel, so that case needs no
			// branch.
			const half = other / 2;
			this.sign *= symbolOfTwo(before) * reciprocity(before, half) * reciprocity(after, half) * symbolOfTwo(after);
		}
	}
}

function reciprocity(n: number, d: number): number {
	return (n & 3) === 3 && (d & 3) === 3 ? -1 : 1;
}

function symbolOfTwo(d: number): number {
	return d === 3 || d === 5 ? -1 : 1;
}
