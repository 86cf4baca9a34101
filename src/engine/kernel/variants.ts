// Lists the generated kernels (SIMD code for squaring or for trial factoring) with their
// properties, and defines how the factoring kernels get their parameters. Names that start with
// "native" are x86-64 machine code, the others WebAssembly; the number is the width of the vectors
// in bits.

/**
 * The folder with NAME.wasm, NAME.so and NAME.dll. The path is the same from the sources and from
 * the bundled program.
 */
export const KERNELS_FOLDER = new URL(/* @vite-ignore */ "../../../dist/kernels/", import.meta.url);

export interface Variant {
	readonly name: string;
	/** Doubles in a vector. */
	readonly lanes: number;
	/** In WebAssembly this needs relaxed SIMD. */
	readonly fusedMultiplyAdd: boolean;
	/**
	 * Whether each lane works on a separate number: a residue with its own exponent, or a candidate
	 * for a factor.
	 */
	readonly independentLanes: boolean;
}

/** Kernels that square one residue. */
export const VARIANTS = [
	{ name: "wasm-128", lanes: 2, fusedMultiplyAdd: false, independentLanes: false },
	{ name: "wasm-fma-128", lanes: 2, fusedMultiplyAdd: true, independentLanes: false },
	{ name: "wasm-fma-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: false },
	{ name: "native-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: false },
	{ name: "native-512", lanes: 8, fusedMultiplyAdd: true, independentLanes: false },
] as const satisfies readonly Variant[];

/** Kernels that square residues of several small exponents at once, one in each lane. */
export const LANE_VARIANTS = [
	{ name: "wasm-lanes-fma-128", lanes: 2, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "wasm-lanes-fma-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "native-lanes-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "native-lanes-512", lanes: 8, fusedMultiplyAdd: true, independentLanes: true },
] as const satisfies readonly Variant[];

/**
 * Kernels for trial factoring, the fastest first. Those in WebAssembly also contain the sieve.
 * native-factor-512 computes with integers (AVX-512 IFMA), and the others with doubles.
 */
export const FACTOR_VARIANTS = [
	{ name: "native-factor-512", lanes: 8, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "native-factor-fma-512", lanes: 8, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "native-factor-fma-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "factor-fma-256", lanes: 4, fusedMultiplyAdd: true, independentLanes: true },
	{ name: "factor-128", lanes: 2, fusedMultiplyAdd: false, independentLanes: true },
] as const satisfies readonly Variant[];

export type KernelName = (typeof VARIANTS)[number]["name"];
export type LaneKernelName = (typeof LANE_VARIANTS)[number]["name"];
export type FactorKernelName = (typeof FACTOR_VARIANTS)[number]["name"];
export type NativeName = Extract<KernelName | LaneKernelName | FactorKernelName, `native-${string}`>;

export function isNative(kernel: string): kernel is NativeName {
	return kernel.startsWith("native-");
}

export function variantOf(kernel: KernelName | LaneKernelName): Variant {
	const variant = [...VARIANTS, ...LANE_VARIANTS].find(({ name }) => name === kernel);
	if (variant === undefined) throw new RangeError(`no kernel ${kernel}`);
	return variant;
}

export function lanesOf(kernel: KernelName | LaneKernelName): number {
	return variantOf(kernel).lanes;
}

/**
 * Offsets in bytes of the parameters and the result of the tests in generator/montgomery-powers.ts.
 * The kernel gets a list of numbers j, stored as the doubles 2^52 + j, and tests the candidates q =
 * low + high + distance * j. For machine code, `high` is in units of 2^52.
 */
export const FACTOR_PARAMETERS = {
	low: 0,
	high: 8,
	distance: 16,
	/** The kernel begins with `start`, a power of 2, and squares it `steps` times modulo q. */
	start: 24,
	steps: 32,
	/** A vector that contains a value near 0 if there is a factor. */
	result: 64,
	/**
	 * A bit for each squaring, which says whether its result is doubled. Each takes 8 bytes: a mask
	 * for machine code, a factor for WebAssembly.
	 */
	bits: 128,
	length: 384,
} as const;

/**
 * Bits per word of a candidate. Machine code uses `native`. In WebAssembly a word is a double:
 * `double` if a candidate takes two, `singleDouble` if one.
 */
export const FACTOR_WORD_BITS = { native: 52, double: 48, singleDouble: 51 } as const;

/** The tests of candidates read their list in groups whose size divides this number. */
export const FACTOR_GROUP_SIZE = 64;

/** The same as FACTOR_PARAMETERS, for the tests in generator/double-powers.ts. */
export const DOUBLE_PARAMETERS = {
	/** A vector that contains 0 if there is a factor. */
	result: 0,
	low: 64,
	high: 72,
	distance: 80,
	/**
	 * The kernel begins with `start`, a power of 2, and squares it for each of the last `steps` bits
	 * of `exponent`. These two are integers.
	 */
	start: 88,
	steps: 96,
	exponent: 104,
	/** Constants that round to multiples of W and V, and the same minus a few W or V. */
	roundToW: 112,
	roundBelowW: 120,
	roundToV: 128,
	roundBelowV: 136,
	/** From here on, the kernel keeps five doubles for each candidate of a batch. */
	state: 192,
} as const;

/** The number of candidates in a batch. Their state fits the L1 cache. */
export const DOUBLE_TEST_BATCH = 512;
