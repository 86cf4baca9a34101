// Specialises a handwritten source file for one kernel, as a C preprocessor would. The compiler for machine code knows
// neither named constants nor imports, so this replaces the constants by their values, and drops the branches that they
// rule out. With LANES = 4:
//
//   const BYTES = 8 * LANES;
//   function f(p: usize): void {                      function f(p: usize): void {
//     if (LANES == 8) g(p); else h(p + BYTES);   ->     h(p + 32);
//   }                                                 }
//
// All files of a kernel share one scope, so imports and `declare` statements are removed.
import { parseAst } from "rolldown/parseAst";

/** The compile-time constants by name. Each is a number, a boolean, or an object of such values. */
export type Constants = Readonly<Record<string, unknown>>;

// The node types of the TypeScript parser, derived from parseAst() because they are not exported.
type Statement = ReturnType<typeof parseAst>["body"][number];
type Expression = Extract<Statement, { type: "ExpressionStatement" }>["expression"];
type SyntaxNode = Statement | Expression | Extract<Expression, { type: "BinaryExpression" }>["left"];

const OPERATORS: Readonly<Record<string, (a: number, b: number) => number | boolean>> = {
	"+": (a, b) => a + b,
	"-": (a, b) => a - b,
	"*": (a, b) => a * b,
	"/": (a, b) => Math.trunc(a / b),
	"==": (a, b) => a === b,
	">": (a, b) => a > b,
};

/** Returns the source with its constants folded. Only the functions in `entryPoints` keep their `export`. */
export function preprocess(source: string, constants: Constants, entryPoints: readonly string[]): string {
	const known = new Map(Object.entries(constants));
	return parseAst(source, { lang: "ts" }).body.map(printTopLevel).join("\n");

	function printTopLevel(statement: Statement): string {
		const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
		if (node === null || node.type === "ImportDeclaration" || ("declare" in node && node.declare)) return "";
		if (node.type === "VariableDeclaration" && node.kind === "const") {
			for (const { id, init } of node.declarations) {
				const value = init === null ? undefined : valueOf(init);
				if (id.type !== "Identifier" || value === undefined) fail("not a constant", node);
				known.set(id.name, value);
			}
			return "";
		}
		if (node.type !== "FunctionDeclaration") return print(node);
		if (entryPoints.includes(node.id?.name ?? "")) return `export ${print(node)}`;

		// Mark functions that only return an expression for inlining, because AssemblyScript needs that hint.
		const isExpression = node.body?.body[0]?.type === "ReturnStatement";
		return isExpression ? `/* @inline */ ${print(node)}` : print(node);
	}

	function print(node: SyntaxNode): string {
		const value = valueOf(node);
		if (typeof value === "number" || typeof value === "boolean") return String(Number(value));
		if (node.type === "IfStatement" && valueOf(node.test) !== undefined) {
			const branch = valueOf(node.test) ? node.consequent : node.alternate;
			return branch === null ? "{}" : print(branch);
		}

		if (node.type === "ConditionalExpression" && valueOf(node.test) !== undefined) {
			return `(${print(valueOf(node.test) ? node.consequent : node.alternate)})`;
		}

		if (node.type === "LogicalExpression" && node.operator === "&&" && valueOf(node.left) === true) {
			return `(${print(node.right)})`;
		}

		// For any other node, print its children recursively, and copy the source text between them.
		let text = "";
		let position = node.start;
		for (const child of childrenOf(node)) {
			text += source.slice(position, child.start) + print(child);
			position = child.end;
		}

		return text + source.slice(position, node.end);
	}

	/** Returns the value of an expression, or undefined if it is known only at run time. */
	function valueOf(node: SyntaxNode): unknown {
		switch (node.type) {
			case "Literal":
				return node.value;
			case "Identifier":
				return known.get(node.name);
			case "MemberExpression": {
				const object = valueOf(node.object) as Constants | undefined;
				if (object === undefined || node.property.type !== "Identifier") return undefined;
				return object[node.property.name] ?? fail("no such constant", node);
			}
			case "UnaryExpression": {
				const operand = valueOf(node.argument);
				if (node.operator === "-" && typeof operand === "number") return -operand;
				return node.operator === "!" && typeof operand === "boolean" ? !operand : undefined;
			}
			case "BinaryExpression": {
				const [left, right] = [valueOf(node.left), valueOf(node.right)];
				if (typeof left !== "number" || typeof right !== "number") return undefined;
				return OPERATORS[node.operator]?.(left, right);
			}
			case "LogicalExpression":
				return node.operator === "&&" ? valueOf(node.left) && valueOf(node.right) : undefined;
			case "ConditionalExpression": {
				const condition = valueOf(node.test);
				if (condition === undefined) return undefined;
				return valueOf(condition ? node.consequent : node.alternate);
			}
			default:
				return undefined;
		}
	}

	function fail(problem: string, node: SyntaxNode): never {
		throw new SyntaxError(`${problem}: ${source.slice(node.start, node.end)}`);
	}
}

/** Returns the nodes directly below this one, in the order of the source. */
function childrenOf(node: SyntaxNode): SyntaxNode[] {
	const isNode = (value: unknown): value is SyntaxNode =>
		typeof value === "object" && value !== null && "start" in value;
	const properties: unknown[] = Object.values(node).flat();
	return properties.filter(isNode).toSorted((a, b) => a.start - b.start);
}
