// Modular exponentiation by square-and-multiply, for building and verifying proofs. It pauses regularly, because the
// numbers may have millions of bits.
import { now } from "../host/machine.ts";
import { STEP_MS } from "../host/steps.ts";
import type { Pause } from "../host/thread-task.ts";
import type { Residue, Squarer } from "../squaring/squarer.ts";

/** Number of the squarer's slots that these functions use. */
export const POWER_SLOTS = 1;

/** Sets the squarer's current value to base^exponent. This overwrites its slot 0. */
export async function loadPower(squarer: Squarer, base: Residue, exponent: bigint, pause: Pause): Promise<void> {
	// Use restore() rather than load(), because it reduces a base that is larger than the modulus, as can happen for tiny
	// numbers.
	squarer.restore(squarer.digitsOf(exponent === 0n ? 1n : base));
	squarer.keep(0);

	const bits = exponent.toString(2).slice(1);
	let pauseAt = 0;
	for (const bit of bits) {
		squarer.square(1);
		if (bit === "1") squarer.multiplyByKept(0);
		if (now() < pauseAt) continue;

		await pause();
		pauseAt = now() + STEP_MS;
	}
}

/**
 * Multiplies the current value by `factor`. It uses (and overwrites) slot 0, to avoid the extra memory that
 * Squarer.multiply() needs.
 */
export function multiplyBy(squarer: Squarer, factor: Residue): void {
	squarer.keep(0);
	squarer.load(factor);
	squarer.multiplyByKept(0);
}
