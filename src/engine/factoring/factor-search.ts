// Handles a request to search for a factor of 2^p - 1 in a compute process. It fills in the request's defaults and runs
// one of two methods. Trial factoring ("TF") tries the candidates
// 2kp + 1 in a range of sizes, given in bits. Pollard's "P-1" finds larger factors, with an effort set by the bounds B1
// and B2. A search that was stopped resumes from its save.
import { EngineError, type FactorProgress, type FactorResult, type FactorSearch, type TrialSearch } from "../engine.ts";
import { now } from "../host/machine.ts";
import { MAX_K_BITS, MAX_SUGGESTED_B2, MIN_B1_WITH_B2 } from "../limits.ts";
import { savedBounds } from "../saves/saves.ts";
import type { WorkContext } from "../sequence/sequence-run.ts";
import { measuredProgress } from "../task/step-progress.ts";
import type { Factoring } from "./factoring.ts";
import { bestBounds, type Bounds, costInSquarings } from "./p-minus-1-bound.ts";
import { searchPMinusOne } from "./p-minus-1.ts";
import { chooseStageTwo } from "./stage-two-plan.ts";
import { bitsForK, kForBits } from "./trial-factoring.ts";

type PMinusOneSearch = Exclude<FactorSearch, TrialSearch>;

/**
 * With this ratio of B2 to B1, the second stage of P-1 typically takes 0.1 to 5 times as long as the first, depending
 * on B1 and the memory.
 */
const BALANCED_B2_RATIO = 30;

export interface FactorOrder {
	readonly exponent: number;
	readonly search: FactorSearch;
}

export interface FactoringContext extends Omit<WorkContext, "onProgress"> {
	readonly factoring: Factoring;
	readonly onProgress: (progress: FactorProgress) => void;
}

/**
 * Runs a factor search. If aborted, it saves and rejects with the signal's reason. Rejects with EngineError if this
 * machine cannot run the search.
 */
export async function searchFactor(
	{ exponent, search }: FactorOrder,
	context: FactoringContext,
): Promise<FactorResult> {
	const started = now();
	const { factor, ...details } = await (search.method === "TF"
		? runTrialFactoring(exponent, search, context)
		: runPMinusOne(exponent, search, context));
	return {
		...details,
		exponent,
		factor: factor === undefined ? null : String(factor),
		seconds: (now() - started) / 1000,
	};
}

async function runTrialFactoring(
	exponent: number,
	search: TrialSearch,
	{ factoring, signal, onProgress }: FactoringContext,
) {
	const { from = bitsForK(1, exponent) } = search;
	const defaultBits = (): number => {
		const worthwhileBits = bitsForK(factoring.trialLimit(exponent), exponent);
		return search.from === undefined ? worthwhileBits : Math.floor(worthwhileBits);
	};

	const bits = Math.max(from, search.bits ?? defaultBits());
	// Nothing to do. This also happens if the search should start beyond the worthwhile size, such as at 99 bits.
	if (bits === from) return { method: "TF", from, bits, factor: undefined } as const;

	// The search never goes beyond the square root of 2^p - 1.
	const fromK = kForBits(Math.min(from, exponent / 2), exponent);
	const toK = kForBits(Math.min(bits, exponent / 2), exponent);
	if (toK > 2 ** MAX_K_BITS) throw new EngineError(`M${exponent} has too many candidates below 2^${bits}`);
	const report = measuredProgress((done, secondsToGo) => onProgress({ exponent, kind: "TF", bits, done, secondsToGo }));
	const onTried = (k: number): void => report(Math.min(1, (k - fromK) / (toK - fromK)));

	const range = { exponent, fromK: Math.max(1, Math.floor(fromK)), toK: Math.ceil(toK) };
	return { method: "TF", from, bits, factor: await factoring.trialFactor(range, signal, onTried) } as const;
}

async function runPMinusOne(exponent: number, search: PMinusOneSearch, context: FactoringContext) {
	const slots = context.squarers.slotsFor(exponent);
	// Choose B1 for the memory that the user requested, even if this machine has less: stage 1 doesn't need that memory,
	// and the search may move to a larger machine. Choose B2 for the memory available here, on every resume until stage 2
	// starts.
	const { b1 } = boundsFor(exponent, search, context.squarers.slotsFor(exponent, Infinity), context);
	const chosen = { ...boundsFor(exponent, search, slots, context), b1 };
	const begun = search.b1 === "auto" ? savedBounds(context.dataDir, exponent) : undefined;
	const bounds = begun === undefined ? chosen : boundsForResuming(begun, chosen, slots);
	if (bounds.b1 === 0) return { method: "P-1", ...bounds, factor: undefined, transformLength: 0 } as const;

	return { method: "P-1", ...bounds, ...(await searchPMinusOne(exponent, bounds, context)) } as const;
}

/**
 * Chooses the bounds for a resumed P-1 search. The best bounds depend on the memory, and may have changed since the
 * search began. Its saved work is kept unless it is still in stage 1 with a B1 that is far too small. `slots` is the
 * memory, in numbers of p bits.
 */
function boundsForResuming(begun: Pick<Bounds, "b1"> & Partial<Bounds>, best: Bounds, slots: number): Bounds {
	const { b1, b2 } = begun.b2 !== undefined || begun.b1 >= best.b1 / 2 ? { ...best, ...begun } : best;
	const fitsMemory = Number.isFinite(costInSquarings(slots, { b1, b2 }));
	return { b1, b2: fitsMemory ? b2 : 0 };
}

function boundsFor(exponent: number, search: PMinusOneSearch, slots: number, { factoring }: FactoringContext): Bounds {
	if (search.b1 === "auto") {
		// All factors are larger than 2p, so smaller sizes count as already searched.
		const factoredBits = Math.max(search.factoredBits, bitsForK(1, exponent));
		return bestBounds({ exponent, factoredBits, slots, ...factoring.prices(exponent, search.testsSaved) });
	}

	const { b1, b2 = 0 } = search;
	if (b2 !== "auto") return { b1, b2 };

	const balanced = Math.min(MAX_SUGGESTED_B2, BALANCED_B2_RATIO * b1);
	const canRunStageTwo = b1 >= MIN_B1_WITH_B2 && chooseStageTwo(b1, balanced, slots) !== undefined;
	return { b1, b2: canRunStageTwo ? balanced : 0 };
}
