// The front end of the compiler that translates kernels into x86-64 machine code (module.ts).
//
// The input (../description.ts) is a list of items of two kinds: lines of scalar code, in a small subset of
// AssemblyScript, and objects that describe statements on vectors. To parse both at once, each object is replaced by a
// placeholder call with its index, and its pointer if it has one:
//
//     "while (p < end) {"                   while (p < end) {
//     { kind: "load", pointer: "p" }   ->   vector(1, p);
//     "p += 64; }"                          p += 64; }
//
// A TypeScript parser reads that text, and this file converts its nodes (named Ast...) into those of syntax-tree.ts. It
// throws on unsupported syntax.
import { parseAst } from "rolldown/parseAst";
import { CONSTANTS_NAME, type Description, type Item, type VectorStatement } from "../description.ts";
import type { Body, Expression, FunctionNode, Module, Operator, Statement } from "./syntax-tree.ts";

// The node types of the TypeScript parser, derived from parseAst() because they are not exported.
type AstStatement = ReturnType<typeof parseAst>["body"][number];
type AstExpression = Extract<AstStatement, { type: "ExpressionStatement" }>["expression"];
type AstAction = AstExpression | Extract<AstStatement, { type: "VariableDeclaration" }> | null;
type AstCall = Extract<AstExpression, { type: "CallExpression" }>;
type AstOperand = AstCall["arguments"][number] | Extract<AstExpression, { type: "BinaryExpression" }>["left"];
type Span = Pick<AstStatement, "start" | "end">;

const PLACEHOLDER = "vector";
/**
 * Bytes of the types that can be loaded. Numbers of the type u32 must be below 2^31, because 4 bytes are sign-extended.
 */
const TYPE_BYTES: Readonly<Record<string, number>> = { "<u8>": 1, "<i32>": 4, "<u32>": 4 };
/** Conversions between integer types. They compile to nothing, because all integers have 64 bits here. */
const CONVERSIONS = new Set(["usize", "i64", "i32"]);
const OPERATORS = new Set(["==", "!=", "<", "<=", ">", ">=", "+", "-", "*", "/", "%", "&", "<<", ">>"]);

export function parse({ items, constants }: Description): Module {
	return { ...new Parser(items).module(), constants };
}

function placeholderFor(statement: VectorStatement, index: number): string {
	const hasPointer = "pointer" in statement && statement.pointer !== CONSTANTS_NAME;
	return hasPointer ? `${PLACEHOLDER}(${index}, ${statement.pointer});` : `${PLACEHOLDER}(${index});`;
}

class Parser {
	readonly #items: readonly Item[];
	readonly #text: string;

	constructor(items: readonly Item[]) {
		this.#items = items;
		this.#text = items.map((item, index) => (typeof item === "string" ? item : placeholderFor(item, index))).join("\n");
	}

	module(): Pick<Module, "globals" | "functions"> {
		const globals: string[] = [];
		const functions: FunctionNode[] = [];
		for (const node of parseAst(this.#text, { lang: "ts" }).body) {
			const exported = node.type === "ExportNamedDeclaration";
			const declared = exported ? node.declaration : node;
			if (declared?.type === "VariableDeclaration") {
				globals.push(...declared.declarations.map(({ id }) => this.#nameAt(id)));
				continue;
			}

			if (declared?.type !== "FunctionDeclaration") this.#fail(node);
			const name = this.#nameAt(declared.id);
			// All source files of a kernel share one scope.
			if (functions.some((other) => other.name === name)) throw new SyntaxError(`${name} is defined twice`);

			const parameters = declared.params.map((each) => ({
				name: this.#nameAt(each),
				is32Bit: this.#textAt(each).endsWith("i32"),
			}));
			functions.push({ name, exported, parameters, body: this.#body(...(declared.body?.body ?? [])) });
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
			case "SwitchStatement":
				return this.#switchAsIfs(node);
			case "ReturnStatement":
				return [{ kind: "return", parts: node.argument === null ? [] : [this.#expression(node.argument)] }];
			case "ContinueStatement":
				return [{ kind: "continue", parts: [] }];
			default:
				return this.#fail(node);
		}
	}

	/**
	 * Converts a switch to a chain of if statements, working from the last case to the first. Each case must end with a
	 * break.
	 */
	#switchAsIfs(node: Extract<AstStatement, { type: "SwitchStatement" }>): Body {
		const value = this.#expression(node.discriminant);
		let chain: Body = [];
		for (const { test, consequent } of node.cases.toReversed()) {
			if (test === null || consequent.at(-1)?.type !== "BreakStatement") this.#fail(node);
			const isCase = operation("==", value, this.#expression(test));
			chain = [{ kind: "if", parts: [isCase], bodies: [this.#body(...consequent.slice(0, -1)), chain] }];
		}
		return chain;
	}

	/** Converts a declaration, an assignment, a store or a call. */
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

	/** Builds an assignment. `operator` is "+" for `+=` and so on, and "" for a plain assignment. */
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
		if (name === "store") {
			const [pointer, value, offset] = parts;
			if (pointer === undefined || value === undefined || this.#bytesOf(node) !== 4) this.#fail(node);
			return { kind: "storeNumber", offset: constant(offset), parts: [pointer, value] };
		}

		if (name === PLACEHOLDER) {
			const [index, ...pointer] = parts;
			return { ...(this.#items[constant(index)] as VectorStatement), parts: pointer };
		}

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

		// atomic.load compiles to a plain load, because aligned loads are atomic on x86-64.
		if (name === "load" || name === "atomic.load") {
			return { kind: "load", bytes: this.#bytesOf(node), offset: constant(second), parts: [first] };
		}
		if (second === undefined || (name !== "min" && name !== "max")) return { kind: "call", name, parts };

		return { kind: "choice", parts: [operation(name === "min" ? "<" : ">", first, second), first, second] };
	}

	#bytesOf(node: AstCall): number {
		return TYPE_BYTES[this.#textAt(node.typeArguments)] ?? this.#fail(node);
	}

	/** Returns the identifier at this place in the source, without its type annotation. */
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
 * Creates an operation, simplified for some constant operands. A division by a power of 2 becomes a shift, as kernels
 * never divide negative numbers.
 */
function operation(operator: string, left: Expression, right: Expression): Expression {
	if (operator === "&&") return { kind: "choice", parts: [left, right, number(0)] };
	if (!OPERATORS.has(operator)) throw new SyntaxError(`not supported: the operator ${operator}`);
	if (operator === "*" && left.kind === "number" && right.kind !== "number") return operation("*", right, left);

	if (right.kind === "number") {
		const bits = Math.log2(right.value);
		if (operator === "-") return operation("+", left, number(-right.value));
		if ((operator === "*" || operator === "/") && Number.isInteger(bits)) {
			return operation(operator === "*" ? "<<" : ">>", left, number(bits));
		}
		if (right.value === 0 && (operator === "+" || operator === "<<" || operator === ">>")) return left;
	}

	return { kind: "operation", operator: operator as Operator, parts: [left, right] };
}
