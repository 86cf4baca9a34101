// Applies --gpu to `gimps-node work`: chooses the cards, and creates the engine that keeps them busy.
import type { Engine, EngineOptions } from "../../engine/engine.ts";
import type { Config } from "../../options/reading.ts";
import { type Emit, TESTS_PER_CARD } from "../../pipeline/dispatcher.ts";
import { createPipeline, findCards } from "../../pipeline/pipeline.ts";
import type { WORK_OPTIONS } from "./options.ts";

export interface WorkCards {
	readonly count: number;
	/** How many assignments are in progress at once: a card has one to test and one to factor. */
	readonly lines: number;
	readonly createEngine?: (options: EngineOptions, log: (line: string) => void) => Promise<Engine>;
}

/** Rejects with GpuError if a chosen card cannot be used. */
export async function chooseCards({ gpu, workers, given }: Config<typeof WORK_OPTIONS>): Promise<WorkCards> {
	const cards = await findCards(gpu);
	const settings = { cards, isNiceForCards: given.has("nice"), factorers: workers + cards.length };
	return {
		count: cards.length,
		lines: workers + TESTS_PER_CARD * cards.length,
		...(cards.length > 0 && {
			createEngine: (options, log) =>
				createPipeline({ ...options, ...settings }, (...event) => log(sentenceOf(...event))),
		}),
	};
}

function sentenceOf(...[name, facts]: Parameters<Emit>): string {
	const card = facts.program;
	if (name === "card-ready") return `${card} needs ${facts.ms_per_iteration} ms per squaring near M${facts.exponent}`;
	if (name === "program-paused") return `paused ${card} for ${facts.seconds_paused} s: ${facts.reason}`;
	return `the processor cannot keep up with ${card}: ${facts.reason}; ${facts.hint}`;
}
