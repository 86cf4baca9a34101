// Plans the second stage of P-1 factoring: it estimates the cost of each possible configuration,
// and picks the cheapest that fits into memory. Costs are in squarings, and memory is in "slots",
// each of which holds one number modulo 2^p - 1.
//
// The stage (stage-two.ts) multiplies a running product by a term for each prime up to a bound B2.
// It writes each prime as a "giant step", a multiple of `step`, plus or minus a small "baby step".
// The pair method does one multiplication for each prime or pair of primes. The polynomial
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
export const COST = { product: 1.5, carry: 1.7, term: 1.3, pair: 1.3, power: 25, slot: 8 } as const;

/**
 * The primes up to B2 divided by this are covered by multiples of theirs, as in mprime. It is the
 * smallest prime that divides no step.
 */
export const RELOCATION_FACTOR = 13;

/** Returns the number after which the stage begins, if nothing up to `from` needs to be covered. */
export function stageTwoStart(from: number, b2: number): number {
	return Math.max(from, Math.floor(b2 / RELOCATION_FACTOR));
}

/**
 * The steps to choose from. The more of the primes up to 11 divide a step, the fewer baby steps it
 * needs for its size.
 */
const STEPS = [
	6, 12, 18, 30, 60, 90, 120, 150, 210, 330, 420, 630, 840, 1050, 1260, 1470, 2310, 4620, 6930, 9240,
] as const;
/** Numbers of coefficients in the products of polynomials. */
const LENGTHS = [
	48, 64, 80, 96, 112, 128, 160, 192, 256, 320, 384, 448, 512, 640, 768, 1024, 1280, 1536, 1792, 2048, 2560, 3072,
] as const;

/**
 * The pair method has at most this many baby steps for each one that it needs. More hardly give
 * more pairs.
 */
const MAX_PARTNERS = 8;

/** One configuration of the polynomial method, with the costs that do not depend on the bounds. */
interface Configuration extends Pick<StageTwoPlan, "step" | "length" | "slots"> {
	readonly degree: number;
	readonly setupCost: number;
	readonly costPerPass: number;
}

/** Computed on first use. */
let configurations: readonly Configuration[] | undefined;

/**
 * Returns the cheapest plan for the primes from `from` to `b2`, or undefined if none fits into the
 * slots.
 */
export function chooseStageTwo(from: number, b2: number, maxSlots: number): StageTwoPlan | undefined {
	configurations ??= STEPS.flatMap(polynomialConfigurations);
	const giantStepsOf = (step: number): number => Math.round(b2 / step) - Math.round(stageTwoStart(from, b2) / step) + 1;
	// About x / (ln x - 1) primes are below x.
	const primesUpTo = (x: number): number => x / Math.max(1, Math.log(x) - 1);
	const primes = Math.max(1, primesUpTo(b2) - primesUpTo(from));
	const plans = [
		...STEPS.flatMap((step) => pairPlans(step, giantStepsOf(step), primes, maxSlots)),
		...configurations
			.filter(({ slots }) => slots <= maxSlots)
			.map((each) => polynomialPlan(each, giantStepsOf(each.step), maxSlots)),
	];
	return plans.reduce<StageTwoPlan | undefined>(
		(best, plan) => (best === undefined || plan.squarings < best.squarings ? plan : best),
		undefined,
	);
}

/** The setup computes one power for each baby step, and a few larger ones. */
function pairPlans(step: number, giantSteps: number, primes: number, maxSlots: number): StageTwoPlan[] {
	const needed = neededBabySteps(step);
	if (FIXED_SLOTS + needed > maxSlots) return [];
	const primeShare = Math.min(0.9, primes / (2 * needed * giantSteps));
	return [1, 2, 4, MAX_PARTNERS].map((partners) => {
		const babySteps = Math.min(partners * needed, maxSlots - FIXED_SLOTS);
		// The share of the primes without a partner. This is exact for one and two possible partners.
		const singles = (1 - primeShare) / (1 - primeShare + (primeShare * babySteps) / needed);
		const squarings =
			COST.power * (babySteps + 12) + 2 * COST.product * giantSteps + (COST.pair * primes * (1 + singles)) / 2;
		return { step, length: 1, powers: 0, slots: FIXED_SLOTS + babySteps, squarings };
	});
}

function polynomialPlan(configuration: Configuration, giantSteps: number, maxSlots: number): StageTwoPlan {
	const { step, length, slots, degree, setupCost, costPerPass } = configuration;
	const passes = Math.ceil(giantSteps / (length - degree));
	// A cached power is computed once, instead of after each pass but the last.
	const savingPerPower = (passes - 2) * COST.product - COST.slot;
	const powers = savingPerPower > 0 ? Math.min(maxSlots - slots, degree) : 0;
	const squarings = setupCost + (COST.carry + COST.term) * giantSteps + costPerPass * passes - powers * savingPerPower;
	return { step, length, powers, slots: slots + powers, squarings };
}

function polynomialConfigurations(step: number): Configuration[] {
	const { product, carry, slot } = COST;
	const babyStepCount = neededBabySteps(step);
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
		return {
			step,
			length,
			slots,
			degree: 2 * babyStepCount,
			setupCost,
			costPerPass: convolutionCost(length) + scalingCost,
		};
	});
}

/** The cost of a product of polynomials without the carries, as measured. */
export function convolutionCost(length: number): number {
	return 0.25 * length * (Math.log2(length) - 1);
}

function primeFactorsOf(step: number): number[] {
	return [2, 3, 5, 7, 11].filter((prime) => step % prime === 0);
}

/** How many numbers up to step / 2 are coprime to the step. */
function neededBabySteps(step: number): number {
	return primeFactorsOf(step).reduce((count, prime) => (count / prime) * (prime - 1), step) / 2;
}

/** Returns the smallest numbers that are coprime to the step: by default those up to step / 2. */
export function babyStepsOf(step: number, count: number = neededBabySteps(step)): readonly number[] {
	const primes = primeFactorsOf(step);
	const babySteps: number[] = [];
	for (let number = 1; babySteps.length < count; number++)
		if (primes.every((prime) => number % prime !== 0)) babySteps.push(number);
	return babySteps;
}
