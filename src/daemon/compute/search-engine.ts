// The engine that runs a node's search: our own, or with --program one that also runs other programs.
import type { Engine, ProofOptions, TestOptions, TestResult } from "../../engine/engine.ts";

export interface SearchEngine extends Engine {
	test(exponent: number, options?: SearchOptions): Promise<TestResult>;
	readonly programs?: {
		/** Whether a PRP test of this exponent can go to a program. */
		readonly accept: (exponent: number) => boolean;
		/** How many long tests keep all programs and workers busy at this moment. */
		readonly testsWanted: () => number;
		readonly warnings: () => string[];
		/** Immediately retries everything that is backing off after a failure. Returns the names of the paused programs. */
		readonly resume: () => string[];
	};
}

/** The additional options are only for an engine with programs. */
export interface SearchOptions extends TestOptions {
	/** Replaces `proof` in a test that the programs accept. It is called when the squarings begin. */
	readonly planProof?: (minPower: number) => Promise<ProofOptions | undefined>;
	/** Set for the second run of a prime. */
	readonly isConfirmation?: true;
}
