// The option --kernel, which names code for the processor, or a graphics card's number format.
import { isCardKernel, KERNEL_CHOICES, type KernelChoice } from "../engine/limits.ts";
import { UsageError } from "./reading.ts";
import { oneOf } from "./values.ts";

export const KERNEL_OPTION = {
	help: `squaring kernel to use: ${KERNEL_CHOICES.join(", ")}`,
	fallback: "auto",
	read: oneOf(KERNEL_CHOICES),
};

export function checkKernel(kernel: KernelChoice, hasCard: boolean): void {
	if (isCardKernel(kernel) && !hasCard) throw new UsageError(`--kernel ${kernel} needs --gpu: pass both, or neither`);
}
