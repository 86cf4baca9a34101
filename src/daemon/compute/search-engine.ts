// The interface of the engine that runs a node's primality tests. It is implemented by the built-in engine and, with
// --program, by cards/program-engine.ts, which also runs external GIMPS programs.
import type { Engine, ProofOptions, TestOptions, TestResult } from "../../engine/engine.ts";

export interface SearchEngine extends Engine {
	test(exponent: number, options?: SearchOptions): Promise<TestResult>;
	readonly programs?: {
		/** Whether an external program (--program) can run the PRP test of this exponent. */
		readonly accept: (exponent: number) => boolean;
		/** How many long tests keep all programs and workers busy at this moment. */
		readonly testsWanted: () => number;
		readonly warnings: () => string[];
		/** Immediately retries everything that is backing off after a failure. Returns the names of the paused programs. */
		readonly resume: () => string[];
	};
}

/** The options for a primality test in the node's search. The fields added to TestOptions apply only with --program. */
export interface SearchOptions extends TestOptions {
	/**
	 * Chooses the proof's power and file when the squarings begin. Replaces `proof` for tests that an external program
	 * can run.
	 */
	readonly planProof?: (minPower: number) => Promise<ProofOptions | undefined>;
	/** Set for the second run that confirms a prime. */
	readonly isConfirmation?: true;
}
