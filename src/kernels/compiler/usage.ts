// Counts how often a function uses each of its variables, so that the compiler for machine code (module.ts) can give
// its registers to the most used ones.
import { type BasicBlock, basicBlocksOf, readsOf, targetOf } from "./block.ts";
import type { Body, Expression, Statement } from "./syntax-tree.ts";

export interface FunctionUsage {
	/** The local integer variables, the most used first. */
	readonly variables: readonly string[];
	/** Those of `variables` to which no statement assigns a value. */
	readonly unassigned: readonly string[];
	/** The vectors that occur in several basic blocks (runs of code without jumps), the most used first. */
	readonly sharedVectors: readonly string[];
	/** The AVX-512 masks that are loaded from the kernel's constants. */
	readonly constantMasks: readonly string[];
	readonly hasCalls: boolean;
	/** The largest number of arguments in any of the calls. */
	readonly maxArguments: number;
}

/** The assumed iteration count of a loop, for weighting the uses and costs inside it. */
export const ASSUMED_ITERATIONS = 10;

export function analyzeFunction(functionBody: Body, globals: readonly string[]): FunctionUsage {
	const variables = new UseCounts();
	const assigned = new Set<string>(globals);
	const vectors = new UseCounts();
	const firstBlockOf = new Map<string, BasicBlock>();
	const shared = new Set<string>();
	const constantMasks = new Set<string>();
	const argumentCounts: number[] = [];

	visitBody(functionBody, 1);
	return {
		variables: variables.mostUsedFirst().filter((name) => !globals.includes(name)),
		unassigned: variables.mostUsedFirst().filter((name) => !assigned.has(name)),
		sharedVectors: vectors.mostUsedFirst().filter((name) => shared.has(name) && !constantMasks.has(name)),
		constantMasks: [...constantMasks],
		hasCalls: argumentCounts.length > 0,
		maxArguments: Math.max(0, ...argumentCounts),
	};

	function visitBody(statements: Body, executions: number): void {
		for (const block of basicBlocksOf(statements)) {
			for (const step of block.steps) visitStatement(step, block, executions);
			if (block.end === undefined) continue;
			const iterations = block.end.kind === "loop" ? ASSUMED_ITERATIONS : 1;
			visitStatement(block.end, block, executions * iterations);
		}
	}

	function visitStatement(statement: Statement, block: BasicBlock, executions: number): void {
		if (statement.kind === "set") {
			variables.add(statement.name, executions);
			assigned.add(statement.name);
		}
		// A mask load without a pointer (empty `parts`) reads from the kernel's table of constants.
		if (statement.kind === "mask" && statement.parts.length === 0) constantMasks.add(statement.target);
		for (const vector of [targetOf(statement), ...readsOf(statement)]) {
			if (vector === undefined) continue;
			vectors.add(vector, executions);
			if (!firstBlockOf.has(vector)) firstBlockOf.set(vector, block);
			if (firstBlockOf.get(vector) !== block) shared.add(vector);
		}

		for (const value of statement.parts) visitExpression(value, executions);
		if ("bodies" in statement) statement.bodies.forEach((body) => visitBody(body, executions));
	}

	function visitExpression(value: Expression, executions: number): void {
		if (value.kind === "variable") variables.add(value.name, executions);
		if (value.kind === "call") argumentCounts.push(value.parts.length);
		if ("parts" in value) value.parts.forEach((part) => visitExpression(part, executions));
	}
}

class UseCounts {
	readonly #counts = new Map<string, number>();

	add(name: string, uses: number): void {
		this.#counts.set(name, (this.#counts.get(name) ?? 0) + uses);
	}

	mostUsedFirst(): string[] {
		return [...this.#counts].toSorted(([, a], [, b]) => b - a).map(([name]) => name);
	}
}
