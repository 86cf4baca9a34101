// Pollard's P-1 method for finding a factor q of N = 2^p - 1 (J. M. Pollard, Theorems on factorization and primality
// testing, 1974).
//
// By Fermat's little theorem, a prime q > 3 divides 3^E - 1 whenever E is a multiple of q - 1. Here q - 1 is always 2kp
// for some k. The first stage takes for E 2p times the largest power of each prime up to a bound B1, and computes
// h = 3^E modulo N. If all prime powers in k are at most B1, gcd(h - 1, N) reveals q. The second stage also allows k to
// have one larger prime factor, up to B2.
//
// For example, 2^67 - 1 has the factor 193707721, whose k is 2^2 * 3^3 * 5 * 2677. So B1 = 27 and B2 = 2677 find it.
import { assertIntact, DamagedStateError } from "../checksums.ts";
import { MEMORY_OPTION, MemoryError } from "../engine.ts";
import { bigIntToBytes, bytesToBigInt } from "../integers/residue-bytes.ts";
import { type SaveStore, saveStoreFor } from "../saves/saves.ts";
import { restartAfterDamage } from "../sequence/restart.ts";
import { runSequence, type WorkContext } from "../sequence/sequence-run.ts";
import type { Unshifted } from "../sequence/shifts.ts";
import { reportingPause } from "../task/step-progress.ts";
import { Euclid, MAX_QUICK_EXPONENT } from "./euclid.ts";
import { StageOneDeferred } from "./factoring.ts";
import type { Bounds } from "./p-minus-1-bound.ts";
import { StageOne, stageOneExponent } from "./stage-one.ts";
import { convertOldSave } from "./stage-one-old-saves.ts";
import { coveredUpTo, StageTwo } from "./stage-two.ts";
import { chooseStageTwo, stageTwoStart } from "./stage-two-plan.ts";

interface PMinusOneOutcome {
	/** A proper factor, which may be the product of several factors found at once, or undefined if none was found. */
	readonly factor: bigint | undefined;
	/** The length of the Fourier transform that the first stage squared with. */
	readonly transformLength: number;
}

/**
 * Runs P-1, resuming from a save (checkpoint), if there is one. When aborted, it saves and rejects with the signal's
 * reason.
 */
export function searchPMinusOne(exponent: number, bounds: Bounds, context: WorkContext): Promise<PMinusOneOutcome> {
	return restartAfterDamage(exponent, context, () => runStages(exponent, bounds, context));
}

/** Runs only stage 1, and saves its result for searchPMinusOne(). */
export async function saveStageOne(exponent: number, b1: number, context: WorkContext): Promise<{ factor: null }> {
	const store = storeFor(exponent, [b1], context);
	await restartAfterDamage(exponent, context, () => runStageOne(exponent, { b1, b2: Infinity }, { ...context, store }));
	return { factor: null };
}

function storeFor(exponent: number, bounds: number[], { dataDir, onWarning }: WorkContext): SaveStore | undefined {
	return saveStoreFor(dataDir, `M${exponent}-p-1-${bounds.join("-")}`, onWarning);
}

async function runStages(exponent: number, bounds: Bounds, context: WorkContext): Promise<PMinusOneOutcome> {
	const { b1, b2 } = bounds;
	const euclid = new Euclid(exponent, context);
	const { modulus } = euclid;
	const firstStore = storeFor(exponent, [b1], context);
	const secondStore = storeFor(exponent, [b1, b2], context);
	// Check stage 2's requirements up front, because stage 1 can take days.
	const isStageTwoAhead = b2 > b1 && secondStore?.exists !== true;
	if (isStageTwoAhead && chooseStageTwo(b1, b2, context.squarers.slotsFor(exponent)) === undefined) {
		throw lackOfMemory(exponent);
	}
	if (context.defersStageOne === true && secondStore?.exists !== true) throw new StageOneDeferred(b1);

	const { last: h, transformLength } = await runStageOne(exponent, bounds, { ...context, store: firstStore });
	const product =
		b2 > b1 ? await runStageTwo(exponent, bounds, h, { ...context, store: secondStore, euclid }) : valueOf(h) - 1n;
	let divisor = await euclid.gcd(product);
	// A gcd equal to 2^p - 1 contains all factors and is useless. Fall back on stage 1, which may have found only some.
	if (divisor === modulus) divisor = await euclid.gcd(valueOf(h) - 1n);
	await euclid.removeSaves();
	if (modulus % divisor !== 0n) {
		throw new DamagedStateError("the factor found by P-1 does not divide the number");
	}
	await firstStore?.remove();
	await secondStore?.remove();
	// If even stage 1 found all factors at once, the gcd is 2^p - 1 itself. Retry with half the B1, which may find only
	// some of them.
	if (divisor === modulus && b1 >= 4) return searchPMinusOne(exponent, { b1: Math.floor(b1 / 2), b2: 0 }, context);
	return { factor: divisor === 1n || divisor === modulus ? undefined : divisor, transformLength };
}

function lackOfMemory(exponent: number): MemoryError {
	return new MemoryError(
		`P-1 stage 2 for M${exponent} needs more memory than is allowed: increase ${MEMORY_OPTION}, or omit B2 to run only stage 1`,
	);
}

function valueOf(point: Unshifted): bigint {
	const value = bytesToBigInt(point.residue);
	assertIntact(point, "the result of a stage of P-1");
	return value;
}

type StageContext = WorkContext & { readonly store: SaveStore | undefined };

async function runStageOne(exponent: number, { b1, b2 }: Bounds, context: StageContext) {
	const exponentBits = stageOneExponent(exponent, b1);
	const stored = await context.store?.read({ exponent, kind: "P-1" });
	const squarer = await context.squarers.fastest(exponent, {
		iterations: exponentBits.length,
		isChecked: stored?.state.needsMargin !== true,
		pause: reportingPause(exponent, "tuning", context),
	});

	const saved = stored && convertOldSave(stored, exponentBits, squarer);
	const stage = new StageOne({ squarer, exponentBits, resume: saved?.state });
	const run = await runSequence(stage, { ...context, history: saved?.history });
	// Save the result of stage 1 if a slow step follows: the second stage, or the gcd of large numbers, which can take
	// minutes.
	if (b2 > b1 || exponent > MAX_QUICK_EXPONENT) await run.save();
	return { last: run.last, transformLength: run.transformLength };
}

/**
 * Runs stage 2 of P-1 on h, the result of stage 1. Returns a product whose gcd with 2^p - 1 contains the factors found
 * by either stage.
 */
async function runStageTwo(
	exponent: number,
	{ b1, b2 }: Bounds,
	h: Unshifted,
	context: StageContext & { readonly euclid: Euclid },
): Promise<bigint> {
	const { squarers, store, euclid } = context;
	const toBytes = (value: bigint): Uint8Array => bigIntToBytes(value, Math.ceil(exponent / 8));
	const saved = await store?.read({ exponent, kind: "P-1 stage 2" });
	const covered = saved === undefined ? b1 : coveredUpTo(saved, b1, b2);

	// Stage 2 may skip the smallest primes, because each is covered by one of its multiples below B2.
	const from = stageTwoStart(covered, b2);
	const productSoFar = saved?.state.current.residue ?? toBytes(valueOf(h) - 1n);
	if (from >= b2) return bytesToBigInt(productSoFar);

	// The recurrence method goes through the range several times. `sweep` is its saved progress beyond `covered`.
	const { sweep, maxSlots } = saved?.state ?? {};
	const plan = chooseStageTwo(covered, b2, Math.min(squarers.slotsFor(exponent), maxSlots ?? Infinity), sweep);
	if (plan === undefined) throw lackOfMemory(exponent);

	const base = plan.method === "recurrence" ? toBytes(await addInverse(valueOf(h), euclid)) : h.residue;
	context.onStageTwo?.();

	const pause = reportingPause(exponent, "tuning", context);
	const squarer = await squarers.forStageTwo(exponent, { pause, slots: plan.slots, coefficients: plan.length });
	const stage = new StageTwo({
		squarer,
		base,
		plan,
		b1,
		from,
		b2,
		sweep,
		start: productSoFar,
		costSoFar: saved?.state.current.iteration,
		maxSlots,
	});

	// StageTwo computes new checksums for its inputs, which would hide earlier corruption. So verify the inputs against
	// their original checksums now.
	for (const input of [h, saved?.state.current ?? h]) assertIntact(input, "the start of the second stage of P-1");

	const { last, save } = await runSequence(stage, { ...context, history: saved?.history });
	if (exponent > MAX_QUICK_EXPONENT) await save();
	return valueOf(last);
}

/** Returns h + 1/h modulo 2^p - 1, with which one method of the second stage begins. */
async function addInverse(h: bigint, euclid: Euclid): Promise<bigint> {
	return (h + (await euclid.inverse(h))) % euclid.modulus;
}
