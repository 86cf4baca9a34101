// The base class of both stages of P-1 factoring (p-minus-1.ts). It supplies the error check that
// every Sequence needs, and a very weak one is enough here: an error can only make P-1 miss a
// factor, never report a false one. So the check only makes sure that the current value, the
// residue, is not zero. Its main purpose is to record a point to roll back to, in case
// sequence-run.ts detects a rounding error.
import { isZero } from "../integers/residue-bytes.ts";
import { Sequence } from "../sequence/sequence.ts";

/** Squarings between two checks. A check takes as long as about 40 squarings. */
export const CHECK_INTERVAL = 10_000;

export abstract class PMinusOneStage extends Sequence {
	get checkDue(): boolean {
		const done = this.iteration - this.verified.iteration;
		return done >= CHECK_INTERVAL || (done > 0 && this.iteration === this.iterations);
	}

	check(): Promise<boolean> {
		const point = this.point();
		// Continues from exactly the bytes that are checked.
		this.squarer.load(point.residue);
		// Zero indicates an error, because a transform full of NaN is read as zero. The exception is
		// the second stage with exact arithmetic (no transform), where it means that all factors were
		// found at once.
		const passed = !isZero(point.residue) || (this.squarer.transformLength === 0 && this.kind === "P-1 stage 2");
		if (passed) this.verified = point;
		return Promise.resolve(passed);
	}
}
