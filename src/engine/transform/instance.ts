// Instantiates a kernel, the SIMD code that squares, from machine code or from WebAssembly. Each
// thread of a transform has an instance with its own global variables (fields), and all instances
// work on the same memory.
import { type Field, FIELDS, type FieldValues, type Kernel, type KernelFunctions } from "../kernel/kernel.ts";
import { nativeKernel, type TransformName } from "../native/native-library.ts";

/**
 * What the threads' kernels are created from: the name of a machine-code kernel, or a WebAssembly
 * module that is compiled once for all.
 */
export type KernelCode = TransformName | WebAssembly.Module;

export function createKernel(code: KernelCode, memory: WebAssembly.Memory, fields: FieldValues): Kernel {
	const kernel =
		typeof code === "string" ? nativeKernel(code, memory.buffer as SharedArrayBuffer) : webAssemblyKernel(code, memory);
	for (const field of Object.keys(FIELDS) as Field[]) kernel.setField(field, fields[field]);
	return kernel;
}

function webAssemblyKernel(module: WebAssembly.Module, memory: WebAssembly.Memory): Kernel {
	const { exports } = new WebAssembly.Instance(module, { env: { memory } });
	return {
		functions: exports as unknown as KernelFunctions,
		setField: (field, value) => {
			(exports[`g_${field}`] as WebAssembly.Global).value = value;
		},
	};
}
