// The option --gpu of the commands that run one computation.
import { gpuChoice } from "../../common/gpu-choice.ts";
import type { EngineOptions, GpuChoice } from "../../engine/engine.ts";

export const GPU_OPTION = {
	help: "square on a graphics card: alone, the first usable one; or its number from 0, or its PCI address",
	bareValue: "true",
	read: (text: string): GpuChoice | undefined => (text === "false" ? undefined : gpuChoice(text)),
};

interface DeviceConfig {
	readonly gpu: GpuChoice | null | undefined;
	readonly nice?: number;
	readonly given: ReadonlySet<string>;
}

/** The default of --nice is for the processor. A card's process has the engine's own. */
export function deviceOptions({ gpu, nice, given }: DeviceConfig): Pick<EngineOptions, "gpu" | "nice"> {
	const hasCard = gpu !== null && gpu !== undefined;
	const hasNice = nice !== undefined && (given.has("nice") || !hasCard);
	return { ...(hasCard && { gpu }), ...(hasNice && { nice }) };
}
