// Divides a node's tests between its programs and its own workers, so that a card does not wait for
// the processor. A test passes through a pipeline:
//
//   factoring (processor)  ->  PRP test (program)  ->  check of the proof (processor)
//
// While a program runs one test, its next one is factored and its last one is checked. The search
// learns from testsWanted() how many tests that takes. This file has no I/O and no clock of its own,
// so the simulator runs it unchanged.
import { EngineError, type FactoredResult, type TestResult } from "../../engine/engine.ts";
import { DAY_MS } from "../../search/limits.ts";
import type { Emit } from "../../reports/events.ts";

/** One is running, and one is being factored. */
const TESTS_PER_PROGRAM = 2;
/**
 * This many tests, and one for each program, may be held beside those that occupy a worker: for the
 * check of their proof, for example. Each is a reservation that other nodes must respect.
 */
const MAX_SIDE_TESTS = 6;
/**
 * Factoring takes about 4 % of the time that a factor is worth. Beside a busy program it costs that
 * program nothing, so it is sized for this many of its tests, and takes less than half of one.
 */
const DEEP_FACTORING_TESTS = 10;
/** Factoring that has lasted for this share of a program's test is behind. */
const LATE_SHARE = 0.8;
/** In shorter tests, delays come from starting processes, and say nothing about the processor. */
const MIN_JUDGED_SECONDS = 600;
const FAILURES_BEFORE_PAUSE = 3;
/** The pause doubles with each further failure. */
const PAUSE_MS = { min: 3_600_000, max: DAY_MS };
const BEHIND_HINT = "use fewer --workers, more --threads or a lower --nice";

/** A failure that counts against the program, unlike one of our own engine. */
export class ProgramError extends EngineError {}

export interface Worker {
	readonly name: string;
	readonly secondsPerTest: (exponent: number) => number;
}

/** The steps of one test. Each rejects with EngineError if it fails, and ends soon after `signal`. */
export interface Steps<Program extends Worker> {
	readonly exponent: number;
	readonly signal: AbortSignal;
	/** How far an earlier attempt got. A begun test is not factored again, and stays with the programs. */
	readonly state: "new" | "begun" | "proved";
	readonly suits: (program: Program) => boolean;
	/** Searches as deeply as is worthwhile before a test of this duration. */
	readonly factor: (
		depth: { readonly testSeconds: number; readonly isTrialOnly: boolean },
		signal: AbortSignal,
	) => Promise<FactoredResult | undefined>;
	readonly runOn: (program: Program) => Promise<void>;
	readonly verify: () => Promise<TestResult>;
	/** Replaces the last two steps, if one of the node's own workers takes the test. */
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
	isBusy: boolean;
	/** Since its last verified result. */
	failures: number;
	pauseReason: string | null;
}

interface Waiting<Program extends Worker> {
	readonly steps: Steps<Program>;
	readonly since: number;
	/** Quick factoring is worth keeping a program waiting. Deep factoring ends when one is free. */
	factoring: "quick" | "deep" | "done";
	readonly onTurn: () => void;
	place?: Slot<Program> | "processor";
}

export class Dispatcher<Program extends Worker> {
	readonly #dependencies: Dependencies<Program>;
	readonly #slots: readonly Slot<Program>[];
	/** Oldest first. */
	readonly #waiting = new Set<Waiting<Program>>();
	/** The tests that our own engine is running or has queued. */
	#processorTests = 0;
	/** Checks of proofs, and second runs of primes. */
	#checks = 0;
	#behind: { readonly reason: string; readonly at: number } | undefined;

	constructor(dependencies: Dependencies<Program>) {
		this.#dependencies = dependencies;
		this.#slots = dependencies.programs.map((program) => ({ program, isBusy: false, failures: 0, pauseReason: null }));
	}

	/** How many long tests the search should have requested at this moment. */
	testsWanted(): number {
		const sideTests = Math.min(this.#sideTests(), this.#maxSideTests);
		return this.#dependencies.workers + TESTS_PER_PROGRAM * this.#working.length + sideTests;
	}

	/** Sentences about the present problems. */
	warnings(): string[] {
		const paused = this.#slots.flatMap(({ program, failures, pauseReason }) =>
			pauseReason === null ? [] : `${program.name} is paused after ${failures} failures: ${pauseReason}`,
		);
		if (!this.#wasBehindToday()) return paused;
		return [...paused, `The processor cannot keep up: ${this.#behind!.reason}; ${BEHIND_HINT}.`];
	}

	/** Runs a test that suits at least one of the programs. */
	async test(steps: Steps<Program>): Promise<TestResult> {
		if (steps.state === "proved") return this.check(steps.verify);
		const turn = await this.#factorUntilTurn(steps);
		if (turn === "processor") return steps.runOnProcessor().finally(() => this.#release(turn));
		if ("factor" in turn) return turn;
		const onFailure = (error: unknown): never => {
			if (error instanceof ProgramError && !steps.signal.aborted) this.#onFailure(turn, error.message);
			throw error;
		};
		await steps
			.runOn(turn.program)
			.catch(onFailure)
			.finally(() => this.#release(turn));
		const checked = this.check(steps.verify);
		if (this.#sideTests() > this.#maxSideTests) {
			this.#onBehind(turn.program, steps.exponent, `${this.#sideTests()} proofs and other tests are waiting for it`);
		}
		const result = await checked.catch(onFailure);
		turn.failures = 0;
		return result;
	}

	/** Counts a test that no program can do. */
	onProcessor(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#processorTests++;
		return run().finally(() => this.#release("processor"));
	}

	/** Counts work that runs beside all workers. */
	check(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#checks++;
		return run().finally(() => this.#checks--);
	}

	/** Resolves with a factor, or with the place for the test, which the caller must release. */
	async #factorUntilTurn(steps: Steps<Program>): Promise<FactoredResult | Slot<Program> | "processor"> {
		const turn = new AbortController();
		const signal = AbortSignal.any([steps.signal, turn.signal]);
		const test: Waiting<Program> = {
			steps,
			since: this.#dependencies.now(),
			factoring: steps.state === "new" ? "quick" : "done",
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
		else place.isBusy = false;
		this.#dispatch();
	}

	/** Free programs choose first. The node's own workers get the tests that the programs do not need. */
	#dispatch(): void {
		for (const slot of this.#working) {
			if (!slot.isBusy) this.#startNextOn(slot);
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
		const suitable = [...this.#waiting].filter(({ steps }) => !steps.signal.aborted && steps.suits(program));
		const next =
			suitable.find(({ steps }) => steps.state === "begun") ??
			suitable.find(({ factoring }) => factoring === "done") ??
			suitable.find((test) => test.factoring === "deep" || isLate(test));
		if (next === undefined) return;
		const { exponent } = next.steps;
		if (isLate(next)) this.#onBehind(program, exponent, `M${exponent} is tested before its factoring has ended`);
		slot.isBusy = true;
		this.#assign(next, slot);
	}

	#assign(test: Waiting<Program>, place: Slot<Program> | "processor"): void {
		this.#waiting.delete(test);
		test.place = place;
		test.onTurn();
	}

	get #working(): Slot<Program>[] {
		return this.#slots.filter(({ pauseReason }) => pauseReason === null);
	}

	#hasProgram({ steps }: Waiting<Program>): boolean {
		return this.#working.some(({ program }) => steps.suits(program));
	}

	#hasSurplus(): boolean {
		const running = this.#working.filter(({ isBusy }) => isBusy);
		const waiting = [...this.#waiting].filter((test) => this.#hasProgram(test));
		return running.length + waiting.length > TESTS_PER_PROGRAM * this.#working.length;
	}

	#sideTests(): number {
		const beyondWorkers = Math.max(0, this.#processorTests - this.#dependencies.workers);
		const withoutProgram = [...this.#waiting].filter((test) => !this.#hasProgram(test));
		const onPaused = this.#slots.filter(({ isBusy, pauseReason }) => isBusy && pauseReason !== null);
		return this.#checks + beyondWorkers + withoutProgram.length + onPaused.length;
	}

	get #maxSideTests(): number {
		return MAX_SIDE_TESTS + this.#slots.length;
	}

	#onFailure(slot: Slot<Program>, reason: string): void {
		if (slot.pauseReason !== null || ++slot.failures < FAILURES_BEFORE_PAUSE) return;
		const { emit, after } = this.#dependencies;
		const { program, failures } = slot;
		const pauseMs = Math.min(PAUSE_MS.max, PAUSE_MS.min * 2 ** (failures - FAILURES_BEFORE_PAUSE));
		slot.pauseReason = reason;
		emit("program-paused", { program: program.name, failures, seconds_paused: pauseMs / 1_000, reason });
		after(pauseMs, () => {
			slot.pauseReason = null;
			this.#dispatch();
		});
		this.#dispatch();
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
