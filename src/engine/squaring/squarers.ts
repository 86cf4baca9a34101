// The interface through which a computation gets its squarers. squarer-source.ts implements it for the processor, and
// ../gpu/card-squarers.ts for a graphics card. A method throws EngineError if it has no squarer to offer.
import type { Pause } from "../host/thread-task.ts";
import type { PolynomialSquarer } from "./polynomial-squarer.ts";
import type { Squarer } from "./squarer.ts";

/** The cause of an error, and the number of errors since the last check that passed. */
export interface RunError {
	readonly cause: "round-off" | "check";
	readonly errorsInARow: number;
}

/** What the caller of fastest() will do with the squarer. */
export interface IntendedUse {
	/** Whether a Gerbicz check covers every squaring. Default: false. */
	readonly isChecked?: boolean;
	/** How many squarings the caller plans to do, which decides whether FFT tuning is worthwhile. Default: 0. */
	readonly iterations?: number;
	/**
	 * Called regularly while FFT tuning runs in a worker thread, as it does for large exponents. If it rejects, the
	 * tuning is cancelled.
	 */
	readonly pause: Pause;
	/** The number of slots, which store other residues to multiply by. Default: 0. */
	readonly slots?: number;
}

export interface StageTwoUse extends IntendedUse {
	/** The maximum number of coefficients in a product of polynomials. Default: 0. */
	readonly coefficients?: number;
}

export interface Squarers {
	fastest(exponent: number, use: IntendedUse): Promise<Squarer>;
	/** Returns a squarer with which to repeat the work after an error in one that came from here. */
	safer(failed: Squarer, error: RunError): Squarer;
	/** Returns a squarer to confirm a result, which is unlikely to make the same errors as one with this length. */
	different(exponent: number, transformLength: number, slots?: number): Squarer;
	msPerIteration(exponent: number): number;
	forStageTwo(exponent: number, use: StageTwoUse): Promise<PolynomialSquarer>;
	/** The number of slots that stage 2 of P-1 may have. */
	slotsFor(exponent: number, maxBytes?: number): number;
}
