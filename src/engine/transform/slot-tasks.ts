// Runs one work item of the arithmetic that stage 2 of P-1 factoring does on stored residues: products of polynomials,
// plain products, and sums of products. Any thread can run any item. The Transform has written the operands to a record
// in the shared memory before (records.ts).
//
// A residue is stored in a slot as its complete FFT. A product of such FFTs must be transformed back, carried, and
// transformed again before it can be a factor itself.
import { NO_SLOT, type Slot } from "../kernel/kernel.ts";
import type { SlotTask } from "./commands.ts";
import type { KernelInstance } from "./instance.ts";
import { PRODUCT_BYTES } from "./layout.ts";
import { firstRadixOf } from "./polynomials.ts";
import { readFirstSumSlot, readResultSlot } from "./records.ts";

/** Runs one work item on this thread's kernel. The kernel's field `main` selects the residue to work on. */
export function runSlotItem(kernel: KernelInstance, task: SlotTask, item: number): void {
	const { fields, functions, memory } = kernel;
	switch (task.kind) {
		case "convolve":
			// Compute one part of a polynomial product, without propagating carries.
			return functions.convolve(task.coefficients, firstRadixOf(task.coefficients), item);
		case "carry":
			// Propagate the carries in one coefficient of a polynomial product.
			return finishProduct(kernel, readResultSlot(memory, fields.polynomial, item), { multipliesFirst: false });
		case "multiply": {
			// Multiply two slots. The work item's record describes them as two polynomials with one coefficient each.
			const record = fields.products + item * PRODUCT_BYTES;
			const slot = readResultSlot(memory, record, 0);
			return kernel.withFields({ polynomial: record }, () => finishProduct(kernel, slot, { multipliesFirst: true }));
		}
		case "sum": {
			const main = kernel.slotAddress(readFirstSumSlot(memory, fields.sums));
			return kernel.withFields({ main }, () => functions.sumPhase(task.phase, item));
		}
	}
}

/**
 * Makes a product usable as a factor: settle() transforms back and carries, and prepareMultiplier() completes the new
 * FFT.
 */
function finishProduct(kernel: KernelInstance, slot: Slot, { multipliesFirst }: { multipliesFirst: boolean }): void {
	if (slot === NO_SLOT) return;
	const address = kernel.slotAddress(slot);
	// Threads normally divide the carry into segments. Here one thread does it all, in its own buffer.
	const alone = { main: address, segments: 1, carries: kernel.fields.ownCarries };
	kernel.withFields(alone, () => kernel.functions.settle(Number(multipliesFirst)));
	kernel.prepareMultiplier(address);
}
