// Creates squarers like a compute process does, but without measurements.
import type { KernelName } from "../../../src/engine/kernel/variants.ts";
import { availableKernels, laneKernel } from "../../../src/engine/squaring/kernels.ts";
import { lanesOf } from "../../../src/engine/kernel/variants.ts";
import { lengthFor, supportsLength } from "../../../src/engine/squaring/lengths.ts";
import { defaultShape } from "../../../src/engine/squaring/default-shape.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import type { PolynomialSquarer } from "../../../src/engine/squaring/polynomial-squarer.ts";
import { LaneSquarer, TransformSquarer } from "../../../src/engine/squaring/transform-squarer.ts";

export function createSquarer(
	exponent: number,
	options: {
		readonly length?: number;
		readonly kernel?: KernelName | undefined;
		readonly slots?: number;
		readonly coefficients?: number;
	} = {},
): PolynomialSquarer {
	const kernels = new TrustedKernels(availableKernels());
	const { slots = 0, coefficients = 0 } = options;
	const length = options.length ?? lengthFor(exponent, options.kernel ?? kernels.first, Math.max(1, coefficients / 2));
	const kernel = options.kernel ?? kernels.usable.find((name) => supportsLength(name, length)) ?? "wasm-128";
	return new TransformSquarer({
		exponent,
		shape: defaultShape(length, kernel),
		kernel,
		threads: 1,
		slots,
		coefficients,
	});
}

/** If there are fewer exponents than lanes, the last one is repeated. */
export function createLaneSquarer(
	exponents: readonly number[],
	options: { readonly length?: number } = {},
): LaneSquarer {
	const kernel = laneKernel();
	const lanes = lanesOf(kernel);
	const length = options.length ?? Math.max(...exponents.map((exponent) => lengthFor(exponent)));
	const all = Array.from({ length: lanes }, (_, i) => exponents[i] ?? exponents.at(-1) ?? 0);
	return new LaneSquarer({ exponents: all, shape: defaultShape(length, kernel), kernel });
}
