// The state of a test in the pipeline. Only a running or a saving test has a place, which is a device or the processor:
//
//   factoring  ->  waiting  ->  running  ->  saving  ->  waiting  ...
//
// A test that gets a place while it is factoring stops that. One whose run fails waits again.
import type { FactoredResult, FactoringDepth, TestResult } from "../engine/engine.ts";
import { type Device, isInRange, type TrackedDevice } from "./device.ts";
import type { DiskError } from "./errors.ts";

/** The steps of one test. Each rejects with EngineError if it fails, and stops soon after `until` aborts. */
export interface Steps {
	readonly exponent: number;
	readonly signal: AbortSignal;
	/** Set for the second run that confirms a prime. */
	readonly isConfirmation?: boolean;
	/** What the test has on disk: saves of the engine or of an external program, or a program's finished proof. */
	readonly saves: "none" | "engine" | "program" | "proof";
	/** The completed share of the squarings, from 0 to 1. */
	readonly done: number;
	/** Whether the device can run this kind of test, and read its saves. */
	readonly suits: (device: Device) => boolean;
	readonly factor: (depth: FactoringDepth, until: AbortSignal) => Promise<FactoredResult | undefined>;
	readonly runOn: (device: Device, until: AbortSignal) => Promise<void>;
	readonly verify: () => Promise<TestResult>;
	/** Replaces runOn() and verify() if the processor takes the test. */
	readonly runOnProcessor: (until: AbortSignal) => Promise<TestResult>;
}

export type Place = TrackedDevice | "processor";
export type TestState = "factoring" | "waiting" | "running" | "saving";

/** Higher goes first. A "finishing" test lacks only its proof. */
export const PRIORITY = { new: 0, begun: 1, confirmation: 2, finishing: 3 } as const;

export class TrackedTest {
	readonly steps: Steps;
	/** When the test entered the pipeline. */
	readonly since: number;
	place: Place | undefined;
	/** An idle device waits for the quick part of the factoring, but interrupts the deep part. */
	isFactoringDeeply = false;
	/** Why the waiting test cannot run yet. */
	hold: DiskError | undefined;
	#state: TestState;
	#turn = new AbortController();

	constructor(steps: Steps, now: number) {
		this.steps = steps;
		this.since = now;
		this.#state = this.priority === PRIORITY.new ? "factoring" : "waiting";
	}

	/** A cancelled test is saving until it leaves the pipeline. */
	get state(): TestState {
		return this.steps.signal.aborted ? "saving" : this.#state;
	}

	get priority(): number {
		const { isConfirmation = false, saves, done } = this.steps;
		if (isConfirmation) return PRIORITY.confirmation;
		if (done >= 1) return PRIORITY.finishing;
		return saves === "none" && done === 0 ? PRIORITY.new : PRIORITY.begun;
	}

	/** Returns a signal that aborts when the test is cancelled, or gets or must leave a place. */
	untilMoved(): AbortSignal {
		return AbortSignal.any([this.steps.signal, this.#turn.signal]);
	}

	suits({ device }: TrackedDevice): boolean {
		return isInRange(device, this.steps.exponent) && this.steps.suits(device);
	}

	/** Whether the test suits the device, and is not backing off after a failure on it. */
	canRunOn(device: TrackedDevice, now: number): boolean {
		return this.suits(device) && !device.backOff.mustWait(now, this.steps.exponent);
	}

	onFactored(): void {
		if (this.#state !== "factoring") return;

		if (this.isFactoringDeeply) this.#state = "waiting";
		this.isFactoringDeeply = true;
	}

	becomeRunning(place: Place): void {
		this.place = place;
		this.hold = undefined;
		this.#move("running");
	}

	becomeSaving(): void {
		this.#move("saving");
	}

	/** Gives up the place. The processor's workers factor for themselves, so a new test from there is factored again. */
	becomeWaiting(): void {
		const isUnfactored = this.place === "processor" && this.priority === PRIORITY.new;
		this.place = undefined;
		this.isFactoringDeeply = false;
		this.#move(isUnfactored ? "factoring" : "waiting");
	}

	#move(state: TestState): void {
		const ended = this.#turn;
		this.#state = state;
		this.#turn = new AbortController();
		ended.abort();
	}
}
