// Emits the wrappers through which Node calls a function of the generated x86-64 code (module.ts). They translate
// between calling conventions: the rules on where the arguments are, and which registers a function must preserve.
//
//     Windows entry point  ->  Linux entry point  ->  the function
//
// Node passes the address of the global variables, followed by the function's own arguments. The function expects that
// address in GLOBALS_REGISTER, and the others on the stack.
import { Code } from "iced-x86";
import { type Assembler, type Label, WORD_BYTES } from "./assembler.ts";
import { r12, r13, r14, r15, r8, r9, rbp, rbx, rcx, rdi, rdx, rsi, rsp } from "./assembler.ts";
import { argumentAddress, GLOBALS_REGISTER } from "./frame.ts";
import type { FunctionNode } from "./syntax-tree.ts";

const CONVENTIONS = {
	linux: { globals: rdi, arguments: [rsi, rdx, rcx], preserved: [rbx, rbp, r12, r13, r14, r15] },
	windows: {
		globals: rcx,
		arguments: [rdx, r8, r9],
		/** The registers that Windows preserves in addition to those that Linux does. */
		preserved: [rdi, rsi],
		preservedVectors: [6, 7, 8, 9, 10, 11, 12, 13, 14, 15],
	},
} as const;

export function emitLinuxEntry(asm: Assembler, { name, parameters }: FunctionNode, target: Label): void {
	const { linux } = CONVENTIONS;
	if (parameters.length > linux.arguments.length) {
		throw new RangeError(`${name} has too many parameters to be exported`);
	}
	for (const register of linux.preserved) asm.push(register);
	// Save the stack pointer in rbx, and align it to the vector size, as compiled functions expect.
	asm.mov(rbx, rsp);
	asm.arithmetic("sub", rsp, { value: linux.arguments.length * WORD_BYTES });
	asm.arithmetic("and", rsp, { value: -asm.vectors.bytes });
	for (const [i, register] of linux.arguments.entries()) {
		// Sign-extend a 32-bit argument, because the upper half of its register is undefined.
		if (parameters[i]?.is32Bit === true) asm.mov32(register, register);
		asm.store(argumentAddress(i), register);
	}
	asm.mov(GLOBALS_REGISTER, linux.globals);
	asm.call(target);

	asm.mov(rsp, rbx);
	for (const register of linux.preserved.toReversed()) asm.pop(register);
	// Without vzeroupper, the caller's SSE instructions would be slow.
	asm.emit(Code.VEX_Vzeroupper);
	asm.emit(Code.Retnq);
}

export function emitWindowsEntry(asm: Assembler, linuxEntry: Label): void {
	const { linux, windows } = CONVENTIONS;
	const vectorsBytes = windows.preservedVectors.length * asm.vectors.bytes;
	const vectorAddress = (i: number) => ({ base: rsp, displacement: i * asm.vectors.bytes });
	for (const register of windows.preserved) asm.push(register);
	asm.arithmetic("sub", rsp, { value: vectorsBytes });
	windows.preservedVectors.forEach((vector, i) => asm.storeVector(vectorAddress(i), vector));

	asm.mov(linux.globals, windows.globals);
	linux.arguments.forEach((register, i) => asm.mov(register, windows.arguments[i]!));
	asm.call(linuxEntry);

	windows.preservedVectors.forEach((vector, i) => asm.loadVector(vector, vectorAddress(i)));
	asm.emit(Code.VEX_Vzeroupper);
	asm.arithmetic("add", rsp, { value: vectorsBytes });
	for (const register of windows.preserved.toReversed()) asm.pop(register);
	asm.emit(Code.Retnq);
}
