// The option --cores of the commands run and work. It stands in for --workers and --threads, which engine/cores.ts then
// chooses.
import { UsageError } from "./reading.ts";
import { parser, workerCount } from "./values.ts";

export const CORES_OPTION = {
	help: "cores to use, or all; chooses --workers and --threads to suit the exponents, memory and disk",
	read: parser("number | string", (given): number | "all" => (given === "all" ? given : workerCount(1)(given))),
};

export function checkCores({
	cores,
	workers,
	threads,
}: {
	readonly cores: unknown;
	readonly workers: number;
	readonly threads: number;
}): void {
	if (cores !== null && (workers !== 1 || threads !== 1)) {
		throw new UsageError(
			`--cores sets ${workers === 1 ? "--threads" : "--workers"} automatically: pass only one of the two`,
		);
	}
}
