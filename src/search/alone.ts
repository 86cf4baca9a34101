// The search of a single node for the next Mersenne exponent above a given one. It is used by nodes that do not share work, and by every node for the
// exponents that are too small to share. Several exponents are tested at the same time, but a prime is reported only when all smaller exponents are done.
import { exponentsAbove, LARGEST_EXPONENT } from "./exponents.ts";
import { saysPrime } from "./record.ts";
import { event, type SharedEventOutput, type SharedInput, type SharedSearchOptions } from "./shared/events.ts";

type AloneOptions = Pick<SharedSearchOptions, "from" | "to" | "testsAtOnce">;

export type AloneInput =
	/** Searches above this exponent. Tests of lower exponents are cancelled. */
	{ readonly type: "search"; readonly above: number } | Extract<SharedInput, { readonly type: "stop-search" | "tested" | "test-failed" }>;

type AloneOutput =
	| { readonly type: "test"; readonly exponent: number }
	| { readonly type: "cancel"; readonly exponent: number }
	| { readonly type: "found"; readonly exponent: number }
	/** The search ended without a prime: a test failed, or no exponent is left. */
	| { readonly type: "search-ended"; readonly above: number }
	| SharedEventOutput;

interface Test {
	readonly exponent: number;
	/** Whether the exponent gives a prime; null until the test has ended. */
	prime: boolean | null;
}

export class Alone {
	readonly #options: AloneOptions;
	/** Called for each tested exponent, in ascending order. */
	readonly #onDone: (exponent: number, isPrime: boolean) => void;
	/** Whether all exponents up to the end of the range are done. */
	isDone: boolean;
	/** The search looks above this exponent; null while it is not running. */
	above: number | null = null;
	#candidates: Iterator<number> | null = null;
	/** The exponents whose tests were requested, ascending, with the results that have arrived. */
	#tests: Test[] = [];
	#outputs: AloneOutput[] = [];

	constructor(options: AloneOptions, onDone: (exponent: number, isPrime: boolean) => void = () => {}) {
		this.#options = options;
		this.#onDone = onDone;
		this.isDone = options.from > (options.to ?? LARGEST_EXPONENT);
	}

	/** Also accepts the other inputs of the shared search, which change nothing. One of them is a "search" without `above`. */
	handle(input: AloneInput | SharedInput): AloneOutput[] {
		this.#outputs = [];
		if (input.type === "search" && "above" in input) this.#search(Math.max(input.above, this.#options.from - 1));
		else if (input.type === "stop-search") this.#end();
		else if (input.type === "tested") this.#tested(input.exponent, saysPrime({ ...input.outcome, exponent: input.exponent }));
		else if (input.type === "test-failed") this.#failed(input.exponent);
		return this.#outputs;
	}

	#search(above: number): void {
		const kept = this.#tests.filter(({ exponent }) => exponent > above);
		const isAhead = this.above !== null && above >= this.above && kept.length > 0;
		if (isAhead) {
			this.#cancel(this.#tests.filter(({ exponent }) => exponent <= above));
			this.#tests = kept;
		} else {
			this.#cancel(this.#tests);
			this.#tests = [];
			this.#candidates = exponentsAbove(above);
		}
		this.above = above;
		this.#continue();
	}

	#tested(exponent: number, prime: boolean): void {
		const test = this.#tests.find((other) => other.exponent === exponent);
		if (test === undefined) return;
		test.prime = prime;
		this.#continue();
	}

	/** A test that failed ends the search, because its exponent must not be skipped. */
	#failed(exponent: number): void {
		const others = this.#tests.filter((test) => test.exponent !== exponent);
		if (others.length === this.#tests.length) return;
		this.#tests = others;
		this.#fail();
	}

	/** Reports the lowest exponent if it gives a prime, and otherwise requests more tests. */
	#continue(): void {
		for (let [first] = this.#tests; first !== undefined && first.prime !== null; [first] = this.#tests) {
			this.#tests.shift();
			this.#onDone(first.exponent, first.prime);
			if (!first.prime) continue;
			this.#end();
			this.#outputs.push({ type: "found", exponent: first.exponent });
			return;
		}
		const { testsAtOnce, to } = this.#options;
		while (this.#candidates !== null && this.#tests.length < testsAtOnce) {
			const { value: exponent, done } = this.#candidates.next();
			if (done === true || exponent > (to ?? LARGEST_EXPONENT)) {
				this.#candidates = null;
				break;
			}
			this.#tests.push({ exponent, prime: null });
			this.#outputs.push({ type: "test", exponent });
		}
		// A node that tests nothing has testsAtOnce 0: it has no tests although exponents are left.
		if (this.#tests.length === 0 && testsAtOnce > 0) this.#exhausted();
	}

	/** All exponents of the range are done, and none of the last ones gave a prime. */
	#exhausted(): void {
		const { from, to } = this.#options;
		if (to === null) return this.#fail();
		this.#end();
		this.isDone = true;
		this.#outputs.push(event("range-settled", { from, to }));
	}

	#fail(): void {
		const { above } = this;
		this.#end();
		if (above !== null) this.#outputs.push({ type: "search-ended", above });
	}

	#end(): void {
		this.#cancel(this.#tests);
		this.#tests = [];
		this.#candidates = null;
		this.above = null;
	}

	#cancel(tests: readonly Test[]): void {
		for (const { exponent, prime } of tests) if (prime === null) this.#outputs.push({ type: "cancel", exponent });
	}
}
