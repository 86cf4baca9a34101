// The processor's squarers. ../gpu/gpu-squarer.live.test.ts runs the same suite on a card.
import { describe } from "vitest";
import { BigIntSquarer } from "../../../src/engine/squaring/bigint-squarer.ts";
import { availableKernels } from "../../../src/engine/squaring/kernels.ts";
import { conformsToSquarer } from "./conformance.ts";
import { createSquarer } from "./create-squarer.ts";

const EXPONENT = 20_011;

describe("BigInt", () => conformsToSquarer(EXPONENT, () => new BigIntSquarer(EXPONENT, 1)));

describe.each(availableKernels())("%s", (kernel) => {
	conformsToSquarer(EXPONENT, () => createSquarer(EXPONENT, { kernel, slots: 1 }));
});
