// The entry point `gimps-node/engine`: primality tests, factoring and proofs of Mersenne numbers.
// The work runs in child processes, so it never blocks the caller. docs/LIBRARY.md has examples.
import "./check-node-version.ts";
import { createEngine as createPool } from "../engine/create-engine.ts";
import type * as Inner from "../engine/engine.ts";

export { EngineError } from "../engine/engine.ts";
export type {
	FactorProgress,
	FactorResult,
	FactorSearch,
	ProofVerdict,
	TestProgress,
	TestResult,
} from "../engine/engine.ts";

/**
 * By default one worker with one thread, at the lowest priority. Without `dataDir` nothing is
 * saved.
 */
export type EngineOptions = Partial<
	Pick<Inner.EngineOptions, "workers" | "threads" | "dataDir" | "memoryMib" | "nice" | "onLog">
>;

export type TestOptions = Pick<Inner.TestOptions, "kind" | "factorFirst" | "proof" | "signal" | "onProgress">;

/**
 * A request rejects with EngineError if it cannot be done, and with the signal's reason if it is
 * aborted. With a `dataDir`, repeating an aborted request continues it.
 */
export interface Engine extends Pick<Inner.Engine, "factor" | "verifyProof" | "close">, AsyncDisposable {
	/** Tests whether 2^exponent - 1 is prime. The exponent must be an odd prime. */
	test(exponent: number, options?: TestOptions): Promise<Inner.TestResult>;
}

export async function createEngine(options: EngineOptions = {}): Promise<Engine> {
	const { workers = 1, threads = 1 } = options;
	for (const [name, count] of Object.entries({ workers, threads }))
		if (!Number.isInteger(count) || count < 1)
			throw new RangeError(`${name} must be a whole number of at least 1, not ${count}`);
	const engine = await createPool({ ...options, workers, threads });
	return {
		test: (exponent, testOptions) => engine.test(exponent, testOptions),
		factor: (exponent, search, workOptions) => engine.factor(exponent, search, workOptions),
		verifyProof: (file, workOptions) => engine.verifyProof(file, workOptions),
		close: () => engine.close(),
		[Symbol.asyncDispose]: () => engine.close(),
	};
}
