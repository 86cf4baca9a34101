// Runs tests on devices and on the processor's workers, so that a device does not wait for the processor. A test passes
// through:
//
//   factoring (processor)  ->  test (device)  ->  verification of a program's proof (processor)
//
// While a device runs one test, its next one is factored and the proof of its previous one is verified. After every
// event, #dispatch() performs the moves that assign.ts decides. There is no I/O and no clock here, so the simulator
// runs this file unchanged.
import { EventEmitter, once } from "node:events";
import type { FactoredResult, TestResult } from "../engine/engine.ts";
import { assign, isLate, MIN_JUDGED_SECONDS, type Move, TESTS_PER_DEVICE } from "./assign.ts";
import { countFailures, diskRetryMs } from "./back-off.ts";
import { type Device, type DeviceState, TrackedDevice } from "./device.ts";
import { blamesDevice, DiskError, ProgramError } from "./errors.ts";
import { factoringDepth } from "./estimates.ts";
import { ProcessorLag, type Surroundings } from "./events.ts";
import { type Place, type Steps, TrackedTest } from "./tracked-test.ts";

/**
 * The limit on tests that are in progress but occupy no worker, such as those awaiting a proof check. One more is
 * allowed per device. There is a limit because each test reserves its exponent, which other nodes must then skip.
 */
const MAX_SIDE_TESTS = 6;

interface Dependencies extends Surroundings {
	readonly devices: readonly Device[];
	/** The number of the processor's workers. */
	readonly workers: number;
}

export class Dispatcher {
	readonly devices: readonly TrackedDevice[];
	/** The tests that a device supports, oldest first. */
	tests: readonly TrackedTest[] = [];
	readonly #dependencies: Dependencies;
	readonly #lag: ProcessorLag;
	readonly #closing = new AbortController();
	readonly #trials = new Map<TrackedDevice, Promise<void>>();
	/** Emits "change" when a device may have changed its state. */
	readonly #changes = new EventEmitter().setMaxListeners(0).on("change", () => this.#dispatch());
	/** The number of tests that no device supports. */
	#otherTests = 0;
	/** The number of proof checks and prime confirmation runs in progress. */
	#checks = 0;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.#lag = new ProcessorLag(dependencies);

		const onChange = (): unknown => this.#changes.emit("change");
		this.devices = dependencies.devices.map((device) => new TrackedDevice(device, dependencies, onChange));
		for (const each of this.devices) if (each.device.absence !== undefined) each.onFailure(each.device.absence);
	}

	/** How many long tests must be in progress to keep all workers and devices busy. */
	testsWanted(): number {
		const usable = this.devices.filter(({ state }) => state !== "failing");
		const sideTests = Math.min(this.#sideTests(), this.#maxSideTests);
		return this.#dependencies.workers + TESTS_PER_DEVICE * usable.length + sideTests;
	}

	/** Returns warnings about failing devices, tests on hold, and a CPU that cannot keep up. */
	warnings(): string[] {
		const ready = this.devices.filter(({ state }) => state === "ready");
		const ofTests = this.tests.flatMap(({ steps: { exponent }, place, hold }) => {
			const [wait] = ready.flatMap(({ backOff }) => backOff.failureOf(exponent) ?? []);
			if (hold !== undefined && hold.wait === undefined) return `M${exponent} is on hold: ${hold.message}`;
			if (wait === undefined || place !== undefined) return [];
			return `M${exponent} is on hold after ${countFailures(wait)} (gimps-node drop ${exponent} cancels it): ${wait.reason}`;
		});
		return [...this.devices.flatMap(({ warnings }) => warnings), ...ofTests, ...this.#lag.warnings];
	}

	/** Immediately retries everything that is backing off. Returns the names of the failing devices. */
	resume(): string[] {
		for (const device of this.devices) device.onResume();
		for (const test of this.tests) if (test.hold?.wait === undefined) test.hold = undefined;

		this.#dispatch();
		return this.devices.filter(({ state }) => state === "failing").map(({ device }) => device.name);
	}

	/** Starts these devices for the exponent. Resolves once one is ready, or all are failing. */
	async start(devices: readonly TrackedDevice[], exponent: number, signal?: AbortSignal): Promise<void> {
		for (const device of devices) device.onWanted(exponent);
		this.#dispatch();

		const has = (wanted: DeviceState): boolean => devices.some(({ state }) => state === wanted);
		while (has("starting") && !has("ready") && !this.#closing.signal.aborted) {
			await once(this.#changes, "change", { signal }).catch(() => signal?.throwIfAborted());
		}
	}

	/** Runs a test that at least one device supports. */
	async test(steps: Steps): Promise<TestResult> {
		if (steps.saves === "proof") return this.check(steps.verify);

		const test = new TrackedTest(steps, this.#dependencies.now());
		const ended = await this.#follow(test).finally(() => {
			this.tests = this.tests.filter((other) => other !== test);
			this.#dispatch();
		});
		return ended instanceof TrackedDevice ? this.#verify(ended, steps) : ended;
	}

	/** Runs a test that no device supports, and counts it as occupying one of the processor's workers. */
	onProcessor(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#otherTests++;
		return run().finally(() => {
			this.#otherTests--;
			this.#dispatch();
		});
	}

	/** Runs a proof check or a confirmation run, which is counted separately because it occupies no worker. */
	check(run: () => Promise<TestResult>): Promise<TestResult> {
		this.#checks++;
		return run().finally(() => this.#checks--);
	}

	/** Makes no more moves, and resolves once the trials have stopped. */
	async close(): Promise<void> {
		this.#closing.abort();
		this.#changes.emit("change");
		await Promise.all(this.#trials.values());
	}

	#dispatch(): void {
		if (this.#closing.signal.aborted) return;

		const { now, workers } = this.#dependencies;
		const moves = assign(this.tests, this.devices, { now: now(), workers, otherTests: this.#otherTests });
		for (const move of moves) this.#perform(move);
	}

	#perform(move: Move): void {
		if (move.type === "stop") {
			move.test.becomeSaving();
		} else if (move.type === "try") {
			this.#trials.set(move.device, move.device.tryOut(this.#closing.signal));
		} else {
			const { test, place } = move;
			const { exponent } = test.steps;
			if (place !== "processor" && isLate(test, place, this.#dependencies.now())) {
				this.#onBehind(place, exponent, `M${exponent} is tested before its factoring has ended`);
			}
			test.becomeRunning(place);
		}
	}

	/** Does what the test's state calls for, until the test has a result or a device has finished it. */
	async #follow(test: TrackedTest): Promise<TestResult | TrackedDevice> {
		const { exponent, signal } = test.steps;
		signal.throwIfAborted();
		this.tests = [...this.tests, test];
		for (const device of this.devices) if (test.suits(device)) device.onWanted(exponent);

		for (let holds = 0; ;) {
			if (test.state === "saving") test.becomeWaiting();
			this.#dispatch();
			signal.throwIfAborted();

			const until = test.untilMoved();
			try {
				if (test.place !== undefined) return await this.#run(test, test.place, until);
				if (test.state === "waiting") await once(until, "abort");

				const factored = until.aborted ? undefined : await this.#factor(test, until);
				if (factored !== undefined) return factored;
			} catch (error) {
				if (signal.aborted) throw error;

				if (error instanceof DiskError) this.#hold(test, error, ++holds);
				else if (error !== until.reason && !blamesDevice(error)) throw error;
			}
		}
	}

	/** Does the quick or the deep part of the factoring, whose depth depends on the devices' measured speed. */
	async #factor(test: TrackedTest, until: AbortSignal): Promise<FactoredResult | undefined> {
		const { exponent, factor } = test.steps;
		const devices = this.devices.filter((device) => test.suits(device));
		await this.start(devices, exponent, until);

		const isQuick = !test.isFactoringDeeply;
		const factored = await factor({ ...factoringDepth(exponent, devices, isQuick), isTrialOnly: isQuick }, until);
		if (factored === undefined) test.onFactored();
		return factored;
	}

	async #run(test: TrackedTest, place: Place, until: AbortSignal): Promise<TestResult | TrackedDevice> {
		const { now } = this.#dependencies;
		const startedAt = now();

		try {
			if (place === "processor") return await test.steps.runOnProcessor(until);
			await test.steps.runOn(place.device, until).finally(() => place.backOff.onRunEnded(now() - startedAt));
			return place;
		} catch (error) {
			test.becomeSaving();
			if (place !== "processor") this.#blame(place, test.steps, error);
			throw error;
		}
	}

	async #verify(device: TrackedDevice, steps: Steps): Promise<TestResult> {
		const checked = this.check(steps.verify);
		if (this.#sideTests() > this.#maxSideTests) {
			this.#onBehind(device, steps.exponent, `${this.#sideTests()} proofs and other tests are waiting for it`);
		}

		const result = await checked.catch((error: unknown): never => {
			this.#blame(device, steps, error);
			throw error;
		});
		device.backOff.onResult(steps.exponent);
		return result;
	}

	#blame(device: TrackedDevice, steps: Steps, error: unknown): void {
		if (blamesDevice(error)) device.onFailure(error.message);
		if (steps.signal.aborted || !(error instanceof ProgramError)) return;

		const now = this.#dependencies.now();
		const hasOtherTest = this.tests.some((other) => other.steps !== steps && other.canRunOn(device, now));
		device.onTestFailure(steps.exponent, error.message, hasOtherTest);
	}

	#hold(test: TrackedTest, error: DiskError, count: number): void {
		const lift = (): void => {
			if (test.hold === error) test.hold = undefined;
			this.#dispatch();
		};

		test.hold = error;
		if (error.wait !== undefined) {
			error.wait.then(lift, lift);
			return;
		}

		if (count === 1) this.#dependencies.emit("search-failed", { err: error });
		this.#dependencies.after(diskRetryMs(count), lift);
	}

	/** A test that waits for the disk is no side test, because another would only wait as well. */
	#sideTests(): number {
		const { now, workers } = this.#dependencies;
		const usable = this.devices.filter(({ state }) => state !== "failing");
		const onProcessor = this.tests.filter(({ place }) => place === "processor");
		const stranded = this.tests.filter(
			(test) => test.place !== "processor" && !test.hold && !usable.some((device) => test.canRunOn(device, now())),
		);
		return this.#checks + Math.max(0, onProcessor.length + this.#otherTests - workers) + stranded.length;
	}

	get #maxSideTests(): number {
		return MAX_SIDE_TESTS + this.devices.length;
	}

	#onBehind({ device }: TrackedDevice, exponent: number, reason: string): void {
		if (device.secondsPerTest(exponent) >= MIN_JUDGED_SECONDS) this.#lag.record(device.name, reason);
	}
}
