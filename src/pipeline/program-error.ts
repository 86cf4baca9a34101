// The failures of an external program. The type of an error says what is at fault, as far as the node has observed, and
// so decides what is tried next (back-off.ts). A program that can run no test at all fails with GpuError.
import { EngineError } from "../engine/engine.ts";

/** The external program works, but produced no result for this particular test, so the test fails. */
export class ProgramError extends EngineError {}

/** A program has ended without a usable proof. */
export class RunError extends ProgramError {
	/**
	 * How far the external program got. "nothing": it reported no iteration. "same": no further than its earlier runs.
	 * "further": beyond those runs. "result": it finished the test.
	 */
	readonly reached: "nothing" | "same" | "further" | "result";

	constructor(message: string, reached: RunError["reached"]) {
		super(message);
		this.reached = reached;
	}
}
