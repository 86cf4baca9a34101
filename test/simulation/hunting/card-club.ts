// A club near exponent 160 million in virtual time, in which some members have a built-in graphics card. Members
// restart, and are switched off or without a network for a night or a weekend. The search, the dispatcher and the
// bounds of P-1 are the real ones. The computing is simulated, and divided as in pipeline/pipeline.ts.
import { setImmediate as settlePromises } from "node:timers/promises";
import { sum } from "../../../src/common/sum.ts";
import type { FactoredResult, FactoringDepth, TestResult } from "../../../src/engine/engine.ts";
import { bestBounds, costInSquarings } from "../../../src/engine/factoring/p-minus-1-bound.ts";
import { Dispatcher } from "../../../src/pipeline/dispatcher.ts";
import type { Steps } from "../../../src/pipeline/tracked-test.ts";
import { DAY_MS } from "../../../src/search/limits.ts";
import { turnOf } from "../../../src/search/shared/proofs/proof-offers.ts";
import { Timer } from "../../../src/simulation/clock.ts";
import { SeededRandom } from "../../../src/simulation/random.ts";
import { prpResidueOf } from "../residues.ts";
import { FACTOR_CHANCE, TRIAL_SHARE } from "./card-machine.ts";
import { Machine, pretendedFactor } from "./machine.ts";
import { HOUR_MS, Volunteers } from "./volunteers.ts";

const RANGE = { from: 160_000_000, to: 161_000_000 };
const CORE_TEST_MS = 57 * DAY_MS;
/** The power that the default --proof-disk allows. */
const POWER = 9;
const SLOTS = 24;
/** A card idles this long when it turns to other work: the test saves, and the next squarer passes its self-test. */
const SWITCH_MS = 10_000;
const PROMPT_MS = 5_000;
const WARNINGS = new Set(["disputed", "key-wrong", "own-mistake", "proof-refused", "results-dropped"]);

export interface ClubOptions {
	readonly seed: number;
	readonly days: number;
	/** The number of members with a card, and of those with one core. */
	readonly cards: number;
	readonly cores: number;
	/** How many times as fast as a core each card is. */
	readonly speedup: number;
	/** The workers of a card's machine, which has one more core to factor. Default: 0. */
	readonly workers?: number;
}

type Purpose = "test" | "factoring" | "check" | "switch";

interface Job {
	readonly purpose: Purpose;
	msToGo: number;
	readonly onProgress: ((ms: number) => void) | undefined;
	readonly onEnd: () => void;
}

/** Cores are shared equally by all jobs. A card runs one job, and its test only when there is no other. */
class Device {
	readonly spentMs = { test: 0, factoring: 0, check: 0, switch: 0 };
	readonly #club: Club;
	readonly #cores: number | "card";
	readonly #timer: Timer;
	#jobs: Job[] = [];
	#running: Job[] = [];
	#at = 0;

	constructor(club: Club, cores: number | "card") {
		this.#club = club;
		this.#cores = cores;
		this.#timer = new Timer(club.clock);
	}

	async run(purpose: Purpose, msToGo: number, signal: AbortSignal, onProgress?: (ms: number) => void): Promise<void> {
		// Short work makes the card switch twice.
		if (this.#cores === "card" && purpose !== "switch") {
			await this.run("switch", purpose === "test" ? SWITCH_MS : 2 * SWITCH_MS, signal);
		}
		signal.throwIfAborted();

		const { promise, resolve } = Promise.withResolvers<void>();
		const job = { purpose, msToGo, onProgress, onEnd: resolve };
		const cancel = (): void => this.#advance(() => (job.msToGo = 0));
		signal.addEventListener("abort", cancel);
		this.#advance(() => this.#jobs.push(job));

		await promise;
		signal.removeEventListener("abort", cancel);
		signal.throwIfAborted();
	}

	/** Credits the running jobs with the time since the last call. */
	credit(): void {
		const ms = (this.#club.clock.now - this.#at) * this.#speed;
		this.#at = this.#club.clock.now;
		for (const job of this.#running) {
			job.msToGo -= ms;
			this.spentMs[job.purpose] += ms;
			job.onProgress?.(ms);
		}
	}

	#advance(change?: () => unknown): void {
		this.credit();
		change?.();
		for (const job of this.#jobs) if (job.msToGo < 1) job.onEnd();
		this.#jobs = this.#jobs.filter(({ msToGo }) => msToGo >= 1);
		this.#club.hasPendingPromises = true;

		const testsLast = this.#jobs.toSorted((a, b) => Number(a.purpose === "test") - Number(b.purpose === "test"));
		this.#running = this.#cores === "card" ? testsLast.slice(0, 1) : this.#jobs;
		const nextMs = Math.min(...this.#running.map(({ msToGo }) => msToGo)) / this.#speed;
		this.#timer.set(this.#at + nextMs, () => this.#advance());
	}

	get #speed(): number {
		return this.#cores === "card" ? 1 : Math.min(1, this.#cores / this.#running.length);
	}
}

class Club extends Volunteers {
	hasPendingPromises = false;
	readonly warnings: string[] = [];
	readonly #squarings = new Map<number, { readonly stageOne: number; readonly rest: number }>();

	async pass(ms: number): Promise<void> {
		const end = this.clock.now + ms;
		while (this.clock.now < end) {
			while (this.hasPendingPromises) {
				this.hasPendingPromises = false;
				await settlePromises();
			}
			this.clock.step();
		}
	}

	/** The squarings of P-1 if a factor is worth this share of a core's test. */
	squaringsOfPMinusOne(share: number) {
		if (!this.#squarings.has(share)) {
			const prices = { testsSaved: share, stageOnePrice: share };
			const bounds = bestBounds({ exponent: RANGE.from, factoredBits: 72, slots: SLOTS, ...prices });
			const stageOne = bounds.b1 / Math.LN2;
			this.#squarings.set(share, { stageOne, rest: costInSquarings(SLOTS, bounds) - stageOne });
		}
		return this.#squarings.get(share)!;
	}
}

const CARD = { name: "card", isBuiltIn: true, exponents: { min: 0, max: Infinity }, tryOut: async () => {} } as const;

class Member extends Machine {
	readonly processor: Device;
	readonly card: Device | undefined;
	/** The completed share of each test that it has begun. */
	readonly done = new Map<number, number>();
	onMs = 0;
	readonly #club: Club;
	readonly #workers: number;
	readonly #tests = new Map<number, AbortController>();
	#dispatcher!: Dispatcher;
	#run = new AbortController();
	#onSince = 0;

	/** Without `speedup`, it has one core and no card. */
	constructor(club: Club, { speedup, workers = 0 }: Partial<ClubOptions> = {}) {
		super(club, {
			...RANGE,
			workers: workers + 1,
			isPrivate: true,
			power: POWER,
			testMs: CORE_TEST_MS / (speedup ?? 1),
		});
		this.#club = club;
		this.#workers = workers;
		this.processor = new Device(club, workers + 1);
		this.card = speedup === undefined ? undefined : new Device(club, "card");
		this.engine = {
			test: (exponent) => this.#test(exponent),
			cancel: (exponent) => this.#tests.get(exponent)?.abort(),
			shareDone: (exponent) => this.#shareDone(exponent),
			testsWanted: () => (this.card === undefined ? 1 : this.#dispatcher.testsWanted()),
		};
		this.onEvent = ({ event }) => {
			if (WARNINGS.has(event)) club.warnings.push(event);
		};
		club.machines.push(this);
	}

	override start(): void {
		const { testMs } = this.options;
		this.#run = new AbortController();
		this.#onSince = this.#club.clock.now;
		this.#dispatcher = new Dispatcher({
			devices: [{ ...CARD, secondsPerTest: () => testMs / 1_000 }],
			workers: this.#workers,
			emit: (...[name]) => {
				this.#club.warnings.push(name);
			},
			now: () => this.#club.clock.now,
			after: (ms, wake) => this.later(ms, wake),
		});

		this.saves.clear();
		for (const [exponent, done] of this.done) if (done < 1) this.saves.set(exponent, done * testMs);
		super.start();
	}

	switchOff({ isCrash = false } = {}): void {
		this.onMs += this.#club.clock.now - this.#onSince;
		if (isCrash) this.crash();
		else this.stop();

		this.#run.abort();
		for (const test of this.#tests.values()) test.abort();
	}

	/** Timers are on time just after news, at its turns, and to renew the announcement of a check. */
	protected override timerDelayMs(firedAt: number, newsAt: number): number {
		const { offers, checks } = this.search.parts.proofs;
		if (firedAt < newsAt + PROMPT_MS) return firedAt <= newsAt ? 0 : PROMPT_MS;

		const turns = [...offers.all].map((offer) => turnOf(offer) - firedAt).filter((ms) => ms > 0);
		return Math.min(...turns, checks.started.size > 0 ? this.options.testMs / 2 ** POWER / 2 : Infinity);
	}

	protected override verify(exponent: number, onDone: () => void): void {
		const { signal } = this.#run;
		const finish = (): void => {
			this.checked.push({ exponent, at: this.#club.clock.now });
			onDone();
		};
		(this.card ?? this.processor)
			.run("check", this.options.testMs / 2 ** POWER, signal)
			.then(finish, ignoreAbort(signal));
	}

	#shareDone(exponent: number): number {
		this.processor.credit();
		this.card?.credit();
		return this.done.get(exponent) ?? 0;
	}

	#test(exponent: number): void {
		const abort = new AbortController();
		const { signal } = abort;
		const steps = this.#stepsOf(exponent, signal);
		this.#tests.set(exponent, abort);
		this.#club.hasPendingPromises = true;

		const finish = (result: TestResult): void => {
			if (signal.aborted) return;
			this.#tests.delete(exponent);
			if ("factor" in result) return this.finish(exponent, { kind: "factor", factor: result.factor });

			this.done.set(exponent, 1);
			this.finish(exponent, { kind: "PRP", res64: result.res64, shift: result.shift });
		};
		const running = this.card === undefined ? steps.runOnProcessor(signal) : this.#dispatcher.test(steps);
		running.then(finish, ignoreAbort(signal));
	}

	#stepsOf(exponent: number, signal: AbortSignal): Steps {
		const shareDone = (): number => this.#shareDone(exponent);
		const history = { seconds: 0, errors: 0, roundOff: 0, transformLength: 0, iterations: exponent };
		const shift = 1 + this.#club.machines.indexOf(this);
		const result = { ...history, exponent, kind: "PRP", prime: false, res64: prpResidueOf(exponent), shift } as const;

		const runOn = async (device: Device, testMs: number, until: AbortSignal): Promise<TestResult> => {
			const onProgress = (ms: number): unknown => this.done.set(exponent, (this.done.get(exponent) ?? 0) + ms / testMs);
			await device.run("test", (1 - shareDone()) * testMs, until, onProgress);
			// The engine verifies its own proof.
			await device.run("test", testMs / 2 ** POWER, until);
			return result;
		};

		return {
			exponent,
			signal,
			get saves() {
				return shareDone() > 0 ? "engine" : "none";
			},
			get done() {
				return shareDone();
			},
			suits: () => true,
			factor: (depth, until) => this.#factor(exponent, depth, until),
			runOn: async (_, until) => void (await runOn(this.card!, this.options.testMs, until)),
			verify: () => Promise.resolve(result),
			runOnProcessor: (until) => runOn(this.processor, CORE_TEST_MS, until),
		};
	}

	async #factor(exponent: number, depth: FactoringDepth, until: AbortSignal): Promise<FactoredResult | undefined> {
		const share = Math.min(1, (1_000 * depth.testSeconds) / CORE_TEST_MS);
		await this.processor.run("factoring", TRIAL_SHARE * share * CORE_TEST_MS, until);

		if (!depth.isTrialOnly) {
			const { stageOne, rest } = this.#club.squaringsOfPMinusOne(share);
			await this.card!.run("factoring", (stageOne / exponent) * this.options.testMs, until);
			await this.processor.run("factoring", (rest / exponent) * CORE_TEST_MS, until);
		}

		// A member that repeats the search after a restart finds the same.
		const chance = depth.isTrialOnly ? FACTOR_CHANCE.quick : FACTOR_CHANCE.deep;
		const isTested = this.#club.machines.some((other) => other instanceof Member && other.done.has(exponent));
		const hasFactor = !isTested && new SeededRandom(exponent + Number(depth.isTrialOnly)).happens(chance);
		return hasFactor ? { exponent, prime: false, factor: pretendedFactor(exponent), seconds: 0 } : undefined;
	}
}

function ignoreAbort(signal: AbortSignal): (error: unknown) => void {
	return (error) => {
		if (!signal.aborted) throw error;
	};
}

/** A restart every 20 days, a night away every 10, and one weekend in six. Half of the absences are the network's. */
function planLife({ clock }: Club, member: Member, random: SeededRandom, days: number): void {
	const restart = (at: number, forMs: number, { isCrash = false, isOffline = false } = {}): void => {
		clock.at(at, () => member.switchOff({ isCrash }));
		clock.at(at + forMs, () => {
			member.isOffline = isOffline;
			member.start();
		});
	};
	const reconnect = (): void => {
		member.isOffline = false;
		member.connect();
	};

	clock.at(random.between(0, 6 * HOUR_MS), () => member.start());
	for (let day = 1; day < days - 3; day++) {
		const at = day * DAY_MS + random.between(17, 19) * HOUR_MS;
		const isWeekendAway = day % 7 === 4 && random.happens(1 / 6);
		const hours = isWeekendAway ? 62 : 14 * Number(random.happens(1 / 10));
		day += Math.floor(hours / 24);

		if (hours === 0) {
			if (random.happens(1 / 20)) restart(at, HOUR_MS / 12, { isCrash: random.happens(0.5) });
		} else if (random.happens(0.5)) {
			restart(at, hours * HOUR_MS);
		} else {
			restart(at, 60_000, { isOffline: true });
			clock.at(at + hours * HOUR_MS, reconnect);
		}
	}
}

export async function simulateClub(options: ClubOptions) {
	const { seed, days } = options;
	const club = new Club(seed);
	const cards = Array.from({ length: options.cards }, () => new Member(club, options));
	const cores = Array.from({ length: options.cores }, () => new Member(club));
	const members = [...cards, ...cores];
	for (const [seat, member] of members.entries()) {
		planLife(club, member, new SeededRandom(7_919 * seed + 104_729 * seat), days);
	}

	await club.pass(days * DAY_MS);
	for (const member of members) member.switchOff();

	const proofs = members.flatMap(({ tested, done }) => tested.filter(({ exponent }) => done.get(exponent) === 1));
	const checks = Map.groupBy(
		members.flatMap(({ checked }) => checked),
		({ exponent }) => exponent,
	);
	const firstCheckAt = (exponent: number): number =>
		Math.min(club.clock.now, ...(checks.get(exponent) ?? []).map(({ at }) => at));
	const begun = members.flatMap(({ done }) =>
		[...done].flatMap(([exponent, share]) => (share >= 0.01 ? exponent : [])),
	);
	const leastShare = (purposes: readonly Purpose[]): number =>
		Math.min(...cards.map(({ card, onMs }) => sum(purposes.map((purpose) => card!.spentMs[purpose])) / onMs));

	return {
		proofs: proofs.length,
		/** The least share of its time that a card has spent computing, and on tests alone. */
		cardBusy: leastShare(["test", "factoring", "check"]),
		cardTesting: leastShare(["test"]),
		coresChecking:
			sum(cores.map(({ processor }) => processor.spentMs.check)) / Math.max(1, sum(cores.map(({ onMs }) => onMs))),
		checksPerProof: sum([...checks.values()].map(({ length }) => length)) / checks.size,
		uncheckedAfterWeek: proofs.filter(({ exponent, at }) => firstCheckAt(exponent) > at + 7 * DAY_MS).length,
		testedTwice: begun.length - new Set(begun).size,
		warnings: club.warnings,
	};
}
