// What the pipeline logs. A node and `work` each have their own wording for it.
import { DAY_MS } from "../search/limits.ts";

const BEHIND_HINT = "use fewer --workers, more --threads or a lower --nice";

type Problem = { readonly program: string; readonly reason: string };

/** The fields of each event, by its name. */
export interface PipelineEvents {
	/** A built-in card has passed its self-test for exponents of this size. */
	readonly "card-ready": {
		readonly program: string;
		readonly kernel: string;
		readonly exponent: number;
		readonly ms_per_iteration: number;
	};
	readonly "program-paused": Problem & { readonly failures: number; readonly seconds_paused: number };
	readonly "search-failed": { readonly err: Error };
	readonly "processor-behind": Problem & { readonly hint: string };
}

export type Emit = (
	...event: { [Name in keyof PipelineEvents]: [Name, PipelineEvents[Name]] }[keyof PipelineEvents]
) => void;

export interface Surroundings {
	readonly emit: Emit;
	readonly now: () => number;
	readonly after: (ms: number, callback: () => void) => void;
}

/** Logs at most once a day that the processor cannot keep up with a device, and warns of it for that day. */
export class ProcessorLag {
	readonly #surroundings: Surroundings;
	#latest = { reason: "", at: -Infinity };

	constructor(surroundings: Surroundings) {
		this.#surroundings = surroundings;
	}

	get warnings(): string[] {
		const { reason, at } = this.#latest;
		return this.#surroundings.now() - at < DAY_MS ? [`The CPU cannot keep up: ${reason}; ${BEHIND_HINT}.`] : [];
	}

	record(program: string, reason: string): void {
		if (this.warnings.length > 0) return;

		this.#latest = { reason, at: this.#surroundings.now() };
		this.#surroundings.emit("processor-behind", { program, reason, hint: BEHIND_HINT });
	}
}
