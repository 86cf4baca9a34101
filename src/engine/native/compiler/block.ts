// The analyses on which the compiler for machine code (module.ts) bases its register allocation. A
// basic block is a piece of straight-line code, and its statements are called steps.
// analyzeFunction() finds the variables of a function, and the vectors that are shared, that is,
// used in more than one block. BlockUses simplifies one block, and tells allocator.ts at which
// steps each vector is read.
import type { Broadcast } from "../../kernel/description.ts";
import {
	type Body,
	type Expression,
	hasCall,
	isVector,
	namesIn,
	type Statement,
	type VectorNode,
} from "./syntax-tree.ts";

export type Step = Extract<Statement, { kind: "set" }> | VectorNode;

/**
 * Straight-line code, and the statement that ends it: a call, a loop, a branch, a jump, or the
 * store of an integer.
 */
interface BasicBlock {
	readonly steps: readonly Step[];
	/** Undefined for the last block of a list of statements. */
	readonly end?: Exclude<Statement, VectorNode> | undefined;
}

export function basicBlocksOf(statements: Body): readonly BasicBlock[] {
	const blocks: BasicBlock[] = [];
	let steps: Step[] = [];
	for (const statement of statements) {
		if (isVector(statement) || (statement.kind === "set" && !hasCall(statement.parts[0]))) {
			steps.push(statement);
			continue;
		}
		blocks.push({ steps, end: statement });
		steps = [];
	}
	return [...blocks, { steps }];
}

export interface FunctionUsage {
	/** Scalar variables, the most used first. */
	readonly variables: readonly string[];
	/** Shared vectors, the most used first. */
	readonly vectors: readonly string[];
	/**
	 * Masks that are loaded from the kernel's constants. They keep a register throughout the
	 * function.
	 */
	readonly constantMasks: readonly string[];
	/** The largest number of arguments of a call; undefined if the function calls nothing. */
	readonly maxArguments: number | undefined;
}

/** A use inside a loop counts this many times. */
export const ASSUMED_ITERATIONS = 10;

export function analyzeFunction(functionBody: Body, globals: readonly string[]): FunctionUsage {
	/** How often each name is used, weighted by the assumed number of executions. */
	const variables = new Map<string, number>();
	const vectors = new Map<string, number>();
	/** The block in which each vector first appears. */
	const firstBlocks = new Map<string, BasicBlock>();
	const shared = new Set<string>();
	const constantMasks = new Set<string>();
	let maxArguments: number | undefined;
	const visitExpression = (value: Expression, weight: number): void => {
		if (value.kind === "variable") add(variables, value.name, weight);
		if (value.kind === "call") maxArguments = Math.max(maxArguments ?? 0, value.parts.length);
		if ("parts" in value) for (const part of value.parts) visitExpression(part, weight);
	};
	const visitStatement = (statement: Statement, block: BasicBlock, weight: number): void => {
		if (statement.kind === "set") add(variables, statement.name, weight);
		if (statement.kind === "mask" && statement.parts.length === 0) constantMasks.add(statement.target);
		for (const name of [definedBy(statement) ?? [], readsOf(statement)].flat()) {
			add(vectors, name, weight);
			if (!firstBlocks.has(name)) firstBlocks.set(name, block);
			else if (firstBlocks.get(name) !== block) shared.add(name);
		}
		for (const value of statement.parts) visitExpression(value, weight);
		if ("bodies" in statement) for (const body of statement.bodies) visitBody(body, weight);
	};
	const visitBody = (statements: Body, weight: number): void => {
		for (const block of basicBlocksOf(statements)) {
			for (const step of block.steps) visitStatement(step, block, weight);
			if (block.end !== undefined)
				visitStatement(block.end, block, block.end.kind === "loop" ? weight * ASSUMED_ITERATIONS : weight);
		}
	};
	visitBody(functionBody, 1);
	const byWeight = (weights: ReadonlyMap<string, number>) =>
		[...weights].toSorted(([, a], [, b]) => b - a).map(([name]) => name);
	return {
		variables: byWeight(variables).filter((name) => !globals.includes(name)),
		vectors: byWeight(vectors).filter((name) => shared.has(name) && !constantMasks.has(name)),
		constantMasks: [...constantMasks],
		maxArguments,
	};
}

function add(weights: Map<string, number>, name: string, weight: number): void {
	weights.set(name, (weights.get(name) ?? 0) + weight);
}

/**
 * The address pointer + offset, which a step loads from or stores to. Without a pointer, the offset
 * is relative to the kernel's constants.
 */
export interface MemoryLocation {
	readonly pointer: Expression | undefined;
	readonly offset: number;
	readonly broadcast: Broadcast;
}

export function locationOf(step: Extract<VectorNode, { offset: number }>): MemoryLocation {
	return { pointer: step.parts[0], offset: step.offset, broadcast: step.kind === "load" && step.broadcast };
}

export function readsOf(step: Statement): readonly string[] {
	return "operands" in step ? step.operands : [];
}

function definedBy(step: Statement): string | undefined {
	return "target" in step ? step.target : undefined;
}

export class BlockUses {
	readonly steps: readonly Step[];
	/**
	 * The indices of the steps that read a vector or mask, that assign to a scalar variable, and that
	 * store.
	 */
	readonly #reads = new Map<string, number[]>();
	readonly #assignments = new Map<string, number[]>();
	readonly #stores: number[] = [];

	/** The keys of `shared` are the vectors and masks that other blocks use, too. */
	constructor(steps: readonly Step[], shared: ReadonlyMap<string, unknown>) {
		this.steps = removeDeadCode(coalesceCopies(steps, shared), shared);
		const note = (uses: Map<string, number[]>, name: string, i: number) =>
			uses.set(name, [...(uses.get(name) ?? []), i]);
		for (const [i, step] of this.steps.entries()) {
			for (const name of readsOf(step)) note(this.#reads, name, i);
			if (step.kind === "set") note(this.#assignments, step.name, i);
			if (step.kind === "store") this.#stores.push(i);
		}
	}

	/** The first step after `step` that reads the name, or infinity. */
	nextRead(name: string, step: number): number {
		return firstAfter(step, this.#reads.get(name) ?? []);
	}

	lastRead(name: string): number {
		return this.#reads.get(name)?.at(-1) ?? -1;
	}

	/**
	 * Returns the last step to which a load at `step` can be delayed: until a variable in its pointer
	 * changes, or a store may change the value.
	 */
	validUntil({ pointer, broadcast }: MemoryLocation, step: number, isMask: boolean): number {
		const names = pointer === undefined ? [] : namesIn(pointer);
		const assignments = names.map((name) => firstAfter(step, this.#assignments.get(name) ?? []));
		// Kernels never overwrite a mask or a broadcast double before its last use.
		const nextStore = broadcast === true || isMask ? Number.POSITIVE_INFINITY : firstAfter(step, this.#stores);
		// The load is still possible at the store's own step, because a store reads its operand before
		// it writes.
		return Math.min(...assignments.map((assignment) => assignment - 1), nextStore);
	}
}

function firstAfter(step: number, steps: readonly number[]): number {
	return steps.find((each) => each > step) ?? Number.POSITIVE_INFINITY;
}

/**
 * Coalesces copies: `t = a + b; variable = t` becomes `variable = a + b`, unless the variable is
 * used in between, or t is needed separately.
 */
function coalesceCopies(original: readonly Step[], shared: ReadonlyMap<string, unknown>): readonly Step[] {
	const steps = [...original];
	for (let i = 0; i < steps.length; i++) {
		const copy = steps[i];
		if (copy?.kind !== "operation" || copy.operation !== "copy") continue;
		const variable = copy.target;
		const [temporary = ""] = copy.operands;
		const definedAt = steps.findIndex((step) => definedBy(step) === temporary);
		const definition = steps[definedAt];
		if (shared.has(temporary) || (definition?.kind !== "operation" && definition?.kind !== "where")) continue;
		if (steps.slice(definedAt + 1, i).some((step) => readsOf(step).includes(variable) || definedBy(step) === variable))
			continue;
		// The temporary must not be needed after the variable has changed again.
		const changedAt = steps.findIndex((step, k) => k > i && definedBy(step) === variable);
		if (changedAt >= 0 && steps.slice(changedAt + 1).some((step) => readsOf(step).includes(temporary))) continue;
		steps[definedAt] = { ...definition, target: variable };
		steps.splice(i, 1);
		i--;
		const rename = (name: string) => (name === temporary ? variable : name);
		for (const [k, step] of steps.entries())
			if (k > definedAt && "operands" in step) steps[k] = { ...step, operands: step.operands.map(rename) } as Step;
	}
	return steps;
}

/** Removes the steps whose results are never read, going backward through the block. */
function removeDeadCode(steps: readonly Step[], shared: ReadonlyMap<string, unknown>): readonly Step[] {
	const read = new Set(shared.keys());
	const isLive = (step: Step): boolean => {
		if ("target" in step && !read.has(step.target)) return false;
		for (const name of readsOf(step)) read.add(name);
		return true;
	};
	return steps.toReversed().filter(isLive).toReversed();
}
