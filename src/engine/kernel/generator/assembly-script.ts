// Prints the description of a kernel (../description.ts) as AssemblyScript, which build.ts then
// compiles to WebAssembly.
//
// WebAssembly's vectors (v128) have 2 doubles, so a vector t5 of 4 lanes becomes two variables, t5
// and t5_1, and its statements are printed for both. V8's revectorizer joins the halves into one
// 256-bit register if their operations are next to each other and the upper half is stored first.
import { CONSTANTS_NAME, type Description, type Operation, type Vector, type VectorStatement } from "../description.ts";
import type { Variant } from "../variants.ts";

const REGISTER_BYTES = 16;
const LANES_PER_REGISTER = 2;

const BUILT_INS: Readonly<Partial<Record<Operation, string>>> = {
	add: "f64x2.add",
	sub: "f64x2.sub",
	mul: "f64x2.mul",
	div: "f64x2.div",
	multiplyAdd: "f64x2.relaxed_madd",
	negativeMultiplyAdd: "f64x2.relaxed_nmadd",
	max: "f64x2.relaxed_max",
	and: "v128.and",
	addIntegers: "i64x2.add",
	subIntegers: "i64x2.sub",
};

export function printAssemblyScript({ items, constants }: Description, { lanes, fusedMultiplyAdd }: Variant): string {
	const numbers = constants.map((value) => (Number.isInteger(value) ? value.toFixed(1) : String(value)));
	const halves = Array.from({ length: lanes / LANES_PER_REGISTER }, (_, half) => half);
	/** Vectors with the same number in all lanes: both halves can use one variable. */
	const broadcasts = new Set<Vector>();
	const variables = new Set<Vector>();
	const register = (vector: Vector, half: number): string =>
		half === 0 || broadcasts.has(vector) ? vector : `${vector}_${half}`;
	const print = (statement: VectorStatement): string[] => {
		switch (statement.kind) {
			case "load": {
				const { target, pointer, offset, broadcast } = statement;
				if (broadcast === "half") break;
				if (!broadcast)
					return halves.map(
						(half) => `const ${register(target, half)} = v128.load(${pointer}, ${offset + REGISTER_BYTES * half});`,
					);
				broadcasts.add(target);
				return [`const ${target} = v128.load64_splat(${pointer}, ${offset});`];
			}
			case "store": {
				const { pointer, offset, operands } = statement;
				const upperFirst = halves.toReversed();
				return upperFirst.map(
					(half) => `v128.store(${pointer}, ${register(operands[0], half)}, ${offset + REGISTER_BYTES * half});`,
				);
			}
			case "operation": {
				const { target, operation, operands } = statement;
				const operandList = (half: number): string => operands.map((operand) => register(operand, half)).join(", ");
				if (operation === "copy") {
					const isDeclared = variables.has(target);
					variables.add(target);
					const leftSide = (half: number): string =>
						isDeclared ? register(target, half) : `let ${register(target, half)}: v128`;
					return halves.map((half) => `${leftSide(half)} = ${operandList(half)};`);
				}
				const builtIn = operation === "max" && !fusedMultiplyAdd ? "f64x2.pmax" : BUILT_INS[operation];
				if (builtIn !== undefined)
					return halves.map((half) => `const ${register(target, half)} = ${builtIn}(${operandList(half)});`);
				break;
			}
			default:
		}
		throw new RangeError(`this ${statement.kind} statement cannot be printed as WebAssembly`);
	};
	const lines = items.flatMap((item) => (typeof item === "string" ? [item] : print(item)));
	return `const ${CONSTANTS_NAME}: usize = memory.data<f64>([${numbers.join(", ")}], 64);\n${lines.join("\n")}\n`;
}
