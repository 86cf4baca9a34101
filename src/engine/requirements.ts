// The memory and disk space that long work on 2^p - 1 needs, so that the user learns of a shortage at the start. It is
// only a warning: the machine may have swap space, and a disk can be cleared while the work runs. The proof
// (proof-space.ts) and the second stage of P-1 have limits of their own.
import { freeDiskBytes, memoryBytes } from "../platform/resources.ts";
import { CostModel } from "./host/cost-model.ts";
import { bytesOfSaves } from "./proof-space.ts";

/**
 * Smaller exponents are not checked for memory or disk shortages: they fit on any machine that can run this program.
 */
const MIN_CHECKED_EXPONENT = 20_000_000;
const PROCESS_BYTES = { fixed: 100 * 2 ** 20, perBit: 3.5 } as const;
const DAY_SECONDS = 86_400;

interface Place {
	readonly dataDir: string | null;
	readonly workers: number;
}

/** Returns a warning about too little memory or disk space, or undefined if this machine has enough. */
export async function describeShortage(exponent: number, { dataDir, workers }: Place): Promise<string | undefined> {
	if (exponent < MIN_CHECKED_EXPONENT) return undefined;

	const problems: string[] = [];
	const neededMemory = PROCESS_BYTES.fixed + PROCESS_BYTES.perBit * exponent;
	const memory = memoryBytes();
	if (workers * neededMemory > memory) {
		const fitting = Math.floor(memory / neededMemory);
		const remedy = fitting > 0 ? `lower --workers to ${fitting}` : "add memory, or choose smaller exponents";
		problems.push(`a worker needs up to ${mib(neededMemory)} of memory, but there is only ${mib(memory)}: ${remedy}`);
	}

	const neededDisk = bytesOfSaves(exponent);
	const disk = dataDir === null ? Infinity : await freeDiskBytes(dataDir).catch(() => Infinity);
	if (neededDisk > disk) {
		problems.push(
			`its saves need ${mib(neededDisk)}, but the disk holding ${dataDir} has only ${mib(disk)} free: free up some space`,
		);
	}
	if (problems.length === 0) return undefined;

	// Uses a typical machine's speed, because a benchmark would need the memory that may be missing.
	const days = Number((new CostModel().testSeconds(exponent) / DAY_SECONDS).toPrecision(2));
	return `M${exponent}: ${problems.join("; ")}; a whole test takes about ${days} days on one typical core`;
}

function mib(bytes: number): string {
	return `${Math.round(bytes / 2 ** 20)} MiB`;
}
