// Converts the engine's full test result into a TestOutcome: the factor or residue that the search publishes to other
// nodes.
import type { ResidueResult, TestResult } from "../../engine/engine.ts";
import { VERSION } from "../../platform/version.ts";
import type { Provenance } from "../../search/provenance.ts";
import type { Proof } from "../../search/payloads.ts";
import type { TestOutcome } from "../../search/shared/events.ts";

export function outcomeOf(result: TestResult, proof: Proof | undefined): TestOutcome {
	if ("factor" in result) {
		return { kind: "factor", factor: result.factor, ...(result.b1 !== undefined && { b1: result.b1 }) };
	}
	const { kind, res64, shift, isUnconfirmed } = result;
	const published = proof && { proof, provenance: provenanceOf(result) };
	return { kind, res64, shift, ...published, ...(isUnconfirmed && { isUnconfirmed }) };
}

function provenanceOf({ programLine, transformLength, errors, failedChecks = 0 }: ResidueResult): Provenance {
	return programLine === undefined ? { version: VERSION, transformLength, errors, failedChecks } : { programLine };
}
