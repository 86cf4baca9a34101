// Chooses the file from which a kernel is loaded. Only native-512 has a choice: its two builds use the same
// instructions, tables and limits, and differ in the order of their instructions and in their prefetches.
import { readFileSync } from "node:fs";
import { attempt } from "../../common/attempt.ts";
import { ZEN_5_VARIANT } from "../kernel/variants.ts";

/** AMD's family 26 in the format of /proc/cpuinfo. Other systems lack that file, and so keep the general build. */
const ZEN_5_CPU_INFO = /^vendor_id\s*: AuthenticAMD\ncpu family\s*: 26$/m;

let isZen5: boolean | undefined;

/** Returns the name of the kernel's file on this machine, without its extension. */
export function buildOf(kernel: string): string {
	if (kernel !== "native-512") return kernel;

	isZen5 ??= ZEN_5_CPU_INFO.test(attempt(() => readFileSync("/proc/cpuinfo", "utf8"), ""));
	return isZen5 ? ZEN_5_VARIANT.name : kernel;
}
