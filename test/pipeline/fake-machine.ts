// A machine on which the real pipeline drives fake cards, a fake program and a fake disk, in vitest's fake time. It
// records in `faults` what no pipeline may do to it.
import { vi } from "vitest";
import { type Card, type Engine, type EngineOptions, GpuError } from "../../src/engine/engine.ts";
import type { OverallProgress, TestOptions, TestResult } from "../../src/engine/engine.ts";
import type { Device } from "../../src/pipeline/device.ts";
import { DeviceError, DiskError } from "../../src/pipeline/errors.ts";
import type { ChosenCard } from "../../src/pipeline/known-cards.ts";
import { createPipeline, type PipelineEngine } from "../../src/pipeline/pipeline.ts";
import type { ProgramSteps } from "../../src/pipeline/test-steps.ts";

export const STEP_MS = 10_000;
const HANG_MS = 300_000;
const STEPS_ON_PROCESSOR = 200;
const STEPS_OF_PROOF = 3;

/** A "flaky" device passes its trials, and fails at everything else. */
export type Health = "healthy" | "dead" | "hanging" | "flaky";

export interface Hardware {
	readonly kind: "card" | "program" | "processor";
	readonly maxExponent: number;
	readonly stepsPerTest: number;
	health: Health;
	/** Whether it has passed a trial since its last failure. */
	isProven?: boolean;
}

export interface Request {
	readonly exponent: number;
	readonly isConfirmation: boolean;
	readonly abort: AbortController;
	report?: OverallProgress;
	hasEnded?: true;
}

export function fakeCard(number: number, more: Partial<ChosenCard> = {}): ChosenCard {
	const kind: Pick<Card, "isGpu" | "isIntegrated"> = { isGpu: true, isIntegrated: false };
	const place = { number, pciAddress: `0000:0${number}:00.0`, part: 0 };
	const sizes = { units: 1, memoryBytes: 1, maxExponent: 400e6 };
	return { name: "Fake", driver: "", whyNoOthers: undefined, ...kind, ...place, ...sizes, ...more };
}

function sleep(ms: number): Promise<void> {
	if (!vi.isFakeTimers()) throw new Error("a fake machine needs fake timers");
	return new Promise((resolve) => setTimeout(resolve, ms));
}

export class FakeMachine {
	readonly faults: string[] = [];
	/** The cards and then the program, in the pipeline's order. */
	readonly devices: readonly Hardware[];
	readonly processor: Hardware;
	readonly requests = new Map<number, Request>();
	readonly saves = new Map<number, { readonly done: number; readonly isOfProgram: boolean }>();
	readonly running = new Map<number, { readonly on: Hardware; readonly until: AbortSignal }>();
	readonly factoring = new Set<number>();
	readonly waitingForDisk = new Set<number>();
	/** How many tests fit on the disk. */
	room = Infinity;
	engine!: Required<PipelineEngine>;
	/** Called when the processor must stop a test that is still wanted. */
	onDisplaced = (_exponent: number): void => {};
	readonly #onDisk = new Set<number>();

	constructor(devices: readonly Hardware[]) {
		this.devices = devices;
		this.processor = { kind: "processor", maxExponent: Infinity, stepsPerTest: STEPS_ON_PROCESSOR, health: "healthy" };
	}

	/** A card that is dead now is missing at the start. */
	async start(workers: number): Promise<void> {
		const hardware = this.devices.filter(({ kind }) => kind === "card");
		const cards = hardware.map(({ maxExponent, health }, number) =>
			// All share an address, as partitions do.
			fakeCard(number, {
				pciAddress: "0000:01:00.0",
				part: number,
				maxExponent,
				...(health === "dead" && { absence: { cause: "gone", remedy: "forget it" } }),
			}),
		);
		const startEngine = async ({ gpu }: EngineOptions): Promise<Engine> =>
			this.#engineOn(gpu === undefined ? this.processor : hardware[Number(String(gpu).split("/")[1] ?? 0)]!);
		const programs = this.#program === undefined ? [] : [this.#deviceOf(this.#program)];
		this.engine = await createPipeline({ workers, threads: 1, cards }, { emit: () => {}, programs, startEngine });
	}

	request(exponent: number, { isConfirmation = false, done = 0 } = {}): void {
		if (done > 0 && !this.saves.has(exponent)) {
			this.saves.set(exponent, { done, isOfProgram: false });
			this.#onDisk.add(exponent);
		}

		const request: Request = { exponent, isConfirmation, abort: new AbortController() };
		const { signal } = request.abort;
		this.requests.set(exponent, request);

		const planProof = async (_: number, onWait?: () => void): Promise<undefined> => {
			if (isConfirmation) return;

			while (!this.#claimDisk(exponent) && !signal.aborted) {
				if (!this.waitingForDisk.has(exponent)) onWait?.();
				this.waitingForDisk.add(exponent);
				await sleep(STEP_MS);
			}
			this.waitingForDisk.delete(exponent);
			signal.throwIfAborted();
		};
		const onOverall = (report: OverallProgress): unknown => (request.report = report);
		const options = { kind: "PRP", signal, isConfirmation, planProof, onOverall } as const;
		const isForProgram = this.#program !== undefined && !isConfirmation;

		void this.engine
			.test(exponent, options, isForProgram ? this.#programSteps(exponent) : undefined)
			.then(() => this.#forget(exponent))
			.catch((error: Error) => signal.aborted || this.faults.push(`M${exponent} has failed: ${error.message}`))
			.finally(() => (request.hasEnded = true));
	}

	/** Whether the hardware can run the test, with the saves that it has now. */
	suits(on: Hardware, { exponent, isConfirmation }: Request): boolean {
		const isOfProgram = this.saves.get(exponent)?.isOfProgram;
		if (on.kind === "program") return !isConfirmation && isOfProgram !== false;
		return exponent <= on.maxExponent && isOfProgram !== true;
	}

	get #program(): Hardware | undefined {
		return this.devices.find(({ kind }) => kind === "program");
	}

	#claimDisk(exponent: number): boolean {
		if (this.#onDisk.size < this.room) this.#onDisk.add(exponent);
		return this.#onDisk.has(exponent);
	}

	#forget(exponent: number): void {
		this.saves.delete(exponent);
		this.#onDisk.delete(exponent);
	}

	/** One step of computing, which fails unless the hardware is well. */
	async #compute(on: Hardware, isTrial = false): Promise<void> {
		await sleep(on.health === "hanging" ? HANG_MS : STEP_MS);
		if (on.health === "healthy" || (isTrial && on.health === "flaky")) {
			if (isTrial) on.isProven = true;
			return;
		}

		on.isProven = false;
		throw on.kind === "card" ? new GpuError(on.health) : new DeviceError(on.health);
	}

	async #test(on: Hardware, exponent: number, { signal, onProgress, onOverall }: TestOptions): Promise<TestResult> {
		signal!.throwIfAborted();
		const request = this.requests.get(exponent)!;
		if (this.running.has(exponent)) this.faults.push(`M${exponent} runs in two places`);
		if (!this.suits(on, request)) this.faults.push(`M${exponent} does not suit its ${on.kind}`);
		if (on.kind !== "processor" && !on.isProven) this.faults.push(`M${exponent} runs on a ${on.kind} without a trial`);

		const onAbort = (): unknown => on === this.processor && !request.abort.signal.aborted && this.onDisplaced(exponent);
		signal!.addEventListener("abort", onAbort);
		this.running.set(exponent, { on, until: signal! });

		try {
			let done = this.saves.get(exponent)?.done ?? 0;
			const save = (): unknown => this.saves.set(exponent, { done, isOfProgram: on.kind === "program" });
			for (let step = 1, proved = 0; proved < STEPS_OF_PROOF; step++) {
				const counts = { iteration: done * exponent, iterations: exponent, resumedAt: 0, errors: 0 };
				onProgress?.({ exponent, kind: "PRP", msPerIteration: 1, roundOff: 0, transformLength: 0, ...counts });
				onOverall?.({ exponent, stage: "PRP", done, secondsToGo: 0 });
				await this.#compute(on);

				if (done === 1) proved++;
				done = Math.min(1, done + 1 / on.stepsPerTest);
				if (step % 5 === 0 || done === 1 || signal!.aborted) save();
				signal!.throwIfAborted();
			}
			return { exponent, prime: false, factor: "", seconds: 0 };
		} finally {
			this.running.delete(exponent);
			signal!.removeEventListener("abort", onAbort);
		}
	}

	/** Has only the methods that the pipeline uses for tests. A card does one job at a time, in a process that must start. */
	#engineOn(on: Hardware): Engine {
		let latest: Promise<unknown> = Promise.resolve();
		const inTurn = <Result>(job: () => Promise<Result>): Promise<Result> => {
			if (on === this.processor) return job();
			const result = latest.then(() => sleep(1)).then(job);
			latest = result.catch(() => {});
			return result;
		};
		const ownSaves = () => [...this.saves].filter(([, { isOfProgram }]) => !isOfProgram);

		const engine: Partial<Engine> = {
			test: (exponent, options = {}) =>
				inTurn(async () => {
					if (options.iterations === undefined) return this.#test(on, exponent, options);
					await this.#compute(on, true);
					return { exponent, prime: false, factor: "", seconds: 0 };
				}),
			runStageOne: () => inTurn(() => this.#compute(on)),
			factorBeforeTest: async (exponent, { isTrialOnly }, { signal, onStageOne } = {}) => {
				this.factoring.add(exponent);
				try {
					await sleep(2 * STEP_MS);
					signal!.throwIfAborted();
					if (!isTrialOnly) await onStageOne?.(1_000);
					return undefined;
				} finally {
					this.factoring.delete(exponent);
				}
			},
			resumableKinds: (exponent) => (ownSaves().some(([saved]) => saved === exponent) ? ["PRP"] : []),
			savedTests: async () => ownSaves().map(([exponent, { done }]) => ({ exponent, done })),
			estimateSeconds: () => (on.stepsPerTest * STEP_MS) / 1_000,
			close: async () => {},
		};
		return engine as Engine;
	}

	#deviceOf(program: Hardware): Device {
		return {
			name: "program",
			exponents: { min: 0, max: Infinity },
			selfTested: sleep(STEP_MS).then(() => void (program.isProven = true)),
			secondsPerTest: () => (program.stepsPerTest * STEP_MS) / 1_000,
			tryOut: () => this.#compute(program, true),
		};
	}

	#programSteps(exponent: number): ProgramSteps {
		const saved = () => (this.saves.get(exponent)?.isOfProgram === true ? this.saves.get(exponent) : undefined);
		return async ({ planProof, onOverall }, onWaiting) => ({
			get saves() {
				return saved() === undefined ? "none" : "program";
			},
			get done() {
				return saved()?.done ?? 0;
			},
			suits: () => true,
			runOn: async (_, signal) => {
				try {
					if (saved() === undefined) await planProof!(0);
					else if (this.room === 0) throw new DiskError("no room to save");
					await this.#test(this.#program!, exponent, { signal, onOverall });
				} catch (error) {
					onWaiting();
					throw error;
				}
			},
			verify: async () => ({ exponent, prime: false, factor: "", seconds: 0 }),
		});
	}
}
