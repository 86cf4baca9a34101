// The assembler of the compiler that translates kernels into machine code (module.ts). Most methods append one x86-64
// instruction: on 64-bit integers, or on vectors of doubles for AVX2 (4 lanes) or AVX-512 (8 lanes, with masks). The
// library iced-x86 does the encoding, and its `Code` names an instruction with the kinds of its operands. This module
// adds labels, and one interface for both vector instruction sets.
import { Code, Encoder, Instruction, MemoryOperand, Register } from "iced-x86";
import type { PrefetchUse } from "../description.ts";
import { instructionFor, type VectorSet } from "./vector-sets.ts";

export const { RAX: rax, RCX: rcx, RDX: rdx, RBX: rbx, RSP: rsp, RBP: rbp, RSI: rsi, RDI: rdi } = Register;
export const { R8: r8, R9: r9, R10: r10, R11: r11, R12: r12, R13: r13, R14: r14, R15: r15 } = Register;

/** The size of an integer register. */
export const WORD_BYTES = 8;
const MASK_REGISTERS = ([0, 1, 2, 3, 4, 5, 6, 7] as const).map((mask) => Register[`K${mask}`]);
/** Mask register 0 cannot select lanes: as the mask of an instruction, it means all lanes. */
export const ALL_LANES = 0;
/** The size of the field of an instruction that holds the distance to a label. */
const DISTANCE_BYTES = 4;

/** The address base + index * scale + displacement, in bytes. rsp cannot be the index. */
export interface Address {
	readonly base: Register;
	readonly index?: Register;
	readonly scale?: number;
	readonly displacement: number;
}

/** The address `displacement` bytes after a label. Instructions encode it relative to their own end. */
interface LabelAddress {
	readonly label: Label;
	readonly displacement: number;
}

/** A position in the code. `offset` is undefined until bind() sets it. */
export class Label {
	offset: number | undefined;
}

export type Memory = Address | LabelAddress;
export type Operand = number | Memory;
export interface Constant {
	readonly value: number;
}

/** Conditional jumps, for signed comparisons. */
const JUMPS = {
	"<": Code.Jl_rel32_64,
	">=": Code.Jge_rel32_64,
	"<=": Code.Jle_rel32_64,
	">": Code.Jg_rel32_64,
	"==": Code.Je_rel32_64,
	"!=": Code.Jne_rel32_64,
} as const;
export type Condition = keyof typeof JUMPS;

/**
 * Three forms of each instruction: with a register or memory as its second operand, with an 8-bit constant, and with a
 * 32-bit constant.
 */
const ARITHMETIC = {
	add: [Code.Add_r64_rm64, Code.Add_rm64_imm8, Code.Add_rm64_imm32],
	and: [Code.And_r64_rm64, Code.And_rm64_imm8, Code.And_rm64_imm32],
	sub: [Code.Sub_r64_rm64, Code.Sub_rm64_imm8, Code.Sub_rm64_imm32],
	cmp: [Code.Cmp_r64_rm64, Code.Cmp_rm64_imm8, Code.Cmp_rm64_imm32],
} as const;

interface VectorOptions {
	/** The number of the mask register that selects the lanes to write. */
	readonly mask?: number;
	/** Whether the memory operand is one double, which is used for all lanes. */
	readonly broadcast?: boolean;
}

export class Assembler {
	readonly vectors: VectorSet;
	length = 0;
	#vectorStores = 0;
	readonly #encoder = new Encoder(64);
	/** 32-bit fields that finish() fills with the distance from the end of their instruction to a label. */
	readonly #fixups: { readonly offset: number; readonly to: LabelAddress; readonly end: number }[] = [];

	constructor(vectors: VectorSet) {
		this.vectors = vectors;
	}

	/** Appends an instruction with its operands in Intel's order, the target first. */
	emit(code: Code, operands: readonly (Operand | Constant)[] = [], options: VectorOptions = {}): void {
		const { broadcast = false, mask = ALL_LANES } = options;

		// iced-x86 has a function for each combination of operands, such as createRegMem().
		const kinds = operands.map(kindOf);
		const args = operands.map((operand) => {
			if (typeof operand === "number") return operand;
			return isConstant(operand) ? operand.value : memoryOperand(operand, broadcast);
		});
		const instruction: Instruction = Reflect.get(Instruction, `create${kinds.join("")}`)(code, ...args);
		if (mask !== ALL_LANES) instruction.opMask = MASK_REGISTERS[mask]!;

		const to = operands.find((operand) => typeof operand === "object" && "label" in operand);
		// A label's displacement normally ends the instruction, but a shuffle has a one-byte immediate after it.
		this.#append(instruction, to, kinds.at(-1) === "I32" ? 1 : 0);
	}

	/**
	 * Encodes an instruction. If it refers to a label (`to`), a fixup is recorded for its 4-byte displacement.
	 * `bytesAfter` is the number of instruction bytes that follow the displacement.
	 */
	#append(instruction: Instruction, to?: LabelAddress, bytesAfter = 0): void {
		this.length += this.#encoder.encode(instruction, 0n);
		instruction.free();
		if (to !== undefined) {
			this.#fixups.push({ offset: this.length - bytesAfter - DISTANCE_BYTES, to, end: this.length });
		}
	}

	data(bytes: Iterable<number>): void {
		for (const byte of bytes) {
			this.#encoder.writeU8(byte);
			this.length++;
		}
	}

	bind(label: Label): void {
		if (label.offset !== undefined) throw new RangeError("a label is bound twice");
		label.offset = this.length;
	}

	/** Appends zeros up to the next multiple of `bytes`, a power of 2. */
	align(bytes: number): void {
		this.data(new Uint8Array(-this.length & (bytes - 1)));
	}

	/** Returns the code, with the distances to all labels filled in. */
	finish(): Uint8Array {
		const code = this.#encoder.takeBuffer();
		const view = new DataView(code.buffer, code.byteOffset);
		for (const { offset, to, end } of this.#fixups) {
			if (to.label.offset === undefined) throw new RangeError("a label is used but not bound");
			view.setInt32(offset, to.label.offset + to.displacement - end, true);
		}
		return code;
	}

	mov(target: number, from: Operand | Constant): void {
		this.emit(isConstant(from) ? Code.Mov_rm64_imm32 : Code.Mov_r64_rm64, [target, from]);
	}

	store(memory: Memory, from: number): void {
		this.emit(Code.Mov_rm64_r64, [memory, from]);
	}

	/** Loads 32 bits, sign-extended to 64. */
	mov32(target: number, from: Operand): void {
		const lowerHalf = isRegister(from) ? Register.EAX + (from - rax) : from;
		this.emit(Code.Movsxd_r64_rm32, [target, lowerHalf]);
	}

	/** target := target (operation) operand. cmp only sets the flags that jumpIf() reads. */
	arithmetic(operation: keyof typeof ARITHMETIC, target: number, operand: Operand | Constant): void {
		const [code, withByte, withConstant] = ARITHMETIC[operation];
		if (!isConstant(operand)) return this.emit(code, [target, operand]);
		const isByte = operand.value >= -128 && operand.value <= 127;
		this.emit(isByte ? withByte : withConstant, [target, operand]);
	}

	push(register: number): void {
		this.emit(Code.Push_r64, [register]);
	}

	pop(register: number): void {
		this.emit(Code.Pop_r64, [register]);
	}

	jump(label: Label): void {
		this.#branch(Code.Jmp_rel32_64, label);
	}

	jumpIf(condition: Condition, label: Label): void {
		this.#branch(JUMPS[condition], label);
	}

	call(label: Label): void {
		this.#branch(Code.Call_rel32_64, label);
	}

	#branch(code: Code, label: Label): void {
		this.#append(Instruction.createBranch(code, 0n), { label, displacement: 0 });
	}

	/** Emits target := first (operation) second. All vector methods number the registers from 0. */
	vector(operation: string, target: number, first: number, second: number | Memory, options: VectorOptions = {}): void {
		const { broadcast = false, mask = ALL_LANES } = options;
		if (broadcast && !this.vectors.hasBroadcastOperands) throw new RangeError("AVX2 has no broadcast operands");
		if (mask !== ALL_LANES && !this.vectors.hasMasks) throw new RangeError("AVX2 has no masks");

		const { code, selector } = instructionFor(operation, this.vectors);
		const operands = [
			this.#register(target),
			this.#register(first),
			typeof second === "number" ? this.#register(second) : second,
		];
		const constants = selector === undefined ? [] : [{ value: selector }];
		this.emit(code, [...operands, ...constants], options);
	}

	moveVector(target: number, from: number): void {
		this.emit(this.vectors.move, [this.#register(target), this.#register(from)]);
	}

	loadVector(target: number, memory: Memory): void {
		this.emit(this.vectors.load, [this.#register(target), memory]);
	}

	/** A rough estimate of the run time of the code so far: its size in bytes, plus a penalty per vector store. */
	get cost(): number {
		return this.length + this.#vectorStores * this.vectors.storeCost;
	}

	storeVector(memory: Memory, from: number): void {
		this.#vectorStores++;
		this.emit(this.vectors.store, [memory, this.#register(from)]);
	}

	broadcast(target: number, memory: Memory): void {
		this.emit(this.vectors.broadcast, [this.#register(target), memory]);
	}

	/** Loads half a vector into both halves of the register. */
	broadcastHalf(target: number, memory: Memory): void {
		this.emit(this.vectors.broadcastHalf, [this.#register(target), memory]);
	}

	/**
	 * Loads one byte into mask register 1 to 7. It keeps the longer, 3-byte VEX prefix, because the kernels were measured
	 * with that encoding.
	 */
	loadMask(mask: number, memory: Memory): void {
		this.#encoder.preventVEX2 = true;
		this.emit(Code.VEX_Kmovb_kr_km8, [MASK_REGISTERS[mask]!, memory]);
		this.#encoder.preventVEX2 = false;
	}

	/** Loads the cache line into this core's caches. */
	prefetch(memory: Memory, use: PrefetchUse): void {
		this.emit(this.vectors.prefetch[use], [memory]);
	}

	#register(vector: number): number {
		return this.vectors.firstRegister + vector;
	}
}

export function isRegister(operand: number | object | undefined): operand is number {
	return typeof operand === "number";
}

export function isConstant(operand: Operand | Constant): operand is Constant {
	return typeof operand === "object" && "value" in operand;
}

function kindOf(operand: Operand | Constant): "Reg" | "I32" | "Mem" {
	if (typeof operand === "number") return "Reg";
	return isConstant(operand) ? "I32" : "Mem";
}

/** iced-x86's codes for the size of an address's displacement. */
const DISPLACEMENT_SIZE = { none: 0, shortest: 1, full: 8 } as const;

function memoryOperand(memory: Memory, broadcast: boolean): MemoryOperand {
	const segment = Register.None;
	if ("label" in memory) {
		return new MemoryOperand(Register.RIP, Register.None, 1, 0n, DISPLACEMENT_SIZE.full, broadcast, segment);
	}
	const { base, index = Register.None, scale = 1, displacement } = memory;
	const size = displacement === 0 ? DISPLACEMENT_SIZE.none : DISPLACEMENT_SIZE.shortest;
	return new MemoryOperand(base, index, scale, BigInt(displacement), size, broadcast, segment);
}
