// The content of a save, from which a long sequence of squarings modulo 2^p - 1 can be resumed. save-file.ts has its
// format on disk.
import type { Point } from "../checksums.ts";
import type { History, RunKind } from "../engine.ts";

export type { Point };

export interface Save {
	/** Squarings in the whole test. */
	readonly iterations: number;
	readonly state: SequenceState;
	readonly history: History;
	/**
	 * The power of the proof for which the test was storing residues, or 0 if it had none. Missing in the saves of other
	 * work, and in those of 2.0.0 and earlier.
	 */
	readonly proofPower?: number | undefined;
	/** The card on which a test has spent `history.seconds`, or "several" if it has moved. Missing for the processor. */
	readonly device?: string | undefined;
}

/** The state from which a later process can resume a sequence of squarings. */
export interface SequenceState {
	readonly kind: RunKind;
	readonly exponent: number;
	readonly current: Point;
	/** The last state (iteration and residue) that passed an error check, or the initial state. */
	readonly verified: Point;
	/** The state of the Gerbicz error check. Only the probable-prime test (PRP) and the first stage of P-1 have one. */
	readonly gerbicz?: GerbiczState | undefined;
	/**
	 * Only for stage 2 of P-1: the position in the range of primes at which to resume. Some smaller primes may still be
	 * pending, because the stage handles them through one of their multiples.
	 */
	readonly coveredUpTo?: number | undefined;
	readonly sweep?: Sweep | undefined;
	/**
	 * Only for stage 2 of P-1: the most residues to hold in memory after resuming. It is set if an earlier process took
	 * too long to build its tables.
	 */
	readonly maxSlots?: number | undefined;
	/** Only for PRP: set while the proof residues stored after `current` are being checked for errors. */
	readonly audit?: AuditState | undefined;
	/**
	 * Set after an error that an FFT length at its precision limit can explain. A resumed sequence then uses the
	 * standard, safer length.
	 */
	readonly needsMargin?: boolean | undefined;
}

/** The progress of an audit of the stored residues (proof/residue-audit.ts). */
export interface AuditState {
	/**
	 * An iteration whose stored residue is known to differ from what squaring the save's `current` residue would give.
	 */
	readonly wrongAt?: number | undefined;
	/** Whether the save's `current` residue has just been recomputed to replace a wrong stored residue. */
	readonly isRepaired?: boolean | undefined;
}

/**
 * The progress of P-1 stage 2's recurrence method, which makes one pass ("sweep") over the primes for each subset of
 * its baby steps (factoring/stage-two-recurrence.ts). `step` is the distance between giant steps. The baby steps before
 * the index `start` are complete, and those before `end` are done for the numbers up to `upTo`.
 */
export interface Sweep {
	readonly step: number;
	readonly start: number;
	readonly end: number;
	readonly upTo: number;
}

/** The state of the Gerbicz error check, which sequence/gerbicz.ts explains. */
export interface GerbiczState {
	/** The number of squarings in a block. */
	readonly block: number;
	/** The running product of the last verified residue and the residues at the ends of all later blocks. */
	readonly product: Uint8Array;
	/**
	 * True if the current residue ends a block and the Gerbicz check must run next. `product` then does not include that
	 * residue.
	 */
	readonly checkDue: boolean;
	/**
	 * The test's final residue. It is set while the sequence squares on past its last iteration to reach the next Gerbicz
	 * check.
	 */
	readonly final?: Point | undefined;
	/** The progress of an unfinished Gerbicz check: the running product after `iteration` of the check's squarings. */
	readonly checking?: Point | undefined;
}
