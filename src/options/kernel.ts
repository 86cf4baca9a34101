// The rule that ties the option --kernel to --gpu.
import { isCardKernel, type KernelChoice } from "../engine/limits.ts";
import { UsageError } from "./reading.ts";

export function checkKernel(kernel: KernelChoice, hasCard: boolean): void {
	if (isCardKernel(kernel) && !hasCard) throw new UsageError(`--kernel ${kernel} needs --gpu: pass both, or neither`);
}
