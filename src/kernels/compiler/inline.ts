// The inlining pass of the compiler that translates kernels into machine code (module.ts). Without it, calls would take
// a third of the time of a short squaring. It works on the syntax tree, and handles two cases:
//
// 1. A function that only returns an expression is substituted for a call whose arguments are
//    constants or local variables: `square(a)` becomes `a * a`.
// 2. A call statement is replaced by the function's statements. Its variables get a suffix, so that
//    they differ from the caller's:
//
//        function f(p, n) { g(p); h(p, n); }
//        f(a + 8, 3);      ->      p_1 = a + 8; g(p_1); h(p_1, 3);
import { flatten, isVector, mapParts } from "./syntax-tree.ts";
import type { Body, Call, Expression, FunctionNode, Module, Statement } from "./syntax-tree.ts";

/** Longer functions are not inlined, because their call overhead is small compared with their work. */
const MAX_INLINED_STATEMENTS = 16;

/** What the parameters and variables of an inlined function are replaced by. */
type Substitutions = ReadonlyMap<string, Expression>;

/**
 * Returns the functions of the module after inlining. A function is dropped if it is not exported and all calls to it
 * were inlined.
 */
export function inlineShortFunctions({ functions, globals }: Module): FunctionNode[] {
	const pending = new Map(functions.map((node) => [node.name, node]));
	const processed = new Map<string, FunctionNode>();
	const stillCalled = new Set<string>();
	let suffix = 0;
	const all = functions.flatMap(({ name }) => processFunction(name) ?? []);
	return all.filter(({ name, exported }) => exported || stillCalled.has(name));

	/**
	 * Returns the function after inlining the calls in it. Returns undefined for a built-in function, and for a recursive
	 * call.
	 */
	function processFunction(name: string): FunctionNode | undefined {
		const node = pending.get(name);
		pending.delete(name);
		if (node !== undefined) processed.set(name, { ...node, body: rewriteBody(node.body, new Map()) });
		return processed.get(name);
	}

	/** Returns the called function after inlining. Throws if the call has the wrong number of arguments. */
	function calleeOf({ name, parts }: Call): FunctionNode | undefined {
		const expected = functions.find((node) => node.name === name)?.parameters.length ?? parts.length;
		if (parts.length !== expected) throw new SyntaxError(`${name} takes ${expected} arguments, not ${parts.length}`);
		return processFunction(name);
	}

	/** Applies the substitutions to the statements, and inlines the calls in them. */
	function rewriteBody(statements: Body, substitutions: Substitutions): Body {
		const rewrite = (value: Expression) => rewriteExpression(value, substitutions);
		return statements.flatMap((original): Body => {
			if (original.kind === "call") return inlineCall(mapParts(original.parts[0], rewrite));
			const statement = mapParts(original, rewrite);
			if ("bodies" in statement) {
				const [first, second] = statement.bodies;
				return [{ ...statement, bodies: [rewriteBody(first, substitutions), rewriteBody(second, substitutions)] }];
			}
			if (statement.kind !== "set") return [statement];

			const renamed = substitutions.get(statement.name);
			return [renamed?.kind === "variable" ? { ...statement, name: renamed.name } : statement];
		});
	}

	function rewriteExpression(original: Expression, substitutions: Substitutions): Expression {
		if (original.kind === "variable") return substitutions.get(original.name) ?? original;
		const value = mapParts(original, (part) => rewriteExpression(part, substitutions));
		if (value.kind !== "call") return value;

		const callee = calleeOf(value);
		const result = callee && onlyResultOf(callee);
		if (callee !== undefined && result !== undefined && value.parts.every(isStable)) {
			return rewriteExpression(result, argumentsByName(callee, value));
		}

		stillCalled.add(value.name);
		return value;
	}

	/** Returns the statements that replace a call statement. */
	function inlineCall(call: Call): Body {
		const callee = calleeOf(call);
		if (callee === undefined || !canBeInlined(callee)) {
			stillCalled.add(call.name);
			return [{ kind: "call", parts: [call] }];
		}

		suffix++;
		const substitutions = argumentsByName(callee, call);
		const assigned = flatten(callee.body).flatMap((statement) => (statement.kind === "set" ? [statement.name] : []));
		const ownVariables = new Set(assigned.filter((name) => !globals.includes(name)));
		const copies: Statement[] = [];
		for (const [parameter, argument] of substitutions) {
			// A constant or local variable can be substituted directly for its parameter, unless the function assigns to the
			// parameter.
			if (isStable(argument) && !ownVariables.has(parameter)) continue;
			ownVariables.add(parameter);
			copies.push({ kind: "set", name: `${parameter}_${suffix}`, parts: [argument] });
		}

		for (const name of ownVariables) substitutions.set(name, { kind: "variable", name: `${name}_${suffix}` });
		return [...copies, ...rewriteBody(callee.body, substitutions)];
	}

	/**
	 * Whether the value is a constant or a variable of the caller: it is free to evaluate, and the called function cannot
	 * change it.
	 */
	function isStable(value: Expression): boolean {
		return value.kind === "number" || (value.kind === "variable" && !globals.includes(value.name));
	}
}

/** Returns x if the whole function is `return x`. */
function onlyResultOf({ body }: FunctionNode): Expression | undefined {
	const [statement] = body;
	return body.length === 1 && statement?.kind === "return" ? statement.parts[0] : undefined;
}

function argumentsByName({ parameters }: FunctionNode, { parts }: Call): Map<string, Expression> {
	return new Map(parameters.map(({ name }, i) => [name, parts[i] as Expression]));
}

/**
 * Whether a function can be inlined: it must be short and non-recursive, with no `return` and no vector code. Vector
 * code is excluded because other calls in the caller would overwrite its registers.
 */
function canBeInlined({ name, body }: FunctionNode): boolean {
	const all = flatten(body);
	const isPlain = all.every(
		(each) => !isVector(each) && each.kind !== "return" && !(each.kind === "call" && each.parts[0].name === name),
	);
	return isPlain && all.length <= MAX_INLINED_STATEMENTS;
}
