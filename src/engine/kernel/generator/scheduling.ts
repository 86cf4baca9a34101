// Reorders straight-line code, a list of statements of a kernel (../description.ts), to make it faster.
// The compiler for machine code keeps the order that it is given, so this is all the instruction
// scheduling there is. Each function gives every statement a time, and sorts by it.
import type { Item, Vector } from "../description.ts";

type Code = readonly Item[];

/**
 * Merges independent pieces of code, so that the processor can work on one while another waits for a
 * result. Each starts `lag` statements after the one before. With a lag of 2: a1 a2 a3 b1 a4 b2 b3 b4.
 */
export function interleaved(pieces: readonly Code[], lag: number): Item[] {
	return sortByTime(pieces.flatMap((code, piece) => code.map((item, i) => ({ item, time: i + piece * lag }))));
}

/** Merges pieces of different lengths so that each is spread over the whole: b1 a1 b2 b3 a2 b4. */
export function spreadEvenly(pieces: readonly Code[]): Item[] {
	return sortByTime(pieces.flatMap((code) => code.map((item, i) => ({ item, time: (i + 0.5) / code.length }))));
}

/** Moves each store up to the statement that computes its value. */
export function storesMovedUp(code: Code): Item[] {
	const definitionOf = (vector: Vector): number =>
		code.findIndex((item) => typeof item !== "string" && "target" in item && item.target === vector);
	const timeOf = (item: Item, index: number): number =>
		typeof item !== "string" && item.kind === "store" ? definitionOf(item.operands[0]) + 0.5 : index;
	return sortByTime(code.map((item, i) => ({ item, time: timeOf(item, i) })));
}

function sortByTime(timed: readonly { item: Item; time: number }[]): Item[] {
	return timed.toSorted((a, b) => a.time - b.time).map(({ item }) => item);
}
