// The syntax tree of the compiler that translates kernels, the generated SIMD code, into x86-64 machine code
// (module.ts). parser.ts builds it. The language has functions, loops and branches, integer expressions, and statements
// on vectors. All integers have 64 bits, so there are no types.
//
// For example, `p += 64` is a "set" of p, whose one part is the "operation" + with the parts p and 64.
import type { VectorStatement } from "../description.ts";
import type { Condition } from "./assembler.ts";

export type Operator = Condition | "+" | "-" | "*" | "/" | "%" | "&" | "<<" | ">>";

/** An integer expression. Subexpressions are always in `parts`, so that one function can walk all kinds. */
export type Expression =
	| { readonly kind: "number"; readonly value: number }
	/** A global or a local variable. The scope of a local variable is the whole function. */
	| { readonly kind: "variable"; readonly name: string }
	/** A binary operation. Comparisons yield 1 or 0. */
	| {
			readonly kind: "operation";
			readonly operator: Operator;
			readonly parts: readonly [left: Expression, right: Expression];
	  }
	| { readonly kind: "choice"; readonly parts: readonly [condition: Expression, yes: Expression, no: Expression] }
	/** Loads 1 byte zero-extended, or 4 bytes sign-extended. */
	| {
			readonly kind: "load";
			readonly bytes: number;
			readonly offset: number;
			readonly parts: readonly [pointer: Expression];
	  }
	| Call;

export interface Call {
	readonly kind: "call";
	readonly name: string;
	readonly parts: readonly Expression[];
}

/** `parts` are the statement's own expressions, `bodies` its lists of nested statements. */
export type Statement =
	| { readonly kind: "set"; readonly name: string; readonly parts: readonly [value: Expression] }
	/** Stores the lower 4 bytes of an integer at pointer + offset. */
	| {
			readonly kind: "storeNumber";
			readonly offset: number;
			readonly parts: readonly [pointer: Expression, value: Expression];
	  }
	| { readonly kind: "call"; readonly parts: readonly [call: Call] }
	/** A for or while loop. `step` is what a for statement does after each iteration, and where "continue" jumps to. */
	| {
			readonly kind: "loop";
			readonly parts: readonly [condition: Expression];
			readonly bodies: readonly [body: Body, step: Body];
	  }
	| {
			readonly kind: "if";
			readonly parts: readonly [condition: Expression];
			readonly bodies: readonly [yes: Body, no: Body];
	  }
	| { readonly kind: "return"; readonly parts: readonly Expression[] }
	| { readonly kind: "continue"; readonly parts: readonly [] }
	| VectorNode;

/** A vector statement. `parts` holds its pointer, and is empty if it has none or reads the kernel's constants. */
export type VectorNode = VectorStatement & { readonly parts: readonly Expression[] };

export type Assignment = Extract<Statement, { kind: "set" }>;
export type Body = readonly Statement[];

export interface FunctionNode {
	readonly name: string;
	/** Whether the function gets entry points that Node can call (entry-points.ts). */
	readonly exported: boolean;
	/** The function's parameters. `is32Bit` marks those of type i32, for which Node passes only 32 bits. */
	readonly parameters: readonly { readonly name: string; readonly is32Bit: boolean }[];
	readonly body: Body;
}

export interface Module {
	/** The names of the global variables, in order. */
	readonly globals: readonly string[];
	readonly functions: readonly FunctionNode[];
	readonly constants: readonly number[];
}

const VECTOR_KINDS: ReadonlySet<string> = new Set<VectorStatement["kind"]>([
	"load",
	"store",
	"prefetch",
	"operation",
	"mask",
	"where",
]);

export function isVector(statement: Statement): statement is VectorNode {
	return VECTOR_KINDS.has(statement.kind);
}

/** Returns a copy of the node in which `change` has replaced each part. */
export function mapParts<T extends Expression | Statement>(node: T, change: (part: Expression) => Expression): T {
	return "parts" in node ? { ...node, parts: node.parts.map(change) } : node;
}

export function namesIn(value: Expression): string[] {
	if (value.kind === "variable") return [value.name];
	return "parts" in value ? value.parts.flatMap(namesIn) : [];
}

export function hasCall(value: Expression): boolean {
	return value.kind === "call" || ("parts" in value && value.parts.some(hasCall));
}

/** Returns the statements and all statements nested in them. */
export function flatten(statements: Body): Statement[] {
	return statements.flatMap((each) => ("bodies" in each ? [each, ...each.bodies.flatMap(flatten)] : [each]));
}
