// One thread's instance of a kernel, the SIMD code that squares, in machine code or WebAssembly. All instances of a
// transform work on the same memory, but each has its own global variables, its fields. The kernel reads the addresses
// of its matrices from fields; this class's methods take them as arguments instead.
import {
	type Field,
	FIELD_NAMES,
	type FieldValues,
	isSquaring,
	type Kernel,
	type KernelFunctions,
} from "../kernel/kernel.ts";
import { nativeKernel, type TransformName } from "../native/native-library.ts";
import type { Iterations } from "./commands.ts";
import type { ThreadFields } from "./layout.ts";

/** The name of a kernel in machine code, or a WebAssembly module that is compiled once for all threads. */
export type KernelCode = TransformName | WebAssembly.Module;

export class KernelInstance {
	readonly functions: KernelFunctions;
	readonly memory: DataView;
	/** The default values of the kernel's global variables. */
	readonly fields: ThreadFields;
	readonly #kernel: Kernel;

	constructor(code: KernelCode, memory: WebAssembly.Memory, fields: ThreadFields) {
		const buffer = memory.buffer as SharedArrayBuffer;
		this.memory = new DataView(buffer);
		this.fields = fields;
		this.#kernel = typeof code === "string" ? nativeKernel(code, buffer) : webAssemblyKernel(code, memory);
		this.functions = this.#kernel.functions;
		for (const field of FIELD_NAMES) this.#kernel.setField(field, fields[field]);
	}

	/** Squares or multiplies the current residue. If there are several threads, all must call this. */
	iterate({ operation, count, multiplier, subtrahend }: Iterations): void {
		if (!isSquaring(operation)) {
			this.#kernel.setField("multiplier", multiplier);
			this.#kernel.setField("subtrahend", subtrahend);
		}
		if (this.fields.threads === 1) this.functions.iterate(count, operation);
		else this.functions.iterateTogether(count, operation);
	}

	/** Completes the FFT of the residue at this address, so that others can be multiplied by it. */
	prepareMultiplier(address: number): void {
		this.#kernel.setField("multiplier", address);
		this.functions.prepareMultiplier();
	}

	/** Changes some fields for the duration of a call, for example `main` to work on another matrix. */
	withFields(changes: Partial<FieldValues>, call: () => void): void {
		const changed = Object.keys(changes) as Field[];
		for (const field of changed) this.#kernel.setField(field, changes[field]!);
		call();
		for (const field of changed) this.#kernel.setField(field, this.fields[field]);
	}

	/**
	 * Whether the kernel's global variables are uncorrupted. `multiplier` and `subtrahend` are skipped, because each
	 * multiplication sets them.
	 */
	hasIntactFields(): boolean {
		return FIELD_NAMES.every(
			(field) =>
				field === "multiplier" || field === "subtrahend" || this.#kernel.getField(field) === this.fields[field],
		);
	}

	/** The address of a slot, a matrix in which a residue can be stored. */
	slotAddress(slot: number): number {
		return this.fields.slots + slot * this.fields.slotBytes;
	}
}

function webAssemblyKernel(module: WebAssembly.Module, memory: WebAssembly.Memory): Kernel {
	const { exports } = new WebAssembly.Instance(module, { env: { memory } });
	return {
		functions: exports as unknown as KernelFunctions,
		getField: (field) => (exports[`g_${field}`] as WebAssembly.Global).value >>> 0,
		setField: (field, value) => {
			(exports[`g_${field}`] as WebAssembly.Global).value = value;
		},
	};
}
