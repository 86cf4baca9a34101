// The vector back end of the compiler for machine code (module.ts). It translates one basic block,
// a list of steps such as "t3 = t1 + t2", into AVX2 or AVX-512 instructions, and allocates the
// registers on the way. Vectors that several blocks share have a fixed "home", either a register or
// a stack slot.
//
// When registers run out, it spills the value whose next use is furthest away (L. A. Belady 1966):
// if a, b and c are read again after 2, 9 and 5 steps, b loses its register. It prefers values that
// are still in memory, because these need no store. Where possible, it delays a load until the
// value is used. To save a register, an instruction may also read its last operand from memory.
import type { Operation } from "../../kernel/description.ts";
import type { Assembler, Memory } from "./assembler.ts";
import { BlockUses, type FunctionUsage, locationOf, type MemoryLocation, readsOf, type Step } from "./block.ts";

/**
 * Where a vector is in memory: in a spill slot on the stack, or at the address from which the block
 * loads it.
 */
export type Location = { readonly slot: number; readonly broadcast?: false } | MemoryLocation;
/** The number of a register, or a location in memory. */
type VectorOperand = number | Location;

/** What the allocator needs from the compiler for scalar code (function.ts). */
export interface ScalarCode {
	/** The memory operand for a location, valid for the next instruction only. */
	memory(location: Location): Memory;
	/** Emits an assignment to a scalar variable. */
	set(step: Extract<Step, { kind: "set" }>): void;
}

/** Where a block can keep its vectors and masks. */
export interface Storage {
	/** Vector and mask registers that are not homes, so that the block may use them freely. */
	readonly registers: readonly number[];
	readonly masks: readonly number[];
	/** The register or spill slot of each vector and mask that has a home. */
	readonly homes: ReadonlyMap<string, VectorOperand>;
	readonly slots: Slots;
}

/** Numbers the spill slots in a function's stack frame. `count` is how many the frame needs. */
export class Slots {
	readonly #free: number[] = [];
	count = 0;

	allocate(): number {
		return this.#free.pop() ?? this.count++;
	}

	release(slot: number): void {
		this.#free.push(slot);
	}
}

const MASK_REGISTERS = 8;
/** Mask register 0 cannot select lanes: as the mask of an instruction, 0 means all lanes. */
const ALL_LANES = 0;

/**
 * Assigns the homes. Constant masks and the first `pinned` shared vectors get registers, from the
 * highest down. The other shared vectors get slots.
 */
export function storageFor({ vectors, constantMasks }: FunctionUsage, pinned: number, registerCount: number): Storage {
	const slots = new Slots();
	const homes = new Map<string, VectorOperand>(constantMasks.map((mask, i) => [mask, MASK_REGISTERS - 1 - i]));
	vectors.forEach((vector, i) => homes.set(vector, i < pinned ? registerCount - 1 - i : { slot: slots.allocate() }));
	const registers = Array.from({ length: registerCount - Math.min(pinned, vectors.length) }, (_, i) => i).toReversed();
	const masks = Array.from({ length: MASK_REGISTERS - 1 - constantMasks.length }, (_, i) => i + 1);
	return { homes, registers, masks, slots };
}

const COMMUTATIVE: ReadonlySet<Operation> = new Set<Operation>([
	"add",
	"mul",
	"max",
	"and",
	"addIntegers",
	"minIntegers",
]);

/**
 * When choosing what to spill, the distance to a value's next use is multiplied by this if it is
 * still in memory. Without that, code for AVX2 is 2 % longer.
 */
const IN_MEMORY_FACTOR = 1.5;

/** Removes the oldest entry from a full cache of registers, and returns its register. */
export function evictOldest<Register>(cache: Map<string, Register>): Register {
	const [name, register] = [...cache][0] as [string, Register];
	cache.delete(name);
	return register;
}

/** Appends the instructions for the steps of a block. */
export function allocate(steps: readonly Step[], storage: Storage, asm: Assembler, scalars: ScalarCode): void {
	new Allocator(steps, storage, asm, scalars).run();
}

class Allocator {
	readonly #storage: Storage;
	readonly #asm: Assembler;
	readonly #scalars: ScalarCode;
	readonly #block: BlockUses;
	readonly #freeRegisters: number[];
	/** The current registers of values whose home is not a register. */
	readonly #registers = new Map<string, number>();
	/** The values that can be loaded from memory, and the last step at which that is possible. */
	readonly #inMemory = new Map<string, { readonly location: Location; readonly until: number }>();
	/**
	 * The current registers of masks, the oldest first. Masks are never spilled, because they can be
	 * loaded again.
	 */
	readonly #masks = new Map<string, number>();
	#step = 0;
	/** Registers that the current step reads. */
	#lockedRegisters = new Set<number>();

	constructor(steps: readonly Step[], storage: Storage, asm: Assembler, scalars: ScalarCode) {
		this.#storage = storage;
		this.#asm = asm;
		this.#scalars = scalars;
		this.#block = new BlockUses(steps, storage.homes);
		this.#freeRegisters = [...storage.registers];
		for (const [name, home] of storage.homes) if (typeof home === "object") this.#recordInMemory(name, home);
	}

	run(): void {
		for (const [i, step] of this.#block.steps.entries()) {
			this.#step = i;
			this.#lockedRegisters = new Set();
			this.#translate(step);
			for (const name of readsOf(step)) if (!this.#isReadLater(name)) this.#free(name);
		}
	}

	#translate(step: Step): void {
		switch (step.kind) {
			case "set":
				return this.#scalars.set(step);
			case "prefetch":
				return this.#asm.prefetch(this.#scalars.memory(locationOf(step)));
			case "load":
				return this.#delayLoad(step);
			case "mask": {
				const home = this.#homeRegister(step.target);
				if (home !== undefined) return this.#asm.loadMask(home, this.#scalars.memory(locationOf(step)));
				const until = this.#block.validUntil(locationOf(step), this.#step, true);
				if (this.#hasHome(step.target) || this.#block.lastRead(step.target) > until)
					throw new RangeError("a mask must be read where it was loaded");
				return this.#recordInMemory(step.target, locationOf(step));
			}
			case "store":
				return this.#store(locationOf(step), this.#toRegister(step.operands[0]));
			case "operation":
				return this.#operate(step.target, step.operation, step.operands);
			case "where": {
				const [mask, otherwise = "", a = "", b = ""] = step.operands;
				const register = this.#toMaskRegister(mask);
				if (step.operation === "copy") return this.#compute(step.target, "blend", [otherwise, a], register);
				// A masked instruction leaves the other lanes of its target unchanged.
				return this.#computeInPlace(step.target, step.operation, [a, b], otherwise, register);
			}
		}
	}

	/**
	 * Delays the load until the value is used. It is loaded now if it has a home, or if its address
	 * or the memory may change before its last use.
	 */
	#delayLoad(step: Extract<Step, { kind: "load" }>): void {
		const { target } = step;
		const location = locationOf(step);
		if (!this.#hasHome(target)) {
			const until = this.#block.validUntil(location, this.#step, false);
			this.#recordInMemory(target, location, until);
			if (this.#block.lastRead(target) <= until) return;
		}
		const register = this.#homeRegister(target) ?? this.#allocateRegister();
		this.#load(register, location);
		this.#assign(target, register);
	}

	/** An operation with a single operand gets it as both a and b. */
	#operate(target: string, operation: Operation, [a = "", b = a, c = ""]: readonly string[]): void {
		switch (operation) {
			case "copy":
				return this.#assign(target, this.#copyOf(a, this.#homeRegister(target)));
			case "multiplyAdd":
				return this.#multiplyAdd(target, "vfmadd", [a, b], c);
			case "negativeMultiplyAdd":
				return this.#multiplyAdd(target, "vfnmadd", [a, b], c);
			case "multiplySubtract":
				return this.#multiplyAdd(target, "vfmsub", [a, b], c);
			case "addLowProduct":
			case "addHighProduct":
				return this.#computeInPlace(target, operation, this.#registerOf(a) === undefined ? [b, a] : [a, b], c);
			default: {
				const isSwapped =
					COMMUTATIVE.has(operation) && this.#registerOf(a) === undefined && this.#registerOf(b) !== undefined;
				return this.#compute(target, operation, isSwapped ? [b, a] : [a, b]);
			}
		}
	}

	/**
	 * Emits target := instruction(a, b). The target may get the register of an operand that is not
	 * read again.
	 */
	#compute(target: string, instruction: string, [a, b]: readonly [string, string], mask = ALL_LANES): void {
		const first = this.#toRegister(a);
		const second = this.#asOperand(b);
		for (const operand of [a, b]) if (this.#isLastUse(operand)) this.#free(operand);
		const register = this.#homeRegister(target) ?? this.#allocateRegister();
		this.#append(instruction, register, first, second, mask);
		this.#assign(target, register);
	}

	/**
	 * Emits an instruction that overwrites a third operand. That operand is copied first if it is
	 * needed later.
	 */
	#computeInPlace(
		target: string,
		instruction: string,
		[a, b]: readonly [string, string],
		overwritten: string,
		mask = ALL_LANES,
	): void {
		const first = this.#toRegister(a);
		const second = this.#asOperand(b);
		this.#toRegister(overwritten);
		const isFree = this.#homeRegister(target) === undefined && this.#isLastUse(overwritten);
		const register = isFree ? this.#releaseRegister(overwritten) : this.#copyOf(overwritten);
		this.#append(instruction, register, first, second, mask);
		this.#assign(target, register);
	}

	/**
	 * Emits target := a * b + c, a * b - c or c - a * b. The instruction overwrites one of its three
	 * operands, and the last one may come from memory. There are three forms:
	 *
	 *     132: target := target * last + first
	 *     213: target := first * target + last
	 *     231: target := first * last + target
	 */
	#multiplyAdd(
		target: string,
		mnemonic: "vfmadd" | "vfmsub" | "vfnmadd",
		[a, b]: readonly [string, string],
		c: string,
	): void {
		const sources = [a, b, c];
		const occursOnce = (each: string): boolean => sources.indexOf(each) === sources.lastIndexOf(each);
		// One operand may stay in memory; the others are loaded.
		const inMemory = sources.find(
			(each) => occursOnce(each) && this.#registerOf(each) === undefined && this.#mayStayInMemory(each),
		);
		for (const each of sources) if (each !== inMemory) this.#toRegister(each);
		// In x := x * x + c, the result cannot be built in x's home register: copying c there would
		// destroy x.
		const home = a === b && a === target ? undefined : this.#homeRegister(target);
		const mayOverwrite = (each: string): boolean =>
			each !== inMemory &&
			occursOnce(each) &&
			(home === undefined ? this.#isLastUse(each) : this.#registerOf(each) === home);
		// The result replaces an operand that is in the target's home register, or is not needed any
		// more. If there is none, it replaces a copy of c.
		const overwritten = [c, a, b].find(mayOverwrite);
		const operands = new Map(sources.map((each) => [each, this.#registerOf(each) ?? this.#locationOf(each)]));
		const register = overwritten === undefined ? this.#copyOf(c, home) : (home ?? this.#releaseRegister(overwritten));
		const append = (form: "132" | "213" | "231", first: string, last: string): void =>
			this.#append(
				`${mnemonic}${form}pd`,
				register,
				operands.get(first) as number,
				operands.get(last) as VectorOperand,
			);
		const otherFactor = overwritten === a ? b : a;
		if (overwritten === a || overwritten === b) {
			if (inMemory === otherFactor) append("132", c, otherFactor);
			else append("213", otherFactor, c);
		} else if (inMemory === a) append("231", b, a);
		else append("231", a, b);
		this.#assign(target, register);
	}

	#append(instruction: string, target: number, first: number, second: VectorOperand, mask = ALL_LANES): void {
		if (typeof second === "number") return this.#asm.vector(instruction, target, first, second, { mask });
		this.#asm.vector(instruction, target, first, this.#scalars.memory(second), {
			mask,
			broadcast: second.broadcast === true,
		});
	}

	/** Copies the value to the given register, or to a new one. */
	#copyOf(name: string, register = this.#allocateRegister()): number {
		const from = this.#registerOf(name);
		if (from === undefined) this.#load(register, this.#locationOf(name));
		else this.#asm.moveVector(register, from);
		return register;
	}

	/**
	 * Returns the value's register, after loading it if necessary. The register is locked for the
	 * current step.
	 */
	#toRegister(name: string): number {
		const known = this.#registerOf(name);
		const register = known ?? this.#allocateRegister();
		if (known === undefined) {
			this.#load(register, this.#locationOf(name));
			this.#registers.set(name, register);
		}
		this.#lockedRegisters.add(register);
		return register;
	}

	#toMaskRegister(name: string): number {
		const known = this.#homeRegister(name) ?? this.#masks.get(name);
		if (known !== undefined) return known;
		const register = this.#storage.masks[this.#masks.size] ?? evictOldest(this.#masks);
		this.#asm.loadMask(register, this.#scalars.memory(this.#locationOf(name)));
		this.#masks.set(name, register);
		return register;
	}

	/** Returns the value as the last operand of an instruction, which may be in memory. */
	#asOperand(name: string): VectorOperand {
		return this.#registerOf(name) === undefined && this.#mayStayInMemory(name)
			? this.#locationOf(name)
			: this.#toRegister(name);
	}

	/**
	 * A value is used from memory if no register is free, or if it is not read again. Only AVX-512
	 * can broadcast an operand, and only a single double.
	 */
	#mayStayInMemory(name: string): boolean {
		const location = this.#validLocation(name);
		if (location === undefined || location.broadcast === "half") return false;
		if (location.broadcast && this.#asm.vectors.prefix === "VEX") return false;
		return this.#freeRegisters.length === 0 || !this.#isReadLater(name);
	}

	#load(register: number, location: Location): void {
		if (location.broadcast === "half") this.#asm.broadcastHalf(register, this.#scalars.memory(location));
		else if (location.broadcast === true) this.#asm.broadcast(register, this.#scalars.memory(location));
		else this.#asm.loadVector(register, this.#scalars.memory(location));
	}

	#store(location: Location, from: number): void {
		this.#asm.storeVector(this.#scalars.memory(location), from);
	}

	/** Returns a free register, after a spill if necessary. It never takes a locked one. */
	#allocateRegister(): number {
		const free = this.#freeRegisters.pop();
		if (free !== undefined) return free;
		// The distance to the next read. The search starts at the current step, which may still read
		// the value.
		const distanceOf = (name: string): number =>
			(this.#block.nextRead(name, this.#step - 1) - this.#step + 1) * (this.#needsNoSpill(name) ? IN_MEMORY_FACTOR : 1);
		const candidates = [...this.#registers]
			.filter(([, register]) => !this.#lockedRegisters.has(register))
			.map(([name]) => name);
		if (candidates.length === 0) throw new RangeError("more operands than registers");
		const victim = candidates.reduce((furthest, name) => (distanceOf(name) > distanceOf(furthest) ? name : furthest));
		const register = this.#releaseRegister(victim);
		if (!this.#needsNoSpill(victim)) {
			const location = { slot: this.#storage.slots.allocate() };
			this.#store(location, register);
			this.#recordInMemory(victim, location);
		}
		return register;
	}

	#releaseRegister(name: string): number {
		const register = this.#registers.get(name);
		if (register === undefined) throw new RangeError(`${name} is in no register`);
		this.#registers.delete(name);
		return register;
	}

	/**
	 * Records that the register holds the new value of `name`, and copies the value to its home if it
	 * has one.
	 */
	#assign(name: string, register: number): void {
		const home = this.#storage.homes.get(name);
		if (register === home) return;
		this.#free(name);
		if (typeof home === "object") {
			this.#store(home, register);
			this.#recordInMemory(name, home);
		}
		if (typeof home === "number") this.#asm.moveVector(home, register);
		if (typeof home !== "number" && this.#isReadLater(name)) this.#registers.set(name, register);
		else this.#freeRegisters.push(register);
	}

	#recordInMemory(name: string, location: Location, until = Number.POSITIVE_INFINITY): void {
		this.#inMemory.set(name, { location, until });
	}

	/** Frees the register and the spill slot of a value that is dead or about to change. */
	#free(name: string): void {
		if (this.#registers.has(name)) this.#freeRegisters.push(this.#releaseRegister(name));
		const location = this.#inMemory.get(name)?.location;
		if (location !== undefined && "slot" in location && !this.#hasHome(name))
			this.#storage.slots.release(location.slot);
		this.#inMemory.delete(name);
	}

	#hasHome(name: string): boolean {
		return this.#storage.homes.has(name);
	}

	#homeRegister(name: string): number | undefined {
		const home = this.#storage.homes.get(name);
		return typeof home === "number" ? home : undefined;
	}

	#registerOf(name: string): number | undefined {
		return this.#homeRegister(name) ?? this.#registers.get(name);
	}

	#validLocation(name: string): Location | undefined {
		const known = this.#inMemory.get(name);
		return known !== undefined && this.#step <= known.until ? known.location : undefined;
	}

	#locationOf(name: string): Location {
		const location = this.#validLocation(name);
		if (location === undefined) throw new RangeError(`${name} is neither in a register nor in memory`);
		return location;
	}

	#isReadLater(name: string): boolean {
		return this.#block.nextRead(name, this.#step) !== Number.POSITIVE_INFINITY;
	}

	/** Whether this step is the last use of the value, and it is in a register that can be reused. */
	#isLastUse(name: string): boolean {
		return this.#registers.has(name) && !this.#isReadLater(name);
	}

	/** Whether memory holds the value for all remaining uses. */
	#needsNoSpill(name: string): boolean {
		const until = this.#inMemory.get(name)?.until ?? -1;
		return (
			this.#block.nextRead(name, this.#step - 1) === Number.POSITIVE_INFINITY || this.#block.lastRead(name) <= until
		);
	}
}
