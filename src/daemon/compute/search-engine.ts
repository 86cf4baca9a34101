// The interface of the engine that runs a node's primality tests: the built-in engine, with --gpu the pipeline, and with
// --program cards/program-engine.ts, which adds external GIMPS programs to the pipeline.
import type { PipelineEngine } from "../../pipeline/pipeline.ts";

export interface SearchEngine extends PipelineEngine {
	readonly programs?: {
		/** Whether an external program can run the PRP test of this exponent. */
		readonly accept: (exponent: number) => boolean;
		/** Tests each new program on a known prime, which its tests wait for. Rejects with CommandError if one fails. */
		readonly selfTest: (signal: AbortSignal) => Promise<void>;
	};
}
