// Checks the "points" (residues with their iteration numbers) of a probable-prime test whose save has no checksums for
// them: an old format of ours, or Prime95's. The file's checksum was taken only when it was written, and a bit may have
// flipped during the hours before. So arithmetic must show that they are right. gerbicz.ts explains the notation.
import { DamagedStateError, withChecksum } from "../checksums.ts";
import { type Pause, runInThread } from "../host/thread-task.ts";
import { HALF_GCD_MODULE, inverse } from "../integers/half-gcd.ts";
import { bytesToBigInt } from "../integers/residue-bytes.ts";
import type { Point } from "../saves/save.ts";
import type { Squarer } from "../squaring/squarer.ts";

/** The minimum size for comparing residues byte by byte. Shorter ones could resemble each other by chance. */
const MIN_BYTES_TO_COMPARE = 16;

/**
 * Returns the point to roll back to after a failed check. In the notation of gerbicz.ts, `power` is d(k-1)^(2^L), and
 * the squarer holds d(k). Their quotient is the last verified residue x(v) if the squarings were right, and otherwise a
 * random number. So if the quotient matches most bytes of the saved x(v), the saved copy was corrupted and the quotient
 * replaces it. Otherwise the error was in the squarings.
 */
export async function recoverOldVerified(
	verified: Point,
	power: Uint8Array,
	squarer: Squarer,
	pause: Pause,
): Promise<Point> {
	const modulus = (1n << BigInt(squarer.exponent)) - 1n;
	squarer.multiply(
		squarer.digitsOf(await runInThread(HALF_GCD_MODULE, inverse, [bytesToBigInt(power), modulus], pause)),
	);

	const quotient = squarer.readBytes();
	const equalBytes = quotient.reduce((count, byte, i) => count + Number(byte === verified.residue[i]), 0);
	const canCompare = quotient.length >= MIN_BYTES_TO_COMPARE;
	if (canCompare && equalBytes > quotient.length / 2) return withChecksum({ ...verified, residue: quotient });

	// The saved residue seems right, but its iteration number could be corrupt. Trust it only if the shift is non-zero,
	// because the shifts then cross-check the iteration.
	if (canCompare && verified.shift !== 0) return withChecksum(verified);

	throw new DamagedStateError("its save fails the error check", { isInSave: true });
}

/**
 * Verifies the final residue of an old save by squaring it up to the current residue, and returns it with a checksum.
 * Throws DamagedStateError on a mismatch.
 */
export async function confirmOldFinal(final: Point, current: Point, squarer: Squarer, pause: Pause): Promise<Point> {
	const confirmed = withChecksum(final);
	squarer.load(final.residue);
	for (let iteration = final.iteration; iteration < current.iteration; iteration++) {
		squarer.square(1);
		await pause();
	}
	if (Buffer.compare(squarer.readBytes(), current.residue) === 0) return confirmed;
	throw new DamagedStateError("the final residue in its save is wrong", { isInSave: true });
}
