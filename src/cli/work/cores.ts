// Applies --cores to `gimps-node work`: finds out what kind of work lies ahead, and lets the engine choose workers and
// threads for it.
import { join } from "node:path";
import { plural } from "../../common/plural.ts";
import { checkCores } from "../../options/cores.ts";
import type { Config } from "../../options/reading.ts";
import { divideCores } from "../../engine/cores.ts";
import type { Assignment } from "../../gimps/assignment.ts";
import { readWorkList } from "../../gimps/worktodo-file.ts";
import { Worktodo } from "../../gimps/worktodo.ts";
import { DATA_DIR } from "../../control/work-files.ts";
import { type WORK_OPTIONS } from "./options.ts";

type WorkConfig = Config<typeof WORK_OPTIONS>;

/**
 * A typical exponent for a first-time test. It is assumed if neither the assignments nor --workpref suggest another.
 */
const FIRST_TEST_EXPONENT = 150_000_000;
const USUAL_EXPONENTS: Readonly<Record<string, number>> = {
	101: 80_000_000,
	151: 80_000_000,
	104: 335_000_000,
	153: 335_000_000,
	160: 20_000_000,
	161: 10_000_000,
};
const PREFERENCES_WITHOUT_PROOFS = new Set(["4", "100", "101", "102", "104"]);

/** Returns the config with the chosen workers and threads, or unchanged without --cores. */
export async function withCores(config: WorkConfig, log: (line: string) => void): Promise<WorkConfig> {
	checkCores(config);
	if (config.cores === null) return config;

	const assignments = ["worktodo.txt", "worktodo.add"]
		.flatMap((name) => new Worktodo(readWorkList(join(config.dir, name))).assignments)
		// Ignore certification assignments, which are too short to affect the choice.
		.filter(({ type }) => type !== "Cert");

	// An empty list will be filled later, so it says nothing about the amount of work.
	const expectsMore = config.primenet || assignments.length === 0;
	const wantsOneThread = config.given.has("threads");
	const { workers, threads, reason } = await divideCores({
		cores: config.cores,
		exponent: typicalExponent(assignments, config),
		assignments: expectsMore || wantsOneThread ? undefined : assignments.length,
		wantsOneThread,
		proof: { power: makesProofs(assignments, config) ? config["proof-power"] : 0, diskGib: config["proof-disk"] },
		dataDir: join(config.dir, DATA_DIR),
		onMeasure: () => log("benchmarking worker and thread counts; this may take a minute or two"),
	});
	log(`using ${plural(workers, "worker")} with ${plural(threads, "thread")}${workers > 1 ? " each" : ""}: ${reason}`);
	return { ...config, workers, threads };
}

/**
 * Whether the upcoming work includes PRP tests, the only kind with proofs. Work that is not listed yet is assumed to
 * follow --workpref.
 */
function makesProofs(assignments: readonly Assignment[], { primenet, workpref }: WorkConfig): boolean {
	const expectsPrp = (primenet || assignments.length === 0) && !PREFERENCES_WITHOUT_PROOFS.has(workpref ?? "");
	return expectsPrp || assignments.some((line) => line.type === "test" && line.kind === "PRP");
}

/** The median exponent of the assignments. Trial factoring counts as 0, because it uses one thread. */
function typicalExponent(assignments: readonly Assignment[], { workpref }: WorkConfig): number {
	const exponents = assignments.map(({ type, exponent }) => (type === "TF" ? 0 : exponent)).toSorted((a, b) => a - b);
	const usual = USUAL_EXPONENTS[workpref ?? ""] ?? FIRST_TEST_EXPONENT;
	return exponents[Math.floor(exponents.length / 2)] ?? usual;
}
