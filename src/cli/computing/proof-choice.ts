// Chooses the proof that a PRP test makes, so that others can check the test without repeating it. A proof of power n
// is checked in about 1/2^n of the test's time, but the test must store 2^n intermediate values on disk. The power is
// the default or the user's choice, lowered if disk space is short.
import { dirname } from "node:path";
import { optionGroup, UsageError } from "../../options/reading.ts";
import { gib, integer } from "../../options/values.ts";
import type { ProofOptions } from "../../engine/engine.ts";
import * as powers from "../../engine/proof-power.ts";
import { type Patience, planProof } from "../../engine/proof-space.ts";
import { makeFolder } from "../../storage/data-folder.ts";

const GIB = 2 ** 30;

export const PROOF_OPTIONS = optionGroup("Proof:", {
	"proof-power": {
		help: "proof power of a PRP test: each step halves the verification time and doubles the disk space; 0: no proof; default: depends on the exponent",
		read: integer(0, powers.MAX_PROOF_POWER),
	},
	"proof-disk": { help: "maximum disk space for generating one proof, in GiB", fallback: "10", read: gib },
});

interface ProofRequest {
	readonly exponent: number;
	/** The power that the user asked for; null for the default. */
	readonly power: number | null;
	readonly diskGib: number;
	/** Returns the path of the proof file. */
	readonly file: (power: number) => string;
	readonly dataDir: string;
	/** The number of concurrent tests, which share the disk space for proofs. Default: 1. */
	readonly workers?: number;
	readonly patience?: Patience;
}

/**
 * Chooses a proof power that fits on the disk. Returns the proof options (undefined for no proof) and a description for
 * the user. Rejects if the power is too high for the exponent, or a folder is not writable.
 */
export async function chooseProof(request: ProofRequest) {
	const { exponent, power: requested, diskGib, file, dataDir, workers = 1, patience } = request;
	const maxPower = powers.maxPower(exponent);
	if (requested !== null && requested > maxPower) {
		throw new UsageError(`--proof-power: at most ${maxPower} for exponent ${exponent}`);
	}

	const wanted = requested ?? powers.defaultPower(exponent);
	if (wanted === 0) return { proof: undefined, description: "no proof" };

	makeFolder(dataDir);
	const maxBytes = diskGib * GIB;
	const { power, diskBytes } = await planProof({ dataDir, exponent, workers, wanted, maxBytes, patience });
	const lowered =
		power === wanted
			? ""
			: ` instead of ${wanted}, because only ${formatBytes(diskBytes)} of disk space can be used${workers > 1 ? " for each worker" : ""}`;
	if (power === 0) return { proof: undefined, description: `no proof${lowered}` };

	const alternatives = [power - 1, power + 1]
		.filter((other) => other > 0 && other <= maxPower)
		.map((other) => `${other}: ${describeCost(exponent, other)}`);
	const path = file(power);
	// Create the proof's folder now, so that an unwritable path fails before the test runs for weeks.
	makeFolder(dirname(path), "the proof folder");
	const description = `a proof of power ${power}${lowered}: ${describeCost(exponent, power)} (${alternatives.join("; ")}); to be written to ${path}, ${formatBytes(powers.proofFileBytes(exponent, power))}`;
	const proof: ProofOptions = { power, file: path };
	return { proof, description };
}

function describeCost(exponent: number, power: number): string {
	return `${formatBytes(powers.residueDiskBytes(exponent, power))} on disk during the test, checked in 1/${2 ** power} of the test's time`;
}

export function formatBytes(bytes: number): string {
	const units = ["bytes", "KiB", "MiB", "GiB"];
	const unit = Math.min(units.length - 1, Math.max(0, Math.floor(Math.log2(bytes) / 10)));
	return `${Number((bytes / 1024 ** unit).toPrecision(3))} ${units[unit]}`;
}
