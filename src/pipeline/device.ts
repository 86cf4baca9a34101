// The state of a device, which is a graphics card that the built-in engine drives (--gpu) or an external program
// (--program). Only a passed trial makes a device ready, and only a ready device gets work:
//
//   starting  --trial passes-->  ready  --fails-->  failing  --trial passes-->  ready
//
// A failed trial leaves it failing until the next one is due (back-off.ts). The model is etcd's tracker/progress.go.
import { EngineError } from "../engine/engine.ts";
import { BackOff, countFailures, type Wait } from "./back-off.ts";
import type { Surroundings } from "./events.ts";

/** Added to retry timers, which may fire slightly before the clock reaches their deadline. */
const TIMER_MARGIN_MS = 10;

export interface Device {
	readonly name: string;
	/** Set if its saves are the engine's own, so that its tests can move to and from the processor. */
	readonly isBuiltIn?: true;
	readonly exponents: { readonly min: number; readonly max: number };
	/** The latest measurement; undefined before the first. */
	readonly msPerIteration?: number | undefined;
	/** Why the device is missing at the start, if it is. */
	readonly absence?: string | undefined;
	/** Replaces the first trial. It resolves once the device has passed its self-test. */
	readonly selfTested?: Promise<void>;
	readonly secondsPerTest: (exponent: number) => number;
	/** Squares for a moment with an exponent of this size, and leaves all tests' files alone. Rejects if that fails. */
	readonly tryOut: (exponent: number, signal: AbortSignal) => Promise<void>;
}

export type DeviceState = "starting" | "ready" | "failing";

export function isInRange({ exponents }: Pick<Device, "exponents">, exponent: number): boolean {
	return exponent >= exponents.min && exponent <= exponents.max;
}

export class TrackedDevice<Kind extends Device = Device> {
	readonly device: Kind;
	readonly backOff = new BackOff();
	state: DeviceState = "starting";
	/** A starting device's trial is due once work wants the device, and a failing one's after its pause. */
	trial: "none" | "due" | "running" = "none";
	readonly #surroundings: Surroundings;
	readonly #onChange: () => void;
	/** The exponent of the latest work that has wanted the device. Its trials have this size. */
	#exponent: number;
	/** The latest failure, while the state is "failing". */
	#failure: Wait | undefined;

	/** `onChange` is called when the device may need a move. */
	constructor(device: Kind, surroundings: Surroundings, onChange: () => void) {
		this.device = device;
		this.#surroundings = surroundings;
		this.#onChange = onChange;
		this.#exponent = device.exponents.min;

		if (device.selfTested !== undefined) this.trial = "running";
		void device.selfTested?.then(() => this.#become("ready"));
	}

	get warnings(): string[] {
		if (this.#failure === undefined) return [];

		const pause = `${this.device.name} is paused after ${countFailures(this.#failure)}`;
		return [`${pause} (gimps-node resume retries it immediately): ${this.#failure.reason}`];
	}

	onWanted(exponent: number): void {
		this.#exponent = exponent;
		if (this.state === "starting" && this.trial === "none") this.trial = "due";
	}

	/** Ends all delays, because the user may have fixed their cause. */
	onResume(): void {
		this.backOff.onResume();
		if (this.state === "failing" && this.trial === "none") this.trial = "due";
	}

	async tryOut(signal: AbortSignal): Promise<void> {
		this.trial = "running";
		try {
			await this.device.tryOut(this.#exponent, signal);
		} catch (error) {
			if (signal.aborted) return;
			if (!(error instanceof EngineError)) throw error;
			return this.#fail(error.message);
		}

		this.#become("ready");
	}

	/** Records a failure outside a trial. The work that was on the device when it failed counts once. */
	onFailure(reason: string): void {
		if (this.state !== "failing") this.#fail(reason);
	}

	/** Records that one test has failed on a device that may still work. */
	onTestFailure(exponent: number, reason: string, hasOtherTest: boolean): void {
		const { now, after } = this.#surroundings;
		const { test, device } = this.backOff.onTestFailure(now(), exponent, reason, hasOtherTest);
		after(test.ms + TIMER_MARGIN_MS, this.#onChange);
		if (device !== undefined && this.state === "ready") this.#pause(device, { isLogged: true });
	}

	#fail(reason: string): void {
		const failure = this.backOff.onDeviceFailure(this.#surroundings.now(), reason, this.state === "ready");
		// A failing device may be retried twice a minute for days, so only failures 1, 2, 4, 8 and so on are logged.
		this.#pause(failure, { isLogged: Number.isInteger(Math.log2(failure.failures)) });
	}

	#pause(failure: Wait, { isLogged }: { readonly isLogged: boolean }): void {
		const { emit, after } = this.#surroundings;
		const { failures, reason, ms } = failure;
		if (isLogged) emit("program-paused", { program: this.device.name, failures, seconds_paused: ms / 1_000, reason });

		after(ms, () => {
			if (this.#failure === failure && this.trial === "none") this.trial = "due";
			this.#onChange();
		});
		this.#become("failing", failure);
	}

	#become(state: DeviceState, failure?: Wait): void {
		this.state = state;
		this.trial = "none";
		this.#failure = failure;
		this.#onChange();
	}
}
