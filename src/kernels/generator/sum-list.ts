// Generates the loops with which the code of sums.ts reads its task: a list of sums of products, which the host has
// written at g_sums. The operands are residues in numbered slots of g_slotBytes each.
//
// The list consists of i32. With | for END_OF_LIST, "slot 9 := s1 (s2 + s3) + s4 s5 + s6 - s7" is
//
//   result   products a (b + c)      added   subtracted
//   9        1 2 3   4 5 NO_SLOT |   6 |     7 |            and one more | after the last sum
//
// Both markers are negative. In the generated code, e.pointers() declares variables, and e.advance() adds to them.
import { END_OF_LIST } from "../../engine/kernel/kernel.ts";
import type { Emitter } from "./emitter.ts";

const ENTRY_BYTES = Int32Array.BYTES_PER_ELEMENT;
/** Each sum has three lists: its products, the slots to add and the slots to subtract. */
const LISTS_PER_SUM = 3;
/** A condition for the generated code: true if the current product is a * (b + c), and false if it is a * b. */
export const HAS_THIRD_SLOT: string = `load<i32>(entry, ${2 * ENTRY_BYTES}) >= 0`;

/**
 * Emits a loop over the sums listed at g_sums. In its body, `entry` points to the sum's first term, and `to` is the
 * byte offset of the slot that receives the result.
 */
export function forEachSum(e: Emitter, emit: () => void): void {
	e.pointers({ entry: "g_sums" });
	e.block(`while (load<i32>(entry) != ${END_OF_LIST})`, () => {
		e.pointers({ to: "load<i32>(entry) * g_slotBytes" });
		e.advance({ entry: ENTRY_BYTES });
		emit();
	});
}

/**
 * Emits a loop over a sum's terms, up to the next END_OF_LIST. `slots` names the variables that receive the byte
 * offsets of each term's operands.
 */
export function forEachTerm(e: Emitter, slots: readonly string[], emit: () => void): void {
	e.block(`for (; load<i32>(entry) != ${END_OF_LIST}; entry += ${slots.length * ENTRY_BYTES})`, () => {
		slots.forEach((slot, i) => e.pointers({ [slot]: `load<i32>(entry, ${i * ENTRY_BYTES}) * g_slotBytes` }));
		emit();
	});
	e.advance({ entry: ENTRY_BYTES });
}

/**
 * Returns the emitters with which sumPieces() (sums.ts) prefetches the operands of its next call. In terms of its
 * parameters `next`, `toMirror` and `bytes`, the generated code does this:
 *
 *   for each slot that the first sum reads:
 *     for each vector `cursor` in the `bytes` bytes at next + slot * g_slotBytes:
 *       prefetch cursor and cursor + toMirror
 *
 * The loops are written as a state machine, so that they can be interleaved with the arithmetic. step() emits code that
 * advances by one vector or one slot, and finish() emits code that runs the loops to the end.
 */
export function prefetcher(e: Emitter): { step: () => void; finish: () => void } {
	e.pointers({ nextEntry: `g_sums + ${ENTRY_BYTES}` });
	e.line(`let listsLeft: i32 = ${LISTS_PER_SUM};`);
	e.pointers({ cursor: "0", pieceEnd: "0" });

	const prefetchVector = (): void => {
		e.prefetch("cursor", 0, e.complexBytes);
		e.prefetch("cursor + toMirror", 0, e.complexBytes);
		e.advance({ cursor: e.complexBytes });
	};

	const goToNextSlot = (): void => {
		e.line("const slot = load<i32>(nextEntry);");
		e.advance({ nextEntry: ENTRY_BYTES });
		e.line("if (slot >= 0) { cursor = next + slot * g_slotBytes; pieceEnd = cursor + bytes; }");
		e.line(`else if (slot == ${END_OF_LIST}) listsLeft--;`);
	};

	return {
		step() {
			e.block("if (cursor < pieceEnd)", prefetchVector);
			e.block("else if (listsLeft > 0)", goToNextSlot);
		},
		finish() {
			e.block("while (listsLeft > 0)", () => {
				e.block("while (cursor < pieceEnd)", prefetchVector);
				goToNextSlot();
			});
		},
	};
}
