// Carries the class of an EngineError from a compute process to the engine, as a code in the "failed" report.
import { EngineError, GpuError, MemoryError, NotAProofError } from "../engine.ts";

const CLASSES = { "not-a-proof": NotAProofError, memory: MemoryError, gpu: GpuError };

export type FailureCode = keyof typeof CLASSES;

export function codeOfFailure(error: EngineError): FailureCode | undefined {
	return (Object.keys(CLASSES) as FailureCode[]).find((code) => error instanceof CLASSES[code]);
}

export function failureOf(reason: string, code: FailureCode | undefined): EngineError {
	return code === undefined ? new EngineError(reason) : new CLASSES[code](reason);
}
