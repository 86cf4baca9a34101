// Applies --cores to `gimps-node work`: finds out what kind of work lies ahead, and lets the engine
// choose workers and threads for it.
import { join } from "node:path";
import { checkCores } from "../../config/cores.ts";
import type { Config } from "../../config/reading.ts";
import { divideCores } from "../../engine/cores.ts";
import { readText } from "../../gimps/text-file.ts";
import { Worktodo } from "../../gimps/worktodo.ts";
import { plural } from "../terminal/format.ts";
import { DATA_DIR, type WORK_OPTIONS } from "./options.ts";

type WorkConfig = Config<typeof WORK_OPTIONS>;

/**
 * Without assignments, the work is assumed to be what GIMPS hands out: first tests, or double
 * checks if --workpref says so.
 */
const USUAL_EXPONENT = { firstTest: 150_000_000, doubleCheck: 80_000_000 } as const;
const DOUBLE_CHECK_PREFERENCES = new Set(["101", "151"]);

/** Returns the config with the chosen workers and threads, or unchanged without --cores. */
export async function withCores(config: WorkConfig, log: (line: string) => void): Promise<WorkConfig> {
	checkCores(config);
	if (config.cores === null) return config;
	const { workers, threads, reason } = await divideCores({
		cores: config.cores,
		exponent: typicalExponent(config),
		dataDir: join(config.dir, DATA_DIR),
		onMeasure: () => log("measuring how to use the cores best; this takes up to a minute or two"),
	});
	log(`uses ${plural(workers, "worker")} with ${plural(threads, "thread")}${workers > 1 ? " each" : ""}: ${reason}`);
	return { ...config, workers, threads };
}

/**
 * The median exponent of the assignments. Trial factoring counts as 0, because it uses one thread.
 * Certificates are too short to matter.
 */
function typicalExponent({ dir, workpref }: WorkConfig): number {
	const exponents = ["worktodo.txt", "worktodo.add"]
		.flatMap((name) => new Worktodo(readText(join(dir, name))).assignments)
		.filter(({ type }) => type !== "Cert")
		.map(({ type, exponent }) => (type === "TF" ? 0 : exponent))
		.toSorted((a, b) => a - b);
	const usual = USUAL_EXPONENT[DOUBLE_CHECK_PREFERENCES.has(workpref ?? "") ? "doubleCheck" : "firstTest"];
	return exponents[Math.floor(exponents.length / 2)] ?? usual;
}
