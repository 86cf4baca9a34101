// Generates small mistakes ("mutants") in a source file, and compiles them in behind switches, so
// that one process can try one after another (mutant schemata: Untch, Offutt and Harrold, 1993).
import { parseSync, Visitor } from "vite";

export interface Mutant {
	readonly file: string;
	readonly line: number;
	/** The place in the source that is replaced. */
	readonly start: number;
	readonly end: number;
	readonly original: string;
	/** Empty if a statement is left out. */
	readonly replacement: string;
}

const OTHER_OPERATOR: Readonly<Record<string, string>> = {
	"<": ">=",
	"<=": "<",
	">": "<=",
	">=": ">",
	"===": "!==",
	"!==": "===",
	"+": "-",
	"-": "+",
	"&&": "||",
	"||": "&&",
};

interface Span {
	readonly start: number;
	readonly end: number;
}

/**
 * A condition that is always or never true, another operator, a forgotten operand or statement, the
 * other truth value.
 */
export function mutantsOf(file: string, source: string): Mutant[] {
	const mutants: Mutant[] = [];
	const textOf = ({ start, end }: Span): string => source.slice(start, end);
	const add = (span: Span, replacement: string): void => {
		const line = source.slice(0, span.start).split("\n").length;
		mutants.push({ file, line, start: span.start, end: span.end, original: textOf(span), replacement });
	};
	const swapOperator = (
		node: Span & { readonly left: Span; readonly right: Span; readonly operator: string },
	): void => {
		const other = OTHER_OPERATOR[node.operator];
		if (other !== undefined) add(node, `(${textOf(node.left)}) ${other} (${textOf(node.right)})`);
	};
	new Visitor({
		IfStatement: ({ test }) => ["true", "false"].forEach((value) => add(test, value)),
		BinaryExpression: swapOperator,
		LogicalExpression: (node) => {
			swapOperator(node);
			if (node.operator !== "??") for (const operand of [node.left, node.right]) add(node, textOf(operand));
		},
		ExpressionStatement: ({ expression }) => void (textOf(expression).startsWith("super") || add(expression, "")),
		Property: ({ value }) =>
			void (value.type === "Literal" && typeof value.value === "boolean" && add(value, String(!value.value))),
	}).visit(parseSync(file, source).program);
	return mutants;
}

/**
 * The source with a switch for each mutant, which must not overlap. `isOn(number)` is a global
 * function of runner.ts.
 */
export function withSwitches(source: string, mutants: readonly (Mutant & { readonly number: number })[]): string {
	let result = source;
	for (const { number, start, end, original, replacement } of mutants.toSorted((a, b) => b.start - a.start))
		result = `${result.slice(0, start)}(globalThis.isOn(${number}) ? (${replacement || "undefined"}) : (${original}))${result.slice(end)}`;
	return result;
}
