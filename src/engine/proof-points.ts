// The iterations at which a test stores residues for its proof, and which of them a folder has. proof/residue-store.ts
// writes the files.
import { readdirSync } from "node:fs";
import { attempt } from "../common/attempt.ts";
import { workFileAt } from "./work-file.ts";

/** The highest iteration whose residue is in the folder, or 0. */
export function lastStoredIteration(folder: string): number {
	return Math.max(0, ...storedIterations(folder));
}

/** The highest power up to `maxPower` for which the folder has all residues up to this iteration. */
export function allowedPower(folder: string, exponent: number, iteration: number, maxPower: number): number {
	const stored = new Set(storedIterations(folder));
	let power = maxPower;
	while (power > 0 && proofPoints(exponent, power).some((point) => point <= iteration && !stored.has(point))) power--;
	return power;
}

function storedIterations(folder: string): number[] {
	const files = attempt(() => readdirSync(folder), []).map(workFileAt);
	return files.flatMap((file) => (file.kind === "residue" ? file.iteration : []));
}

/**
 * The iterations of the 2^power residues, as GIMPS's format prescribes. The test is halved `power` times, rounding up.
 * For example, 127 squarings and power 2 give the spans 64 and 32, and the points 32, 64, 96 and 127. If the shortest
 * span has only a few squarings, rounding can make points coincide, fall out of order or lie beyond the end.
 */
export function proofPoints(squarings: number, power: number): number[] {
	let starts = [0];
	for (let level = 1; level <= power; level++) {
		const span = Math.ceil(squarings / 2 ** level);
		starts = starts.flatMap((start) => [start, start + span]);
	}
	return [...starts.slice(1), squarings];
}
