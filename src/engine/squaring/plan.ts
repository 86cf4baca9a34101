// Stores the results of tune.ts in plans.json in the data folder, like FFTW's "wisdom". For each
// length of the Fourier transform, a plan says which kernel (build of the code) and which shape
// (arrangement of the data) were the fastest on this machine. The file is only a cache: if it
// cannot be read or written, the measurements are repeated.
import { cpus } from "node:os";
import { join } from "node:path";
import { attempt } from "../../common/attempt.ts";
import { isRevectorizing, REVECTORIZE_FLAG } from "../host/flags.ts";
import type { KernelName } from "../kernel/variants.ts";
import { readIfPresent, writeAtomically } from "../../platform/atomic-file.ts";
import { explainIfRefused } from "../../platform/file-error.ts";

/** The result of tune() for one length and number of threads, as it is stored in the file. */
export interface PlanEntry {
	readonly length: number;
	readonly kernel: KernelName;
	readonly threads: number;
	/** These three identify the shape (isSameShape()). */
	readonly points: number;
	readonly columnStages: number;
	readonly groupColumns: number;
	readonly msPerIteration: number;
	/** Other programs disturbed the measurement: a later process may repeat it. */
	readonly wasBusy?: true;
	/**
	 * Two measurements in a row chose this shape, so it is not measured again. One is not enough: a
	 * wrong choice could slow tests by a quarter.
	 */
	readonly isSettled?: true;
}

type Plan = readonly PlanEntry[];

export class PlanFile {
	readonly #path: string | undefined;
	readonly #key: string;
	#plan: Plan = [];

	/**
	 * dataDir: null to store nothing. workers: how many processes square at the same time. kernel:
	 * the one expected to be the fastest.
	 */
	constructor(options: {
		readonly dataDir: string | null;
		readonly workers?: number;
		readonly kernel?: string | undefined;
	}) {
		this.#path = options.dataDir === null ? undefined : join(options.dataDir, "plans.json");
		this.#key = planKey(options.workers ?? 1, options.kernel);
	}

	find(length: number, threads: number): PlanEntry | undefined {
		return this.#plan.findLast((entry) => entry.length === length && entry.threads === threads);
	}

	async read(): Promise<void> {
		this.#plan = (await this.#readAllPlans())[this.#key] ?? [];
	}

	/**
	 * Adds an entry and merges the plan into the file. If two processes write at the same time, an
	 * entry may be lost and measured again.
	 */
	async add(entry: PlanEntry): Promise<void> {
		this.#plan = withEntry(this.#plan, entry);
		if (this.#path === undefined) return;
		const content = await this.#readAllPlans();
		const merged = this.#plan.reduce(withEntry, content[this.#key] ?? []);
		const text = JSON.stringify({ ...content, [this.#key]: merged }, null, "\t");
		await explainIfRefused(writeAtomically(this.#path, [`${text}\n`]));
	}

	async #readAllPlans(): Promise<Readonly<Record<string, Plan>>> {
		const bytes = this.#path === undefined ? undefined : await readIfPresent(this.#path).catch(() => undefined);
		// Whatever is damaged is measured again.
		const plans = attempt(() => Object.entries(JSON.parse(bytes?.toString() ?? "{}")), []);
		return Object.fromEntries(plans.map(([key, plan]) => [key, Array.isArray(plan) ? plan.filter(isEntry) : []]));
	}
}

/** The kernel and the shape need no check here: they are only looked up among those that exist. */
function isEntry(value: Partial<PlanEntry> | null): value is PlanEntry {
	return typeof value?.length === "number";
}

/**
 * Returns the plan with this entry, which replaces any earlier one for the same length and number
 * of threads.
 */
function withEntry(plan: Plan, entry: PlanEntry): Plan {
	const others = plan.filter((other) => other.length !== entry.length || other.threads !== entry.threads);
	return [...others, entry];
}

/**
 * Increased when a change to the kernels makes other shapes the fastest. Older measurements stay in
 * the file, unused.
 */
const KERNELS_VERSION = "kernels 8";

/**
 * The file has a separate plan for each combination of things that affect the speed, because a data
 * folder may move to another machine.
 */
function planKey(workers: number, kernel: string | undefined): string {
	const machine = cpus()[0]?.model.trim() ?? process.arch;
	const flag = isRevectorizing() && REVECTORIZE_FLAG;
	const parts = [
		machine,
		`node ${process.versions.node}`,
		flag,
		kernel,
		workers > 1 && `${workers} workers`,
		KERNELS_VERSION,
	];
	return parts.filter(Boolean).join(", ");
}
