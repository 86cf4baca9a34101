// Divides tests between cards and the processor's workers, so that a card does not wait for the processor. A "card" is
// a graphics card that the built-in engine drives (--gpu), or an external program (--program). A test passes through:
//
//   factoring (processor)  ->  test (card)  ->  verification of a program's proof (processor)
//
// While a card runs one test, its next one is factored and the proof of its previous one is verified. The search
// learns from testsWanted() how many tests keep the pipeline full. A test with the engine's own saves can move: a
// built-in card continues the one that is furthest, and takes one from the processor rather than idle.
//
// This file has no I/O and no clock of its own, so the simulator runs it unchanged.
import { type FactoredResult, GpuError, type TestResult } from "../engine/engine.ts";
import { DAY_MS } from "../search/limits.ts";
import { BackOff, type Wait } from "./back-off.ts";
import { ProgramError } from "./program-error.ts";

/** How many tests to hold per card: one running, and the next being factored. */
export const TESTS_PER_CARD = 2;
/**
 * The limit on tests that are in progress but occupy no worker, such as those awaiting a proof check. One more is
 * allowed per card. There is a limit because each test reserves its exponent, which other nodes must then
 * skip.
 */
const MAX_SIDE_TESTS = 6;
/**
 * The depth of the factor search that runs while a test waits for a busy card: a factor is valued at this
 * many tests instead of one. The search takes about 4 % of that time, which is less than half a test.
 */
export const DEEP_FACTORING_TESTS = 10;
/** Until it is measured, a graphics card is assumed to be this many times as fast as a core. */
export const TYPICAL_CARD_SPEEDUP = 30;
/**
 * The search for a factor counts as late once it has taken this fraction of the time that the card needs
 * for a test.
 */
const LATE_SHARE = 0.8;
/**
 * Only tests at least this long can show that the CPU is too slow to keep the cards busy. Delays in shorter
 * tests come from process startup.
 */
const MIN_JUDGED_SECONDS = 600;
/** Added to retry timers, which may fire slightly before the clock reaches their deadline. */
const TIMER_MARGIN_MS = 10;
const BEHIND_HINT = "use fewer --workers, more --threads or a lower --nice";

export interface Worker {
	readonly name: string;
	/** Set if its saves are the engine's own. */
	readonly isBuiltIn?: true;
	readonly secondsPerTest: (exponent: number) => number;
}

type Problem = { readonly program: string; readonly reason: string };

/** The fields of each event, by its name. */
export interface PipelineEvents {
	/** A built-in card has passed its self-test for exponents of this size. */
	readonly "card-ready": { readonly program: string; readonly exponent: number; readonly ms_per_iteration: number };
	readonly "program-paused": Problem & { readonly failures: number; readonly seconds_paused: number };
	readonly "processor-behind": Problem & { readonly hint: string };
}

export type Emit = (
	...event: { [Name in keyof PipelineEvents]: [Name, PipelineEvents[Name]] }[keyof PipelineEvents]
) => void;

/** The steps of one test. Each rejects with EngineError if it fails, and stops soon after `signal` aborts. */
export interface Steps<Card extends Worker> {
	readonly exponent: number;
	readonly signal: AbortSignal;
	/**
	 * How far this test has got. Only a "new" one is factored. A "saved" one has the engine's own saves, and a "begun"
	 * one those of an external program.
	 */
	readonly state: "new" | "saved" | "begun" | "proved";
	/** The completed share of the test, from 0 to 1. */
	readonly done: number;
	readonly suits: (card: Card) => boolean;
	/** Searches for a factor as deeply as is worthwhile before a test of this duration. */
	readonly factor: (
		depth: { readonly testSeconds: number; readonly isTrialOnly: boolean },
		signal: AbortSignal,
	) => Promise<FactoredResult | undefined>;
	/** `until` also aborts if the test must leave a built-in card to another. */
	readonly runOn: (card: Card, until: AbortSignal) => Promise<void>;
	/**
	 * Runs a short trial on the card, and rejects with GpuError if it still fails. Leaves this test's files alone.
	 */
	readonly tryOut: (card: Card) => Promise<void>;
	readonly verify: () => Promise<TestResult>;
	/** Replaces runOn() and verify() if one of the processor's workers takes the test. */
	readonly runOnProcessor: (until: AbortSignal) => Promise<TestResult>;
}

interface Dependencies<Card> {
	readonly cards: readonly Card[];
	/** The number of the processor's workers. */
	readonly workers: number;
	readonly emit: Emit;
	readonly now: () => number;
	readonly after: (ms: number, callback: () => void) => void;
}

interface Slot<Card extends Worker> {
	readonly card: Card;
	readonly backOff: BackOff;
	/** The test that the card is running; null while it is idle. */
	running: Test<Card> | null;
	pause: Pause | null;
}

interface Pause extends Wait {
	/** Whether the card must pass a short trial run (trial.ts) before the pause ends. */
	readonly needsTrial: boolean;
	isInTrial?: true;
}

/** A test, from when it begins to wait until it leaves the place that it has been given. */
interface Test<Card extends Worker> {
	readonly steps: Steps<Card>;
	readonly since: number;
	/**
	 * How far the search for a factor has got. An idle card waits for the "quick" phase to end, but interrupts the "deep"
	 * phase.
	 */
	factoring: "quick" | "deep" | "done";
	/** Aborted when the test gets its place, and when it must save and leave that place. */
	readonly turn: AbortController;
	readonly displacement: AbortController;
	place?: Slot<Card> | "processor";
}

export class Dispatcher<Card extends Worker> {
	readonly #dependencies: Dependencies<Card>;
	readonly #slots: readonly Slot<Card>[];
	/** The tests that are waiting for a card or a worker, oldest first. */
	readonly #waiting = new Set<Test<Card>>();
	/** The number of tests that the processor is running or has queued. */
	#processorTests = 0;
	/** Those of them that a card could run. */
	readonly #movable = new Set<Test<Card>>();
	/** The number of proof checks and prime confirmation runs in progress. */
	#checks = 0;
	#behind: { readonly reason: string; readonly at: number } | undefined;

	constructor(dependencies: Dependencies<Card>) {
		this.#dependencies = dependencies;
		this.#slots = dependencies.cards.map((card) => ({
			card,
			backOff: new BackOff(),
			running: null,
			pause: null,
		}));
	}

	/** How many long tests must be in progress to keep all workers and cards busy. */
	testsWanted(): number {
		const sideTests = Math.min(this.#sideTests(), this.#maxSideTests);
		return this.#dependencies.workers + TESTS_PER_CARD * this.#working.length + sideTests;
	}

	isWorking(card: Card): boolean {
		return this.#working.some((slot) => slot.card === card);
	}

	/** Estimates when a waiting test will end, on the card that can finish it first. */
	secondsToGo(steps: Steps<Card>): number {
		const restOn = (card: Card, { done, exponent }: Steps<Card>): number => (1 - done) * card.secondsPerTest(exponent);
		const secondsOn = ({ card, running }: Slot<Card>): number =>
			restOn(card, steps) + (running === null || running.steps === steps ? 0 : restOn(card, running.steps));
		return Math.min(...this.#slots.filter(({ card }) => steps.suits(card)).map(secondsOn));
	}

	/** Returns warnings about paused cards, tests on hold, and a CPU that cannot keep up. */
	warnings(): string[] {
		const warnings = this.#slots.flatMap((slot) => this.#warningsAbout(slot));
		if (!this.#wasBehindToday()) return warnings;
		return [...warnings, `The CPU cannot keep up: ${this.#behind!.reason}; ${BEHIND_HINT}.`];
	}

	/** Immediately retries everything that is backing off. Returns the names of the paused cards. */
	resume(): string[] {
		const paused = this.#slots.filter(({ pause }) => pause !== null);
		for (const slot of this.#slots) slot.backOff.onResume();
		for (const slot of paused) this.#endPause(slot, slot.pause!);
		this.#dispatch();
		return paused.map(({ card }) => card.name);
	}

	/** Runs a test that at least one card supports. The test waits while those cards are failing. */
	async test(steps: Steps<Card>): Promise<TestResult> {
		if (steps.state === "proved") return this.check(steps.verify);

		for (let isFactored = false; ;) {
			const test: Test<Card> = {
				steps,
				since: this.#dependencies.now(),
				factoring: isFactored || steps.state !== "new" ? "done" : "quick",
				turn: new AbortController(),
				displacement: new AbortController(),
			};
			const result = (await this.#factorUntilTurn(test)) ?? (await this.#run(test, test.place!));
			if (result !== undefined) return result;
			isFactored = test.place !== "processor";
		}
	}

	/** Runs a test in its place. Resolves with undefined if it must wait for another: its card failed, or it has to move. */
	async #run(test: Test<Card>, place: Slot<Card> | "processor"): Promise<TestResult | undefined> {
		const { steps, displacement } = test;
		const { now } = this.#dependencies;
		const until = AbortSignal.any([steps.signal, displacement.signal]);
		const startedAt = now();

		try {
			if (place === "processor") return await steps.runOnProcessor(until);
			await steps.runOn(place.card, until).finally(() => place.backOff.onRunEnded(now() - startedAt));
		} catch (error) {
			if (place !== "processor") this.#onFailure(place, steps, error);
			if (error instanceof GpuError || error === displacement.signal.reason) return undefined;
			throw error;
		} finally {
			this.#movable.delete(test);
			this.#release(place);
		}

		return this.#verify(place, steps);
	}

	/** Pauses a card that has failed at work other than a test. */
	onCardFailure(card: Card, { message }: GpuError): void {
		const slot = this.#slots.find((each) => each.card === card)!;
		this.#pause(slot, { ...slot.backOff.onCardFailure(this.#dependencies.now(), message), needsTrial: true });
	}

	/** Runs a test that no card supports, and counts it as occupying one of the processor's workers. */
	onProcessor(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#processorTests++;
		return run().finally(() => this.#release("processor"));
	}

	/** Runs a proof check or a confirmation run, which is counted separately because it occupies no worker. */
	check(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#checks++;
		return run().finally(() => this.#checks--);
	}

	async #verify(slot: Slot<Card>, steps: Steps<Card>): Promise<TestResult> {
		const checked = this.check(steps.verify);
		if (this.#sideTests() > this.#maxSideTests) {
			this.#onBehind(slot.card, steps.exponent, `${this.#sideTests()} proofs and other tests are waiting for it`);
		}
		const result = await checked.catch((error: unknown): never => {
			this.#onFailure(slot, steps, error);
			throw error;
		});
		slot.backOff.onResult(steps.exponent);
		return result;
	}

	/**
	 * Looks for a factor until a card or a CPU worker becomes free for this test. Without a factor, the test then has a
	 * place, which the caller must release.
	 */
	async #factorUntilTurn(test: Test<Card>): Promise<FactoredResult | undefined> {
		const signal = AbortSignal.any([test.steps.signal, test.turn.signal]);
		this.#waiting.add(test);

		let usesPlace = false;
		try {
			const factored = await this.#factor(test, signal);
			if (factored !== undefined) return factored;

			if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve, { once: true }));
			test.steps.signal.throwIfAborted();
			usesPlace = true;
			return undefined;
		} finally {
			this.#waiting.delete(test);
			if (!usesPlace) this.#movable.delete(test);
			if (!usesPlace && test.place !== undefined) this.#release(test.place);
		}
	}

	async #factor(test: Test<Card>, signal: AbortSignal): Promise<FactoredResult | undefined> {
		const { exponent, suits, factor } = test.steps;
		const cards = this.#dependencies.cards.filter(suits);
		this.#dispatch();

		while (test.factoring !== "done" && !signal.aborted) {
			const isQuick = test.factoring === "quick";
			const seconds = Math.min(...cards.map((card) => card.secondsPerTest(exponent)));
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

	#release(place: Slot<Card> | "processor"): void {
		if (place === "processor") this.#processorTests--;
		else place.running = null;
		this.#dispatch();
	}

	/** Assigns the waiting tests, first to idle cards. The processor's workers get those that the cards do not need. */
	#dispatch(): void {
		for (const slot of this.#working) {
			if (slot.running === null) this.#startNextOn(slot);
		}

		// The processor continues the least advanced tests before it begins any. It leaves a confirmation to the cards.
		const waiting = [...this.#waiting].toReversed();
		const saved = waiting.filter(({ steps }) => steps.state === "saved").toSorted(byProgress);
		const spare = saved.toReversed().filter((test) => test.steps.done < 1 && this.#overtakenBy(test) === undefined);
		for (const test of [...spare, ...waiting.filter(({ steps }) => steps.state === "new")]) {
			if (this.#processorTests >= this.#dependencies.workers) break;
			if (this.#hasCard(test) && !this.#hasSurplus()) continue;
			this.#processorTests++;
			this.#movable.add(test);
			this.#assign(test, "processor");
		}

		this.#makeRoomFor(saved);
	}

	/** Takes a test off a built-in card for one that is further, or off the processor for a card that would idle. */
	#makeRoomFor(saved: readonly Test<Card>[]): void {
		// One test moves at a time, since it waits for a place only once it has saved.
		const running = [...this.#movable, ...this.#slots.flatMap((slot) => slot.running ?? [])];
		if (running.some(({ displacement }) => displacement.signal.aborted)) return;

		const overtaken = saved.map((test) => this.#overtakenBy(test)).find((test) => test !== undefined);
		(overtaken ?? this.#wantedFromProcessor())?.displacement.abort();
	}

	/** The least advanced test on a built-in card, if this waiting one is further. */
	#overtakenBy({ steps, place }: Test<Card>): Test<Card> | undefined {
		const slots = this.#working.filter((slot) => slot.card.isBuiltIn && this.#canTake(slot, steps));
		const last = slots
			.flatMap(({ running }) => running ?? [])
			.toSorted(byProgress)
			.at(-1);
		return place === undefined && last !== undefined && last.steps.done < steps.done ? last : undefined;
	}

	/** The processor's furthest test that an idle built-in card, for which nothing waits, could continue. */
	#wantedFromProcessor(): Test<Card> | undefined {
		const idle = this.#working.filter(
			(slot) => slot.card.isBuiltIn && slot.running === null && this.#waitingFor(slot).length === 0,
		);
		return [...this.#movable].toSorted(byProgress).find(({ steps }) => idle.some((slot) => this.#canTake(slot, steps)));
	}

	#startNextOn(slot: Slot<Card>): void {
		const { card } = slot;
		const isLate = ({ steps, since, factoring }: Test<Card>): boolean => {
			const testSeconds = Math.max(MIN_JUDGED_SECONDS, card.secondsPerTest(steps.exponent));
			return factoring !== "done" && this.#dependencies.now() - since > 1_000 * LATE_SHARE * testSeconds;
		};

		const suitable = this.#waitingFor(slot);
		const next =
			suitable.toSorted(byProgress).find(({ steps }) => steps.state !== "new") ??
			suitable.find(({ factoring }) => factoring === "done") ??
			suitable.find((test) => test.factoring === "deep" || isLate(test));
		if (next === undefined) return;

		const { exponent } = next.steps;
		if (isLate(next)) this.#onBehind(card, exponent, `M${exponent} is tested before its factoring has ended`);
		slot.running = next;
		this.#assign(next, slot);
	}

	#assign(test: Test<Card>, place: Slot<Card> | "processor"): void {
		this.#waiting.delete(test);
		test.place = place;
		test.turn.abort();
	}

	get #working(): Slot<Card>[] {
		return this.#slots.filter(({ pause }) => pause === null);
	}

	#canTake({ card, backOff }: Slot<Card>, steps: Steps<Card>): boolean {
		return steps.suits(card) && !backOff.mustWait(this.#dependencies.now(), steps.exponent);
	}

	#waitingFor(slot: Slot<Card>): Test<Card>[] {
		return [...this.#waiting].filter(({ steps }) => !steps.signal.aborted && this.#canTake(slot, steps));
	}

	#hasCard({ steps }: Test<Card>): boolean {
		return this.#working.some((slot) => this.#canTake(slot, steps));
	}

	#hasSurplus(): boolean {
		const busy = this.#working.filter(({ running }) => running !== null);
		const waiting = [...this.#waiting].filter((test) => this.#hasCard(test));
		return busy.length + waiting.length > TESTS_PER_CARD * this.#working.length;
	}

	#sideTests(): number {
		const beyondWorkers = Math.max(0, this.#processorTests - this.#dependencies.workers);
		const withoutCard = [...this.#waiting].filter((test) => !this.#hasCard(test));
		const onPaused = this.#slots.filter(({ running, pause }) => running !== null && pause !== null);
		return this.#checks + beyondWorkers + withoutCard.length + onPaused.length;
	}

	get #maxSideTests(): number {
		return MAX_SIDE_TESTS + this.#slots.length;
	}

	/**
	 * Backs off the test or the card after a failure. A failure on the processor does not count against the card.
	 */
	#onFailure(slot: Slot<Card>, { exponent, signal }: Steps<Card>, error: unknown): void {
		if (signal.aborted) return;
		if (error instanceof GpuError) return this.onCardFailure(slot.card, error);
		if (!(error instanceof ProgramError)) return;

		const { now, after } = this.#dependencies;
		const hasOtherTest = (slot.running?.steps.exponent ?? exponent) !== exponent || this.#waitingFor(slot).length > 0;
		const { test, card } = slot.backOff.onTestFailure(now(), exponent, error.message, hasOtherTest);
		after(test.ms + TIMER_MARGIN_MS, () => this.#dispatch());
		if (card !== undefined && slot.pause === null) this.#pause(slot, { ...card, needsTrial: false });
	}

	#pause(slot: Slot<Card>, pause: Pause): void {
		const { emit, after } = this.#dependencies;
		const { failures, reason, ms } = pause;
		slot.pause = pause;

		// A failing GPU may be retried twice a minute for days, so only failures 1, 2, 4, 8 and so on are logged.
		if (!pause.needsTrial || Number.isInteger(Math.log2(failures))) {
			emit("program-paused", { program: slot.card.name, failures, seconds_paused: ms / 1_000, reason });
		}

		after(ms, () => this.#endPause(slot, pause));
		this.#dispatch();
	}

	/**
	 * Ends a card's back-off. A failing GPU may damage saves, so it must pass a trial run before it gets a test again.
	 */
	#endPause(slot: Slot<Card>, pause: Pause): void {
		if (slot.pause !== pause || pause.isInTrial === true) return;

		const end = (): void => {
			if (slot.pause === pause) slot.pause = null;
			this.#dispatch();
		};

		const [{ steps } = {}] = this.#waitingFor(slot);
		if (!pause.needsTrial || steps === undefined) return end();

		pause.isInTrial = true;
		void steps
			.tryOut(slot.card)
			.catch((error: unknown) => {
				if (!(error instanceof GpuError) && !steps.signal.aborted) throw error;
				this.#onFailure(slot, steps, error);
			})
			.then(end);
	}

	#warningsAbout({ card: { name }, pause, backOff }: Slot<Card>): string[] {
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

	#onBehind(card: Card, exponent: number, reason: string): void {
		if (card.secondsPerTest(exponent) < MIN_JUDGED_SECONDS || this.#wasBehindToday()) return;
		this.#behind = { reason, at: this.#dependencies.now() };
		this.#dependencies.emit("processor-behind", { program: card.name, reason, hint: BEHIND_HINT });
	}

	#wasBehindToday(): boolean {
		return this.#behind !== undefined && this.#dependencies.now() - this.#behind.at < DAY_MS;
	}
}

/** Sorts the furthest test first. */
function byProgress<Card extends Worker>(a: Test<Card>, b: Test<Card>): number {
	return b.steps.done - a.steps.done;
}

function countFailures({ failures }: Wait): string {
	return failures === 1 ? "a failure" : `${failures} failures`;
}
