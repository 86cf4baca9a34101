// The failures of another program. The type of an error says what is at fault, as far as the node has
// observed, and so decides what is tried next (back-off.ts).
import { EngineError } from "../../../engine/engine.ts";

/** The program can compute, but has given no result for this test. The test fails. */
export class ProgramError extends EngineError {}

/** The program can do no test now, as without its driver or on a full disk. The test waits. */
export class CardError extends ProgramError {}

/** A program has ended without a usable proof. */
export class RunError extends ProgramError {
	/** How far it got: no iteration, none beyond its earlier runs, some beyond them, or its result. */
	readonly reached: "nothing" | "same" | "further" | "result";

	constructor(message: string, reached: RunError["reached"]) {
		super(message);
		this.reached = reached;
	}
}
