// The register allocator for vectors, in the compiler for machine code (module.ts). vector-code.ts goes through a basic
// block, a list of steps such as "t3 = t1 + t2", and asks this class for the registers of each step. The class tracks
// where every named value is: in a register, in memory, or in both. It emits the loads and stores that move them, by
// three rules:
//
//   1. A load is delayed until the value is used.
//   2. When registers run out, the value whose next use is furthest away is evicted (L. A. Belady
//      1966): if a, b and c are read again after 2, 9 and 5 steps, b loses its register. Unless it is
//      still in memory, it is "spilled", that is, stored in a slot on the stack.
//   3. A value that other blocks use has a fixed register or slot, its "home", which is always up to date.
import { type Assembler, isRegister } from "./assembler.ts";
import { BlockUses, type Load, locationOf, readsOf, type Step } from "./block.ts";
import { evictOldest, type Location, type Place, type ScalarCode, type Storage } from "./storage.ts";

export class Allocator {
	readonly #storage: Storage;
	readonly #asm: Assembler;
	readonly #scalars: ScalarCode;
	readonly #uses: BlockUses;
	readonly #freeRegisters: number[];
	/** The values that are currently in a temporary register, as opposed to their fixed "home" register. */
	readonly #inRegisters = new Map<string, number>();
	/** The values that can be loaded from memory, and the last step at which that is possible. */
	readonly #inMemory = new Map<string, { readonly location: Location; readonly until: number }>();
	/** The masks (AVX-512) that are in a mask register, the oldest first. */
	readonly #inMaskRegisters = new Map<string, number>();
	/** The index of the current step, and the registers of its operands, which must not be evicted. */
	#step = 0;
	readonly #lockedRegisters = new Set<number>();

	constructor(steps: readonly Step[], storage: Storage, asm: Assembler, scalars: ScalarCode) {
		this.#storage = storage;
		this.#asm = asm;
		this.#scalars = scalars;
		this.#uses = new BlockUses(steps);
		this.#freeRegisters = [...storage.registers];

		for (const [name, home] of storage.homes) {
			if (!isRegister(home)) this.#recordInMemory(name, home);
		}
	}

	/** Frees the values that the step has read for the last time, and moves on to the next step. */
	finishStep(step: Step): void {
		for (const name of readsOf(step)) {
			if (!this.#isReadLater(name)) this.free(name);
		}
		this.#lockedRegisters.clear();
		this.#step++;
	}

	// Methods that prepare an instruction's operands.

	/** Returns the value's register, after loading it if necessary, and locks it for this step. */
	toRegister(name: string): number {
		let register = this.#registerOf(name);
		if (register === undefined) {
			register = this.copyOf(name);
			this.#inRegisters.set(name, register);
		}
		this.#lockedRegisters.add(register);
		return register;
	}

	/** Like toRegister(), but for the last operand of an instruction, which may be in memory. */
	toRegisterOrMemory(name: string): Place {
		return this.mayStayInMemory(name) ? this.#locationOf(name) : this.toRegister(name);
	}

	/**
	 * Whether to use the value as a memory operand instead of loading it: if registers are scarce, or if the value is not
	 * read again.
	 */
	mayStayInMemory(name: string): boolean {
		if (this.isInRegister(name)) return false;
		const { broadcast } = this.#locationOf(name);
		const needsOwnLoad = broadcast === "half" || (broadcast === true && !this.#asm.vectors.hasBroadcastOperands);
		const lacksRegisters = this.#freeRegisters.length <= this.#asm.vectors.reservedRegisters;
		return !needsOwnLoad && (lacksRegisters || !this.#isReadLater(name));
	}

	/** Returns the mask's register, loading it if necessary. Masks are never spilled, because they can be reloaded. */
	toMaskRegister(name: string): number {
		const known = this.homeRegister(name) ?? this.#inMaskRegisters.get(name);
		if (known !== undefined) return known;

		const register = this.#storage.masks[this.#inMaskRegisters.size] ?? evictOldest(this.#inMaskRegisters);
		this.#asm.loadMask(register, this.#scalars.memory(this.#locationOf(name)));
		this.#inMaskRegisters.set(name, register);
		return register;
	}

	// Methods that record an instruction's result.

	/** Records that the register holds the new value of `name`, and updates its fixed location ("home") if it has one. */
	define(name: string, register: number): void {
		const home = this.#storage.homes.get(name);
		if (register === home) return;

		this.free(name);
		if (isRegister(home)) this.#asm.moveVector(home, register);
		else if (home !== undefined) this.#spill(name, register, home);

		const keepsRegister = !isRegister(home) && this.#isReadLater(name);
		if (keepsRegister) this.#inRegisters.set(name, register);
		else this.#freeRegisters.push(register);
	}

	/**
	 * Defers a load until the value is used. Loads immediately if the value has a fixed location, or if its memory or
	 * pointer may change before its last use.
	 */
	loadLazily(load: Load): void {
		const { target } = load;
		if (!this.#storage.homes.has(target)) {
			const until = this.#uses.validUntil(load, this.#step);
			this.#recordInMemory(target, locationOf(load), until);
			if (!this.#uses.isReadAfter(target, until)) return;
		}

		const register = this.homeRegister(target) ?? this.allocateRegister();
		this.#load(register, locationOf(load));
		this.define(target, register);
	}

	loadMaskLazily(load: Load): void {
		const { target } = load;
		const home = this.homeRegister(target);
		if (home !== undefined) return this.#asm.loadMask(home, this.#scalars.memory(locationOf(load)));
		if (this.#storage.homes.has(target) || this.#uses.isReadAfter(target, this.#uses.validUntil(load, this.#step))) {
			throw new RangeError("a mask must be read where it was loaded");
		}
		this.#recordInMemory(target, locationOf(load));
	}

	/** Copies the value to the given register, or to a new one. */
	copyOf(name: string, register = this.allocateRegister()): number {
		const place = this.placeOf(name);
		if (isRegister(place)) this.#asm.moveVector(register, place);
		else this.#load(register, place);
		return register;
	}

	// Taking and freeing registers

	allocateRegister(): number {
		return this.#freeRegisters.pop() ?? this.#evict(this.#furthestValue());
	}

	/** Detaches a value from its register, so that the caller can overwrite the register. */
	takeRegisterOf(name: string): number {
		const register = this.#inRegisters.get(name);
		if (register === undefined) throw new RangeError(`${name} is in no register`);
		this.#inRegisters.delete(name);
		return register;
	}

	/** Frees the register and the spill slot of a value that is no longer needed or about to change. */
	free(name: string): void {
		if (this.#inRegisters.has(name)) this.#freeRegisters.push(this.takeRegisterOf(name));
		const location = this.#inMemory.get(name)?.location;
		const isSpilled = location !== undefined && "slot" in location;
		if (isSpilled && !this.#storage.homes.has(name)) this.#storage.slots.release(location.slot);
		this.#inMemory.delete(name);
	}

	#furthestValue(): string {
		let furthest: { name: string; distance: number } | undefined;
		// Measure the distance to each value's next use from the previous step, so that a use in this step counts too.
		const previous = this.#step - 1;
		for (const [name, register] of this.#inRegisters) {
			if (this.#lockedRegisters.has(register)) continue;
			const steps = this.#uses.nextRead(name, previous) - previous;
			// A value that needs no store is cheaper to evict, so it counts as further away.
			const distance = this.#needsSpill(name) ? steps : steps * this.#asm.vectors.noSpillBonus;
			if (furthest === undefined || distance > furthest.distance) furthest = { name, distance };
		}

		if (furthest === undefined) throw new RangeError("more operands than registers");
		return furthest.name;
	}

	#evict(name: string): number {
		const register = this.takeRegisterOf(name);
		if (this.#needsSpill(name)) this.#spill(name, register, { slot: this.#storage.slots.allocate() });
		return register;
	}

	/** Whether the value must be stored before it is evicted, because it will be read when memory has no valid copy. */
	#needsSpill(name: string): boolean {
		const previous = this.#step - 1;
		const inMemoryUntil = this.#inMemory.get(name)?.until ?? previous;
		return this.#uses.isReadAfter(name, Math.max(previous, inMemoryUntil));
	}

	#spill(name: string, register: number, location: Location): void {
		this.#asm.storeVector(this.#scalars.memory(location), register);
		this.#recordInMemory(name, location);
	}

	#load(register: number, location: Location): void {
		const memory = this.#scalars.memory(location);
		if (location.broadcast === "half") this.#asm.broadcastHalf(register, memory);
		else if (location.broadcast === true) this.#asm.broadcast(register, memory);
		else this.#asm.loadVector(register, memory);
	}

	// Methods that look up where a value is. They emit no code.

	placeOf(name: string): Place {
		return this.#registerOf(name) ?? this.#locationOf(name);
	}

	isInRegister(name: string): boolean {
		return this.#registerOf(name) !== undefined;
	}

	homeRegister(name: string): number | undefined {
		const home = this.#storage.homes.get(name);
		return isRegister(home) ? home : undefined;
	}

	/** Whether this step is the last use of the value, and it is in a register that can be reused. */
	isLastUse(name: string): boolean {
		return this.#inRegisters.has(name) && !this.#isReadLater(name);
	}

	#isReadLater(name: string): boolean {
		return this.#uses.isReadAfter(name, this.#step);
	}

	#registerOf(name: string): number | undefined {
		return this.homeRegister(name) ?? this.#inRegisters.get(name);
	}

	#locationOf(name: string): Location {
		const known = this.#inMemory.get(name);
		if (known === undefined || known.until < this.#step) {
			throw new RangeError(`${name} is neither in a register nor in memory`);
		}
		return known.location;
	}

	#recordInMemory(name: string, location: Location, until = Number.POSITIVE_INFINITY): void {
		this.#inMemory.set(name, { location, until });
	}
}
