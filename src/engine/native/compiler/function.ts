// Compiles one function of a kernel (generated SIMD code) from its syntax tree to x86-64 machine
// code, for module.ts. This file handles the stack frame, the control flow and the integer
// expressions, and passes each basic block to allocator.ts, which emits the vector instructions.
//
// The integer code is simple rather than fast, because nearly all of the time goes into vectors:
// the most used variables have a register each, and expressions are computed in rax. A caller
// passes its arguments on the stack. The called function preserves the variables' registers, but no
// vectors.
import { Code, Register } from "iced-x86";
import { allocate, evictOldest, type Location, type ScalarCode, type Storage, storageFor } from "./allocator.ts";
import {
	type Address,
	type Assembler,
	type Condition,
	type Constant,
	isConstant,
	Label,
	type Memory,
	type Operand,
} from "./assembler.ts";
import { r10, r11, r12, r13, r14, r8, r9, rax, rbp, rbx, rcx, rdi, rdx, rsi, rsp } from "./assembler.ts";
import { analyzeFunction, ASSUMED_ITERATIONS, basicBlocksOf, type FunctionUsage, type Step } from "./block.ts";
import {
	type Body,
	type Call,
	type Expression,
	type FunctionNode,
	hasCall,
	type Statement,
	type VectorNode,
} from "./syntax-tree.ts";
import { emitAtomic, GLOBALS_REGISTER, WORD_BYTES } from "./system.ts";

export interface Target {
	readonly asm: Assembler;
	readonly functions: ReadonlyMap<string, Label>;
	readonly globals: readonly string[];
	readonly constants: Label;
}

export interface FunctionOptions {
	/** How many of the vectors that several blocks share keep a register throughout the function. */
	readonly pinned: number;
	/**
	 * The size of the stack frame. To find it out, compile the function with the same `pinned` and a
	 * size of 0 first.
	 */
	readonly frameBytes: number;
}

interface FunctionStatistics {
	/** Bytes of code in basic blocks, weighted by the assumed number of executions. */
	readonly cost: number;
	/** The number of vectors that several blocks share. */
	readonly sharedVectors: number;
	readonly frameBytes: number;
}

const STACK_PAGE_BYTES = 4096;
/** The frame has this many words for intermediate results, one for each level of an expression. */
const MAX_TEMPORARIES = 16;
/**
 * Registers for variables: all but the stack pointer, the pointer to the globals, and the scratch
 * registers.
 */
const VARIABLE_REGISTERS = [rbx, rsi, rdi, rbp, r8, r9, r10, r11, r12, r13, r14];
/**
 * An expression is computed in rax; a shift may also use rcx, a division rcx and rdx. Variables
 * that are in memory are also loaded into these registers to form an address. One address needs
 * only rax and rcx, so the statement "storeNumber" can keep its value in rdx.
 */
const SCRATCH_REGISTERS = [rax, rcx, rdx];

const NEGATED = { "<": ">=", "<=": ">", ">": "<=", ">=": "<", "==": "!=", "!=": "==" } as const satisfies Record<
	Condition,
	Condition
>;
const OPERATIONS: Readonly<Record<string, "add" | "sub" | "and">> = { "+": "add", "-": "sub", "&": "and" };
const ZERO = { kind: "number", value: 0 } as const;
const ONE = { kind: "number", value: 1 } as const;

export function compileFunction(
	node: FunctionNode,
	target: Target,
	{ pinned, frameBytes }: FunctionOptions,
): FunctionStatistics {
	return new FunctionCompiler(node, target, pinned).compile(node, frameBytes);
}

/**
 * From the stack pointer up, the stack has: arguments for calls, variables without a register,
 * intermediate results, spilled vectors, the saved registers, the return address, and the arguments
 * of this function. All but the last three are the frame.
 */
class FunctionCompiler implements ScalarCode {
	readonly #asm: Assembler;
	readonly #target: Target;
	readonly #usage: FunctionUsage;
	readonly #storage: Storage;
	/**
	 * The register of each variable, or its address in the frame. Registers are numbers, which is how
	 * the code below tells the two apart.
	 */
	readonly #locations = new Map<string, Register | Address>();
	readonly #savedRegisters: readonly Register[];
	/** Offset of the intermediate results in the frame. */
	readonly #temporariesOffset: number;
	#temporariesInUse = 0;
	/**
	 * The variables that the scratch registers still hold from earlier addresses, the most recently
	 * used last.
	 */
	readonly #scratchContents = new Map<string, Register>();
	readonly #returnLabel = new Label();
	#continueLabel = this.#returnLabel;
	#cost = 0;
	/** The assumed number of executions of the code that is being compiled. */
	#weight = 1;

	constructor({ name, body }: FunctionNode, target: Target, pinned: number) {
		this.#asm = target.asm;
		this.#target = target;
		this.#usage = analyzeFunction(body, target.globals);
		const { vectors, variables, maxArguments } = this.#usage;
		if (vectors.length > 0 && maxArguments !== undefined)
			throw new RangeError(`${name} has shared vectors, which a call would destroy`);
		this.#storage = storageFor(this.#usage, pinned, target.asm.vectors.registers);
		this.#savedRegisters = VARIABLE_REGISTERS.slice(0, variables.length);
		let offset = (maxArguments ?? 0) * WORD_BYTES;
		variables.forEach((variable, i) => {
			const register = this.#savedRegisters[i];
			this.#locations.set(variable, register ?? { base: rsp, displacement: offset });
			if (register === undefined) offset += WORD_BYTES;
		});
		this.#temporariesOffset = offset;
	}

	compile({ parameters, body }: FunctionNode, frameBytes: number): FunctionStatistics {
		const asm = this.#asm;
		for (const register of this.#savedRegisters) asm.push(register);
		// Windows extends the stack by one page at a time, when its guard page is touched.
		for (let depth = STACK_PAGE_BYTES; depth <= frameBytes; depth += STACK_PAGE_BYTES)
			asm.mov(rax, { base: rsp, displacement: -depth });
		asm.arithmetic("sub", rsp, { value: frameBytes });
		// The saved registers and the return address lie between the frame and the arguments.
		const savedBytes = (this.#savedRegisters.length + 1) * WORD_BYTES;
		parameters.forEach((parameter, i) => {
			const location = this.#locations.get(parameter.name);
			if (location === undefined) return;
			asm.mov(typeof location === "number" ? location : rax, {
				base: rsp,
				displacement: frameBytes + savedBytes + i * WORD_BYTES,
			});
			if (typeof location !== "number") asm.store(location, rax);
		});
		this.#compileBody(body);
		asm.bind(this.#returnLabel);
		asm.arithmetic("add", rsp, { value: frameBytes });
		for (const register of this.#savedRegisters.toReversed()) asm.pop(register);
		asm.emit(Code.Retnq);
		// The frame is padded so that the stack pointer remains aligned to the size of a vector.
		const bytes = this.#slotAddress(this.#storage.slots.count).displacement + savedBytes;
		return {
			cost: this.#cost,
			sharedVectors: this.#usage.vectors.length,
			frameBytes: alignedTo(asm.vectors.bytes, bytes) - savedBytes,
		};
	}

	#compileBody(statements: Body): void {
		for (const { steps, end } of basicBlocksOf(statements)) {
			this.#scratchContents.clear();
			const start = this.#asm.length;
			allocate(steps, this.#storage, this.#asm, this);
			this.#cost += this.#weight * (this.#asm.length - start);
			if (end !== undefined) this.#compileStatement(end);
		}
	}

	#compileStatement(statement: Exclude<Statement, VectorNode>): void {
		const asm = this.#asm;
		switch (statement.kind) {
			case "set":
				return this.set(statement);
			case "storeNumber": {
				const [pointer, value] = statement.parts;
				return this.#withOperand(value, (source) => {
					const memory = this.#freshAddress(pointer, statement.offset);
					asm.mov(rdx, source);
					asm.emit(Code.Mov_rm32_r32, [memory, Register.EDX]);
				});
			}
			case "call":
				return this.#evaluate(statement.parts[0]);
			case "loop": {
				// The condition is at the end of the loop, so that an iteration takes one jump.
				const [condition] = statement.parts;
				const [body, step] = statement.bodies;
				const top = new Label();
				const after = new Label();
				const outer = this.#continueLabel;
				this.#continueLabel = new Label();
				this.#jumpIf(condition, false, after);
				asm.bind(top);
				this.#weight *= ASSUMED_ITERATIONS;
				this.#compileBody(body);
				asm.bind(this.#continueLabel);
				this.#compileBody(step);
				this.#weight /= ASSUMED_ITERATIONS;
				this.#jumpIf(condition, true, top);
				asm.bind(after);
				this.#continueLabel = outer;
				return;
			}
			case "if":
				return this.#emitIfElse(statement.parts[0], statement.bodies, (body) => this.#compileBody(body));
			case "return":
				if (statement.parts[0] !== undefined) this.#evaluate(statement.parts[0]);
				return asm.jump(this.#returnLabel);
			case "continue":
				return asm.jump(this.#continueLabel);
		}
	}

	#emitIfElse<T>(condition: Expression, [yes, no]: readonly [T, T], compileBranch: (branch: T) => void): void {
		const otherwise = new Label();
		const after = new Label();
		this.#jumpIf(condition, false, otherwise);
		compileBranch(yes);
		this.#asm.jump(after);
		this.#asm.bind(otherwise);
		compileBranch(no);
		this.#asm.bind(after);
	}

	/** Jumps to the label if the condition has the truth value `wanted`. */
	#jumpIf(condition: Expression, wanted: boolean, label: Label): void {
		const isComparison = condition.kind === "operation" && condition.operator in NEGATED;
		const [left, right] = isComparison ? condition.parts : [condition, ZERO];
		const operator = isComparison ? (condition.operator as Condition) : "!=";
		this.#withOperand(right, (source) => this.#asm.arithmetic("cmp", this.#toRegister(left), source));
		this.#asm.jumpIf(wanted ? operator : NEGATED[operator], label);
	}

	/**
	 * Emits an assignment. If the variable has a register, a simple sum or a loaded byte goes there
	 * directly.
	 */
	set({ name, parts: [value] }: Extract<Step, { kind: "set" }>): void {
		const location = this.#locationOf(name);
		if (typeof location !== "number") this.#asm.store(location, this.#toRegister(value));
		else if (value.kind === "operation" && value.operator === "+")
			this.#asm.emit(Code.Lea_r64_m, [location, this.#freshAddress(value, 0)]);
		else if (value.kind === "load" && value.bytes === 1)
			this.#asm.emit(Code.Movzx_r64_rm8, [location, this.#freshAddress(value.parts[0], value.offset)]);
		else this.#asm.mov(location, this.#directOperand(value) ?? this.#toRegister(value));
		this.#scratchContents.clear();
	}

	/** Emits rax := value. */
	#evaluate(value: Expression): void {
		const asm = this.#asm;
		switch (value.kind) {
			case "number":
				return asm.mov(rax, value);
			case "variable":
				return asm.mov(rax, this.#locationOf(value.name));
			case "load": {
				const memory = this.#freshAddress(value.parts[0], value.offset);
				return value.bytes === 1 ? asm.emit(Code.Movzx_r64_rm8, [rax, memory]) : asm.mov32(rax, memory);
			}
			case "choice": {
				const [condition, yes, no] = value.parts;
				return this.#emitIfElse(condition, [yes, no], (branch) => this.#evaluate(branch));
			}
			case "operation": {
				const { operator, parts } = value;
				if (operator in NEGATED) return this.#evaluate({ kind: "choice", parts: [value, ONE, ZERO] });
				// Swapping the operands of a commutative operation can save a temporary.
				const isSwapped =
					"+*&".includes(operator) &&
					this.#directOperand(parts[1]) === undefined &&
					this.#directOperand(parts[0]) !== undefined;
				const [left, right] = isSwapped ? (parts.toReversed() as [Expression, Expression]) : parts;
				return this.#withOperand(right, (source) => {
					this.#evaluate(left);
					this.#compute(operator, source);
				});
			}
			case "call":
				this.#call(value);
		}
	}

	/** Emits rax := rax (operator) source. */
	#compute(operator: string, source: Operand | Constant): void {
		const asm = this.#asm;
		const operation = OPERATIONS[operator];
		if (operation !== undefined) return asm.arithmetic(operation, rax, source);
		if (operator === "*")
			return isConstant(source)
				? asm.emit(Code.Imul_r64_rm64_imm32, [rax, rax, source])
				: asm.emit(Code.Imul_r64_rm64, [rax, source]);
		if (operator === "<<" || operator === ">>") {
			if (isConstant(source))
				return asm.emit(operator === "<<" ? Code.Shl_rm64_imm8 : Code.Sar_rm64_imm8, [rax, source]);
			asm.mov(rcx, source);
			return asm.emit(operator === "<<" ? Code.Shl_rm64_CL : Code.Sar_rm64_CL, [rax, Register.CL]);
		}
		// Division: rdx and rax hold the dividend; rax becomes the quotient and rdx the remainder.
		if (isConstant(source)) asm.mov(rcx, source);
		asm.emit(Code.Cqo);
		asm.emit(Code.Idiv_rm64, [isConstant(source) ? rcx : source]);
		if (operator === "%") asm.mov(rax, rdx);
	}

	#call({ name, parts }: Call): void {
		const label = this.#target.functions.get(name);
		// A nested call would overwrite the arguments that are already on the stack.
		if (parts.some((value, i) => i > 0 && hasCall(value)))
			throw new SyntaxError(`${name}: only the first argument may have a call in it`);
		// The only built-in functions that are left after parsing are the atomic operations.
		if (label === undefined) {
			return this.#withOperand(parts[1] ?? ZERO, (source) => {
				this.#evaluate(parts[0] ?? ZERO);
				emitAtomic(this.#asm, name, source);
			});
		}
		parts.forEach((value, i) => this.#asm.store({ base: rsp, displacement: i * WORD_BYTES }, this.#toRegister(value)));
		this.#asm.call(label);
	}

	/**
	 * Calls `use` with the value as an operand that remains valid while rax is overwritten. A
	 * computed value is stored in the frame for this.
	 */
	#withOperand(value: Expression, use: (source: Operand | Constant) => void): void {
		const source = this.#directOperand(value);
		if (source !== undefined) return use(source);
		if (this.#temporariesInUse === MAX_TEMPORARIES) throw new RangeError("an expression is too deep");
		const location = { base: rsp, displacement: this.#temporariesOffset + this.#temporariesInUse * WORD_BYTES };
		this.#evaluate(value);
		this.#asm.store(location, rax);
		this.#temporariesInUse++;
		use(location);
		this.#temporariesInUse--;
	}

	/** Returns the register of a variable that has one. Any other value is computed in rax. */
	#toRegister(value: Expression): number {
		const source = this.#directOperand(value);
		if (typeof source === "number") return source;
		this.#evaluate(value);
		return rax;
	}

	/** Returns the value as an operand if it is a constant or a variable, which need no code. */
	#directOperand(value: Expression): Operand | Constant | undefined {
		if (value.kind === "number") return value;
		return value.kind === "variable" ? this.#locationOf(value.name) : undefined;
	}

	#locationOf(name: string): Register | Address {
		const location = this.#locations.get(name);
		if (location !== undefined) return location;
		const global = this.#target.globals.indexOf(name);
		if (global < 0) throw new SyntaxError(`${name} is not known`);
		return { base: GLOBALS_REGISTER, displacement: global * WORD_BYTES };
	}

	/**
	 * Like #address(), for scalar code, where the scratch registers may have changed since the last
	 * address.
	 */
	#freshAddress(pointer: Expression, offset: number): Address {
		this.#scratchContents.clear();
		return this.#address(pointer, offset);
	}

	/**
	 * Returns a memory operand for the next instruction. x86 can address base + index * scale +
	 * constant; any other pointer is computed in rax.
	 */
	#address(pointer: Expression, offset: number): Address {
		if (pointer.kind === "variable") return { base: this.#addressRegister(pointer.name), displacement: offset };
		if (pointer.kind === "operation" && pointer.operator === "+") {
			const [base, other] = pointer.parts;
			if (other.kind === "number") return this.#address(base, offset + other.value);
			// An index can be scaled by 2, 4 or 8.
			const isShifted =
				other.kind === "operation" &&
				other.operator === "<<" &&
				other.parts[1].kind === "number" &&
				other.parts[1].value <= 3;
			const [index, bits] = isShifted ? other.parts : [other, ZERO];
			if (base.kind === "variable" && bits.kind === "number") {
				const indexRegister =
					index.kind === "variable" ? this.#addressRegister(index.name) : this.#computedIndex(index);
				return {
					base: this.#addressRegister(base.name),
					index: indexRegister,
					scale: 2 ** bits.value,
					displacement: offset,
				};
			}
		}
		this.#evaluate(pointer);
		this.#scratchContents.clear();
		return { base: rax, displacement: offset };
	}

	/** Computes an index in rax, and keeps the other part of the address from using that register. */
	#computedIndex(index: Expression): Register {
		this.#evaluate(index);
		this.#scratchContents.clear();
		this.#scratchContents.set("(index)", rax);
		return rax;
	}

	/**
	 * Returns the variable's register. A variable in memory is loaded into a scratch register, unless
	 * it is still there.
	 */
	#addressRegister(name: string): Register {
		const location = this.#locationOf(name);
		if (typeof location === "number") return location;
		const cached = this.#scratchContents.get(name);
		const register = cached ?? SCRATCH_REGISTERS[this.#scratchContents.size] ?? evictOldest(this.#scratchContents);
		if (cached === undefined) this.#asm.mov(register, location);
		this.#scratchContents.delete(name);
		this.#scratchContents.set(name, register);
		return register;
	}

	memory(location: Location): Memory {
		if ("slot" in location) return this.#slotAddress(location.slot);
		if (location.pointer === undefined) return { label: this.#target.constants, displacement: location.offset };
		return this.#address(location.pointer, location.offset);
	}

	#slotAddress(slot: number): Address {
		const { bytes } = this.#asm.vectors;
		const start = alignedTo(bytes, this.#temporariesOffset + MAX_TEMPORARIES * WORD_BYTES);
		return { base: rsp, displacement: start + slot * bytes };
	}
}

function alignedTo(unit: number, bytes: number): number {
	return Math.ceil(bytes / unit) * unit;
}
