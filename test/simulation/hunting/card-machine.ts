// A machine with external programs on graphics cards, in virtual time. The real search asks the real dispatcher for its
// tests, and P-1 has the bounds and the cost that the engine would choose. Only the computing is
// simulated: all compute processes share the machine's cores equally.
import { setImmediate as settlePromises } from "node:timers/promises";
import {
	EngineError,
	type FactoredResult,
	type FactoringDepth,
	type ResidueResult,
	type TestResult,
} from "../../../src/engine/engine.ts";
import { bestBounds, costInSquarings } from "../../../src/engine/factoring/p-minus-1-bound.ts";
import type { Device } from "../../../src/pipeline/device.ts";
import { Dispatcher } from "../../../src/pipeline/dispatcher.ts";
import { DeviceError } from "../../../src/pipeline/errors.ts";
import type { Steps } from "../../../src/pipeline/tracked-test.ts";
import { Timer } from "../../../src/simulation/clock.ts";
import { prpResidueOf } from "../residues.ts";
import { type Machine, type MachineEngine, type MachineOptions, pretendedFactor } from "./machine.ts";
import type { Volunteers } from "./volunteers.ts";

export interface CardMachineOptions extends MachineOptions {
	readonly cores: number;
	/** How many times as fast as a core each card is. */
	readonly speedups: readonly number[];
}

interface Card extends Device {
	busyMs: number;
	isBroken: boolean;
}

/** Trial factoring up to q ends after 1 / ln q of the time that a factor saves. */
export const TRIAL_SHARE = 1 / 48;
export const FACTOR_CHANCE = { quick: 0.5, deep: 0.1 };
const CHECK_SHARE = 1.5 * 2 ** -9;
/** The card is idle while its program starts and compiles its kernels. */
const START_MS = 60_000;

export class CardMachine implements MachineEngine {
	readonly machine: Machine;
	readonly cards: readonly Card[];
	readonly dispatcher: Dispatcher;
	readonly events: string[] = [];
	/** Makes the next test on a card find a prime. */
	findsPrime = false;
	readonly #world: Volunteers;
	readonly #options: CardMachineOptions;
	readonly #tests = new Map<number, { readonly abort: AbortController; shareDone: () => number }>();
	readonly #processes = new Set<{ msToGo: number; readonly onEnd: () => void }>();
	readonly #timer: Timer;
	readonly #pMinusOneShares = new Map<number, number>();
	#advancedAt = 0;
	#hasPendingPromises = false;

	constructor(world: Volunteers, options: CardMachineOptions) {
		const { clock } = world;
		const { speedups, testMs, workers } = options;
		this.#world = world;
		this.#options = options;
		this.#timer = new Timer(clock);
		this.cards = speedups.map((speedup, index) => ({
			name: `card ${index + 1}`,
			secondsPerTest: () => testMs / 1_000 / speedup,
			exponents: { min: 0, max: Infinity },
			selfTested: Promise.resolve(),
			tryOut: async () => {
				await this.#sleep(START_MS);
				if (this.cards[index]!.isBroken) throw new DeviceError("no device");
			},
			busyMs: 0,
			isBroken: false,
		}));

		this.dispatcher = new Dispatcher({
			devices: this.cards,
			workers,
			emit: (name) => {
				this.events.push(name);
			},
			now: () => clock.now,
			after: (ms, wake) => void this.#sleep(ms).then(wake),
		});
		this.machine = world.add({ ...options, workers: workers + speedups.length });
		this.machine.engine = this;
		this.machine.start();
	}

	/** Runs the whole world. Returns the share of this time in which each card was computing. */
	async run(forMs: number): Promise<number[]> {
		const { clock } = this.#world;
		const end = clock.now + forMs;
		for (const card of this.cards) card.busyMs = 0;

		while (clock.now < end) {
			if (this.#hasPendingPromises) await settlePromises();
			this.#hasPendingPromises = false;
			clock.step();
		}

		return this.cards.map(({ busyMs }) => busyMs / forMs);
	}

	get testCount(): number {
		return this.#tests.size;
	}

	test(exponent: number, isConfirmation: boolean): void {
		const abort = new AbortController();
		this.#tests.set(exponent, { abort, shareDone: () => 0 });
		this.#hasPendingPromises = true;

		const steps = this.#stepsOf(exponent, abort.signal);
		if (isConfirmation) this.events.push("second run");

		const running = isConfirmation
			? this.dispatcher.check(() => steps.runOnProcessor(abort.signal))
			: this.dispatcher.test(steps);
		running
			.finally(() => this.#tests.delete(exponent))
			.then(
				(result: FactoredResult | Omit<ResidueResult, "proof">) =>
					this.machine.finish(exponent, "factor" in result ? { ...result, kind: "factor" } : result),
				(error: unknown) => {
					if (error instanceof EngineError) this.machine.feed({ type: "test-failed", exponent });
					else if (!abort.signal.aborted) throw error;
				},
			);
	}

	cancel(exponent: number): void {
		this.#hasPendingPromises = true;
		this.#tests.get(exponent)?.abort.abort();
	}

	shareDone(exponent: number): number {
		return this.#tests.get(exponent)?.shareDone() ?? 0;
	}

	testsWanted(): number {
		return this.dispatcher.testsWanted();
	}

	#stepsOf(exponent: number, signal: AbortSignal): Steps {
		const { clock, random } = this.#world;
		const { testMs } = this.#options;
		const test = this.#tests.get(exponent)!;
		const history = { seconds: 0, errors: 0, roundOff: 0, transformLength: 0, iterations: exponent };
		const composite = {
			...history,
			exponent,
			kind: "PRP",
			prime: false,
			res64: prpResidueOf(exponent),
			shift: 0,
		} as const;
		let result: TestResult = composite;

		return {
			exponent,
			signal,
			saves: "none",
			done: 0,
			suits: () => true,
			factor: async (depth, until) => {
				const hasFactor = random.happens(depth.isTrialOnly ? FACTOR_CHANCE.quick : FACTOR_CHANCE.deep);
				await this.#compute(this.#factoringMs(depth) * (hasFactor ? random.next() : 1), until);
				return hasFactor ? { exponent, prime: false, factor: pretendedFactor(exponent), seconds: 0 } : undefined;
			},
			runOn: async (device) => {
				const card = this.cards.find((each) => each === device)!;
				await this.#sleep(START_MS);
				const msPerPercent = 10 * card.secondsPerTest(exponent);
				for (let percent = 1; percent <= 100; percent++) {
					if (card.isBroken) throw new DeviceError("no device");
					signal.throwIfAborted();
					await this.#sleep(msPerPercent);
					card.busyMs += msPerPercent;
					test.shareDone = () => percent / 100;
				}

				if (this.findsPrime) result = { ...composite, prime: true, res64: "0000000000000001", isUnconfirmed: true };
				this.findsPrime = false;
			},
			verify: () => this.#compute(CHECK_SHARE * testMs, signal).then(() => result),
			runOnProcessor: async () => {
				const startedAt = clock.now;
				test.shareDone = () => Math.min(1, (clock.now - startedAt) / testMs);
				await this.#compute(testMs, signal);
				return { ...composite, shift: 1 };
			},
		};
	}

	#factoringMs({ testSeconds, isTrialOnly }: FactoringDepth): number {
		const { testMs, from: exponent } = this.#options;
		const testsSaved = Math.min(1, (1_000 * testSeconds) / testMs);
		if (isTrialOnly) return TRIAL_SHARE * testsSaved * testMs;

		const slots = 24;
		const share =
			this.#pMinusOneShares.get(testsSaved) ??
			costInSquarings(slots, bestBounds({ exponent, factoredBits: 72, testsSaved, slots })) / exponent;
		this.#pMinusOneShares.set(testsSaved, share);
		return (TRIAL_SHARE * testsSaved + share) * testMs;
	}

	#sleep(ms: number): Promise<void> {
		return new Promise((resolve) =>
			this.#world.clock.after(ms, () => {
				this.#hasPendingPromises = true;
				resolve();
			}),
		);
	}

	/** `ms` is the time with a whole core. */
	async #compute(ms: number, signal: AbortSignal): Promise<void> {
		const { promise, resolve } = Promise.withResolvers<void>();
		const process = { msToGo: ms, onEnd: resolve };
		this.#advance(() => this.#processes.add(process));
		signal.addEventListener("abort", () => this.#advance(() => (process.msToGo = 0)));
		await promise;
		signal.throwIfAborted();
	}

	/** Credits the processes with the time since the last call, and then applies a change to them. */
	#advance(change?: () => unknown): void {
		const { now } = this.#world.clock;
		const speed = (): number => Math.min(1, this.#options.cores / this.#processes.size);
		for (const process of this.#processes) process.msToGo -= (now - this.#advancedAt) * speed();
		this.#advancedAt = now;
		this.#hasPendingPromises = true;
		change?.();

		for (const process of this.#processes) {
			if (process.msToGo < 1 && this.#processes.delete(process)) process.onEnd();
		}

		const nextEndMs = Math.min(...[...this.#processes].map(({ msToGo }) => msToGo)) / speed();
		this.#timer.set(now + nextEndMs, () => this.#advance());
	}
}
