// Finds the places for small mistakes ("mutants") in a source file, and compiles them in behind
// switches, so that one process can try one after another (mutant schemata: Untch, Offutt and
// Harrold, 1993).
import { parseSync, Visitor } from "vite";
import { type Change, CHANGES } from "./changes.ts";

interface Span {
	readonly start: number;
	readonly end: number;
}

export interface Mutant extends Span {
	readonly file: string;
	readonly line: number;
	readonly lastLine: number;
	/** Stays the same when other lines of the file change. */
	readonly id: string;
	readonly original: string;
	readonly change: Change;
	/** The position of the operator that is changed. */
	readonly operatorAt?: number;
	/** For a field of a constant object, which has to become a getter. */
	readonly key?: Span;
}

/** The names of the numeric constants that a file defines. */
export function constantsOf(source: string): string[] {
	return Array.from(source.matchAll(/const ([A-Z]+_[A-Z_]+) = [-1-9A-Z]/g), (match) => match[1]!);
}

/** Mutants that contain others come before them. `constants` are doubled where they are used. */
export function mutantsOf(file: string, source: string, constants: ReadonlySet<string>): Mutant[] {
	const mutants: Mutant[] = [];
	const lines = source.split("\n");
	const textOf = ({ start, end }: Span): string => source.slice(start, end).replaceAll(/\s+/g, " ");

	// The functions and classes around the current node. Code outside of them runs only once.
	const scopes: { readonly returnType?: Span | null }[] = [];
	const add = ({ start, end }: Span, change: Change, more: Partial<Mutant> = {}): void => {
		if (scopes.length === 0 && more.key === undefined) return;

		const line = source.slice(0, start).split("\n").length;
		const lastLine = line + source.slice(start, end).split("\n").length - 1;
		const original = textOf({ start, end }).slice(0, 120);
		const name = `${file} ${lines[line - 1]!.trim()} ${original} ${change}`;
		const id = `${name} ${mutants.filter((other) => other.id.startsWith(name)).length}`;
		mutants.push({ file, line, lastLine, id, start, end, original, change, ...more });
	};

	const conditions = new Set<Span>();
	const addCondition = (node: Span, changes: Change[] = ["always true", "always false"]): void => {
		if (!conditions.has(node)) {
			for (const change of changes) add(node, change);
		}
		conditions.add(node);
	};

	const addIfConstant = (node: Span): void => {
		if (constants.has(textOf(node).replace(/^limits\./, "")) || /^([2-9]|\d[\d_.]+)$/.test(textOf(node))) {
			add(node, "doubled");
		}
	};

	const scopeTypes = ["FunctionDeclaration", "FunctionExpression", "ArrowFunctionExpression", "ClassBody"];
	new Visitor({
		...Object.fromEntries(
			scopeTypes.map((type) => [
				type,
				(node: object) => {
					scopes.push(node);
				},
			]),
		),
		...Object.fromEntries(
			scopeTypes.map((type) => [
				`${type}:exit`,
				() => {
					scopes.pop();
				},
			]),
		),
		IfStatement: ({ test }) => addCondition(test),
		ConditionalExpression: ({ test }) => addCondition(test),
		LogicalExpression: ({ left, operator, right }) => {
			if (operator === "??") return;
			for (const operand of [left, right]) addCondition(operand, [operator === "&&" ? "always true" : "always false"]);
		},
		BinaryExpression: (node) => {
			const { left, operator, right } = node;
			if (/^([<>]=?|[=!]==)$/.test(operator)) addCondition(node);
			const change = (Object.keys(CHANGES) as Change[]).find((name) => name.startsWith(`${operator} `));
			if (change !== undefined) add(node, change, { operatorAt: source.indexOf(operator, left.end) });
			if (!operator.endsWith("==")) [left, right].forEach(addIfConstant);
		},
		CallExpression: ({ callee, arguments: given }) => {
			const name = textOf(callee);
			for (const argument of given.filter(({ type }) => type !== "SpreadElement")) {
				if (name === "Math.min") add(argument, "left out of the minimum");
				if (name === "Math.max") add(argument, "left out of the maximum");
				if (name.endsWith(".filter") && argument.type === "ArrowFunctionExpression" && argument.expression) {
					addCondition(argument.body, ["always true"]);
				}
				addIfConstant(argument);
			}
		},
		ExpressionStatement: ({ expression }) => {
			if (!textOf(expression).startsWith("super")) add(expression, "left out");
		},
		ReturnStatement: ({ argument }) => {
			const { returnType } = scopes.at(-1);
			if (argument && returnType && textOf(returnType) === ": void") add(argument, "left out");
		},
		Property: ({ key, value }) => {
			const more = scopes.length === 0 ? { key: { start: key.start, end: key.end } } : {};
			if (/^(true|false)$/.test(textOf(value))) add(value, "negated", more);
			else if (/^[1-9][\d_ */]*$/.test(textOf(value))) add(value, "doubled", more);
		},
	}).visit(parseSync(file, source).program);
	return mutants;
}

/**
 * The source with a switch for each mutant, and with a count of the steps of each loop. `mutant()`
 * and `step()` are global functions of runner.ts.
 */
export function withSwitches(source: string, mutants: readonly (Mutant & { readonly number: number })[]): string {
	const before = new Map<number, string>();
	const after = new Map<number, string>();
	const characters = source.split("");

	const wrap = ({ start, end }: Span, opening: string, closing: string): void => {
		before.set(start, (before.get(start) ?? "") + opening);
		after.set(end - 1, closing + (after.get(end - 1) ?? ""));
	};

	const countSteps = ({ body }: { readonly body: Span }): void => wrap(body, "{ globalThis.step(); ", " }");
	new Visitor({ WhileStatement: countSteps, ForStatement: countSteps, ForOfStatement: countSteps }).visit(
		parseSync("file.ts", source).program,
	);

	for (const mutant of mutants) {
		const { number, change, operatorAt, key } = mutant;
		if (key !== undefined) {
			characters[key.end] = "()";
			wrap(key, "get ", "");
			wrap(mutant, "{ return ", " }");
		}
		if (operatorAt !== undefined) characters.fill("", operatorAt, operatorAt + change.indexOf(" "))[operatorAt] = ",";
		if (change === "left out") wrap(mutant, `(globalThis.mutant(${number}, false) ? undefined : (`, "))");
		else wrap(mutant, `globalThis.mutant(${number}, `, ")");
	}

	return characters
		.map((character, index) => (before.get(index) ?? "") + character + (after.get(index) ?? ""))
		.join("");
}
