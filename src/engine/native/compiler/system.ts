// Emits the parts of a kernel's x86-64 machine code that deal with the outside, for the compiler in
// module.ts: the entry points for the calling conventions of Linux (System V) and Windows, the
// check whether the processor can run the code, and the atomic operations with which threads
// cooperate.
import { SYSTEM_FUNCTIONS } from "../native-library.ts";
import { Code } from "iced-x86";
import { type Assembler, type Constant, Label, type Operand } from "./assembler.ts";
import { r10, r11, r12, r13, r14, r15, r8, r9, rax, rbp, rbx, rcx, rdi, rdx, rsi, rsp } from "./assembler.ts";
import type { FunctionNode } from "./syntax-tree.ts";

/** Holds the address of the globals in all functions of the kernel. */
export const GLOBALS_REGISTER = r15;
export const WORD_BYTES = 8;

/**
 * Callee-saved registers are those that a function must preserve: these in both calling
 * conventions, and some more on Windows.
 */
const CALLEE_SAVED = [rbx, rbp, r12, r13, r14, r15];
/** Registers of the second argument and those after it; the first is the address of the globals. */
const SYSTEM_V_ARGUMENTS = [rsi, rdx, rcx];
const WINDOWS_ARGUMENTS = [rdx, r8, r9];
const WINDOWS_CALLEE_SAVED = [rdi, rsi];
/** Only their lowest 128 bits must be preserved. */
const WINDOWS_CALLEE_SAVED_VECTORS = [6, 7, 8, 9, 10, 11, 12, 13, 14, 15];

/**
 * Emits an entry point with System V's calling convention. It calls `target`, which expects its
 * arguments on the stack.
 */
export function emitEntry(asm: Assembler, { name, parameters }: FunctionNode, target: Label): void {
	if (parameters.length > SYSTEM_V_ARGUMENTS.length)
		throw new RangeError(`${name} has too many parameters to be exported`);
	for (const register of CALLEE_SAVED) asm.push(register);
	// The kernel's functions expect a stack pointer aligned to the size of a vector, and preserve
	// rbx.
	asm.mov(rbx, rsp);
	asm.arithmetic("sub", rsp, { value: SYSTEM_V_ARGUMENTS.length * WORD_BYTES });
	asm.arithmetic("and", rsp, { value: -asm.vectors.bytes });
	SYSTEM_V_ARGUMENTS.forEach((register, i) => {
		// The upper half of a 32-bit argument is undefined.
		if (parameters[i]?.is32Bit === true) asm.mov32(register, register);
		asm.store({ base: rsp, displacement: WORD_BYTES * i }, register);
	});
	asm.mov(GLOBALS_REGISTER, rdi);
	asm.call(target);
	asm.mov(rsp, rbx);
	for (const register of CALLEE_SAVED.toReversed()) asm.pop(register);
	// Without this, the caller's SSE instructions would be slow.
	asm.emit(Code.VEX_Vzeroupper);
	asm.emit(Code.Retnq);
}

/** Emits an entry point with Windows' calling convention, which calls the System V entry point. */
export function emitWindowsEntry(asm: Assembler, entry: Label): void {
	const saved = WINDOWS_CALLEE_SAVED_VECTORS.map((vector, i) => ({
		vector,
		address: { base: rsp, displacement: i * asm.vectors.bytes },
	}));
	for (const register of WINDOWS_CALLEE_SAVED) asm.push(register);
	asm.arithmetic("sub", rsp, { value: saved.length * asm.vectors.bytes });
	for (const { vector, address } of saved) asm.storeVector(address, vector);
	// Moves the address of the globals and the other arguments from Windows' registers to those of
	// System V.
	asm.mov(rdi, rcx);
	SYSTEM_V_ARGUMENTS.forEach((register, i) => asm.mov(register, WINDOWS_ARGUMENTS[i] as number));
	asm.call(entry);
	for (const { vector, address } of saved) asm.loadVector(vector, address);
	asm.emit(Code.VEX_Vzeroupper);
	asm.arithmetic("add", rsp, { value: saved.length * asm.vectors.bytes });
	for (const register of WINDOWS_CALLEE_SAVED.toReversed()) asm.pop(register);
	asm.emit(Code.Retnq);
}

const FEATURES_LEAF = 7;
/** CPUID leaf 1, ECX: FMA and OSXSAVE. */
const FMA_AND_XSAVE = (1 << 12) | (1 << 27);
/** CPUID leaf 7, EBX: AVX-512 IFMA. */
const IFMA = 1 << 21;

/**
 * Emits a function without arguments that returns 1 if the processor has the instructions that the
 * code uses and the operating system saves their registers, otherwise 0. It runs on any x86-64
 * processor. (Intel's manual, volume 1, sections 14.3, 14.7 and 15.2.)
 */
export function emitProcessorCheck(asm: Assembler, usesIfma: boolean): void {
	const unsupported = new Label();
	const { cpuidBits, xcr0Bits } = asm.vectors;
	const cpuid = (leaf: number): void => {
		asm.mov(rax, { value: leaf });
		asm.mov(rcx, { value: 0 });
		asm.emit(Code.Cpuid);
	};
	const requireBits = (register: number, bits: number): void => {
		asm.mov32(register, register);
		asm.arithmetic("and", register, { value: bits });
		asm.arithmetic("cmp", register, { value: bits });
		asm.jumpIf("!=", unsupported);
	};
	asm.push(rbx);
	// Leaf 0 returns the highest leaf that the processor has.
	cpuid(0);
	asm.arithmetic("cmp", rax, { value: FEATURES_LEAF });
	asm.jumpIf("<", unsupported);
	cpuid(1);
	requireBits(rcx, FMA_AND_XSAVE);
	cpuid(FEATURES_LEAF);
	requireBits(rbx, usesIfma ? cpuidBits | IFMA : cpuidBits);
	// The register XCR0 tells which vector registers the operating system saves.
	asm.mov(rcx, { value: 0 });
	asm.emit(Code.Xgetbv);
	requireBits(rax, xcr0Bits);
	const emitReturn = (result: number): void => {
		asm.mov(rax, { value: result });
		asm.pop(rbx);
		asm.emit(Code.Retnq);
	};
	emitReturn(1);
	asm.bind(unsupported);
	emitReturn(0);
}

/** Makes the next instruction atomic. */
const LOCK_PREFIX = 0xf0;
const SYSTEM_CALL_FUTEX = 202;
const WAIT_PRIVATE = 128;
const WAKE_PRIVATE = 129;
const VALUE_BYTES = 4;
const ALL_THREADS = 0x7fff_ffff;
/**
 * The 32 bytes of shadow space for a function of Windows, and 8 that keep the stack pointer aligned
 * to 16.
 */
const WINDOWS_STACK_BYTES = 40;

/**
 * Emits an atomic operation on the address in rax. "add" adds the value and leaves the old one in
 * rax. "wait" sleeps if the 32-bit word equals the value, and "notify" wakes all threads that wait.
 * These two use futex(2) on Linux, and WaitOnAddress and WakeByAddressAll on Windows.
 */
export function emitAtomic(asm: Assembler, name: string, value: Operand | Constant): void {
	const memory = { base: rcx, displacement: 0 };
	asm.mov(rcx, rax);
	asm.mov(rax, value);
	if (name === "atomic.add") {
		asm.data([LOCK_PREFIX]);
		return asm.emit(Code.Xadd_rm64_r64, [memory, rax]);
	}
	if (name !== "atomic.wait" && name !== "atomic.notify") throw new SyntaxError(`no function ${name}`);
	const isWait = name === "atomic.wait";
	const linux = new Label();
	const end = new Label();
	const saved = [rsi, rdi, r8, r9, r10, r11];
	for (const register of saved) asm.push(register);
	// The same code runs on both systems. The host stores the address of the Windows function in a
	// global, which is 0 on Linux.
	const globalIndex = isWait ? SYSTEM_FUNCTIONS.WaitOnAddress : SYSTEM_FUNCTIONS.WakeByAddressAll;
	asm.mov(r10, { base: GLOBALS_REGISTER, displacement: globalIndex * WORD_BYTES });
	asm.arithmetic("cmp", r10, { value: 0 });
	asm.jumpIf("==", linux);
	// WaitOnAddress(address, pointer to the compared value, its size, timeout): the value is on the
	// stack. WakeByAddressAll() reads only the address.
	asm.push(rax);
	asm.mov(rdx, rsp);
	asm.mov(r8, { value: VALUE_BYTES });
	asm.mov(r9, { value: -1 });
	asm.arithmetic("sub", rsp, { value: WINDOWS_STACK_BYTES });
	asm.emit(Code.Call_rm64, [r10]);
	asm.arithmetic("add", rsp, { value: WINDOWS_STACK_BYTES + WORD_BYTES });
	asm.jump(end);
	asm.bind(linux);
	// futex(address, operation, value or number of threads, timeout)
	asm.mov(rdi, rcx);
	asm.mov(rsi, { value: isWait ? WAIT_PRIVATE : WAKE_PRIVATE });
	asm.mov(rdx, isWait ? rax : { value: ALL_THREADS });
	asm.mov(r10, { value: 0 });
	asm.mov(rax, { value: SYSTEM_CALL_FUTEX });
	asm.emit(Code.Syscall);
	asm.bind(end);
	for (const register of saved.toReversed()) asm.pop(register);
}
