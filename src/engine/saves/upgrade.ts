// Converts the old formats of saves, residues and factoring notes when they are read, so that the rest of the engine
// knows one format. Two conversions need squarings, and so run later: sequence/open-prp-save.ts and
// factoring/stage-one-old-saves.ts.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { renameSync } from "../../platform/retrying-files.ts";
import { type Point, withChecksum } from "../checksums.ts";
import { primesUpTo } from "../integers/primes.ts";
import { shiftsAgree } from "../sequence/shifts.ts";
import type { Save, SequenceState } from "./save.ts";

/** Pairing primes up to this bound would take centuries. */
const MAX_PAIRED_PRIME = 2 ** 40;

/** The ways in which old headers give the position of P-1's second stage, in place of `coveredUpTo`. */
export interface OldPosition {
	readonly doneUpTo?: number;
	readonly pairing?: { readonly from: number; readonly reach: number };
}

/** Returns a decoded save in the current format. */
export function upgradeSave(save: Save, header: OldPosition & { readonly checkDue?: boolean | undefined }): Save {
	const upgraded = (fields: Partial<SequenceState>): Save => ({ ...save, state: { ...save.state, ...fields } });
	const { kind, current, verified, gerbicz } = save.state;

	if (header.pairing !== undefined) return upgraded({ coveredUpTo: coveredByPairs(header.pairing, current.iteration) });
	if (header.doneUpTo !== undefined) return upgraded({ coveredUpTo: header.doneUpTo });
	if (kind === "LL" && verified.checksum === undefined) return upgraded({ verified: withChecksum(verified) });

	// Without the Gerbicz check, the current residue is the only one to roll back to.
	if (kind === "P-1" && gerbicz === undefined) {
		const point = withChecksum(current);
		return upgraded({ current: point, verified: point });
	}

	// Without `checkDue`, the check comes after `block` blocks, and after the last one.
	if (gerbicz !== undefined && header.checkDue === undefined) {
		const done = current.iteration - verified.iteration;
		const isLast = done === gerbicz.block ** 2 || current.iteration >= save.iterations;
		return upgraded({ gerbicz: { ...gerbicz, checkDue: done > 0 && done % gerbicz.block === 0 && isLast } });
	}

	return save;
}

/**
 * Returns a number up to which all primes are certainly covered. Each multiplication covered one prime or a pair. The
 * primes ascended from `from`, except that those of a pair were up to 2 * reach apart.
 */
function coveredByPairs({ from, reach }: NonNullable<OldPosition["pairing"]>, multiplications: number): number {
	let primesLeft = multiplications;
	for (const prime of primesUpTo(MAX_PAIRED_PRIME)) {
		if (prime > from && primesLeft-- === 0) return Math.max(from, prime - 2 * reach);
	}
	return from;
}

/** Checks a point without a checksum as far as possible: its iteration must fit its shift. */
export function isPlausible(point: Point, { current, exponent }: SequenceState): boolean {
	return point.checksum !== undefined || shiftsAgree(point, current, exponent);
}

/** Checks a factoring note without a checksum as far as possible: by the types of its fields. */
export function isPlausibleNote(note: Readonly<Record<string, unknown>>): boolean {
	const { exponent, tried, b1 = 0, b2 = 0, b1Done = false, ...others } = note;
	const hasOthers = Object.keys(others).length > 0;
	return [exponent, tried, b1, b2].every(Number.isSafeInteger) && typeof b1Done === "boolean" && !hasOthers;
}

/** Renames the ".unverified" files, which hold the residues since the last error check. */
export function upgradeResidues(folder: string): void {
	for (const name of readdirSync(folder).filter((each) => each.endsWith(".unverified"))) {
		renameSync(join(folder, name), join(folder, `${Number.parseInt(name, 10)}.residue`));
	}
}
