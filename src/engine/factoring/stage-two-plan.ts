// Plans the second stage of P-1 factoring: it estimates the cost of each possible configuration,
// and picks the cheapest that fits into memory. Costs are in squarings, and memory is in "slots",
// each of which holds one number modulo 2^p - 1.
//
// The stage (stage-two.ts) multiplies a running product by a term for each prime up to a bound B2.
// It writes each prime as a "giant step", a multiple of `step`, plus or minus a small "baby step".
// The pair method does one multiplication for each pair of steps that gives a prime. The polynomial
// method works in "passes", each of which gets the terms of many giant steps from one product of
// polynomials; it needs more memory and more preparation.
import { polynomialLength } from "../kernel/points.ts";
import { SLOTS_PER_COEFFICIENT } from "../squaring/squarer.ts";

export interface StageTwoPlan {
	/** Distance between two giant steps. */
	readonly step: number;
	/** The number of coefficients of the polynomials, or 1 for the pair method. */
	readonly length: number;
	/**
	 * Polynomial method: between two passes, the coefficients are multiplied by powers of one number.
	 * This many of those are cached in spare slots.
	 */
	readonly powers: number;
	/** The total memory, and the total cost. */
	readonly slots: number;
	readonly squarings: number;
}

/** Slots for the values that are neither baby steps nor coefficients. */
export const FIXED_SLOTS = 5;
/**
 * Measured costs. product: multiplying two slots. carry: normalizing one coefficient of a product
 * of polynomials. term: multiplying the running product by a slot. pair: multiplying it by the
 * difference of two slots. power: raising a slot to a small power. slot: allocating a slot.
 */
export const COST = { product: 2.2, carry: 2, term: 1.5, pair: 1.4, power: 25, slot: 8 } as const;

/**
 * The steps to choose from. The more of the primes up to 11 divide a step, the fewer baby steps it
 * needs for its size.
 */
const STEPS = [
	6, 12, 18, 30, 60, 90, 120, 150, 210, 330, 420, 630, 840, 1050, 1260, 1470, 2310, 4620, 6930, 9240,
] as const;
/** Numbers of coefficients in the products of polynomials. */
const LENGTHS = [64, 80, 112, 192, 256, 320, 448, 768, 1024, 1280, 1792, 3072] as const;

/** One configuration, with the parts of its cost that do not depend on the bounds. */
interface Configuration extends Pick<StageTwoPlan, "step" | "length" | "slots"> {
	readonly babyStepCount: number;
	readonly setupCost: number;
	readonly costPerGiantStep: number;
	readonly costPerPass: number;
	readonly giantStepsPerPass: number;
}

/** Computed on first use. */
let configurations: readonly Configuration[] | undefined;

/**
 * Returns the cheapest plan for the primes from `from` to `b2`, or undefined if none fits into the
 * slots.
 */
export function chooseStageTwo(from: number, b2: number, maxSlots: number): StageTwoPlan | undefined {
	configurations ??= STEPS.flatMap((step) => [pairConfiguration(step), ...polynomialConfigurations(step)]);
	let best: StageTwoPlan | undefined;
	for (const {
		step,
		length,
		slots,
		babyStepCount,
		setupCost,
		costPerGiantStep,
		costPerPass,
		giantStepsPerPass,
	} of configurations) {
		if (slots > maxSlots) continue;
		const giantSteps = Math.round(b2 / step) - Math.round(from / step) + 1;
		const passes = Math.ceil(giantSteps / giantStepsPerPass);
		// About one in ln(b2) numbers is prime, and all the primes around a giant step are among its 2
		// * babyStepCount candidates.
		const primeShare = Math.min(1, step / (2 * babyStepCount) / Math.log(b2));
		// A pair costs a multiplication if either of its two numbers is prime.
		const pairCost = length === 1 ? COST.pair * babyStepCount * primeShare * (2 - primeShare) : 0;
		// A cached power is computed once, instead of after each pass but the last.
		const savingPerPower = (passes - 2) * COST.product - COST.slot;
		const powers = length > 1 && savingPerPower > 0 ? Math.min(maxSlots - slots, 2 * babyStepCount) : 0;
		const squarings =
			setupCost + (costPerGiantStep + pairCost) * giantSteps + costPerPass * passes - powers * savingPerPower;
		if (best === undefined || squarings < best.squarings)
			best = { step, length, powers, slots: slots + powers, squarings };
	}
	return best;
}

/**
 * The setup computes one power for each baby step, and a few larger ones. The cost of the pairs
 * depends on B2, so chooseStageTwo() adds it.
 */
function pairConfiguration(step: number): Configuration {
	const babyStepCount = babyStepsOf(step).length;
	const costs = { setupCost: COST.power * (babyStepCount + 12), costPerGiantStep: 2 * COST.product, costPerPass: 0 };
	return { step, length: 1, slots: FIXED_SLOTS + babyStepCount, babyStepCount, giantStepsPerPass: 1, ...costs };
}

function polynomialConfigurations(step: number): Configuration[] {
	const { product, carry, term, slot } = COST;
	const babyStepCount = babyStepsOf(step).length;
	// The polynomial, of degree 2 * babyStepCount, is the product of two halves. This is the cost of
	// its linear factors and of that last product.
	let buildCost = 2 * babyStepCount * (product + carry) + convolutionCost(polynomialLength(2 * babyStepCount + 1));
	// A half is built as a product tree: each level multiplies babyStepCount / degree polynomials of
	// this degree in pairs.
	for (let degree = 1; degree < babyStepCount; degree *= 2)
		buildCost +=
			(babyStepCount / degree / 2) * convolutionCost(polynomialLength(2 * degree + 1)) + babyStepCount * carry;
	// Every pass except the first rescales the polynomial's coefficients, so one scalingCost is
	// subtracted from the setup.
	const scalingCost = 4 * babyStepCount * product;
	return LENGTHS.filter((length) => length >= 4 * babyStepCount).map((length) => {
		const slots = FIXED_SLOTS + SLOTS_PER_COEFFICIENT * length;
		const setupCost = buildCost + length * product + slots * slot - scalingCost;
		const costs = { setupCost, costPerGiantStep: carry + term, costPerPass: convolutionCost(length) + scalingCost };
		return { step, length, slots, babyStepCount, giantStepsPerPass: length - 2 * babyStepCount, ...costs };
	});
}

/** The cost of a product of polynomials without the carries, as measured. */
export function convolutionCost(length: number): number {
	return 0.3 * length * (Math.log2(length) - 1);
}

/** Returns the numbers up to step / 2 that are coprime to the step. */
export function babyStepsOf(step: number): readonly number[] {
	const primes = [2, 3, 5, 7, 11].filter((prime) => step % prime === 0);
	return Array.from({ length: step / 2 }, (_, i) => i + 1).filter((babyStep) =>
		primes.every((prime) => babyStep % prime !== 0),
	);
}
