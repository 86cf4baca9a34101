// Divides a node's tests between external programs (--program) and its own workers, so that a GPU does not wait for the
// CPU. A test passes through a pipeline:
//
//   factoring (CPU)  ->  PRP test (program)  ->  proof verification (CPU)
//
// While a program runs one test, its next one is factored and the proof of its previous one is verified. The search
// learns from testsWanted() how many tests keep the pipeline full. This file has no I/O and no clock of its own, so the
// simulator runs it unchanged.
//
// A slot holds the state of one external program. In identifiers, "card" means its GPU, and "processor" the CPU.
import type { FactoredResult, TestResult } from "../../../engine/engine.ts";
import { DAY_MS } from "../../../search/limits.ts";
import type { Emit } from "../../logging/events.ts";
import { BackOff, type Wait } from "./back-off.ts";
import { CardError, ProgramError } from "./program-error.ts";

/** How many tests to hold per external program: one running, and the next being factored. */
const TESTS_PER_PROGRAM = 2;
/**
 * The limit on tests that are in progress but occupy no worker, such as those awaiting a proof check. One more is
 * allowed per external program. There is a limit because each test reserves its exponent, which other nodes must then
 * skip.
 */
const MAX_SIDE_TESTS = 6;
/**
 * The depth of the factor search that runs while a test waits for a busy external program: a factor is valued at this
 * many tests instead of one. The search takes about 4 % of that time, which is less than half a test.
 */
const DEEP_FACTORING_TESTS = 10;
/**
 * The search for a factor counts as late once it has taken this fraction of the time that the external program needs
 * for a test.
 */
const LATE_SHARE = 0.8;
/**
 * Only tests at least this long can show that the CPU is too slow to keep the external programs busy. Delays in shorter
 * tests come from process startup.
 */
const MIN_JUDGED_SECONDS = 600;
/** Added to retry timers, which may fire slightly before the clock reaches their deadline. */
const TIMER_MARGIN_MS = 10;
const BEHIND_HINT = "use fewer --workers, more --threads or a lower --nice";

export interface Worker {
	readonly name: string;
	readonly secondsPerTest: (exponent: number) => number;
}

/** The steps of one test. Each rejects with EngineError if it fails, and stops soon after `signal` aborts. */
export interface Steps<Program extends Worker> {
	readonly exponent: number;
	readonly signal: AbortSignal;
	/**
	 * How far earlier attempts at this test got. A "begun" test is not factored again, and only external programs
	 * continue it.
	 */
	readonly state: "new" | "begun" | "proved";
	readonly suits: (program: Program) => boolean;
	/** Searches for a factor as deeply as is worthwhile before a test of this duration. */
	readonly factor: (
		depth: { readonly testSeconds: number; readonly isTrialOnly: boolean },
		signal: AbortSignal,
	) => Promise<FactoredResult | undefined>;
	readonly runOn: (program: Program) => Promise<void>;
	/**
	 * Runs a short trial on the program, and rejects with CardError if it still fails. Leaves this test's files alone.
	 */
	readonly tryOut: (program: Program) => Promise<void>;
	readonly verify: () => Promise<TestResult>;
	/** Replaces runOn() and verify() if one of the node's own workers takes the test. */
	readonly runOnProcessor: () => Promise<TestResult>;
}

interface Dependencies<Program> {
	readonly programs: readonly Program[];
	/** The number of the node's own workers. */
	readonly workers: number;
	readonly emit: Emit;
	readonly now: () => number;
	readonly after: (ms: number, callback: () => void) => void;
}

interface Slot<Program> {
	readonly program: Program;
	readonly backOff: BackOff;
	/** The exponent that the program is testing; null while it is idle. */
	running: number | null;
	pause: Pause | null;
}

interface Pause extends Wait {
	/** Whether the program must pass a short trial run (trial.ts) before the pause ends. */
	readonly needsTrial: boolean;
	isInTrial?: true;
}

interface Waiting<Program extends Worker> {
	readonly steps: Steps<Program>;
	readonly since: number;
	/**
	 * How far the search for a factor has got. An idle external program waits for the "quick" phase to end, but
	 * interrupts the "deep" phase.
	 */
	factoring: "quick" | "deep" | "done";
	readonly onTurn: () => void;
	place?: Slot<Program> | "processor";
}

export class Dispatcher<Program extends Worker> {
	readonly #dependencies: Dependencies<Program>;
	readonly #slots: readonly Slot<Program>[];
	/** The tests that are waiting for a program or a worker, oldest first. */
	readonly #waiting = new Set<Waiting<Program>>();
	/** The number of tests that the built-in engine is running or has queued. */
	#processorTests = 0;
	/** The number of proof checks and prime confirmation runs in progress. */
	#checks = 0;
	#behind: { readonly reason: string; readonly at: number } | undefined;

	constructor(dependencies: Dependencies<Program>) {
		this.#dependencies = dependencies;
		this.#slots = dependencies.programs.map((program) => ({
			program,
			backOff: new BackOff(),
			running: null,
			pause: null,
		}));
	}

	/** How many long tests must be in progress to keep all workers and external programs busy. */
	testsWanted(): number {
		const sideTests = Math.min(this.#sideTests(), this.#maxSideTests);
		return this.#dependencies.workers + TESTS_PER_PROGRAM * this.#working.length + sideTests;
	}

	/** Returns warnings about paused programs, tests on hold, and a CPU that cannot keep up. */
	warnings(): string[] {
		const warnings = this.#slots.flatMap((slot) => this.#warningsAbout(slot));
		if (!this.#wasBehindToday()) return warnings;
		return [...warnings, `The CPU cannot keep up: ${this.#behind!.reason}; ${BEHIND_HINT}.`];
	}

	/** Immediately retries everything that is backing off. Returns the names of the paused programs. */
	resume(): string[] {
		const paused = this.#slots.filter(({ pause }) => pause !== null);
		for (const slot of this.#slots) slot.backOff.onResume();
		for (const slot of paused) this.#endPause(slot, slot.pause!);
		this.#dispatch();
		return paused.map(({ program }) => program.name);
	}

	/** Runs a test that at least one external program supports. The test waits while those programs' GPUs are failing. */
	async test(steps: Steps<Program>): Promise<TestResult> {
		if (steps.state === "proved") return this.check(steps.verify);

		for (let isFactored = steps.state === "begun"; ; isFactored = true) {
			const turn = await this.#factorUntilTurn(steps, isFactored);
			if (turn === "processor") return steps.runOnProcessor().finally(() => this.#release(turn));
			if ("factor" in turn) return turn;

			const { now } = this.#dependencies;
			const startedAt = now();
			try {
				await steps.runOn(turn.program).finally(() => turn.backOff.onRunEnded(now() - startedAt));
			} catch (error) {
				this.#onFailure(turn, steps, error);
				if (error instanceof CardError) continue;
				throw error;
			} finally {
				this.#release(turn);
			}

			return this.#verify(turn, steps);
		}
	}

	/** Runs a test that no program supports, and counts it as occupying one of the node's own workers. */
	onProcessor(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#processorTests++;
		return run().finally(() => this.#release("processor"));
	}

	/** Runs a proof check or a confirmation run, which is counted separately because it occupies no worker. */
	check(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#checks++;
		return run().finally(() => this.#checks--);
	}

	async #verify(slot: Slot<Program>, steps: Steps<Program>): Promise<TestResult> {
		const checked = this.check(steps.verify);
		if (this.#sideTests() > this.#maxSideTests) {
			this.#onBehind(slot.program, steps.exponent, `${this.#sideTests()} proofs and other tests are waiting for it`);
		}
		const result = await checked.catch((error: unknown): never => {
			this.#onFailure(slot, steps, error);
			throw error;
		});
		slot.backOff.onResult(steps.exponent);
		return result;
	}

	/**
	 * Looks for a factor until a program or a CPU worker becomes free for this test. Resolves with the factor, or else
	 * with the assigned slot, which the caller must release.
	 */
	async #factorUntilTurn(
		steps: Steps<Program>,
		isFactored: boolean,
	): Promise<FactoredResult | Slot<Program> | "processor"> {
		const turn = new AbortController();
		const signal = AbortSignal.any([steps.signal, turn.signal]);
		const test: Waiting<Program> = {
			steps,
			since: this.#dependencies.now(),
			factoring: isFactored ? "done" : "quick",
			onTurn: () => turn.abort(),
		};
		this.#waiting.add(test);

		let usesPlace = false;
		try {
			const factored = await this.#factor(test, signal);
			if (factored !== undefined) return factored;

			if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
			steps.signal.throwIfAborted();
			usesPlace = true;
			return test.place!;
		} finally {
			this.#waiting.delete(test);
			if (!usesPlace && test.place !== undefined) this.#release(test.place);
		}
	}

	async #factor(test: Waiting<Program>, signal: AbortSignal): Promise<FactoredResult | undefined> {
		const { exponent, suits, factor } = test.steps;
		const programs = this.#dependencies.programs.filter(suits);
		this.#dispatch();

		while (test.factoring !== "done" && !signal.aborted) {
			const isQuick = test.factoring === "quick";
			const seconds = Math.min(...programs.map((program) => program.secondsPerTest(exponent)));
			const depth = { testSeconds: isQuick ? seconds : DEEP_FACTORING_TESTS * seconds, isTrialOnly: isQuick };
			const factored = await factor(depth, signal).catch((error: unknown): undefined => {
				if (!signal.aborted) throw error;
			});
			if (factored !== undefined) return factored;

			test.factoring = isQuick ? "deep" : "done";
			this.#dispatch();
		}

		return undefined;
	}

	#release(place: Slot<Program> | "processor"): void {
		if (place === "processor") this.#processorTests--;
		else place.running = null;
		this.#dispatch();
	}

	/**
	 * Assigns the waiting tests, first to idle external programs. The node's own workers get those that the programs do
	 * not need.
	 */
	#dispatch(): void {
		for (const slot of this.#working) {
			if (slot.running === null) this.#startNextOn(slot);
		}
		for (const test of [...this.#waiting].toReversed()) {
			if (this.#processorTests >= this.#dependencies.workers) return;
			if (test.steps.state !== "new" || (this.#hasProgram(test) && !this.#hasSurplus())) continue;
			this.#processorTests++;
			this.#assign(test, "processor");
		}
	}

	#startNextOn(slot: Slot<Program>): void {
		const { program } = slot;
		const isLate = ({ steps, since, factoring }: Waiting<Program>): boolean => {
			const testSeconds = Math.max(MIN_JUDGED_SECONDS, program.secondsPerTest(steps.exponent));
			return factoring !== "done" && this.#dependencies.now() - since > 1_000 * LATE_SHARE * testSeconds;
		};

		const suitable = this.#waitingFor(slot);
		const next =
			suitable.find(({ steps }) => steps.state === "begun") ??
			suitable.find(({ factoring }) => factoring === "done") ??
			suitable.find((test) => test.factoring === "deep" || isLate(test));
		if (next === undefined) return;

		const { exponent } = next.steps;
		if (isLate(next)) this.#onBehind(program, exponent, `M${exponent} is tested before its factoring has ended`);
		slot.running = exponent;
		this.#assign(next, slot);
	}

	#assign(test: Waiting<Program>, place: Slot<Program> | "processor"): void {
		this.#waiting.delete(test);
		test.place = place;
		test.onTurn();
	}

	get #working(): Slot<Program>[] {
		return this.#slots.filter(({ pause }) => pause === null);
	}

	#canTake({ program, backOff }: Slot<Program>, steps: Steps<Program>): boolean {
		return steps.suits(program) && !backOff.mustWait(this.#dependencies.now(), steps.exponent);
	}

	#waitingFor(slot: Slot<Program>): Waiting<Program>[] {
		return [...this.#waiting].filter(({ steps }) => !steps.signal.aborted && this.#canTake(slot, steps));
	}

	#hasProgram({ steps }: Waiting<Program>): boolean {
		return this.#working.some((slot) => this.#canTake(slot, steps));
	}

	#hasSurplus(): boolean {
		const busy = this.#working.filter(({ running }) => running !== null);
		const waiting = [...this.#waiting].filter((test) => this.#hasProgram(test));
		return busy.length + waiting.length > TESTS_PER_PROGRAM * this.#working.length;
	}

	#sideTests(): number {
		const beyondWorkers = Math.max(0, this.#processorTests - this.#dependencies.workers);
		const withoutProgram = [...this.#waiting].filter((test) => !this.#hasProgram(test));
		const onPaused = this.#slots.filter(({ running, pause }) => running !== null && pause !== null);
		return this.#checks + beyondWorkers + withoutProgram.length + onPaused.length;
	}

	get #maxSideTests(): number {
		return MAX_SIDE_TESTS + this.#slots.length;
	}

	/**
	 * Backs off the test or the program after a failure. A failure of the built-in engine does not count against the
	 * program.
	 */
	#onFailure(slot: Slot<Program>, { exponent, signal }: Steps<Program>, error: unknown): void {
		if (!(error instanceof ProgramError) || signal.aborted) return;
		const { now, after } = this.#dependencies;
		if (error instanceof CardError) {
			return this.#pause(slot, { ...slot.backOff.onCardFailure(now(), error.message), needsTrial: true });
		}

		const hasOtherTest = (slot.running ?? exponent) !== exponent || this.#waitingFor(slot).length > 0;
		const { test, card } = slot.backOff.onTestFailure(now(), exponent, error.message, hasOtherTest);
		after(test.ms + TIMER_MARGIN_MS, () => this.#dispatch());
		if (card !== undefined && slot.pause === null) this.#pause(slot, { ...card, needsTrial: false });
	}

	#pause(slot: Slot<Program>, pause: Pause): void {
		const { emit, after } = this.#dependencies;
		const { failures, reason, ms } = pause;
		slot.pause = pause;

		// A failing GPU may be retried twice a minute for days, so only failures 1, 2, 4, 8 and so on are logged.
		if (!pause.needsTrial || Number.isInteger(Math.log2(failures))) {
			emit("program-paused", { program: slot.program.name, failures, seconds_paused: ms / 1_000, reason });
		}

		after(ms, () => this.#endPause(slot, pause));
		this.#dispatch();
	}

	/**
	 * Ends a program's back-off. A failing GPU may damage saves, so it must pass a trial run before it gets a test again.
	 */
	#endPause(slot: Slot<Program>, pause: Pause): void {
		if (slot.pause !== pause || pause.isInTrial === true) return;

		const end = (): void => {
			if (slot.pause === pause) slot.pause = null;
			this.#dispatch();
		};

		const [{ steps } = {}] = this.#waitingFor(slot);
		if (!pause.needsTrial || steps === undefined) return end();

		pause.isInTrial = true;
		void steps
			.tryOut(slot.program)
			.catch((error: unknown) => {
				if (!(error instanceof CardError) && !steps.signal.aborted) throw error;
				this.#onFailure(slot, steps, error);
			})
			.then(end);
	}

	#warningsAbout({ program: { name }, pause, backOff }: Slot<Program>): string[] {
		if (pause !== null) {
			return [
				`${name} is paused after ${countFailures(pause)} (gimps-node resume retries it immediately): ${pause.reason}`,
			];
		}
		return [...this.#waiting].flatMap(({ steps: { exponent } }) => {
			const wait = backOff.failureOf(exponent);
			if (wait === undefined) return [];
			return `M${exponent} is on hold after ${countFailures(wait)} (gimps-node drop ${exponent} cancels it): ${wait.reason}`;
		});
	}

	#onBehind(program: Program, exponent: number, reason: string): void {
		if (program.secondsPerTest(exponent) < MIN_JUDGED_SECONDS || this.#wasBehindToday()) return;
		this.#behind = { reason, at: this.#dependencies.now() };
		this.#dependencies.emit("processor-behind", { program: program.name, reason, hint: BEHIND_HINT });
	}

	#wasBehindToday(): boolean {
		return this.#behind !== undefined && this.#dependencies.now() - this.#behind.at < DAY_MS;
	}
}

function countFailures({ failures }: Wait): string {
	return failures === 1 ? "a failure" : `${failures} failures`;
}
