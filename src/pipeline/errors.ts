// The failures that the pipeline tells apart. The type of an error says what is at fault, as far as the node has
// observed, and so decides what is tried next: the device, one test on that device, or the disk.
import { EngineError, GpuError } from "../engine/engine.ts";

/** An external program can run no test at all. A card fails with the engine's GpuError instead. */
export class DeviceError extends EngineError {}

export function blamesDevice(error: unknown): error is EngineError {
	return error instanceof GpuError || error instanceof DeviceError;
}

/** The disk keeps a test from running. The test gives up its device until `wait` resolves, or else for a while. */
export class DiskError extends EngineError {
	readonly wait: Promise<unknown> | undefined;

	constructor(message: string, wait?: Promise<unknown>) {
		super(message);
		this.wait = wait;
	}
}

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
