// Turns pointer expressions into x86-64 memory operands, for the compiler in module.ts.
//
// An instruction can address base + index * scale + constant, where base and index are registers and the scale is 1, 2,
// 4 or 8. So `p + 4 * d + 64` needs no code if p and d have registers. A variable on the stack is first loaded into a
// scratch register, and stays there for the next addresses.
import type { Register } from "iced-x86";
import { type Address, type Assembler, isRegister, rax, rcx, rdx } from "./assembler.ts";
import type { Frame } from "./frame.ts";
import { evictOldest } from "./storage.ts";
import type { Expression } from "./syntax-tree.ts";

/**
 * The registers for computing addresses, in order of use. rdx comes last because integer-code.ts uses it for the value
 * of a store, whose address needs at most the other two.
 */
const SCRATCH_REGISTERS = [rax, rcx, rdx];
const MAX_SCALE = 8;

export class Addresses {
	readonly #asm: Assembler;
	readonly #frame: Frame;
	readonly #computeInRax: (value: Expression) => void;
	/** The variables that the scratch registers hold, the most recently used last. */
	readonly #loaded = new Map<string, Register>();

	constructor(asm: Assembler, frame: Frame, computeInRax: (value: Expression) => void) {
		this.#asm = asm;
		this.#frame = frame;
		this.#computeInRax = computeInRax;
	}

	/** Forgets which variables the scratch registers hold. Call it whenever the registers or variables may change. */
	forget(): void {
		this.#loaded.clear();
	}

	/** Returns an operand for pointer + offset, which is valid for the next instruction only. */
	of(pointer: Expression, offset: number): Address {
		if (pointer.kind === "variable") return { base: this.#registerOf(pointer.name), displacement: offset };

		if (pointer.kind === "operation" && pointer.operator === "+") {
			const [left, right] = pointer.parts;
			if (right.kind === "number") return this.of(left, offset + right.value);
			if (left.kind === "variable") {
				const { unscaled, scale } = splitOffScale(right);
				const index = this.#indexRegister(unscaled);
				return { base: this.#registerOf(left.name), index, scale, displacement: offset };
			}
		}

		this.#computeInRax(pointer);
		this.forget();
		return { base: rax, displacement: offset };
	}

	#indexRegister(index: Expression): Register {
		if (index.kind === "variable") return this.#registerOf(index.name);
		this.#computeInRax(index);
		this.forget();
		// Marks rax as taken, so that the base is not loaded into it.
		this.#loaded.set("(index)", rax);
		return rax;
	}

	#registerOf(variable: string): Register {
		const location = this.#frame.variable(variable);
		if (isRegister(location)) return location;

		let register = this.#loaded.get(variable);
		if (register === undefined) {
			register = SCRATCH_REGISTERS[this.#loaded.size] ?? evictOldest(this.#loaded);
			this.#asm.mov(register, location);
		}

		// Reinserting the entry marks it as the most recently used.
		this.#loaded.delete(variable);
		this.#loaded.set(variable, register);
		return register;
	}
}

/**
 * Splits an index into an expression and an x86 address scale. For `d << 2`, the parser's form of `4 * d`, it returns d
 * and 4.
 */
function splitOffScale(index: Expression): { unscaled: Expression; scale: number } {
	if (index.kind === "operation" && index.operator === "<<") {
		const [unscaled, bits] = index.parts;
		if (bits.kind === "number" && 2 ** bits.value <= MAX_SCALE) return { unscaled, scale: 2 ** bits.value };
	}
	return { unscaled: index, scale: 1 };
}
