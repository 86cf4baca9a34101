// The factory for the processor's squarers, which do arithmetic modulo 2^p - 1 (squarer.ts). It creates the fastest one for
// normal work, a safer one after an error, and a different one to confirm a prime.
//
// A squarer is defined by the length of its Fourier transform, its kernel (build of the code) and its shape
// (arrangement of the data). For long work, the factory first measures which kernel and shape are the fastest. A
// squarer's "slots" are memory cells for further numbers, which stage 2 of P-1 factoring needs in bulk. The factory
// falls back on BigInt for small exponents and if no kernel works.
import { attempt } from "../../common/attempt.ts";
import { EngineError, MEMORY_OPTION, MemoryError } from "../engine.ts";
import { isNative, type KernelName, lanesOf } from "../kernel/variants.ts";
import { MIN_TRANSFORM_EXPONENT } from "../limits.ts";
import { layOut } from "../transform/layout.ts";
import { isSameShape, LENGTHS, MAX_LENGTH, shapesFor } from "../transform/shape.ts";
import { BigIntSquarer } from "./bigint-squarer.ts";
import { lengthFor, lengthForCheckedTest, nextLength, supportsLength } from "./lengths.ts";
import { defaultShape, usefulThreads } from "./default-shape.ts";
import { maxCoefficients, PRODUCTS_PER_COEFFICIENT, type PolynomialSquarer } from "./polynomial-squarer.ts";
import type { RunError, Squarers, StageTwoUse } from "./squarers.ts";
import { SquaringTimer } from "./squaring-timer.ts";
import { TransformSquarer } from "./transform-squarer.ts";
import { type TuningOptions, TuningPolicy } from "./tuning-policy.ts";

/** The fixed slot count with BigInt, whose exponents are so small that memory hardly matters. */
const BIGINT_SLOTS = 500;

/** The duration of the quick timing in msPerIteration(), which is used only for estimates. */
const QUICK_TIMING_MS = 5;
/** After this many errors in a row, exponents that are small enough switch to BigInt. */
const ERRORS_BEFORE_BIGINT = 6;
const MAX_BIGINT_FALLBACK_EXPONENT = 300_000;

/** The memory, in slots, reserved for the temporary copies made when a residue is read and saved. */
const SLOTS_FOR_READING = 4;
/** The memory limit for WebAssembly. It leaves room within 4 GiB for a longer transform after an error. */
const MAX_WEB_ASSEMBLY_BYTES = 3 * 2 ** 30;
/** The maximum slot count. More slots would save almost no time. */
const MAX_SLOTS = 5_000;

/** The parameters of a new squarer. Without `kernel`, #settingsFor() chooses one. */
interface SquarerSpec {
	readonly length: number;
	readonly slots: number;
	readonly coefficients?: number;
	readonly kernel?: KernelName | undefined;
}

interface SquarerSourceOptions extends TuningOptions {
	/** Memory for slots. Default: none. */
	readonly memoryBytes?: number;
	/** The memory that the machine can spare, which may be less than `memoryBytes`. Default: no limit. */
	readonly maxMemoryBytes?: number | undefined;
	/** Scales down the number of slots that fit into memory. Default: 1. */
	readonly slotShare?: number;
	/** Called with one line for the user if a kernel failed its check. */
	readonly onRefused?: (line: string) => void;
}

export class SquarerSource implements Squarers {
	readonly #options: SquarerSourceOptions;
	readonly #tuning: TuningPolicy;

	constructor(options: SquarerSourceOptions) {
		this.#options = options;
		this.#tuning = new TuningPolicy(options);
	}

	/**
	 * Returns the fastest squarer, after measurements if they are worthwhile. Rejects with EngineError if the exponent is
	 * too large.
	 */
	async fastest(
		exponent: number,
		{ isChecked = false, iterations = 0, pause, slots = 0, coefficients = 0 }: StageTwoUse,
	): Promise<PolynomialSquarer> {
		if (this.#usesBigInt(exponent)) return new BigIntSquarer(exponent, slots);
		const usual = this.#lengthFor(exponent, coefficients);

		// Error-checked work may use a shorter FFT, unless it needs many slots: slotsFor() has budgeted their memory for
		// the usual length.
		const mayBeShorter = isChecked && slots <= 1 && coefficients === 0;
		const length = mayBeShorter ? lengthForCheckedTest(exponent, this.#options.kernels.first) : usual;
		await this.#tuning.prepareFor(iterations, exponent, length, pause);
		return this.#create(exponent, { length, slots, coefficients });
	}

	forStageTwo(exponent: number, use: StageTwoUse): Promise<PolynomialSquarer> {
		return this.fastest(exponent, use);
	}

	/** The time of one squaring on this machine, from the saved measurements or from a short new one. */
	msPerIteration(exponent: number): number {
		const length = this.#lengthFor(exponent);
		const { plans, threads } = this.#options;
		const known = plans.find(length, threads);
		if (known !== undefined) return known.msPerIteration;

		const squarer = this.#create(exponent, { length, slots: 0 });
		const ms = new SquaringTimer(squarer, QUICK_TIMING_MS).fastest();
		squarer.close();
		return ms;
	}

	/** The number of slots, up to MAX_SLOTS, that fit into the allowed memory, found by binary search. */
	slotsFor(exponent: number, maxBytes: number = this.#options.maxMemoryBytes ?? Infinity): number {
		if (this.#usesBigInt(exponent)) return BIGINT_SLOTS;

		const allowedBytes = Math.min(this.#options.memoryBytes ?? 0, maxBytes);
		let fitting = 0;
		let tooMany = MAX_SLOTS + 1;
		for (let slots = MAX_SLOTS; fitting + 1 < tooMany; slots = Math.floor((fitting + tooMany) / 2)) {
			if (this.#fits(exponent, slots, allowedBytes)) fitting = slots;
			else tooMany = slots;
		}

		return Math.floor(fitting * (this.#options.slotShare ?? 1));
	}

	/**
	 * Whether this many slots fit into `allowedBytes` at every FFT length that fastest() may choose. More slots allow
	 * longer polynomials, which need a longer transform.
	 */
	#fits(exponent: number, slots: number, allowedBytes: number): boolean {
		const coefficients = maxCoefficients(slots);
		const shortest = this.#lengthFor(exponent);
		const longest = attempt(() => this.#lengthFor(exponent, coefficients), MAX_LENGTH);
		return LENGTHS.filter((length) => length >= shortest && length <= longest).every((length) => {
			const settings = this.#settingsFor({ length, slots, coefficients });
			const { bytes, slotBytes } = layOut(settings);
			const maxBytes = isNative(settings.kernel) ? Infinity : MAX_WEB_ASSEMBLY_BYTES;
			return bytes + SLOTS_FOR_READING * slotBytes <= Math.min(allowedBytes, maxBytes);
		});
	}

	/**
	 * Returns a squarer with which to repeat the work after an error. A rounding error needs a longer transform. After a
	 * failed check it tries a fresh copy first, then another kernel, then longer transforms. BigInt is the last resort
	 * for small exponents, and is replaced only if it is damaged.
	 */
	safer(failed: PolynomialSquarer, { cause, errorsInARow }: RunError): PolynomialSquarer {
		const { exponent, transformLength: length, slots, coefficients } = failed;
		if (length === 0) return failed.takeRoundOff() === 0 ? failed : new BigIntSquarer(exponent, slots);
		if (errorsInARow >= ERRORS_BEFORE_BIGINT && exponent <= MAX_BIGINT_FALLBACK_EXPONENT) {
			return new BigIntSquarer(exponent, slots);
		}
		if (cause === "round-off") return this.#create(exponent, { length: nextLength(length), slots, coefficients });
		if (errorsInARow === 1) return this.#create(exponent, { length, slots, coefficients });

		// Fall back on a WebAssembly kernel, because those support every FFT length.
		const other = this.#options.kernels.usable.find((kernel) => kernel !== failed.kernel && !isNative(kernel));
		const isNextKernel = errorsInARow === 2 && other !== undefined;
		return this.#create(exponent, {
			length: isNextKernel ? length : nextLength(length),
			slots,
			coefficients,
			kernel: other,
		});
	}

	/**
	 * Returns a squarer to confirm a result. Where possible it has the next longer transform, which is unlikely to make
	 * the same errors.
	 */
	different(exponent: number, transformLength: number, slots = 0): PolynomialSquarer {
		// `transformLength` is 0 if the first run ended with BigInt, for example after several errors.
		return this.#create(exponent, { length: nextLength(transformLength || this.#lengthFor(exponent)), slots });
	}

	#usesBigInt(exponent: number): boolean {
		return exponent < MIN_TRANSFORM_EXPONENT || this.#options.kernels.first === undefined;
	}

	#lengthFor(exponent: number, coefficients = 0): number {
		const kernel = this.#options.kernels.first;
		const products = Math.max(1, PRODUCTS_PER_COEFFICIENT * coefficients);
		try {
			return lengthFor(exponent, kernel, products);
		} catch (error) {
			throw error instanceof RangeError ? new EngineError(error.message) : error;
		}
	}

	/**
	 * Chooses a squarer's kernel, shape and threads, from the tuning results if there are any. Polynomials always use the
	 * defaults, so that their memory is known in advance.
	 */
	#settingsFor({ length, slots, coefficients = 0, kernel: requestedKernel }: SquarerSpec) {
		const { kernels, plans } = this.#options;
		const measured = coefficients > 0 ? undefined : plans.find(length, this.#options.threads);
		const measuredKernel = kernels.usable.find((kernel) => kernel === measured?.kernel);
		const defaultKernel = kernels.usable.find((name) => supportsLength(name, length)) ?? "wasm-128";
		const kernel = requestedKernel ?? measuredKernel ?? defaultKernel;
		const threads = usefulThreads(length, this.#options.threads);

		const measuredShape = shapesFor(length, lanesOf(kernel)).find(
			(shape) => measured?.kernel === kernel && isSameShape(shape, measured),
		);
		return {
			shape: measuredShape ?? defaultShape(length, kernel, threads, coefficients > 1),
			kernel,
			threads,
			slots,
			coefficients,
		};
	}

	#create(exponent: number, spec: SquarerSpec): PolynomialSquarer {
		const { length, slots, coefficients = 0 } = spec;
		if (this.#usesBigInt(exponent)) return new BigIntSquarer(exponent, slots);

		const settings = this.#settingsFor(spec);
		const { kernel, shape } = settings;
		if (!this.#options.kernels.passesCheck(kernel, shape, coefficients > 0)) {
			this.#options.onRefused?.(`${kernel} has been disabled: it failed the self-test`);
			return this.#create(exponent, { length, slots, coefficients });
		}

		try {
			return new TransformSquarer({ exponent, ...settings });
		} catch (error) {
			if (slots === 0 || !(error instanceof RangeError) || !error.message.includes("memory")) throw error;
			throw new MemoryError(`M${exponent}: not enough memory is available (${error.message}): lower ${MEMORY_OPTION}`);
		}
	}
}
