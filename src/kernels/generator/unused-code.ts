// Removes the statements of a kernel (../description.ts) whose results are never read. A WebAssembly load may trap, so
// neither the AssemblyScript compiler nor V8 may remove an unused one.
import type { Item } from "../description.ts";

/** The names that Emitter.newName() returns. Each is unique within a kernel. */
const GENERATED_NAMES = /\bt\d+\b/g;
/** Matches a declaration emitted by Emitter.pointer(). */
const POINTER_DEFINITION = /^const (t\d+): usize = /;

export function withoutUnusedCode(items: readonly Item[]): Item[] {
	const used = new Set<string>();
	const kept: Item[] = [];
	for (const item of items.toReversed()) {
		const constant = constantDefinedBy(item);
		if (constant !== undefined && !used.has(constant)) continue;
		kept.push(item);
		for (const name of namesIn(item)) used.add(name);
	}

	return kept.toReversed();
}

/**
 * Returns the name of the constant that the item defines, if any. A "copy" doesn't count: it assigns a variable, which
 * an earlier statement may read in the next iteration of a loop.
 */
function constantDefinedBy(item: Item): string | undefined {
	if (typeof item === "string") return POINTER_DEFINITION.exec(item)?.[1];
	const isConstant = item.kind === "load" || (item.kind === "operation" && item.operation !== "copy");
	return isConstant ? item.target : undefined;
}

function namesIn(item: Item): readonly string[] {
	if (typeof item === "string") return item.match(GENERATED_NAMES) ?? [];
	return [...("pointer" in item ? namesIn(item.pointer) : []), ...("operands" in item ? item.operands : [])];
}
