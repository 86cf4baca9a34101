// The search of a single node for the next Mersenne prime above a given exponent, as a state machine without I/O. Nodes
// in the mode "alone" use it for everything; the shared search uses it for the exponents that are too small to share.
// Several exponents may be tested at the same time, but a prime is reported only after all smaller exponents are done.
import { candidatesAbove, LARGEST_EXPONENT } from "./exponents.ts";
import { claimsPrime } from "./record.ts";
import { event, type SharedInput, type SharedOutput, type SharedSearchOptions } from "./shared/events.ts";

type SoloOptions = Pick<SharedSearchOptions, "from" | "to" | "testsAtOnce">;

export type SoloInput =
	/** Searches for the first prime with an exponent greater than `above`. Replaces a running search. */
	| { readonly type: "search"; readonly above: number }
	| Extract<SharedInput, { readonly type: "stop-search" | "tested" | "test-failed" }>;

export type SoloOutput =
	| Extract<SharedOutput, { readonly type: "test" | "cancel" | "found" | "event" }>
	/** The search ended without a prime: a test failed, or an unbounded range has reached LARGEST_EXPONENT. */
	| { readonly type: "search-ended"; readonly above: number };

export class SoloSearch {
	readonly #options: SoloOptions;
	/** Called with the results of a search in ascending order, up to its first prime. */
	readonly #onDone: (exponent: number, isPrime: boolean) => void;
	/** Whether all exponents up to the end of the range are done. */
	isDone: boolean;
	/** The exponent above which the current search looks; null while no search is running. */
	above: number | null = null;
	/** The range has no prime above this exponent, as a completed search has shown. */
	#doneAbove = Number.POSITIVE_INFINITY;
	/** An interval in which the latest searches found no prime. It lets an interrupted search resume. */
	#withoutPrime = { above: 0, upTo: 0 };
	/** Exponents above `#withoutPrime` that had already tested composite when a search was interrupted. */
	readonly #compositesAhead = new Set<number>();
	/** The highest exponent that the search has tested or skipped. */
	passedUpTo: number;
	#candidates: Iterator<number, undefined> | null = null;
	/** Whether 2^exponent - 1 is prime for each requested test, by ascending exponent; null while it runs. */
	readonly #tests = new Map<number, boolean | null>();
	#outputs: SoloOutput[] = [];

	constructor(options: SoloOptions, onDone: (exponent: number, isPrime: boolean) => void = () => {}) {
		this.#options = options;
		this.#onDone = onDone;
		this.passedUpTo = options.from - 1;
		this.isDone = options.from > (options.to ?? LARGEST_EXPONENT);
	}

	/** Ends the search without any test, because an earlier run has completed it. */
	skip(): void {
		this.isDone = true;
	}

	/** Whether the exponent is in range, but the running search has already moved past it. */
	hasPassed(exponent: number): boolean {
		return exponent >= this.#options.from && exponent <= (this.above ?? 0);
	}

	/**
	 * Handles one input and returns the resulting outputs. Inputs that only concern the shared search are ignored, so the
	 * caller can treat both kinds of search alike.
	 */
	handle(input: SoloInput | SharedInput): SoloOutput[] {
		this.#outputs = [];
		if (input.type === "search" && "above" in input) {
			this.#start(Math.max(input.above, this.#options.from - 1));
		} else if (input.type === "stop-search") {
			this.#stop();
		} else if (input.type === "tested" && this.#tests.has(input.exponent)) {
			this.#tests.set(input.exponent, claimsPrime({ ...input.outcome, exponent: input.exponent }));
			this.#advance();
		} else if (input.type === "test-failed" && this.#tests.delete(input.exponent)) {
			// An exponent whose test has failed must not be skipped, so end the search.
			this.#endWithoutPrime();
		}

		return this.#outputs;
	}

	/** Starts or moves the search. Moving up keeps the tests that are still needed; moving down cancels all. */
	#start(above: number): void {
		if (above >= this.#doneAbove && this.above === null) return;

		const isMovingUp = this.above !== null && above >= this.above;
		this.#cancelUpTo(isMovingUp ? above : Number.POSITIVE_INFINITY);

		if (above < this.#withoutPrime.above || above > this.#withoutPrime.upTo) {
			this.#withoutPrime = { above, upTo: above };
		}

		if (this.#tests.size === 0) this.#candidates = candidatesAbove(this.#withoutPrime.upTo);
		this.above = above;
		this.passedUpTo = this.#withoutPrime.upTo;

		for (const exponent of this.#compositesAhead) {
			if (exponent <= above) this.#compositesAhead.delete(exponent);
		}
		this.#advance();
	}

	/** Reports finished tests in ascending order. Stops at a prime, and otherwise requests more tests. */
	#advance(): void {
		for (const [exponent, isPrime] of this.#tests) {
			if (isPrime === null) break;

			this.#tests.delete(exponent);
			this.passedUpTo = exponent;
			this.#onDone(exponent, isPrime);

			if (isPrime) {
				this.#stop();
				this.#outputs.push({ type: "found", exponent });
				return;
			}

			this.#withoutPrime.upTo = exponent;
		}

		const { testsAtOnce, from, to } = this.#options;
		while (this.#tests.size < testsAtOnce) {
			const exponent = this.#candidates?.next().value;
			if (exponent === undefined || exponent > (to ?? LARGEST_EXPONENT)) break;
			const isComposite = this.#compositesAhead.delete(exponent);
			this.#tests.set(exponent, isComposite ? false : null);
			if (!isComposite) this.#outputs.push({ type: "test", exponent });
		}

		if (this.#tests.values().next().value === false) return this.#advance();
		// The search is not over while tests are running, or if this node runs no tests at all. Otherwise no candidates are
		// left.
		if (this.#tests.size > 0 || testsAtOnce === 0) return;

		// A range without an upper bound cannot be completed: the larger exponents remain, but the engine cannot test them.
		if (to === null) return this.#endWithoutPrime();

		this.#doneAbove = this.above!;
		this.#stop();
		this.isDone = true;
		this.#outputs.push(event("range-settled", { from, to }));
	}

	#endWithoutPrime(): void {
		const { above } = this;
		this.#stop();
		if (above !== null) this.#outputs.push({ type: "search-ended", above });
	}

	#stop(): void {
		this.#cancelUpTo(Number.POSITIVE_INFINITY);
		this.above = null;
	}

	#cancelUpTo(maxExponent: number): void {
		for (const [exponent, isPrime] of this.#tests) {
			if (exponent > maxExponent) break;
			this.#tests.delete(exponent);
			if (isPrime === null) this.#outputs.push({ type: "cancel", exponent });
			else if (!isPrime) this.#compositesAhead.add(exponent);
		}
	}
}
