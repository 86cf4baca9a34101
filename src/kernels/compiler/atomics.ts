// Emits x86-64 code for the atomic operations with which the threads of a kernel cooperate. They mean the same as in
// WebAssembly:
//
//     atomic.add(address, value)    adds the value, and returns the old contents
//     atomic.wait(address, value)   sleeps if the 32-bit word at the address equals the value
//     atomic.notify(address)        wakes all threads that sleep there
//
// The last two need the operating system. The same code runs on Linux and Windows, so it has both calls, and chooses by
// a global variable: the address of the Windows function, which is 0 on Linux.
import { Code } from "iced-x86";
import { SYSTEM_FUNCTIONS } from "../../engine/native/native-library.ts";
import { type Assembler, type Constant, Label, type Operand, WORD_BYTES } from "./assembler.ts";
import { r10, r11, r8, r9, rax, rcx, rdi, rdx, rsi, rsp } from "./assembler.ts";
import { globalAddress } from "./frame.ts";

/** The registers that hold the address and the value of an atomic operation. */
const ADDRESS = rcx;
const VALUE = rax;

/** Makes the next instruction atomic. */
const LOCK_PREFIX = 0xf0;
/** The registers that hold variables and that a system call may overwrite, so they are saved around it. */
const OVERWRITTEN = [rsi, rdi, r8, r9, r10, r11];

const FUTEX = { systemCall: 202, wait: 128, wake: 129, allThreads: 0x7fff_ffff, noTimeout: 0 } as const;
/** Constants for calling WaitOnAddress(). `stackBytes` is 32 bytes of shadow space, plus 8 for 16-byte alignment. */
const WINDOWS = { stackBytes: 40, valueBytes: 4, noTimeout: -1 } as const;

interface SystemCall {
	/** The index of the global variable with the address of the Windows function. */
	readonly windowsFunction: number;
	readonly futexOperation: number;
	readonly futexArgument: Operand | Constant;
}

const SYSTEM_CALLS: Readonly<Record<string, SystemCall>> = {
	"atomic.wait": { windowsFunction: SYSTEM_FUNCTIONS.WaitOnAddress, futexOperation: FUTEX.wait, futexArgument: VALUE },
	"atomic.notify": {
		windowsFunction: SYSTEM_FUNCTIONS.WakeByAddressAll,
		futexOperation: FUTEX.wake,
		futexArgument: { value: FUTEX.allThreads },
	},
};

/** Emits an atomic operation. The address must be in rax, which also gets the result. */
export function emitAtomic(asm: Assembler, name: string, value: Operand | Constant): void {
	asm.mov(ADDRESS, rax);
	asm.mov(VALUE, value);

	if (name === "atomic.add") {
		asm.data([LOCK_PREFIX]);
		return asm.emit(Code.Xadd_rm64_r64, [{ base: ADDRESS, displacement: 0 }, VALUE]);
	}

	const call = SYSTEM_CALLS[name];
	if (call === undefined) throw new SyntaxError(`no function ${name}`);

	const onLinux = new Label();
	const end = new Label();
	for (const register of OVERWRITTEN) asm.push(register);
	asm.mov(r10, globalAddress(call.windowsFunction));
	asm.arithmetic("cmp", r10, { value: 0 });
	asm.jumpIf("==", onLinux);

	emitWindowsCall(asm, r10);
	asm.jump(end);
	asm.bind(onLinux);
	emitFutex(asm, call);
	asm.bind(end);
	for (const register of OVERWRITTEN.toReversed()) asm.pop(register);
}

/**
 * Emits the call WaitOnAddress(rcx: address, rdx: pointer to the value, r8: its size, r9: timeout). It also serves for
 * WakeByAddressAll(), which reads only the first argument.
 */
function emitWindowsCall(asm: Assembler, target: Operand): void {
	asm.push(VALUE);
	asm.mov(rdx, rsp);
	asm.mov(r8, { value: WINDOWS.valueBytes });
	asm.mov(r9, { value: WINDOWS.noTimeout });
	asm.arithmetic("sub", rsp, { value: WINDOWS.stackBytes });
	asm.emit(Code.Call_rm64, [target]);
	asm.arithmetic("add", rsp, { value: WINDOWS.stackBytes + WORD_BYTES });
}

/** Emits the Linux system call futex(rdi: address, rsi: operation, rdx: its argument, r10: timeout). */
function emitFutex(asm: Assembler, { futexOperation, futexArgument }: SystemCall): void {
	asm.mov(rdi, ADDRESS);
	asm.mov(rsi, { value: futexOperation });
	asm.mov(rdx, futexArgument);
	asm.mov(r10, { value: FUTEX.noTimeout });
	asm.mov(rax, { value: FUTEX.systemCall });
	asm.emit(Code.Syscall);
}
