// Two optimisations of straight-line vector code, for the compiler in module.ts:
//
//     t1 = a * b
//     t2 = sum + a      ->      sum = sum + a
//     sum = t2
//
// Copy coalescing removes the temporary t2, and dead-code elimination removes t1, which nothing reads.
import { readsOf, type Step, targetOf } from "./block.ts";

/** Coalesces copies and removes dead code. `shared` lists the vectors and masks that other blocks also use. */
export function simplify(steps: readonly Step[], shared: ReadonlySet<string>): readonly Step[] {
	return removeDeadCode(coalesceCopies(steps, shared), shared);
}

function coalesceCopies(original: readonly Step[], shared: ReadonlySet<string>): readonly Step[] {
	let steps = original;
	let index = 0;
	while (index < steps.length) {
		const shorter = withoutCopyAt(index, steps, shared);
		if (shorter === undefined) index++;
		else steps = shorter;
	}
	return steps;
}

/** If the step is a copy `variable = temporary` that can be avoided, returns the steps without it. */
function withoutCopyAt(copyAt: number, steps: readonly Step[], shared: ReadonlySet<string>): Step[] | undefined {
	const copy = steps[copyAt]!;
	if (copy.kind !== "operation" || copy.operation !== "copy") return undefined;
	const variable = copy.target;
	const temporary = copy.operands[0]!;
	const definedAt = steps.findIndex((step) => targetOf(step) === temporary);
	const definition = steps[definedAt];
	// The temporary must be the result of a plain or masked ("where") operation in this block.
	const isComputedHere = definition?.kind === "operation" || definition?.kind === "where";
	if (!isComputedHere || shared.has(temporary)) return undefined;

	// Removing the copy moves the variable's assignment up to where the temporary is computed, so give up if a step in
	// between reads or writes the variable.
	const between = steps.slice(definedAt + 1, copyAt);
	if (between.some((step) => readsOf(step).includes(variable) || targetOf(step) === variable)) return undefined;
	// Give up if the temporary is still read after the variable's next assignment.
	const after = steps.slice(copyAt + 1);
	const changedAt = after.findIndex((step) => targetOf(step) === variable);
	if (changedAt >= 0 && after.slice(changedAt + 1).some((step) => readsOf(step).includes(temporary))) return undefined;

	const later = [...between, ...after].map((step) => renameOperand(step, temporary, variable));
	return [...steps.slice(0, definedAt), { ...definition, target: variable }, ...later];
}

function renameOperand(step: Step, from: string, to: string): Step {
	if (!readsOf(step).includes(from)) return step;
	return { ...step, operands: readsOf(step).map((name) => (name === from ? to : name)) } as Step;
}

/** Removes steps whose results are never read, in one backward pass. */
function removeDeadCode(steps: readonly Step[], shared: ReadonlySet<string>): readonly Step[] {
	const needed = new Set(shared);
	const kept: Step[] = [];
	for (const step of steps.toReversed()) {
		if ("target" in step && !needed.has(step.target)) continue;
		for (const name of readsOf(step)) needed.add(name);
		kept.push(step);
	}
	return kept.toReversed();
}
