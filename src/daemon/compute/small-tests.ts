// Runs the tests of the smallest exponents in the daemon's own process. They take microseconds, while a compute process
// needs a moment to start and to load its kernels, and at the lowest priority it may wait for many seconds on a busy
// machine. So a new node has its first primes at once.
import { setImmediate as nextTurn } from "node:timers/promises";
import type { ResidueResult, TestResult } from "../../engine/engine.ts";
import { lucasLehmerResidue, MIN_ENGINE_EXPONENT } from "../../search/exponents.ts";
import type { SearchEngine, SearchOptions } from "./search-engine.ts";

export function withTinyTests(engine: SearchEngine): SearchEngine {
	let squarings = 0;
	/**
	 * The tail of a queue that gives each test its own turn of the event loop, so that peers are answered between tests.
	 */
	let latestTurn: Promise<unknown> = Promise.resolve();

	async function testHere(exponent: number, signal: AbortSignal | undefined): Promise<ResidueResult> {
		latestTurn = latestTurn.then(() => nextTurn());
		await latestTurn;
		signal?.throwIfAborted();
		const result = lucasLehmer(exponent);
		squarings += result.iterations;
		return result;
	}

	function test(exponent: number, options: SearchOptions = {}): Promise<TestResult> {
		const isTiny = exponent < MIN_ENGINE_EXPONENT && options.kind === "LL";
		return isTiny ? testHere(exponent, options.signal) : engine.test(exponent, options);
	}

	return { ...engine, test, squarings: () => engine.squarings() + squarings };
}

function lucasLehmer(exponent: number): ResidueResult {
	const startedAt = performance.now();
	const residue = lucasLehmerResidue(exponent);
	return {
		exponent,
		kind: "LL",
		prime: residue === 0n,
		res64: BigInt.asUintN(64, residue).toString(16).toUpperCase().padStart(16, "0"),
		iterations: exponent - 2,
		seconds: (performance.now() - startedAt) / 1_000,
		shift: 0,
		transformLength: 0,
		errors: 0,
		roundOff: 0,
	};
}
