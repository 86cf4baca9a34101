// Applies --gpu to `gimps-node work`: chooses the cards, and creates the engine that keeps them busy.
import { join } from "node:path";
import { DATA_DIR } from "../../control/work-files.ts";
import type { Engine, EngineOptions } from "../../engine/engine.ts";
import type { Config } from "../../options/reading.ts";
import { TESTS_PER_DEVICE } from "../../pipeline/assign.ts";
import type { Emit } from "../../pipeline/events.ts";
import { findCards } from "../../pipeline/known-cards.ts";
import { createPipeline } from "../../pipeline/pipeline.ts";
import type { WORK_OPTIONS } from "./options.ts";

export interface WorkCards {
	/** How many assignments are in progress at once: a card has one to test and one to factor. */
	readonly lines: number;
	readonly createEngine?: (options: EngineOptions, log: (line: string) => void) => Promise<Engine>;
}

/** Rejects with GpuError if a choice has never matched a card. */
export async function chooseCards({
	gpu,
	kernel,
	dir,
	workers,
	given,
}: Config<typeof WORK_OPTIONS>): Promise<WorkCards> {
	const { cards, remember } = await findCards(gpu, { kernel, dataDir: join(dir, DATA_DIR) });
	if (cards.length === 0) return { lines: workers };

	const settings = { cards, isNiceForCards: given.has("nice"), factorers: workers + cards.length };
	return {
		lines: workers + TESTS_PER_DEVICE * cards.length,
		createEngine: (options, log) => {
			remember();
			return createPipeline({ ...options, ...settings }, { emit: (...event) => log(sentenceOf(...event)) });
		},
	};
}

function sentenceOf(...[name, facts]: Parameters<Emit>): string {
	if (name === "search-failed") return facts.err.message;

	const card = facts.program;
	if (name === "card-ready") {
		return `${card} needs ${facts.ms_per_iteration} ms per squaring near M${facts.exponent}, with ${facts.kernel}`;
	}
	if (name === "program-paused") return `paused ${card} for ${facts.seconds_paused} s: ${facts.reason}`;
	return `the processor cannot keep up with ${card}: ${facts.reason}; ${facts.hint}`;
}
