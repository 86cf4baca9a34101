// Reads the save of a probable-prime test, and verifies one that has no checksums for its "points" (residues with their
// iteration numbers): an old format of ours, or Prime95's. That file's checksum was taken only when it was written, and
// a bit may have flipped during the hours before. So arithmetic must show that its points are right. That takes up to
// two blocks of squarings, after which the test sees only the current format. gerbicz.ts explains the notation.
import { explainIfRefused } from "../../platform/file-error.ts";
import { DamagedStateError, type Point, withChecksum } from "../checksums.ts";
import { inSteps } from "../host/steps.ts";
import { type Pause, pauseUnlessAborted, runInThread } from "../host/thread-task.ts";
import { HALF_GCD_MODULE, inverse } from "../integers/half-gcd.ts";
import { bytesToBigInt, isZero } from "../integers/residue-bytes.ts";
import type { Save, SequenceState } from "../saves/save.ts";
import type { SaveStore } from "../saves/saves.ts";
import type { Squarer } from "../squaring/squarer.ts";
import type { WorkContext } from "./sequence-run.ts";

/** The minimum size for comparing residues byte by byte. Shorter ones could resemble each other by chance. */
const MIN_BYTES_TO_COMPARE = 16;

type OpeningContext = Pick<WorkContext, "squarers" | "signal" | "onWarning">;

/** If the save proves wrong, this moves it aside and rejects with DamagedStateError. */
export async function openPrpSave(
	store: SaveStore | undefined,
	{ exponent, iterations }: { readonly exponent: number; readonly iterations: number },
	context: OpeningContext,
): Promise<Save | undefined> {
	const saved = await store?.read({ exponent, kind: "PRP", iterations });
	if (store === undefined || saved === undefined) return undefined;

	const { current, verified, gerbicz } = saved.state;
	const hasChecksums = [current, verified, gerbicz?.final ?? current].every(({ checksum }) => checksum !== undefined);
	if (hasChecksums) return saved;

	try {
		return await verifyOldSave(saved, context);
	} catch (error) {
		if (error instanceof DamagedStateError) await explainIfRefused(store.refuseLatest());
		throw error;
	}
}

/** Returns a save with a single, verified point: the latest one that is right, but not beyond the test's end. */
export async function verifyOldSave(save: Save, { squarers, signal, onWarning }: OpeningContext): Promise<Save> {
	const { exponent, current, gerbicz } = save.state;
	const at = (point: Point): Save => ({
		...save,
		state: { ...save.state, current: point, verified: point, gerbicz: undefined },
	});
	const pause = pauseUnlessAborted(signal);
	const squarer = await squarers.fastest(exponent, { pause });

	try {
		const latest = withChecksum(gerbicz?.final ?? current);
		squarer.load(latest.residue);
		await square(squarer, current.iteration - latest.iteration, pause);
		if (latest.iteration > save.iterations || Buffer.compare(squarer.readBytes(), current.residue) !== 0) {
			throw new DamagedStateError("the final residue in its save is wrong");
		}

		const earlier = await findRollBack(save.state, squarer, pause);
		if (earlier === undefined) return at(latest);
		if (earlier.iteration > save.iterations) throw new DamagedStateError("its save fails the error check");

		onWarning(`M${exponent}: check failed at iteration ${current.iteration}, rolling back to ${earlier.iteration}`);
		const { errors, failedChecks = 0 } = save.history;
		return { ...at(earlier), history: { ...save.history, errors: errors + 1, failedChecks: failedChecks + 1 } };
	} finally {
		squarer.close();
	}
}

/**
 * Squares the squarer's value, which is the current residue, to the end of its block, and runs the Gerbicz check there.
 * Returns undefined if it passes, and otherwise the point to roll back to.
 */
async function findRollBack(state: SequenceState, squarer: Squarer, pause: Pause): Promise<Point | undefined> {
	const { current, verified, gerbicz } = state;
	if (gerbicz === undefined) {
		// The save was written right after a check, so its two points are copies of one.
		if (Buffer.compare(current.residue, verified.residue) === 0) return undefined;
		throw new DamagedStateError("its save fails the error check");
	}

	const { block, product, checkDue } = gerbicz;
	const times = (a: Uint8Array, b: Uint8Array): Uint8Array => {
		squarer.load(a);
		squarer.multiply(squarer.digitsOf(b));
		return squarer.readBytes();
	};

	await square(squarer, checkDue ? 0 : block - ((current.iteration - verified.iteration) % block), pause);
	const nextProduct = times(squarer.readBytes(), product);

	squarer.load(product);
	await square(squarer, block, pause);
	const power = squarer.readBytes();
	if (!isZero(nextProduct) && Buffer.compare(times(power, verified.residue), nextProduct) === 0) return undefined;

	const modulus = (1n << BigInt(squarer.exponent)) - 1n;
	squarer.load(await runInThread(HALF_GCD_MODULE, inverse, [bytesToBigInt(power), modulus], pause));
	return repaired(verified, times(squarer.readBytes(), nextProduct));
}

/**
 * `quotient` is d(k) / d(k-1)^(2^L). That is the last verified residue x(v) if the squarings were right, and otherwise
 * a random number. So if it matches most bytes of the saved x(v), the saved copy was corrupted and the quotient
 * replaces it. Otherwise the error was in the squarings.
 */
function repaired(verified: Point, quotient: Uint8Array): Point {
	if (verified.checksum !== undefined) return verified;

	const equalBytes = quotient.reduce((count, byte, i) => count + Number(byte === verified.residue[i]), 0);
	const canCompare = quotient.length >= MIN_BYTES_TO_COMPARE;
	if (canCompare && equalBytes > quotient.length / 2) return withChecksum({ ...verified, residue: quotient });

	// The saved residue seems right, but its iteration number could be corrupt. Trust it only if the shift is non-zero,
	// because the shifts then cross-check the iteration.
	if (canCompare && verified.shift !== 0) return withChecksum(verified);

	throw new DamagedStateError("its save fails the error check");
}

async function square(squarer: Squarer, squarings: number, pause: Pause): Promise<void> {
	const range = { exponent: squarer.exponent, from: 0, to: squarings };
	for (const _ of inSteps(range, (__, count) => squarer.square(count))) await pause();
}
