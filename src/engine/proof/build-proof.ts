// Builds the proof that a probable-prime test did its squarings correctly, by Pietrzak's method (K.
// Pietrzak, Simple verifiable delay functions, 2018), in version 2 of GIMPS's file format.
//
// The claim is that T squarings lead from A to B. The prover supplies the "middle" M, the value
// after T / 2 squarings. With a pseudo-random "challenge" h, the two halves merge into one claim of
// half the length: T / 2 squarings lead from A^h M to M^h B. This is repeated `power` times. The
// later middles need no new squarings, because they are products of values ("residues") that the
// test stored. With x[f] for the residue after the fraction f of the test:
//     M(0) = x[1/2]
//     M(1) = x[1/4]^h(0) * x[3/4]
//     M(2) = (x[1/8]^h(1) * x[3/8])^h(0) * (x[5/8]^h(1) * x[7/8])
import type { Pause } from "../host/thread-task.ts";
import type { Digits, Squarer } from "../squaring/squarer.ts";
import { loadPower } from "./powers.ts";
import { Challenge, encodeHeader } from "./proof-file.ts";

interface ProofSource {
	readonly power: number;
	/**
	 * Returns the residue after point / 2^power of the test, for the points 1 to 2^power,
	 * little-endian.
	 */
	readonly residue: (point: number) => Promise<Uint8Array>;
	/** It must have POWER_SLOTS slots. */
	readonly squarer: Squarer;
	readonly pause: Pause;
}

/**
 * Yields the content of the proof file: the header, the final residue B, and the middle residues.
 */
export async function* buildProof({
	power,
	residue,
	squarer,
	pause,
}: ProofSource): AsyncGenerator<string | Uint8Array> {
	yield encodeHeader(power, `M${squarer.exponent}`);
	const final = await residue(2 ** power);
	yield final;
	const challenge = new Challenge(final);
	const challenges: bigint[] = [];

	/** One bracket of the formulas above: (lower half of the points)^h * (upper half). */
	const combine = async (points: readonly number[], [h, ...later]: readonly bigint[]): Promise<Digits> => {
		if (h === undefined) return squarer.digitsOf(await residue(points[0]!));
		const lower = await combine(points.slice(0, points.length / 2), later);
		const upper = await combine(points.slice(points.length / 2), later);
		await loadPower(squarer, lower, h, pause);
		squarer.multiply(upper);
		return squarer.save();
	};

	for (let level = 0; level < power; level++) {
		squarer.restore(await combine(pointsOfMiddle(level, power), challenges));
		const middle = squarer.readBytes();
		yield middle;
		challenges.push(challenge.next(middle));
	}
}

/** With power 3, M(0) uses the point 4, M(1) uses 2 and 6, and M(2) uses 1, 3, 5 and 7. */
function pointsOfMiddle(level: number, power: number): number[] {
	const spacing = 2 ** (power - level);
	return Array.from({ length: 2 ** level }, (_, i) => spacing / 2 + i * spacing);
}
