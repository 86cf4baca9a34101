// The front end of the compiler that translates kernels into x86-64 machine code (module.ts): the
// types of its syntax tree, and the parser.
//
// The input (../../kernel/description.ts) is a list of vector statements and of lines of scalar
// code, in a small subset of AssemblyScript. The parser replaces each vector statement by a
// placeholder call, lets a TypeScript parser read the text, and converts the result. It throws on
// unsupported syntax. All scalars are 64-bit integers, so expressions have no types.
import { parseAst } from "rolldown/parseAst";
import type { Condition } from "./assembler.ts";
import { CONSTANTS_NAME, type Description, type Item, type VectorStatement } from "../../kernel/description.ts";

type Operator = Condition | "+" | "-" | "*" | "/" | "%" | "&" | "<<" | ">>";

/** Subexpressions are always in `parts`, so that one function can walk all kinds. */
export type Expression =
	| { readonly kind: "number"; readonly value: number }
	/** A global or a local variable. The scope of a local variable is the whole function. */
	| { readonly kind: "variable"; readonly name: string }
	/** Comparisons return 1 or 0. */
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
	/** Stores the lower 4 bytes. */
	| {
			readonly kind: "storeNumber";
			readonly offset: number;
			readonly parts: readonly [pointer: Expression, value: Expression];
	  }
	| { readonly kind: "call"; readonly parts: readonly [call: Call] }
	/**
	 * A for or while loop. `step` is what a for statement does after each iteration, and where
	 * "continue" jumps to.
	 */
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

/**
 * A vector statement. `parts` has its pointer, if it has one and this is not the pointer to the
 * kernel's constants.
 */
export type VectorNode = VectorStatement & { readonly parts: readonly Expression[] };

export type Body = readonly Statement[];

export interface FunctionNode {
	readonly name: string;
	/** Whether it gets entry points for the host (system.ts). */
	readonly exported: boolean;
	/** is32Bit: the parameter has the type i32, so the host passes only 32 bits. */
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

// The TypeScript parser's nodes. It does not export their types by name.
type AstStatement = ReturnType<typeof parseAst>["body"][number];
type AstExpression = Extract<AstStatement, { type: "ExpressionStatement" }>["expression"];
type AstAction = AstExpression | Extract<AstStatement, { type: "VariableDeclaration" }> | null;
type AstCall = Extract<AstExpression, { type: "CallExpression" }>;
type AstOperand = AstCall["arguments"][number] | Extract<AstExpression, { type: "BinaryExpression" }>["left"];
type Span = Pick<AstStatement, "start" | "end">;

/** The placeholder for a vector statement is the call vector(index of the statement, pointer). */
const VECTOR_MARKER = "vector";
/**
 * Bytes of the types that can be loaded. Numbers of the type u32 must be below 2^31, because 4
 * bytes are sign-extended.
 */
const TYPE_BYTES: Readonly<Record<string, number>> = { "<u8>": 1, "<i32>": 4, "<u32>": 4 };
/** Conversions between integer types, which have no effect here. */
const CONVERSIONS = new Set(["usize", "i64", "i32"]);
const OPERATORS = new Set(["==", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "&", "<<", ">>"]);

export function parse({ items, constants }: Description): Module {
	return { ...new Parser(items).module(), constants };
}

class Parser {
	readonly #items: readonly Item[];
	readonly #text: string;

	constructor(items: readonly Item[]) {
		this.#items = items;
		const pointerOf = (item: VectorStatement) =>
			"pointer" in item && item.pointer !== CONSTANTS_NAME ? `, ${item.pointer}` : "";
		this.#text = items
			.map((item, i) => (typeof item === "string" ? item : `${VECTOR_MARKER}(${i}${pointerOf(item)});`))
			.join("\n");
	}

	module(): Pick<Module, "globals" | "functions"> {
		const globals: string[] = [];
		const functions: FunctionNode[] = [];
		for (const node of parseAst(this.#text, { lang: "ts" }).body) {
			const exported = node.type === "ExportNamedDeclaration";
			const declared = exported ? node.declaration : node;
			if (declared?.type === "VariableDeclaration")
				globals.push(...declared.declarations.map(({ id }) => this.#nameAt(id)));
			else if (declared?.type === "FunctionDeclaration") {
				const parameters = declared.params.map((each) => ({
					name: this.#nameAt(each),
					is32Bit: this.#textAt(each).endsWith("i32"),
				}));
				functions.push({
					name: this.#nameAt(declared.id),
					exported,
					parameters,
					body: this.#body(...(declared.body?.body ?? [])),
				});
			} else this.#fail(node);
		}
		return { globals, functions };
	}

	#body(...nodes: readonly (AstStatement | null)[]): Body {
		return nodes.flatMap((node) => (node === null ? [] : this.#statement(node)));
	}

	#statement(node: AstStatement): Body {
		switch (node.type) {
			case "BlockStatement":
				return this.#body(...node.body);
			case "VariableDeclaration":
				return this.#simpleStatement(node);
			case "ExpressionStatement":
				return this.#simpleStatement(node.expression);
			case "ForStatement": {
				const condition = this.#expression(node.test ?? this.#fail(node));
				const init = this.#simpleStatement(node.init);
				return [
					...init,
					{ kind: "loop", parts: [condition], bodies: [this.#body(node.body), this.#simpleStatement(node.update)] },
				];
			}
			case "WhileStatement":
				return [{ kind: "loop", parts: [this.#expression(node.test)], bodies: [this.#body(node.body), []] }];
			case "IfStatement":
				return [
					{
						kind: "if",
						parts: [this.#expression(node.test)],
						bodies: [this.#body(node.consequent), this.#body(node.alternate)],
					},
				];
			case "SwitchStatement": {
				const value = this.#expression(node.discriminant);
				// A switch becomes a chain of if statements. Every case must end with a break.
				return node.cases.reduceRight<Body>((otherwise, { test, consequent }) => {
					const isCase = operation("==", value, this.#expression(test ?? this.#fail(node)));
					if (consequent.at(-1)?.type !== "BreakStatement") return this.#fail(node);
					return [{ kind: "if", parts: [isCase], bodies: [this.#body(...consequent.slice(0, -1)), otherwise] }];
				}, []);
			}
			case "ReturnStatement":
				return [{ kind: "return", parts: node.argument === null ? [] : [this.#expression(node.argument)] }];
			case "ContinueStatement":
				return [{ kind: "continue", parts: [] }];
			default:
				return this.#fail(node);
		}
	}

	/** A declaration, an assignment, a store or a call. */
	#simpleStatement(node: AstAction): Body {
		switch (node?.type) {
			case undefined:
				return [];
			case "VariableDeclaration":
				return node.declarations.map(({ id, init }) =>
					this.#assignment(id, "", this.#expression(init ?? this.#fail(node))),
				);
			case "AssignmentExpression":
				return [this.#assignment(node.left, node.operator.slice(0, -1), this.#expression(node.right))];
			case "UpdateExpression":
				return [this.#assignment(node.argument, node.operator.charAt(0), number(1))];
			case "CallExpression":
				return [this.#callStatement(node)];
			default:
				return this.#fail(node);
		}
	}

	/** `operator` is "+" for `+=` and so on, and "" for a plain assignment. */
	#assignment(span: Span, operator: string, value: Expression): Statement {
		const name = this.#nameAt(span);
		return {
			kind: "set",
			name,
			parts: [operator === "" ? value : operation(operator, { kind: "variable", name }, value)],
		};
	}

	#callStatement(node: AstCall): Statement {
		const name = this.#nameAt(node.callee);
		const parts = node.arguments.map((each) => this.#expression(each));
		const [first = number(0), second = number(0), offset] = parts;
		if (name === "store" && this.#bytesOf(node) !== 4) this.#fail(node);
		if (name === "store") return { kind: "storeNumber", offset: constant(offset), parts: [first, second] };
		const vector = name === VECTOR_MARKER ? this.#items[constant(first)] : undefined;
		if (typeof vector === "object") return { ...vector, parts: parts.slice(1) };
		return { kind: "call", parts: [{ kind: "call", name, parts }] };
	}

	#expression(node: AstOperand): Expression {
		switch (node.type) {
			case "Literal":
				return number(Number(this.#textAt(node)));
			case "Identifier":
				return { kind: "variable", name: node.name };
			case "UnaryExpression":
				return node.operator === "-" ? number(-constant(this.#expression(node.argument))) : this.#fail(node);
			case "BinaryExpression":
			case "LogicalExpression":
				return operation(node.operator, this.#expression(node.left), this.#expression(node.right));
			case "ConditionalExpression":
				return {
					kind: "choice",
					parts: [this.#expression(node.test), this.#expression(node.consequent), this.#expression(node.alternate)],
				};
			case "CallExpression":
				return this.#callExpression(node);
			default:
				return this.#fail(node);
		}
	}

	#callExpression(node: AstCall): Expression {
		const name = this.#nameAt(node.callee);
		const parts = node.arguments.map((each) => this.#expression(each));
		const [first = number(0), second] = parts;
		if (CONVERSIONS.has(name)) return first;
		// On x86-64 aligned loads are atomic.
		if (name === "load" || name === "atomic.load")
			return { kind: "load", bytes: this.#bytesOf(node), offset: constant(second), parts: [first] };
		if (second === undefined || (name !== "min" && name !== "max")) return { kind: "call", name, parts };
		return { kind: "choice", parts: [operation(name === "min" ? "<" : ">", first, second), first, second] };
	}

	#bytesOf(node: AstCall): number {
		return TYPE_BYTES[this.#textAt(node.typeArguments)] ?? this.#fail(node);
	}

	/** The name, without a type annotation. */
	#nameAt(span: Span | null | undefined): string {
		return this.#textAt(span).split(":", 1)[0] ?? "";
	}

	#textAt(span: Span | null | undefined): string {
		return this.#text.slice(span?.start ?? 0, span?.end ?? 0);
	}

	#fail(span: Span | null): never {
		throw new SyntaxError(`not supported: ${this.#textAt(span)}`);
	}
}

function number(value: number): Expression {
	return { kind: "number", value };
}

function constant(value: Expression = number(0)): number {
	if (value.kind !== "number") throw new SyntaxError("expected a constant");
	return value.value;
}

/**
 * Creates an operation, simplified for some constant operands. A division by a power of 2 becomes a
 * shift, as kernels never divide negative numbers.
 */
function operation(operator: string, left: Expression, right: Expression): Expression {
	if (operator === "&&") return { kind: "choice", parts: [left, right, number(0)] };
	if (!OPERATORS.has(operator)) throw new SyntaxError(`not supported: the operator ${operator}`);
	if (operator === "*" && left.kind === "number" && right.kind !== "number") return operation("*", right, left);
	if (right.kind === "number") {
		const bits = Math.log2(right.value);
		if (operator === "-") return operation("+", left, number(-right.value));
		if ((operator === "*" || operator === "/") && Number.isInteger(bits))
			return operation(operator === "*" ? "<<" : ">>", left, number(bits));
		if (right.value === 0 && (operator === "+" || operator === "<<" || operator === ">>")) return left;
	}
	return { kind: "operation", operator: operator as Operator, parts: [left, right] };
}
