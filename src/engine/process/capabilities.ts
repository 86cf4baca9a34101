// Sets up what a compute process needs for its work on this machine: the kernels (implementations of squaring) that it
// may use, the stored speed measurements, and the objects that square, factor and estimate times. The more processes
// have crashed before, the fewer features it uses.
import type { KernelReport, OnWarning } from "../engine.ts";
import { Factoring } from "../factoring/factoring.ts";
import { loadFactorKernel } from "../factoring/factor-kernel.ts";
import type { CardSquarers } from "../gpu/card-squarers.ts";
import { CostModel } from "../host/cost-model.ts";
import { CRASH_LIMITS } from "../host/flags.ts";
import { processorKernel } from "../limits.ts";
import { findKernels, laneKernel, whySlow } from "../squaring/kernels.ts";
import { type LaneKernelName, lanesOf } from "../kernel/variants.ts";
import { lengthFor } from "../squaring/lengths.ts";
import { defaultShape } from "../squaring/default-shape.ts";
import { PlanFile } from "../squaring/plan.ts";
import { preferChosenKernel, TrustedKernels } from "../squaring/trusted-kernels.ts";
import { LaneSquarer } from "../squaring/transform-squarer.ts";
import { SquarerSource } from "../squaring/squarer-source.ts";
import type { ComputeSettings } from "./messages.ts";

export type Capabilities = Awaited<ReturnType<typeof findCapabilities>>;

/**
 * Selects the kernels and creates the objects that a compute process works with. Rejects with EngineError if the user
 * chose a kernel or a card that cannot be used here.
 */
export async function findCapabilities(settings: ComputeSettings, onLog: OnWarning) {
	const { threads, workers, dataDir, crashCount, memoryBytes, maxMemoryBytes, slotShare } = settings;
	const choice = processorKernel(settings.kernel);
	const allowsNative = crashCount < CRASH_LIMITS.machineCode;
	const allowsFused = crashCount < CRASH_LIMITS.fusedMultiplyAdd;
	const kernels = trustedKernels(settings);

	// Measurements of a kernel that the user chose are not stored, because they say nothing about the other kernels.
	const isNamed = choice !== "auto";
	const plans = new PlanFile({ dataDir: isNamed ? null : dataDir, workers, kernel: kernels.first });
	await plans.read();

	const memory = { memoryBytes, maxMemoryBytes, slotShare };
	const processor = new SquarerSource({ threads, kernels, isNamed, ...memory, plans, onRefused: onLog });
	const onCard = await openCard(settings, processor, onLog);
	const squarers = onCard ?? processor;
	const costs = new CostModel({ measure: (exponent) => squarers.msPerIteration(exponent) });
	const loadKernel = () => loadFactorKernel({ choice: allowsNative ? choice : "wasm-fma-256", fused: allowsFused });
	const factoring = new Factoring({ dataDir, loadKernel, costs, onWarning: onLog });
	const lanes = allowsFused ? laneSupport(laneKernel({ native: allowsNative }), kernels, onCard) : undefined;

	const onProcessor = kernels.first === undefined ? ["bigint"] : kernels.usable;
	const report: KernelReport = {
		kernels: onCard === undefined ? onProcessor : [onCard.kernel, ...onProcessor],
		refused: kernels.refused,
		whySlow: allowsNative && !isNamed && onCard === undefined ? whySlow() : undefined,
		card: onCard?.card,
	};
	return { report, squarers, factoring, costs, lanes };
}

/** The code for cards is loaded only if the user has chosen one. */
async function openCard(
	{ gpu, kernel, timerScale }: ComputeSettings,
	processor: SquarerSource,
	onLog: OnWarning,
): Promise<CardSquarers | undefined> {
	if (gpu === undefined) return undefined;

	const { CardSquarers } = await import("../gpu/card-squarers.ts");
	return new CardSquarers({ gpu, kernel, timerScale }, processor, onLog);
}

/** What is needed to test several small exponents side by side, one in each SIMD lane. */
function laneSupport(kernel: LaneKernelName, kernels: TrustedKernels, onCard: CardSquarers | undefined) {
	const count = lanesOf(kernel);
	return {
		count,
		passesCheck: (length: number) => kernels.passesCheck(kernel, defaultShape(length, kernel)),
		createSquarer: (exponents: readonly number[]) => {
			onCard?.tellOutOfRange(exponents[0]!);

			// If there are fewer exponents than lanes, the last one fills the remaining lanes.
			const padded = Array.from({ length: count }, (_, i) => exponents[i] ?? exponents.at(-1)!);
			const length = Math.max(...exponents.map((exponent) => lengthFor(exponent)));
			return new LaneSquarer({ exponents: padded, shape: defaultShape(length, kernel), kernel });
		},
	};
}

/** Returns the kernels that this process may use. After a crash, the user's choice of kernel is ignored. */
function trustedKernels({ kernel: choice, crashCount }: ComputeSettings): TrustedKernels {
	if (crashCount >= CRASH_LIMITS.fusedMultiplyAdd) {
		return new TrustedKernels(crashCount >= CRASH_LIMITS.transform ? [] : ["wasm-128"]);
	}
	return preferChosenKernel(
		crashCount > 0 ? "auto" : processorKernel(choice),
		findKernels({ native: crashCount < CRASH_LIMITS.machineCode }),
	);
}
