// The processor's squarer with which a card's is compared.
import { defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { lengthFor, supportedLength } from "../../../src/engine/squaring/lengths.ts";
import type { Squarer } from "../../../src/engine/squaring/squarer.ts";
import { TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";

/** A residue with a pattern needs a `margin` of more words. */
export function referenceSquarer(exponent: number, margin = 1): Squarer {
	const kernel = availableKernels()[0]!;
	const length = supportedLength(lengthFor(margin * exponent, kernel), kernel);
	return new TransformSquarer({ exponent, shape: defaultShape(length, kernel), kernel, threads: 1 });
}
