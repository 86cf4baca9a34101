// Decides where a function of the generated x86-64 code (module.ts) keeps its integers, and emits its prologue and
// epilogue. The most used variables have a register each, which the function saves and restores. Everything else is on
// the stack. From high addresses down to the stack pointer:
//
//     the function's own arguments
//     the return address
//     the saved registers
//     spill slots, for vectors without a register     \
//     temporaries, for parts of expressions            |  the frame
//     variables without a register                     |
//     arguments for the functions that it calls       /
import { Code, type Register } from "iced-x86";
import { type Address, type Assembler, isRegister, WORD_BYTES } from "./assembler.ts";
import { r10, r11, r12, r13, r14, r15, r8, r9, rax, rbp, rbx, rdi, rsi, rsp } from "./assembler.ts";
import type { FunctionNode } from "./syntax-tree.ts";
import type { FunctionUsage } from "./usage.ts";

/** Holds the address of the global variables in all functions. */
export const GLOBALS_REGISTER = r15;
/** The registers for variables: all but GLOBALS_REGISTER, the stack pointer and the three for computing expressions. */
const VARIABLE_REGISTERS = [rbx, rsi, rdi, rbp, r8, r9, r10, r11, r12, r13, r14];
/** The number of stack slots for intermediate results. Each nesting level of an expression needs one. */
const MAX_TEMPORARIES = 16;
const STACK_PAGE_BYTES = 4096;

export class Frame {
	readonly #asm: Assembler;
	readonly #globals: readonly string[];
	readonly #variables = new Map<string, Register | Address>();
	readonly #savedRegisters: readonly Register[];
	/** The size of the saved registers and the return address. */
	readonly #savedBytes: number;
	readonly #temporariesOffset: number;
	readonly #spillSlotsOffset: number;

	constructor(asm: Assembler, { variables, maxArguments }: FunctionUsage, globals: readonly string[]) {
		this.#asm = asm;
		this.#globals = globals;
		this.#savedRegisters = VARIABLE_REGISTERS.slice(0, variables.length);
		this.#savedBytes = (this.#savedRegisters.length + 1) * WORD_BYTES;

		let offset = maxArguments * WORD_BYTES;
		for (const [i, name] of variables.entries()) {
			const register = VARIABLE_REGISTERS[i];
			this.#variables.set(name, register ?? onStack(offset));
			if (register === undefined) offset += WORD_BYTES;
		}

		this.#temporariesOffset = offset;
		this.#spillSlotsOffset = this.#alignedForVectors(offset + MAX_TEMPORARIES * WORD_BYTES);
	}

	/** Returns the location of a local or global variable. */
	variable(name: string): Register | Address {
		const local = this.#variables.get(name);
		if (local !== undefined) return local;
		if (!this.#globals.includes(name)) throw new SyntaxError(`${name} is not known`);
		return globalAddress(this.#globals.indexOf(name));
	}

	temporary(index: number): Address {
		if (index >= MAX_TEMPORARIES) throw new RangeError("an expression is too deep");
		return onStack(this.#temporariesOffset + index * WORD_BYTES);
	}

	spillSlot(index: number): Address {
		return onStack(this.#spillSlotsOffset + index * this.#asm.vectors.bytes);
	}

	/** The size of the frame. It is padded so that the stack pointer stays aligned for vectors. */
	bytesWith(spillSlots: number): number {
		const unpadded = this.#spillSlotsOffset + spillSlots * this.#asm.vectors.bytes;
		return this.#alignedForVectors(unpadded + this.#savedBytes) - this.#savedBytes;
	}

	/** Saves the registers, allocates the frame, and copies the arguments into their variables. */
	emitPrologue({ parameters }: FunctionNode, frameBytes: number): void {
		const asm = this.#asm;
		for (const register of this.#savedRegisters) asm.push(register);

		// Touch each page of the frame in order, because Windows grows the stack by only one guard page at a time.
		for (let depth = STACK_PAGE_BYTES; depth <= frameBytes; depth += STACK_PAGE_BYTES) asm.mov(rax, onStack(-depth));
		asm.arithmetic("sub", rsp, { value: frameBytes });

		for (const [i, { name }] of parameters.entries()) {
			const argument = onStack(frameBytes + this.#savedBytes + i * WORD_BYTES);
			const variable = this.#variables.get(name);
			if (isRegister(variable)) {
				asm.mov(variable, argument);
			} else if (variable !== undefined) {
				asm.mov(rax, argument);
				asm.store(variable, rax);
			}
		}
	}

	emitEpilogue(frameBytes: number): void {
		this.#asm.arithmetic("add", rsp, { value: frameBytes });
		for (const register of this.#savedRegisters.toReversed()) this.#asm.pop(register);
		this.#asm.emit(Code.Retnq);
	}

	#alignedForVectors(bytes: number): number {
		return Math.ceil(bytes / this.#asm.vectors.bytes) * this.#asm.vectors.bytes;
	}
}

/** Where a caller puts an argument before the call. */
export function argumentAddress(index: number): Address {
	return onStack(index * WORD_BYTES);
}

export function globalAddress(index: number): Address {
	return { base: GLOBALS_REGISTER, displacement: index * WORD_BYTES };
}

function onStack(offset: number): Address {
	return { base: rsp, displacement: offset };
}
