// The tests that this node makes for the search, and why. It requests more short tests than
// there are workers, so that the engine never waits, but not more long ones, because a check would have to wait for them.
import type { CheckReason } from "./checks.ts";
import { event, type PartDependencies, type TestKind } from "./events.ts";

type Dependencies = Pick<PartDependencies, "emit" | "options" | "secondsPerTest" | "shareDone">;

/** Why an exponent is tested: it belongs to this node's own blocks, or a result of another key is checked. */
type TestReason = "own-block" | CheckReason;

/** kind: set for a check, whose residue is to be compared with others of that kind. */
export interface Test {
	readonly exponent: number;
	readonly reason: TestReason;
	readonly kind?: TestKind | undefined;
}

/** Longer tests are not requested ahead. Tests that the engine runs side by side in vector lanes are shorter. */
const SHORT_SECONDS = 7;
/** Enough tests for each worker to fill its vector lanes. More are requested only if all together take less than a second. */
const ENOUGH_TESTS = 12;
/** A test that is given up after less work than this is not logged. */
const WORTH_A_LINE_SECONDS = 1;

export class RunningTests {
	readonly #dependencies: Dependencies;
	readonly #tests = new Map<number, Test>();
	/** Exponents that the protocol tests because a peer claims that they give primes. */
	readonly #primeClaims = new Set<number>();
	/** Tests of the search that have not been requested yet, because the test of a claim may make them unnecessary. */
	readonly #waiting = new Set<number>();
	/** How many checks have ended with a result. */
	checksDone = 0;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	get size(): number {
		return this.#tests.size;
	}

	/** Why the exponent is being tested; undefined if it is not. */
	reasonOf(exponent: number): TestReason | undefined {
		return this.#tests.get(exponent)?.reason;
	}

	isCheck(exponent: number): boolean {
		return this.#tests.has(exponent) && this.reasonOf(exponent) !== "own-block";
	}

	/** Starts tests while there is room. next: returns one that is not running, or undefined if there is nothing to test. */
	fill(next: () => Test | undefined): void {
		while (this.#hasRoom()) {
			const test = next();
			if (test === undefined) return;
			this.#tests.set(test.exponent, test);
			if (this.#primeClaims.has(test.exponent)) this.#waiting.add(test.exponent);
			else this.#start(test);
		}
	}

	/** The test has ended. Returns its reason; undefined if the test had been cancelled. */
	ended(exponent: number, hasResult: boolean): TestReason | undefined {
		const reason = this.reasonOf(exponent);
		if (hasResult && this.isCheck(exponent)) this.checksDone++;
		this.#tests.delete(exponent);
		return reason;
	}

	/** Cancels the test of an own exponent because another node continues with it or has settled it. A check of the exponent continues. */
	cancel(exponent: number, why: "leased" | "settled"): void {
		if (this.reasonOf(exponent) !== "own-block") return;
		const { emit, secondsPerTest, shareDone } = this.#dependencies;
		const done = shareDone(exponent);
		if (done * secondsPerTest(exponent) >= WORTH_A_LINE_SECONDS)
			emit(event("test-given-up", { exponent, done: Number(done.toFixed(3)), why }));
		this.#remove(exponent);
	}

	/** Cancels all tests and returns them, so that checks can be queued again. */
	rest(): Test[] {
		const tests = [...this.#tests.values()];
		for (const { exponent } of tests) this.#remove(exponent);
		return tests;
	}

	claimTestStarted(exponent: number): void {
		this.#primeClaims.add(exponent);
	}

	/** isUsed: the search takes the result, and needs no test of its own. */
	claimTested(exponent: number, isUsed: boolean): void {
		this.#primeClaims.delete(exponent);
		const test = this.#tests.get(exponent);
		if (test === undefined) return;
		if (isUsed) this.#remove(exponent);
		else if (this.#waiting.delete(exponent)) this.#start(test);
	}

	#start({ exponent, kind }: Test): void {
		this.#dependencies.emit({ type: "test", exponent, ...(kind === undefined ? {} : { kind }) });
	}

	#remove(exponent: number): void {
		this.#tests.delete(exponent);
		const wasWaiting = this.#waiting.delete(exponent);
		if (!wasWaiting) this.#dependencies.emit({ type: "cancel", exponent });
	}

	#hasRoom(): boolean {
		const { options, secondsPerTest } = this.#dependencies;
		const { workers, testsAtOnce } = options;
		const requested = [...this.#tests.keys()].filter((exponent) => !this.#waiting.has(exponent));
		if (requested.length < workers) return true;
		if (requested.length >= testsAtOnce) return false;
		const seconds = requested.map(secondsPerTest);
		if (seconds.some((each) => each > SHORT_SECONDS)) return false;
		return requested.length < ENOUGH_TESTS * workers || seconds.reduce((sum, each) => sum + each, 0) < workers;
	}
}
