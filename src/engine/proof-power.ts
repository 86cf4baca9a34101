// Chooses the "power" of the proof of a primality test. A proof of power n can be verified in about
// 1 / 2^n of the test's time, but the test must store 2^n intermediate results (residues) on disk
// to build it. The defaults follow Prime95, the main program of the GIMPS project.
import { join } from "node:path";

/** Prime95 uses power 5 above this exponent, and makes no proof below it. */
const POWER_5_EXPONENT = 105_000;
/** Above each of these exponents, the power goes up by one more. */
const POWER_THRESHOLDS = [420_000, 1_700_000, 6_700_000, 26_600_000, 106_500_000, 414_200_000] as const;
/**
 * The highest power that a user may request. Each step up doubles the disk space and the work of
 * building the proof.
 */
export const MAX_PROOF_POWER = 12;
/** Each residue is stored with its SHA-256. */
const DIGEST_BYTES = 32;

/** The default power for this exponent, or 0 if a proof is not worthwhile. */
export function defaultPower(exponent: number): number {
	if (exponent > POWER_5_EXPONENT) return 5 + POWER_THRESHOLDS.filter((threshold) => exponent > threshold).length;
	// Continues the pattern downwards: one less for each factor of 4.
	return Math.max(0, 5 - Math.ceil(Math.log2(POWER_5_EXPONENT / exponent) / 2));
}

/**
 * The highest power allowed for this exponent. It leaves an average of at least two squarings for
 * each of the 2^power residues.
 */
export function maxPower(exponent: number): number {
	return Math.min(MAX_PROOF_POWER, Math.max(0, Math.floor(Math.log2(exponent)) - 1));
}

export function residueFolder(dataDir: string, exponent: number): string {
	return join(dataDir, "tests", `M${exponent}-prp-residues`);
}

/** Disk space in bytes that the residues need until the test ends. */
export function residueDiskBytes(exponent: number, power: number): number {
	return 2 ** power * (Math.ceil(exponent / 8) + DIGEST_BYTES);
}

export function proofFileBytes(exponent: number, power: number): number {
	return (power + 1) * Math.ceil(exponent / 8);
}

/**
 * The largest power up to the given one whose residues and proof file fit into diskBytes, or 0 if
 * none does.
 */
export function powerWithin(exponent: number, power: number, diskBytes: number): number {
	while (power > 0 && residueDiskBytes(exponent, power) + proofFileBytes(exponent, power) > diskBytes) power--;
	return power;
}
