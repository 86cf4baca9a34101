// Basic blocks, for the compiler that generates machine code (module.ts). A basic block is a piece of code without
// jumps or calls, and its statements are called steps. Vector registers are allocated for one block at a time, and
// BlockUses lets the allocator look ahead in it.
import type { Broadcast } from "../description.ts";
import {
	type Assignment,
	type Body,
	type Expression,
	hasCall,
	isVector,
	namesIn,
	type Statement,
	type VectorNode,
} from "./syntax-tree.ts";

export type Step = Assignment | VectorNode;
/** A step that loads a vector or a mask. */
export type Load = Extract<Step, { kind: "load" | "mask" }>;

/** Straight-line code, and the statement that ends it: a call, a loop, a branch, a jump, or the store of an integer. */
export interface BasicBlock {
	readonly steps: readonly Step[];
	/** The statement that ends the block. Undefined for the last block in a list of statements. */
	readonly end?: Exclude<Statement, VectorNode> | undefined;
}

export function basicBlocksOf(statements: Body): readonly BasicBlock[] {
	const blocks: BasicBlock[] = [];
	let steps: Step[] = [];
	for (const statement of statements) {
		// Vector statements continue the block, and so do integer assignments ("set") that contain no call.
		if (isVector(statement) || (statement.kind === "set" && !hasCall(statement.parts[0]))) {
			steps.push(statement);
			continue;
		}
		blocks.push({ steps, end: statement });
		steps = [];
	}

	return [...blocks, { steps }];
}

/**
 * The address pointer + offset, which a step loads from or stores to. Without a pointer, the offset is relative to the
 * kernel's constants.
 */
export interface MemoryLocation {
	readonly pointer: Expression | undefined;
	readonly offset: number;
	readonly broadcast: Broadcast;
}

export function locationOf(step: Extract<VectorNode, { offset: number }>): MemoryLocation {
	const [pointer] = step.parts;
	return { pointer, offset: step.offset, broadcast: step.kind === "load" && step.broadcast };
}

/** The names of the vectors and masks that the step reads. */
export function readsOf(step: Statement): readonly string[] {
	return "operands" in step ? step.operands : [];
}

/** The name of the vector or mask that the step writes. */
export function targetOf(step: Statement): string | undefined {
	return "target" in step ? step.target : undefined;
}

/**
 * Tracks where a basic block reads and writes each value. The methods take and return the indices of steps in the
 * block.
 */
export class BlockUses {
	/** The indices of the steps that read a vector or mask, that assign to a scalar variable, and that store. */
	readonly #reads = new Map<string, number[]>();
	readonly #assignments = new Map<string, number[]>();
	readonly #stores: number[] = [];

	constructor(steps: readonly Step[]) {
		const note = (uses: Map<string, number[]>, name: string, i: number) =>
			uses.set(name, [...(uses.get(name) ?? []), i]);
		for (const [i, step] of steps.entries()) {
			for (const name of readsOf(step)) note(this.#reads, name, i);
			if (step.kind === "set") note(this.#assignments, step.name, i);
			if (step.kind === "store") this.#stores.push(i);
		}
	}

	/** The first step after `step` that reads the name, or infinity. */
	nextRead(name: string, step: number): number {
		return firstAfter(step, this.#reads.get(name) ?? []);
	}

	isReadAfter(name: string, step: number): boolean {
		const lastRead = this.#reads.get(name)?.at(-1);
		return lastRead !== undefined && lastRead > step;
	}

	/**
	 * Returns the last step to which a load at `step` can be delayed: until a variable in its pointer changes, or a store
	 * may change the value.
	 */
	validUntil(load: Load, step: number): number {
		const { pointer, broadcast } = locationOf(load);
		const isMask = load.kind === "mask";
		const names = pointer === undefined ? [] : namesIn(pointer);
		const assignments = names.map((name) => firstAfter(step, this.#assignments.get(name) ?? []));

		// The load of a mask or a broadcast double may move past stores, because kernels never overwrite such a value while
		// they still need it.
		const nextStore = broadcast === true || isMask ? Number.POSITIVE_INFINITY : firstAfter(step, this.#stores);
		// The load is still possible at the store's own step, because a store reads its operand before it writes.
		return Math.min(...assignments.map((assignment) => assignment - 1), nextStore);
	}
}

function firstAfter(step: number, steps: readonly number[]): number {
	return steps.find((each) => each > step) ?? Number.POSITIVE_INFINITY;
}
