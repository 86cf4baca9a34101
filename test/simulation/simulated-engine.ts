// A simulated engine in virtual time. It has a number of workers, tests take time, and their
// results follow from the list of known primes and from simulated residues that are equal on all
// engines. A faulty machine can return false ones.
import type { SeededRandom } from "../../src/simulation/random.ts";
import type { Clock } from "../../src/simulation/clock.ts";
import { MAX_FACTOR_K, factorOf } from "./small-factors.ts";
import type { SimulatedProofs } from "./simulated-proofs.ts";
import { falseResidue, prpResidueOf, residueOf } from "./residues.ts";
import type { Input } from "../../src/search/core/events.ts";
import type { Verdict } from "../../src/protocol/base/events.ts";
import { isKnownMersenne } from "../../src/search/exponents.ts";
import type { TestKind, TestOutcome } from "../../src/search/shared/events.ts";

/** How often a running test is saved, as by a real node. */
export const SAVE_EVERY_MS = 25_000;
const FAILURE_PAUSE_MS = 1_000;
/** The average time to check a claim. */
export const SECONDS_PER_CHECK = 0.15;

export interface SimulatedEngineOptions {
	/** Tests of higher exponents never end. */
	readonly largestTestable: number;
	readonly workers: number;
	/** The time of a test on this node. */
	readonly secondsPerTest: (exponent: number) => number;
	/** Whether it makes PRP tests with proofs, unless another kind is requested. */
	readonly isProving: boolean;
}

export interface SimulatedEngineDependencies {
	readonly clock: Clock;
	readonly random: SeededRandom;
	readonly proofs: SimulatedProofs;
	/** How long each unfinished test has run. This survives the end of the process. */
	readonly saves: Map<number, number>;
	readonly answer: (input: Input) => void;
	/** Whether tests fail at the moment. */
	readonly isFailing: () => boolean;
}

interface Running {
	readonly startedAt: number;
	/** How long it had run before this start. */
	readonly savedMs: number;
}

export class SimulatedEngine {
	readonly #options: SimulatedEngineOptions;
	readonly #dependencies: SimulatedEngineDependencies;
	/** The waiting tests, each with the requested kind. */
	readonly #waiting = new Map<number, TestKind | undefined>();
	readonly #running = new Map<number, Running>();
	#completesTests = true;
	/** Returns false results, if set. */
	lie: Lie | null = null;
	/** The number of completed tests. */
	done = 0;

	constructor(options: SimulatedEngineOptions, dependencies: SimulatedEngineDependencies) {
		this.#options = options;
		this.#dependencies = dependencies;
	}

	test(exponent: number, kind?: TestKind): void {
		this.#waiting.set(exponent, kind);
		this.#startWaiting();
	}

	cancel(exponent: number): void {
		this.#waiting.delete(exponent);
		this.#save(exponent, 1);
		this.#running.delete(exponent);
		this.#startWaiting();
	}

	/** The process ends. A crash loses what was not saved yet. */
	stop(isCrash: boolean): void {
		for (const exponent of this.#running.keys()) this.#save(exponent, isCrash ? SAVE_EVERY_MS : 1);
		this.#running.clear();
		this.#waiting.clear();
	}

	/** How much of the test is done, from 0 to 1. */
	shareDone(exponent: number): number {
		const running = this.#running.get(exponent);
		if (running === undefined) return 0;
		const ranMs = running.savedMs + this.#dependencies.clock.now - running.startedAt;
		return Math.min(1, ranMs / 1_000 / this.#options.secondsPerTest(exponent));
	}

	check(exponent: number): void {
		const { clock, random, answer } = this.#dependencies;
		clock.after(SECONDS_PER_CHECK * 1_000 * random.between(0.01, 2), () =>
			answer({ type: "verdict", exponent, ...this.#verdict(exponent) }),
		);
	}

	/** From now on no test ends. */
	stopFindingPrimes(): void {
		this.#completesTests = false;
	}

	#startWaiting(): void {
		const { clock, random, saves } = this.#dependencies;

		for (const [exponent, kind] of this.#waiting) {
			if (this.#running.size >= this.#options.workers) return;

			this.#waiting.delete(exponent);
			const running = { startedAt: clock.now, savedMs: saves.get(exponent) ?? 0 };
			this.#running.set(exponent, running);
			if (exponent > this.#options.largestTestable) continue;

			const seconds = this.#options.secondsPerTest(exponent) * random.between(0.9, 1.1);
			clock.after(Math.max(0, seconds * 1_000 - running.savedMs), () => this.#end(exponent, running, kind));
		}
	}

	#save(exponent: number, everyMs: number): void {
		const running = this.#running.get(exponent);
		if (running === undefined) return;
		const ranMs = this.#dependencies.clock.now - running.startedAt;
		this.#dependencies.saves.set(exponent, running.savedMs + Math.floor(ranMs / everyMs) * everyMs);
	}

	#end(exponent: number, running: Running, requestedKind: TestKind | undefined): void {
		if (this.#running.get(exponent) !== running || !this.#completesTests) return;

		this.#running.delete(exponent);
		if (this.#dependencies.isFailing()) return this.#fail(exponent);

		this.#dependencies.saves.delete(exponent);
		this.done++;

		const { random, proofs, answer } = this.#dependencies;
		const kind = requestedKind ?? (this.#options.isProving ? "PRP" : "LL");
		const outcome = this.lie?.(exponent, random) ?? outcomeOf(exponent, kind, random);
		const isProved = outcome.kind === "PRP" && this.#options.isProving;
		answer({
			type: "tested",
			exponent,
			outcome: isProved ? { ...outcome, proof: proofs.make(exponent, outcome.res64) } : outcome,
		});
		this.#startWaiting();
	}

	/** A real engine reports a failure only after a pause, during which the test keeps its worker. */
	#fail(exponent: number): void {
		const { clock, answer, saves } = this.#dependencies;
		const pausing = { startedAt: clock.now, savedMs: saves.get(exponent) ?? 0 };
		this.#running.set(exponent, pausing);
		clock.after(FAILURE_PAUSE_MS, () => {
			if (this.#running.get(exponent) !== pausing) return;
			this.#running.delete(exponent);
			answer({ type: "test-failed", exponent });
			this.#startWaiting();
		});
	}

	#verdict(exponent: number): { readonly verdict: Verdict; readonly outcome: TestOutcome | null } {
		if (this.#dependencies.isFailing()) {
			return { verdict: isKnownMersenne(exponent) ? "known" : "unverified", outcome: null };
		}
		if (exponent > this.#options.largestTestable) {
			return { verdict: isKnownMersenne(exponent) ? "prime" : "unverified", outcome: null };
		}
		const { random } = this.#dependencies;
		return {
			verdict: isKnownMersenne(exponent) ? "prime" : "composite",
			outcome: this.lie?.(exponent, random) ?? outcomeOf(exponent, "LL", random),
		};
	}
}

/** Returns a false result; null for the correct one. */
export type Lie = (exponent: number, random: SeededRandom) => TestOutcome | null;

export const LIES = {
	residue: (exponent, random) => ({
		kind: "LL",
		res64: falseResidue(exponent, random),
		shift: random.integer(0, exponent - 1),
	}),
	factor: (exponent, random) => ({
		kind: "factor",
		factor: String(2 * random.integer(41, MAX_FACTOR_K) * exponent + 1),
	}),
	proof: (exponent, random) => ({
		kind: "PRP",
		res64: falseResidue(exponent, random),
		shift: random.integer(0, exponent - 1),
	}),
	prime: (exponent, random) => ({ kind: "LL", res64: "0000000000000000", shift: random.integer(0, exponent - 1) }),
} satisfies Readonly<Record<string, Lie>>;

/** The correct result: a small factor if there is one, otherwise a residue. */
function outcomeOf(exponent: number, kind: TestKind, random: SeededRandom): TestOutcome {
	const factor = factorOf(exponent);
	if (factor !== null) return { kind: "factor", factor };
	return {
		kind,
		res64: kind === "LL" ? residueOf(exponent) : prpResidueOf(exponent),
		shift: random.integer(0, exponent - 1),
	};
}
