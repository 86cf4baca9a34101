// Limits the memory of Python in a worker that checks a student's code. Pyodide has no option for that, but its heap can grow only through
// WebAssembly.Memory.grow(), which is replaced here for the whole worker.
import { MAX_MEMORY_MIB } from "./limits.ts";

interface Memory {
	readonly buffer: ArrayBuffer;
	grow: (this: Memory, pages: number) => number;
}
declare const WebAssembly: { readonly Memory: { readonly prototype: Memory } };

const MIB = 2 ** 20;
const PAGE_BYTES = 2 ** 16;
/** How far Python's heap may grow beyond the memory limit. Emscripten requests up to this much more than it needs. */
const RESERVE_MIB = 96;
/** What the heap may grow by once it has exceeded the limit, so that Python can still report the line. */
const LAST_RESERVE_MIB = 32;
/** A heap above this size counts as large. It is several times what the interpreter needs for an ordinary solution. */
const LARGE_MIB = 100;

export class PythonMemory {
	/** Whether the heap has grown enough to make garbage collection worthwhile. */
	isLarge = false;
	isExceeded = false;

	/** Whether the latest request failed, so that Python raises a MemoryError. */
	isRefused = false;

	constructor(onGrow = (): void => {}) {
		const { prototype } = WebAssembly.Memory;
		const { grow } = prototype;
		const admit = (mib: number): void => {
			this.isLarge ||= mib > LARGE_MIB;
			this.isExceeded ||= mib > MAX_MEMORY_MIB + RESERVE_MIB;
			this.isRefused = mib > MAX_MEMORY_MIB + RESERVE_MIB + LAST_RESERVE_MIB;
			if (this.isRefused) throw new RangeError("out of memory");
			onGrow();
		};
		prototype.grow = function (pages) {
			admit((this.buffer.byteLength + pages * PAGE_BYTES) / MIB);
			return grow.call(this, pages);
		};
	}
}
