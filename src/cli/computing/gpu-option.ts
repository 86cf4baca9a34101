// The option --gpu of the commands that run one computation.
import { gpuChoice } from "../../common/gpu-choice.ts";
import type { EngineOptions, GpuChoice } from "../../engine/engine.ts";
import type { KernelChoice } from "../../engine/limits.ts";
import { checkKernel } from "../../options/kernel.ts";

export const GPU_OPTION = {
	help: "square on a graphics card: alone, the first one; or its number from 0, or its PCI address",
	bareValue: "true",
	isNegatable: true,
	read: (text: string): GpuChoice | undefined => (text === "false" ? undefined : gpuChoice(text)),
};

interface DeviceConfig {
	readonly gpu: GpuChoice | null | undefined;
	readonly kernel: KernelChoice;
	readonly nice?: number;
	readonly given: ReadonlySet<string>;
}

type DeviceOptions = Pick<EngineOptions, "gpu" | "nice"> & Pick<DeviceConfig, "kernel">;

/** The default of --nice is for the processor. A card's process has the engine's own. */
export function deviceOptions({ gpu, kernel, nice, given }: DeviceConfig): DeviceOptions {
	const hasCard = gpu !== null && gpu !== undefined;
	checkKernel(kernel, hasCard);

	const hasNice = nice !== undefined && (given.has("nice") || !hasCard);
	return { kernel, ...(hasCard && { gpu }), ...(hasNice && { nice }) };
}
