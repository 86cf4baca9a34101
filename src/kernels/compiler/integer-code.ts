// Compiles integer expressions, assignments and conditions to x86-64 machine code (see module.ts). The code is simple
// rather than fast, because nearly all of a kernel's time goes into vectors.
//
// Every expression is computed in the register rax; shifts and divisions also use rcx and rdx. If the right operand
// needs computing too, it comes first and waits on the stack. `a - b * c` becomes:
//
//     mov rax, b;  imul rax, c;  mov [temporary], rax;  mov rax, a;  sub rax, [temporary]
import { Code, Register } from "iced-x86";
import { Addresses } from "./addresses.ts";
import type { Address, Assembler, Condition, Constant, Operand } from "./assembler.ts";
import { isConstant, isRegister, Label, rax, rcx, rdx } from "./assembler.ts";
import { emitAtomic } from "./atomics.ts";
import { argumentAddress, type Frame } from "./frame.ts";
import { type Assignment, type Call, type Expression, hasCall, type Operator } from "./syntax-tree.ts";

/** What an instruction can read: a register, memory or a constant. */
type Source = Operand | Constant;

const NEGATED: Readonly<Record<Condition, Condition>> = {
	"<": ">=",
	"<=": ">",
	">": "<=",
	">=": "<",
	"==": "!=",
	"!=": "==",
};
const COMMUTATIVE: readonly Operator[] = ["+", "*", "&"];
const SHIFTS = {
	"<<": { byConstant: Code.Shl_rm64_imm8, byRcx: Code.Shl_rm64_CL },
	">>": { byConstant: Code.Sar_rm64_imm8, byRcx: Code.Sar_rm64_CL },
} as const;
const ZERO = { kind: "number", value: 0 } as const;
const ONE = { kind: "number", value: 1 } as const;

export class IntegerCode {
	readonly addresses: Addresses;
	readonly #asm: Assembler;
	readonly #frame: Frame;
	readonly #functions: ReadonlyMap<string, Label>;
	#temporariesInUse = 0;

	constructor(asm: Assembler, frame: Frame, functions: ReadonlyMap<string, Label>) {
		this.addresses = new Addresses(asm, frame, (value) => this.evaluate(value));
		this.#asm = asm;
		this.#frame = frame;
		this.#functions = functions;
	}

	/** Emits rax := value. */
	evaluate(value: Expression): void {
		const asm = this.#asm;
		switch (value.kind) {
			case "number":
				return asm.mov(rax, value);
			case "variable":
				return asm.mov(rax, this.#frame.variable(value.name));
			case "load": {
				const address = this.#address(value.parts[0], value.offset);
				return value.bytes === 1 ? asm.emit(Code.Movzx_r64_rm8, [rax, address]) : asm.mov32(rax, address);
			}
			case "choice": {
				const [condition, yes, no] = value.parts;
				return this.ifElse(
					condition,
					() => this.evaluate(yes),
					() => this.evaluate(no),
				);
			}
			case "operation":
				if (isComparison(value.operator)) return this.evaluate({ kind: "choice", parts: [value, ONE, ZERO] });
				return this.#arithmetic(value.operator, ...value.parts);
			case "call":
				return this.#call(value);
		}
	}

	/** Emits an assignment. A sum goes directly into the variable's register, if it has one. */
	assign({ name, parts: [value] }: Assignment): void {
		const variable = this.#frame.variable(name);
		if (!isRegister(variable)) {
			this.#asm.store(variable, this.#toRegister(value));
		} else if (value.kind === "operation" && value.operator === "+") {
			this.#asm.emit(Code.Lea_r64_m, [variable, this.#address(value, 0)]);
		} else {
			this.#asm.mov(variable, this.#directSource(value) ?? this.#toRegister(value));
		}
		this.addresses.forget();
	}

	/** Stores the lower 32 bits of the value at pointer + offset. */
	store(pointer: Expression, offset: number, value: Expression): void {
		this.#withSource(value, (source) => {
			const address = this.#address(pointer, offset);
			this.#asm.mov(rdx, source);
			this.#asm.emit(Code.Mov_rm32_r32, [address, Register.EDX]);
		});
	}

	ifElse(condition: Expression, emitYes: () => void, emitNo: () => void): void {
		const otherwise = new Label();
		const end = new Label();

		this.jumpUnless(condition, otherwise);
		emitYes();
		this.#asm.jump(end);
		this.#asm.bind(otherwise);
		emitNo();
		this.#asm.bind(end);
	}

	jumpIf(condition: Expression, label: Label): void {
		this.#asm.jumpIf(this.#compare(condition), label);
	}

	jumpUnless(condition: Expression, label: Label): void {
		this.#asm.jumpIf(NEGATED[this.#compare(condition)], label);
	}

	/** Emits a comparison, and returns the jump condition under which the expression is true. */
	#compare(condition: Expression): Condition {
		if (condition.kind !== "operation" || !isComparison(condition.operator)) {
			return this.#compare({ kind: "operation", operator: "!=", parts: [condition, ZERO] });
		}
		const [left, right] = condition.parts;
		this.#withSource(right, (source) => this.#asm.arithmetic("cmp", this.#toRegister(left), source));
		return condition.operator;
	}

	#arithmetic(operator: Exclude<Operator, Condition>, left: Expression, right: Expression): void {
		const swapSavesTemporary = this.#directSource(right) === undefined && this.#directSource(left) !== undefined;
		if (swapSavesTemporary && COMMUTATIVE.includes(operator)) return this.#arithmetic(operator, right, left);
		this.#withSource(right, (source) => {
			this.evaluate(left);
			applyToRax(this.#asm, operator, source);
		});
	}

	#call({ name, parts }: Call): void {
		// A nested call would overwrite the arguments that are already on the stack.
		if (parts.slice(1).some(hasCall)) throw new SyntaxError(`${name}: only the first argument may have a call in it`);
		const label = this.#functions.get(name);
		if (label !== undefined) {
			parts.forEach((value, i) => this.#asm.store(argumentAddress(i), this.#toRegister(value)));
			return this.#asm.call(label);
		}
		// The only built-in functions that are left after parsing are the atomic operations.
		const [address = ZERO, value = ZERO] = parts;
		this.#withSource(value, (source) => {
			this.evaluate(address);
			emitAtomic(this.#asm, name, source);
		});
	}

	/** Calls `use` with an operand that holds the value and stays valid when rax is overwritten. */
	#withSource(value: Expression, use: (source: Source) => void): void {
		const direct = this.#directSource(value);
		if (direct !== undefined) return use(direct);

		const temporary = this.#frame.temporary(this.#temporariesInUse);
		this.evaluate(value);
		this.#asm.store(temporary, rax);
		this.#temporariesInUse++;
		use(temporary);
		this.#temporariesInUse--;
	}

	/** Returns the register of a variable that has one. Any other value is computed in rax. */
	#toRegister(value: Expression): number {
		const direct = this.#directSource(value);
		if (isRegister(direct)) return direct;
		this.evaluate(value);
		return rax;
	}

	/** Returns the operand for a constant or a variable, or undefined if the value must be computed. */
	#directSource(value: Expression): Source | undefined {
		if (value.kind === "number") return value;
		return value.kind === "variable" ? this.#frame.variable(value.name) : undefined;
	}

	/** Returns a memory operand. Cached scratch registers are discarded, because expressions overwrite them. */
	#address(pointer: Expression, offset: number): Address {
		this.addresses.forget();
		return this.addresses.of(pointer, offset);
	}
}

function isComparison(operator: Operator): operator is Condition {
	return operator in NEGATED;
}

/** Emits rax := rax (operator) source. */
function applyToRax(asm: Assembler, operator: Exclude<Operator, Condition>, source: Source): void {
	switch (operator) {
		case "+":
			return asm.arithmetic("add", rax, source);
		case "-":
			return asm.arithmetic("sub", rax, source);
		case "&":
			return asm.arithmetic("and", rax, source);
		case "*":
			if (isConstant(source)) return asm.emit(Code.Imul_r64_rm64_imm32, [rax, rax, source]);
			return asm.emit(Code.Imul_r64_rm64, [rax, source]);
		case "<<":
		case ">>":
			if (isConstant(source)) return asm.emit(SHIFTS[operator].byConstant, [rax, source]);
			asm.mov(rcx, source);
			return asm.emit(SHIFTS[operator].byRcx, [rax, Register.CL]);
		case "/":
		case "%":
			asm.mov(rcx, source);
			divideByRcx(asm);
			if (operator === "%") asm.mov(rax, rdx);
	}
}

/**
 * Divides rax, leaving the quotient in rax and the remainder in rdx. It uses the 32-bit instruction if both numbers fit,
 * because the 64-bit one is several times slower on older Intel processors.
 */
function divideByRcx(asm: Assembler): void {
	const [wide, end] = [new Label(), new Label()];
	asm.mov(rdx, rax);
	asm.emit(Code.Or_r64_rm64, [rdx, rcx]);
	asm.emit(Code.Shr_rm64_imm8, [rdx, { value: 32 }]);
	asm.jumpIf("!=", wide);

	// Both instructions take the upper half of the dividend from rdx, which is 0 here.
	asm.emit(Code.Div_rm32, [Register.ECX]);
	asm.jump(end);
	asm.bind(wide);
	asm.emit(Code.Cqo);
	asm.emit(Code.Idiv_rm64, [rcx]);
	asm.bind(end);
}
