// Plans the second stage of P-1 factoring: it estimates the cost of each possible configuration,
// and picks the cheapest that fits into memory. Costs are in squarings, and memory is in "slots",
// each of which holds one number modulo 2^p - 1.
//
// The stage (stage-two.ts) multiplies a running product by a term for each prime up to a bound B2.
// It writes each prime as a "giant step", a multiple of `step`, plus or minus a small "baby step".
// The pair method does one multiplication for each prime or pair of primes. The recurrence gets the
// terms of many baby steps from one sum of products. The polynomial method works in "passes", each
// of which gets those of many giant steps from one product of polynomials; it needs most memory.
import { MAX_SUMS } from "../kernel/kernel.ts";
import { polynomialLength } from "../kernel/points.ts";
import type { Sweep } from "../saves/save-file.ts";
import { maxCoefficients, PRODUCTS_PER_COEFFICIENT } from "../squaring/squarer.ts";

export interface StageTwoPlan {
	readonly method: "pairs" | "recurrence" | "polynomials";
	/** Distance between two giant steps. */
	readonly step: number;
	/** The number of coefficients of the polynomials or of the recurrence, or 1 for pairs. */
	readonly length: number;
	/** The total memory, and the total cost. */
	readonly slots: number;
	readonly squarings: number;
}

/** Slots of the pair method that are not for baby steps. */
export const FIXED_SLOTS = 5;
/** Slots of the recurrence that are not for its coefficients and values. */
export const RECURRENCE_SLOTS = 5;
/**
 * Measured costs. product: multiplying two slots. carry: normalizing one coefficient of a product
 * of polynomials. term: multiplying the running product by a slot. pair: multiplying it by the
 * difference of two slots. power: raising a slot to a small power. slot: allocating a slot.
 * sum: normalizing a sum of products. read: reading a slot for it. summand: one of its products.
 * inverse: the modular inverse that the recurrence begins with.
 */
export const COST = {
	product: 1.5,
	carry: 1.4,
	term: 1.2,
	pair: 1.25,
	power: 25,
	slot: 8,
	sum: 1.3,
	read: 0.07,
	summand: 0.11,
	inverse: 4_500,
} as const;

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
	6, 12, 18, 30, 60, 90, 120, 150, 180, 210, 270, 330, 420, 630, 660, 840, 1050, 1260, 1470, 1680, 1890, 2310, 2940,
	3780, 4620, 6930, 9240,
] as const;
/** Numbers of coefficients in the products of polynomials. */
const LENGTHS = [
	48, 64, 80, 96, 112, 128, 160, 192, 256, 320, 384, 448, 512, 640, 768, 1024, 1280, 1536, 1792, 2048, 2560, 3072, 4096,
] as const;

/** The polynomial method has slots for 1, h and one constant. */
const CONSTANT_SLOTS = 3;
/** It has one chain for this many slots, within these limits. */
const CHAINS = { slots: 50, min: 2, max: 16 } as const;

/**
 * The pair method has at most this many baby steps for each one that it needs. More hardly give
 * more pairs.
 */
const MAX_PARTNERS = 8;

/** The most baby steps in a sweep of the recurrence. With more, polynomials are faster. */
const MAX_WIDTH = 64;
/** A short stage may be cheaper with a smaller share of those that fit, which needs less setup. */
const WIDTH_SHARES = [1, 0.75, 0.5] as const;

/** The results of buildCost(), computed on first use. */
const buildCosts = new Map<number, number>();

/**
 * Returns the cheapest plan for the primes from `from` to `b2`, or undefined if none fits into the
 * slots. `sweep` is work that the recurrence has done already.
 */
export function chooseStageTwo(from: number, b2: number, maxSlots: number, sweep?: Sweep): StageTwoPlan | undefined {
	const giantStepsOf = (step: number): number => Math.round(b2 / step) - Math.round(stageTwoStart(from, b2) / step) + 1;
	// About x / (ln x - 1) primes are below x.
	const primesUpTo = (x: number): number => x / Math.max(1, Math.log(x) - 1);
	const primes = Math.max(1, primesUpTo(b2) - primesUpTo(from));
	const plans = [
		...STEPS.flatMap((step) => pairPlans(step, giantStepsOf(step), primes, maxSlots)),
		...STEPS.flatMap((step) => recurrencePlans(step, giantStepsOf(step), maxSlots, sweep)),
		...STEPS.flatMap((step) => polynomialPlans(step, giantStepsOf(step), maxSlots)),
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
		return { method: "pairs", step, length: 1, slots: FIXED_SLOTS + babySteps, squarings };
	});
}

/**
 * The recurrence computes its values in blocks of this length. Longer blocks read the older values
 * less often, and their own more often.
 */
export function blockLength(babySteps: number): number {
	return Math.min(MAX_SUMS, babySteps, Math.round(Math.sqrt(3 * babySteps)));
}

/** The cost of sums that are computed together, with this many slots and products in all. */
export function sumCost(slots: number, products: number): number {
	return COST.sum + COST.read * slots + COST.summand * products;
}

function recurrencePlans(step: number, giantSteps: number, maxSlots: number, sweep?: Sweep): StageTwoPlan[] {
	const maxWidth = Math.min(MAX_WIDTH, (maxSlots - RECURRENCE_SLOTS - 1) / 3);
	const babySteps = neededBabySteps(step) - (sweep?.step === step ? sweep.start : 0);
	return WIDTH_SHARES.flatMap((share) => {
		if (maxWidth * share < 1) return [];
		const sweeps = Math.ceil(babySteps / Math.floor(maxWidth * share));
		const n = Math.ceil(babySteps / sweeps);
		const length = 2 * n + 1;
		const block = blockLength(n);
		const setup = sumCost(3, 1) * (2.5 * n * n + 8 * n + step / 4 + 2 * Math.log2(giantSteps));
		const value = sumCost((3 * n) / block + block, n + block / 2);
		const slots = RECURRENCE_SLOTS + n + length;
		const perSweep = setup + value * Math.max(0, giantSteps - length) + COST.term * giantSteps;
		const squarings = COST.inverse + slots * COST.slot + sweeps * perSweep;
		return [{ method: "recurrence", step, length, slots, squarings }];
	});
}

/** Divides the slots of the polynomial method (stage-two-polynomials.ts). */
export function polynomialSlots(babySteps: number, slots: number): { chains: number; window: number } {
	const chains = Math.min(babySteps, CHAINS.max, Math.max(CHAINS.min, Math.floor(slots / CHAINS.slots)));
	return { chains, window: slots - CONSTANT_SLOTS - chains - (babySteps + 1) };
}

function polynomialPlans(step: number, giantSteps: number, maxSlots: number): StageTwoPlan[] {
	const { product, carry, term, power, slot } = COST;
	const babySteps = neededBabySteps(step);
	const degree = 2 * babySteps;
	const maxWindow = polynomialSlots(babySteps, maxSlots).window;
	return LENGTHS.flatMap((length) => {
		if (length > maxCoefficients(maxSlots) || degree >= PRODUCTS_PER_COEFFICIENT * length) return [];
		let slots = maxSlots - Math.max(0, maxWindow - length);
		// Fewer slots may have fewer chains.
		while (polynomialSlots(babySteps, slots).window > length) slots--;
		const { chains, window } = polynomialSlots(babySteps, slots);
		if (window <= degree) return [];
		const setup = buildCost(babySteps) + 2 * degree * product + 2 * chains * power + slots * slot;
		const passes = Math.ceil(giantSteps / (window - degree));
		const squarings = setup + (2 * product + carry + term) * giantSteps + passes * convolutionCost(length);
		return [{ method: "polynomials", step, length, slots, squarings }];
	});
}

/** The cost of building and scaling the polynomial, which is the product of two halves. */
function buildCost(babySteps: number): number {
	const known = buildCosts.get(babySteps);
	if (known !== undefined) return known;
	let cost = babySteps * (4 * COST.product + COST.carry) + convolutionCost(polynomialLength(2 * babySteps + 1));
	// A half is built as a product tree: each level multiplies babySteps / degree polynomials of this
	// degree in pairs.
	for (let degree = 1; degree < babySteps; degree *= 2)
		cost += (babySteps / degree / 2) * convolutionCost(polynomialLength(2 * degree + 1)) + babySteps * COST.carry;
	buildCosts.set(babySteps, cost);
	return cost;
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
