// Creates the memory of a kernel, the SIMD code that squares by FFT, and fills its tables. The memory is page-aligned,
// never moves, and can be shared by threads.
import { HAS_SHARED_MEMORY } from "../host/flags.ts";
import { CONSTANTS_END } from "../kernel/kernel.ts";
import { isNative } from "../kernel/variants.ts";
import { fillConstants } from "./constants.ts";
import type { Layout } from "./layout.ts";
import type { Shape } from "./shape.ts";
import { viewTables } from "./table-views.ts";
import { fillTwiddleTables } from "./twiddles.ts";
import { fillWeightTables } from "./weights.ts";

const PAGE_BYTES = 65_536;
const MAX_32_BIT_PAGES = 65_536;

/** Allocates a kernel's memory and fills its tables. Throws RangeError if there is not enough memory. */
export function createMemory(
	kernel: string,
	shape: Shape,
	layout: Layout,
	exponents: readonly number[],
): WebAssembly.Memory {
	const memory = allocate(Math.ceil(layout.bytes / PAGE_BYTES), kernel);
	const views = viewTables(memory.buffer as SharedArrayBuffer, shape, layout.tables);
	fillConstants(views.constants, shape);
	fillTwiddleTables(views, shape);
	fillWeightTables(views, shape, exponents);
	return memory;
}

/** The parts of the memory that never change: the tables, and a WebAssembly kernel's constants. */
export function constantParts(memory: WebAssembly.Memory, shape: Shape, layout: Layout): Int32Array[] {
	const buffer = memory.buffer as SharedArrayBuffer;
	const parts = [new Uint8Array(buffer, 0, CONSTANTS_END), ...Object.values(viewTables(buffer, shape, layout.tables))];
	return parts.map(({ byteOffset, byteLength }) => new Int32Array(buffer, byteOffset, Math.ceil(byteLength / 4)));
}

/**
 * Allocates page-aligned memory. Above 4 GiB, which only native kernels can address, it uses a growable
 * SharedArrayBuffer: V8 limits a WebAssembly memory to 16 GiB, and a plain buffer is not page-aligned.
 */
function allocate(pages: number, kernel: string): WebAssembly.Memory {
	const shared = HAS_SHARED_MEMORY;
	if (pages <= MAX_32_BIT_PAGES) return new WebAssembly.Memory({ initial: pages, maximum: pages, shared });
	if (!isNative(kernel)) throw new RangeError(`${kernel} cannot address more than 4 GiB of memory`);
	const bytes = pages * PAGE_BYTES;
	try {
		return { buffer: new SharedArrayBuffer(bytes, { maxByteLength: bytes }) };
	} catch (cause) {
		throw new RangeError("could not allocate memory", { cause });
	}
}
