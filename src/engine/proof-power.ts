// Chooses the "power" of the proof of a primality test. A proof of power n can be verified in about 1 / 2^n of the
// test's time, but the test must store 2^n intermediate results (residues) on disk to build it. The defaults follow
// Prime95, the main program of the GIMPS project.
import { join } from "node:path";

/**
 * The lowest proof power that GIMPS accepts. Small exponents still get proofs of lower powers, which
 * `gimps-node verify` can check.
 */
export const MIN_ACCEPTED_POWER = 5;

/** Prime95 uses power 5 above this exponent, and makes no proof below it. */
const POWER_5_EXPONENT = 105_000;
/** The default proof power increases by one above each of these exponents. */
const POWER_THRESHOLDS = [420_000, 1_700_000, 6_700_000, 26_600_000, 106_500_000, 414_200_000] as const;
/**
 * The highest power that a user may request. Each step up doubles the disk space and the work of building the proof.
 */
export const MAX_PROOF_POWER = 12;
/** Each residue is stored with its SHA-256. */
const DIGEST_BYTES = 32;
/**
 * The daily write budget for proofs. A worker writes less than 5 GB a day: normally 3 GB for saves and `own` bytes for
 * proofs. Proofs may use up to `max` bytes by borrowing from the budget for saves.
 */
const PROOF_BYTES_PER_DAY = { own: 1.8e9, max: 4.3e9 };
/** Saves keep at least this share of their write budget, even with a very high proof power. */
const MIN_SHARE_FOR_SAVES = 1 / 20;
/**
 * When daily disk writes are estimated, a test counts as lasting at least this long. Shorter tests get a proof only at
 * the user's request, which the write budget should not overrule.
 */
const MIN_COUNTED_SECONDS = 60;
/**
 * The lowest proof power that other nodes always verify. They skip a proof of a lower power if verifying it would take
 * over a minute.
 */
const ALWAYS_CHECKED_POWER = 5;
/** The target duration of a proof check. It is well below the minute that other nodes allow, as they may be slower. */
const QUICK_CHECK_SECONDS = 20;
/**
 * An ordinary core repeats the test of this exponent in about two hours, and the time grows with the square of the
 * exponent. However fast the prover is, checking its proof should take such a core no longer than that.
 */
const TWO_HOUR_EXPONENT = 8_200_000;

/** The default power for this exponent, or 0 if a proof is not worthwhile. */
export function defaultPower(exponent: number): number {
	if (exponent > POWER_5_EXPONENT) return 5 + POWER_THRESHOLDS.filter((threshold) => exponent > threshold).length;
	// Extends POWER_THRESHOLDS downwards: the power drops by one for each factor of 4 in the exponent.
	return Math.max(0, 5 - Math.ceil(Math.log2(POWER_5_EXPONENT / exponent) / 2));
}

/**
 * The highest power allowed for this exponent. It leaves an average of at least two squarings for each of the 2^power
 * residues.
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

/** The largest power up to the given one whose residues and proof file fit into diskBytes, or 0 if none does. */
export function powerWithin(exponent: number, power: number, diskBytes: number): number {
	while (power > 0 && residueDiskBytes(exponent, power) + proofFileBytes(exponent, power) > diskBytes) power--;
	return power;
}

/** The default power, or a lower one if tests of this duration would wear the disk too fast. */
export function powerForSpeed(exponent: number, testSeconds: number): number {
	let power = defaultPower(exponent);
	const powerForQuickCheck = Math.max(1, Math.ceil(Math.log2(testSeconds / QUICK_CHECK_SECONDS)));
	const powerForOrdinaryCore = Math.ceil(2 * Math.log2(exponent / TWO_HOUR_EXPONENT));
	const lowest = Math.max(Math.min(ALWAYS_CHECKED_POWER, powerForQuickCheck), powerForOrdinaryCore);
	while (power > lowest && proofBytesPerDay(exponent, power, testSeconds) > PROOF_BYTES_PER_DAY.max) power--;
	return power;
}

/**
 * The bytes per day for the saves (checkpoints) of a test with a proof. `usual` is the budget of a test without a
 * proof.
 */
export function saveBytesBesideProof(usual: number, exponent: number, power: number, testSeconds: number): number {
	const excess = Math.max(0, proofBytesPerDay(exponent, power, testSeconds) - PROOF_BYTES_PER_DAY.own);
	return Math.max(usual * MIN_SHARE_FOR_SAVES, usual - excess);
}

/**
 * Estimates the daily disk writes caused by proofs. Each test writes its residues, its proof and a last save of four
 * residues. A node also downloads about one proof for each that it makes.
 */
function proofBytesPerDay(exponent: number, power: number, testSeconds: number): number {
	const bytes = residueDiskBytes(exponent, power) + 2 * proofFileBytes(exponent, power) + 4 * Math.ceil(exponent / 8);
	return (bytes * 86_400) / Math.max(testSeconds, MIN_COUNTED_SECONDS);
}
