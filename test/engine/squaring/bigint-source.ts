// Squarers that use only BigInt, as in a process in which no kernel passes its check.
import { PlanFile } from "../../../src/engine/squaring/plan.ts";
import { TrustedKernels } from "../../../src/engine/squaring/trusted-kernels.ts";
import { SquarerSource } from "../../../src/engine/squaring/squarer-source.ts";

export const bigIntSquarers = new SquarerSource({
	threads: 1,
	kernels: new TrustedKernels([]),
	plans: new PlanFile({ dataDir: null }),
});
