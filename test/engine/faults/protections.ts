// The engine's protections against a flipped bit. Some of them matter for microseconds only, which a
// few hundred random faults would miss. So each comes with a fault that is aimed at it, the message
// with which it must notice that fault, and the edit that removes it.
import type { Edit } from "./open-engine.ts";

export interface Aim {
	readonly scenario: string;
	/** One of the moments that match is drawn. For a file, the work is stopped there. */
	readonly from: RegExp;
	/** The bit flips at the next moment that matches this. Default: at once. */
	readonly at?: RegExp;
	readonly target: RegExp;
	/** Whether the work is stopped at the drawn moment although the target is not a file. */
	readonly stops?: boolean;
}

interface Protection extends Aim {
	/** Default: 3. A file needs more, because the bit is drawn from all of it. */
	readonly runs?: number;
	/** At least one of the runs must log this. */
	readonly message: RegExp;
	readonly removal: Edit;
}

const PRP = "PRP of a prime";
const PROVED = "PRP of a prime, with a proof";
const WHILE_SQUARING = /after GerbiczSequence.square$/;
const IN_SAVE = { scenario: PRP, from: WHILE_SQUARING, at: /after SaveStore.write/, runs: 12 };
const IN_STORED_RESIDUE = { scenario: PROVED, from: /before Prover.prove/, target: /^file \*.residue, before/ };

export const PROTECTIONS: Readonly<Record<string, Protection>> = {
	"gerbicz-equation": {
		scenario: PRP,
		from: /after TransformSquarer.digitsOf/,
		target: /^returned$/,
		runs: 6,
		message: /check failed at/,
		removal: ["sequence/gerbicz.ts", "this.#digest() === expected", "true"],
	},
	"checksum-of-tables": {
		scenario: "LL of a prime",
		from: /before LucasLehmer.advance/,
		target: /^TransformSquarer.tables/,
		runs: 60,
		message: /a table of the transform has changed/,
		removal: ["sequence/sequence.ts", "this.squarer.assertIntact();", ""],
	},
	"checksum-of-tables-side-by-side": {
		scenario: "LL side by side",
		from: /before LaneSequences.advance/,
		target: /^LaneSquarer.tables/,
		runs: 20,
		message: /a table of the transform has changed/,
		removal: ["sequence/lane-sequences.ts", "this.#squarer.assertIntact();", ""],
	},
	"checksum-at-rollback": {
		scenario: PRP,
		from: /after GerbiczSequence.\$squareProduct/,
		target: /^ProbablePrime.verified.residue/,
		message: /the residue to continue from has changed/,
		removal: ["sequence/sequence.ts", ".checksum !== expected", ".checksum < 0"],
	},
	"checksum-at-save": {
		scenario: PRP,
		from: /before GerbiczSequence.state/,
		target: /^ProbablePrime.verified.residue/,
		message: /the last verified residue has changed/,
		removal: ["sequence/sequence.ts", 'assertIntact(this.verified, "the last verified residue");', ""],
	},
	"checksum-in-save": {
		...IN_SAVE,
		target: /^file \*.save, before/,
		message: /was damaged before it was written/,
		removal: ["saves/save-file.ts", "if (!isIntact(point))", "if (false)"],
	},
	"checksum-of-final": {
		scenario: PRP,
		from: /before GerbiczSequence.result/,
		target: /^ProbablePrime.final.residue/,
		message: /a residue has changed/,
		removal: ["sequence/shifts.ts", 'assertIntact(point, "a residue");', ""],
	},
	"checksum-of-unshifted": {
		scenario: PRP,
		from: /after GerbiczSequence.result/,
		target: /^returned.residue/,
		message: /the final residue has changed/,
		removal: ["sequence/residue-result.ts", 'assertIntact(last, "the final residue");', ""],
	},
	"checksum-of-result": {
		scenario: PRP,
		from: /^result$/,
		target: /^result.(prime|res64)$/,
		message: /the pool refuses/,
		removal: ["process/check-result.ts", "checksum === checksumOfResult(result) && ", ""],
	},
	"compute-twice": {
		scenario: "LL of a prime",
		from: /before Sequence.readPoint/,
		at: /after TransformSquarer.readBytes/,
		target: /^returned$/,
		message: /two conversions/,
		removal: ["checksums.ts", "value.checksum !== checksum", "false"],
	},
	counters: {
		scenario: PRP,
		from: WHILE_SQUARING,
		target: /^ProbablePrime.(shift|iteration)$/,
		message: /the iteration or the shift has changed/,
		removal: ["sequence/sequence.ts", "if (!agree)", "if (false)"],
	},
	"block-in-save": {
		scenario: PRP,
		from: WHILE_SQUARING,
		at: /before SaveStore.write/,
		target: /^argument\[\].state.gerbicz.block$/,
		stops: true,
		runs: 12,
		message: /the state of the error check is invalid/,
		removal: ["sequence/gerbicz.ts", " || this.blockLength === this.#savedBlockLength", ""],
	},
	"counters-at-jacobi": {
		scenario: "LL of a composite",
		from: /before LucasLehmer.check/,
		runs: 8,
		target: /^LucasLehmer.shift$/,
		message: /the iteration or the shift has changed/,
		removal: ["sequence/lucas-lehmer.ts", "this.assertCountersAgree();", ""],
	},
	"checksum-side-by-side": {
		scenario: "LL side by side",
		from: /after LaneSequences.\$points/,
		target: /^returned\[\].residue$/,
		runs: 30,
		message: /batch of tests: a residue has changed/,
		removal: ["sequence/lane-sequences.ts", 'for (const point of points) assertIntact(point, "a residue");', ""],
	},
	"counters-side-by-side": {
		scenario: "PRP side by side",
		from: /after LaneSequences.advance/,
		target: /^LaneSequences.shifts/,
		message: /batch of tests: an iteration or a shift/,
		removal: ["sequence/lane-sequences.ts", "!this.#starts.every(agrees)", "false"],
	},
	"continue-from-final": {
		scenario: PRP,
		from: /before GerbiczSequence.\$keepFinal/,
		at: /after TransformSquarer.readBytes/,
		target: /^returned$/,
		message: /check failed at/,
		removal: ["sequence/gerbicz.ts", "this.squarer.load(this.#final.residue);", ""],
	},
	"continue-from-stored": {
		scenario: PROVED,
		from: /before ResidueStore.add/,
		target: /^argument\[\]$/,
		message: /check failed at/,
		removal: ["sequence/prp.ts", "this.squarer.load(this.#storeResidue(", "(this.#storeResidue("],
	},
	"old-verified": {
		...IN_SAVE,
		target: /^file .* of version 1.1.0/,
		message: /check failed at/,
		removal: ["sequence/open-prp-save.ts", "canCompare && equalBytes > quotient.length / 2", "false"],
	},
	"old-counters": {
		...IN_SAVE,
		target: /^file .* of version 1.1.0/,
		runs: 20,
		message: /contradict each other/,
		removal: ["saves/save-file.ts", "shiftsAgree(point, current, exponent)", "true"],
	},
	"old-final": {
		...IN_SAVE,
		from: /after GerbiczSequence.\$keepFinal/,
		target: /^file .* of version 1.1.0/,
		message: /the final residue in its save is wrong/,
		removal: ["sequence/open-prp-save.ts", "Buffer.compare(squarer.readBytes(), current.residue) !== 0", "false"],
	},
	"proof-verified": {
		...IN_STORED_RESIDUE,
		message: /its proof failed/,
		removal: ["proof/prover.ts", "if (verdict.refusal !== null)", "if (false)"],
	},
	"failed-is-not-missing": {
		...IN_STORED_RESIDUE,
		message: /was recomputed/,
		removal: ["proof/prover.ts", "return { failure: error.message };", "return undefined;"],
	},
	"verdict-twice": {
		scenario: "verification of a prime's proof",
		from: /after TransformSquarer.\$bigIntToBytes/,
		target: /^returned$/,
		runs: 8,
		message: /its final residue has changed/,
		removal: ["proof/verify-proof.ts", "!== expected || !isIntact(final)", "< 0"],
	},
	"steps-of-fold": {
		scenario: "verification of a prime's proof",
		from: /before TransformSquarer.digitsOf/,
		at: /after StageSave.write/,
		target: /^file \*.stage, before/,
		runs: 100,
		// The save is ignored without a message.
		message: /^$/,
		removal: ["proof/verify-proof.ts", "<= 2 * power", "< Infinity"],
	},
	"modulus-of-bigint": {
		scenario: "PRP of M523",
		from: WHILE_SQUARING,
		target: /^BigIntSquarer.modulus/,
		message: /round-off/,
		removal: ["squaring/bigint-squarer.ts", "this.#isMersenne && this.#modulus + 1n", "false && this.#modulus + 1n"],
	},
	// Aims at all that the stage holds, so it fails for a new field that has no protection.
	"state-of-p-1": {
		scenario: "both stages of P-1",
		from: /before StageTwo.(check|advance)/,
		target: /^StageTwo\./,
		runs: 150,
		message: /the state of the second stage of P-1 has changed/,
		removal: ["checksums.ts", "checksumOfData(value) !== this.#checksums.get(key)", "false"],
	},
	"exponent-of-p-1": {
		scenario: "first stage of P-1",
		from: /after StageOne.square$/,
		target: /^StageOne.bits/,
		message: /the exponent of P-1 has changed/,
		removal: ["factoring/stage-one.ts", "!== this.#checksumOfBits", "< 0"],
	},
};
