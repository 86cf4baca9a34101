// The places where a function of the generated machine code (module.ts) can keep its vectors: registers, and "spill
// slots" on the stack. AVX-512 also has registers for masks, which select lanes.
//
// Registers are allocated for one basic block, a run of code without jumps, at a time. So a value that several blocks
// use needs a fixed place, its "home", where each block finds and leaves it.
import type { Memory } from "./assembler.ts";
import type { MemoryLocation } from "./block.ts";
import type { Assignment } from "./syntax-tree.ts";
import type { FunctionUsage } from "./usage.ts";

/** Where a vector is in memory: in a spill slot, or at the address from which the code loads it. */
export type Location = { readonly slot: number; readonly broadcast?: false } | MemoryLocation;
/** The number of a register, or a location in memory. */
export type Place = number | Location;

export interface Storage {
	/** The fixed register or stack slot ("home") of each vector or mask that has one, by name. */
	readonly homes: ReadonlyMap<string, Place>;
	/** The vector and mask registers that are not reserved for any value, so that a block may use them freely. */
	readonly registers: readonly number[];
	readonly masks: readonly number[];
	readonly slots: SpillSlots;
}

/** The part of the integer code generator that the vector code generator calls. */
export interface ScalarCode {
	/** Returns the memory operand for a location, valid for the next instruction only. */
	memory(location: Location): Memory;
	/** Emits an assignment to an integer variable. */
	set(assignment: Assignment): void;
}

/** The usable AVX-512 mask registers. Register 0 is excluded, because it cannot select lanes. */
const MASK_REGISTERS = [1, 2, 3, 4, 5, 6, 7];

/**
 * Assigns fixed locations to the vectors that several basic blocks share, and to constant masks. The most used vectors,
 * up to `pinned` of them, get the highest registers, and the rest get stack slots. Masks always get registers.
 */
export function storageFor(usage: FunctionUsage, pinned: number, registerCount: number): Storage {
	const registers = Array.from({ length: registerCount }, (_, i) => i);
	const masks = [...MASK_REGISTERS];
	const slots = new SpillSlots();
	const homes = new Map<string, Place>();
	for (const mask of usage.constantMasks) homes.set(mask, masks.pop()!);

	for (const [rank, vector] of usage.sharedVectors.entries()) {
		homes.set(vector, rank < pinned ? registers.pop()! : { slot: slots.allocate() });
	}

	// Reverse the free registers, so that the allocator, which pops them, uses the lowest first.
	return { homes, registers: registers.toReversed(), masks, slots };
}

/** Numbers the spill slots in a function's stack frame. `count` is how many the frame needs. */
export class SpillSlots {
	readonly #free: number[] = [];
	count = 0;

	allocate(): number {
		return this.#free.pop() ?? this.count++;
	}

	release(slot: number): void {
		this.#free.push(slot);
	}
}

/** Removes the first entry from a map of names to registers, and returns its register. */
export function evictOldest<Register>(registers: Map<string, Register>): Register {
	const [name, register] = [...registers][0]!;
	registers.delete(name);
	return register;
}
