// Chooses the engine for a node's search. The code for graphics cards and external GIMPS programs is loaded only with
// --gpu or --program.
import type { NodeConfig } from "../../options/options.ts";
import { createEngine } from "../../engine/create-engine.ts";
import type { Emit } from "../logging/events.ts";
import type { ProgramEngineOptions } from "./cards/program-engine.ts";
import type { SearchEngine } from "./search-engine.ts";

/**
 * Creates the search engine. Rejects with GpuError if a choice has never matched a card. If `signal` aborts during startup,
 * an idle engine is returned so that the node can stop quickly.
 */
export async function createSearchEngine(
	{ gpu, given, program: commands, commandFolders, "program-timeout": timeoutMs }: NodeConfig,
	options: Omit<ProgramEngineOptions, "cards">,
	emit: Emit,
	signal: AbortSignal = new AbortController().signal,
): Promise<SearchEngine> {
	if (commands.length === 0 && gpu.length === 0) return createEngine(options);

	const { findCards } = await import("../../pipeline/known-cards.ts");
	const { cards, remember } = await findCards(gpu, options);
	remember();

	const { createPipeline } = await import("../../pipeline/pipeline.ts");
	const settings = { ...options, cards, isNiceForCards: given.has("nice") };
	if (commands.length === 0) return createPipeline(settings, { emit });

	const { recognise } = await import("./cards/recognise.ts");
	const { createProgramEngine } = await import("./cards/program-engine.ts");
	try {
		const programs = await Promise.all(
			commands.map((command) => recognise(command, signal, commandFolders?.["program"])),
		);
		return await createProgramEngine(settings, { programs, timeoutMs, emit });
	} catch (error) {
		if (!signal.aborted) throw error;
		return createEngine({ ...options, workers: 0 });
	}
}
