// Finds out which kernels this process can run. A kernel is one build of the code that squares large numbers: machine
// code ("native") or WebAssembly, for vectors of 128, 256 or 512 bits, with or without fused multiply-add ("fma").
import { isRevectorizing } from "../host/flags.ts";
import type { KernelName, LaneKernelName } from "../kernel/variants.ts";
import { openNativeLibrary } from "../native/native-library.ts";

/**
 * Returns the usable kernels, probably the fastest first, and why the others are not. `native` is false after a crash,
 * to rule out machine code.
 */
export function findKernels({ native }: { readonly native: boolean }): {
	readonly kernels: KernelName[];
	readonly refused: string[];
} {
	const kernels: KernelName[] = [];
	const refused: string[] = [];
	for (const name of ["native-512", "native-256"] as const) {
		const library = native ? openNativeLibrary(name) : { reason: "a process has crashed" };
		if ("reason" in library) refused.push(`${name}: ${library.reason}`);
		else kernels.push(name);
	}
	// Without V8's flag for 256-bit vectors, wasm-fma-256 still works but is slow.
	if (isRevectorizing()) kernels.push("wasm-fma-256", "wasm-fma-128", "wasm-128");
	else kernels.push("wasm-fma-128", "wasm-128", "wasm-fma-256");
	return { kernels, refused };
}

/** Returns why this process cannot use machine code and what would help, if the user can change that. */
export function whySlow(): string | undefined {
	const library = openNativeLibrary("native-256");
	return "remedy" in library ? `${library.reason}: ${library.remedy}` : undefined;
}

export function availableKernels(): KernelName[] {
	return findKernels({ native: true }).kernels;
}

/** The kernel that is probably the fastest here for squaring several numbers side by side, one in each SIMD lane. */
export function laneKernel({ native } = { native: true }): LaneKernelName {
	const machineCode = (["native-lanes-512", "native-lanes-256"] as const).find(
		(name) => native && !("reason" in openNativeLibrary(name)),
	);
	return machineCode ?? (isRevectorizing() ? "wasm-lanes-fma-256" : "wasm-lanes-fma-128");
}
