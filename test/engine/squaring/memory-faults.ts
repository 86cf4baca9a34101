// Flips bits anywhere in the memory of transform squarers: in the data, the carries between groups,
// and the tables of weights and roots. To find the memory, it replaces the constructor of
// WebAssembly.Memory.
import { isNative, type KernelName } from "../../../src/engine/kernel/variants.ts";
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import type { Squarer } from "../../../src/engine/squaring/squarer.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";
import { run, type RunOutcome } from "../sequence/run-sequence.ts";

/** Nearly the smallest exponent for which the kernel has a transform. */
export function faultTestExponent(kernel: KernelName): number {
	return isNative(kernel) ? 5101 : 2281;
}

export interface MemoryFault {
	readonly kernel: KernelName;
	/** The position among the bytes in use, from 0 to 1. */
	readonly position: number;
	readonly bit: number;
	/** The part of the test before the fault, from 0 to 1. */
	readonly when: number;
	readonly shift: number;
}

/** Runs a whole PRP test of faultTestExponent() in which one bit flips. */
export async function runWithMemoryFault({ kernel, position, bit, when, shift }: MemoryFault): Promise<RunOutcome> {
	const injector = new FaultInjector();
	const exponent = faultTestExponent(kernel);
	try {
		const kernels = new TrustedKernels([kernel, "wasm-128"]);
		const source = new SquarerSource({ threads: 1, kernels, isNamed: true, plans: new PlanFile({ dataDir: null }) });
		// Few squarings, so that there are no measurements.
		const inner = await source.fastest(exponent, { pause: () => Promise.resolve() });
		const squarer = withFault(inner, Math.floor(when * exponent), () => injector.flipBit(position, bit));
		const safer: SquarerSource["safer"] = (failed, error) => source.safer(failed, error);
		return await run({ kind: "PRP", exponent, iterations: exponent, shift, squarer, safer });
	} finally {
		injector.stop();
	}
}

class FaultInjector {
	readonly #original = WebAssembly.Memory;
	readonly #memories: WebAssembly.Memory[] = [];

	/** Collects the memories that are created until stop(). */
	constructor() {
		const memories = this.#memories;
		WebAssembly.Memory = class extends this.#original {
			constructor(descriptor: ConstructorParameters<typeof WebAssembly.Memory>[0]) {
				super(descriptor);
				memories.push(this);
			}
		};
	}

	stop(): void {
		WebAssembly.Memory = this.#original;
	}

	/**
	 * Flips a bit of the latest squarer. `position`, from 0 to 1, selects one of the bytes that are
	 * not zero.
	 */
	flipBit(position: number, bit: number): void {
		const memory = this.#memories.at(-1);
		if (memory === undefined) throw new Error("no squarer has a memory yet");

		const bytes = new Uint8Array(memory.buffer);
		const used = bytes.reduce((count, byte) => count + (byte === 0 ? 0 : 1), 0);
		let left = Math.floor(position * used);
		const at = bytes.findIndex((byte) => byte !== 0 && left-- === 0);
		bytes[at] = (bytes[at] ?? 0) ^ (1 << bit);
	}
}

/** The same squarer, but it calls `inject` once, after the given number of squarings. */
function withFault(inner: Squarer, after: number, inject: () => void): Squarer {
	let left = after;
	return new Proxy(inner, {
		get(target, name) {
			const value: unknown = Reflect.get(target, name, target);
			if (typeof value !== "function") return value;
			if (name !== "square") return value.bind(target);
			return (count: number): void => {
				const before = Math.min(count, left);
				const isDue = left >= 0 && left < count;
				if (before > 0) target.square(before);
				if (isDue) inject();
				left -= count;
				if (count > Math.max(before, 0)) target.square(count - Math.max(before, 0));
			};
		},
	});
}
