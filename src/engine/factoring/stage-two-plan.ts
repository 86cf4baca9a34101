// Plans the second stage of P-1 factoring (stage-two.ts): estimates the cost of each method with each step size, and
// picks the cheapest that fits into memory. A poor estimate only costs time. Costs are in squarings, and memory is in
// "slots", each of which holds one number modulo 2^p - 1.
//
// The stage multiplies a product by a term for each prime up to a bound B2. It writes each prime as a "giant step", a
// multiple of `step`, plus or minus a small "baby step". The methods are:
//
//   pairs         one multiplication for each prime or pair of primes; needs the least memory
//   recurrence    one sum of products for each giant step, which treats many baby steps at once
//   polynomials   one product of polynomials for many giant steps; needs the most memory
import { MAX_SUMS } from "../kernel/kernel.ts";
import { polynomialLength } from "../kernel/points.ts";
import type { Sweep } from "../saves/save.ts";
import { maxCoefficients, PRODUCTS_PER_COEFFICIENT } from "../squaring/polynomial-squarer.ts";
import { babyStepCount, nearestGiantIndex, RELOCATION_FACTOR, STEPS } from "./baby-steps.ts";
import { convolutionCost, COST, sumCost } from "./stage-two-costs.ts";

export interface StageTwoPlan {
	readonly method: "pairs" | "recurrence" | "polynomials";
	/** Distance between two giant steps. */
	readonly step: number;
	/**
	 * The number of coefficients that the "polynomials" or "recurrence" method works with. It is 1 for the "pairs"
	 * method.
	 */
	readonly length: number;
	/** The plan's memory use, in numbers of p bits. `squarings` is its estimated total cost. */
	readonly slots: number;
	readonly squarings: number;
}

/** Each method has this many slots for constants and intermediate results. Its tables follow. */
export const FIXED_SLOTS = { pairs: 5, recurrence: 5, polynomials: 3 } as const;

/** The input for planning stage 2 with one candidate distance (`step`) between giant steps. */
interface Task {
	readonly step: number;
	/** How many giant steps the range has. */
	readonly giantSteps: number;
	readonly maxSlots: number;
}

/**
 * Returns the cheapest plan for the primes from `from` to `b2`, or undefined if none fits into `maxSlots`. `sweep` is
 * the saved progress of the recurrence method, if it is being resumed.
 */
export function chooseStageTwo(from: number, b2: number, maxSlots: number, sweep?: Sweep): StageTwoPlan | undefined {
	const primes = Math.max(1, estimatePrimeCount(b2) - estimatePrimeCount(from));
	const tasks = STEPS.map((step): Task => {
		const giantSteps = nearestGiantIndex(b2, step) - nearestGiantIndex(stageTwoStart(from, b2), step) + 1;
		return { step, giantSteps, maxSlots };
	});
	const plans = [
		...tasks.flatMap((task) => pairPlans(task, primes)),
		...tasks.flatMap((task) => recurrencePlans(task, sweep)),
		...tasks.flatMap((task) => polynomialPlans(task)),
	];
	const lowestCost = Math.min(...plans.map((plan) => plan.squarings));
	return plans.find((plan) => plan.squarings === lowestCost);
}

/**
 * Returns the number after which the stage begins, if the primes up to `from` are done. Small primes r can be skipped,
 * because the term for RELOCATION_FACTOR * r also covers r.
 */
export function stageTwoStart(from: number, b2: number): number {
	return Math.max(from, Math.floor(b2 / RELOCATION_FACTOR));
}

/** About x / (ln x - 1) primes are below x. */
function estimatePrimeCount(x: number): number {
	return x / Math.max(1, Math.log(x) - 1);
}

// Plans for the prime-pairing method (stage-two-pairs.ts).

/**
 * The table sizes that the planner tries, as multiples of the minimum number of baby steps. With k times the minimum,
 * each prime has k chances to be paired with another. Larger tables yield hardly any more pairs.
 */
const PARTNER_COUNTS = [1, 2, 4, 8] as const;
/** Setting up the giant steps costs as much as this many small powers. */
const GIANT_SETUP_POWERS = 12;
/** Keeps the estimated share of primes below 1 in tiny ranges, where the prime count is inaccurate. */
const MAX_PRIME_SHARE = 0.9;

function pairPlans({ step, giantSteps, maxSlots }: Task, primes: number): StageTwoPlan[] {
	const minBabySteps = babyStepCount(step);
	const maxBabySteps = maxSlots - FIXED_SLOTS.pairs;
	if (minBabySteps > maxBabySteps) return [];
	// Each combination of a giant step m and a baby step d gives two numbers, m - d and m + d. Estimate the fraction of
	// them that are prime.
	const primeShare = Math.min(MAX_PRIME_SHARE, primes / (2 * minBabySteps * giantSteps));
	return PARTNER_COUNTS.map((partners) => {
		const babySteps = Math.min(partners * minBabySteps, maxBabySteps);
		// The estimated fraction of primes that find no partner. The formula is exact for one or two possible partners.
		const unpairedShare = (1 - primeShare) / (1 - primeShare + (primeShare * babySteps) / minBabySteps);
		const setupCost = COST.power * (babySteps + GIANT_SETUP_POWERS);

		// Each giant step updates its power of h, and the ratio to the next one.
		const giantStepsCost = 2 * COST.product * giantSteps;

		// An unpaired prime needs a whole term, and a paired one half a term.
		const termsCost = (COST.pair * primes * (1 + unpairedShare)) / 2;
		const squarings = setupCost + giantStepsCost + termsCost;
		return { method: "pairs", step, length: 1, slots: FIXED_SLOTS.pairs + babySteps, squarings };
	});
}

// Plans for the recurrence method (stage-two-recurrence.ts), which goes through the giant steps in several "sweeps". A
// sweep of width n treats n baby steps, and stores n coefficients and the last 2 n + 1 values.

/** The maximum sweep width. With memory for wider sweeps, the polynomial method is faster. */
const MAX_SWEEP_WIDTH = 64;
/**
 * The sweep widths to try, as fractions of the widest that fits. Narrower sweeps can win because they need less setup.
 */
const WIDTH_SHARES = [1, 0.75, 0.5] as const;

function recurrencePlans(task: Task, begun?: Sweep): StageTwoPlan[] {
	const { step, maxSlots } = task;
	// A sweep of width n needs 3 n + 1 slots.
	const maxWidth = Math.min(MAX_SWEEP_WIDTH, (maxSlots - FIXED_SLOTS.recurrence - 1) / 3);
	const babyStepsDone = begun?.step === step ? begun.start : 0;
	const babySteps = babyStepCount(step) - babyStepsDone;
	return WIDTH_SHARES.flatMap((share) => {
		if (maxWidth * share < 1) return [];

		const sweeps = Math.ceil(babySteps / Math.floor(maxWidth * share));
		const width = Math.ceil(babySteps / sweeps);
		const length = 2 * width + 1;
		const slots = FIXED_SLOTS.recurrence + width + length;
		const squarings = COST.inverse + slots * COST.slot + sweeps * sweepCost(task, width);
		return [{ method: "recurrence", step, length, slots, squarings }];
	});
}

function sweepCost({ step, giantSteps }: Task, width: number): number {
	// Each of the first 2 n + 1 values takes n products, and the coefficients take n^2 / 2 in total. About 8 n more
	// operations step through Lucas sequences and adjust signs.
	const productsForTables = 2.5 * width * width + 8 * width;

	// Each sweep steps through the Lucas sequence as far as its largest baby step, which is step / 4 on average.
	const productsForBabySteps = step / 4;

	// A Montgomery ladder takes two products per bit.
	const productsForFirstGiantStep = 2 * Math.log2(giantSteps);
	// Each setup operation has the form a b - c: three slots read and one product.
	const setupCost = sumCost(3, 1) * (productsForTables + productsForBabySteps + productsForFirstGiantStep);

	// A block reads the 3 n table slots once. Each value takes n products, plus one product and two reads per earlier
	// value in its block, of which there are block / 2 on average.
	const block = blockLength(width);
	const costPerValue = sumCost((3 * width) / block + block, width + block / 2);
	const valuesAfterSetup = Math.max(0, giantSteps - (2 * width + 1));
	return setupCost + costPerValue * valuesAfterSetup + COST.term * giantSteps;
}

/** How many values the recurrence computes per block. This length minimizes the reads in sweepCost(). */
export function blockLength(width: number): number {
	return Math.min(MAX_SUMS, width, Math.round(Math.sqrt(3 * width)));
}

// Plans for the polynomial method (stage-two-polynomials.ts). It builds one polynomial from the baby steps. Each "pass"
// multiplies that polynomial by a "window" of consecutive chirp values (chirp.ts), and handles `window - degree` giant
// steps.

/** The candidate lengths of the polynomial product, in coefficients. */
const LENGTHS = [
	48, 64, 80, 96, 112, 128, 144, 160, 192, 256, 320, 384, 448, 512, 576, 640, 768, 1024, 1280, 1536, 1792, 2048, 2304,
	2560, 3072, 4096,
] as const;
/** How many independent chains of products compute the chirp (chirp.ts), so that threads can share that work. */
const CHAINS = { onePerSlots: 50, min: 2, max: 16 } as const;

function polynomialPlans({ step, giantSteps, maxSlots }: Task): StageTwoPlan[] {
	const babySteps = babyStepCount(step);
	const degree = 2 * babySteps;
	const maxWindow = polynomialSlots(babySteps, maxSlots).window;
	// Each giant step takes two products for its chirp value (chirp.ts), one carry, and one multiplication into the
	// running product.
	const costPerGiantStep = 2 * COST.product + COST.carry + COST.term;
	return LENGTHS.flatMap((length) => {
		if (length > maxCoefficients(maxSlots) || degree >= PRODUCTS_PER_COEFFICIENT * length) return [];

		// Use fewer slots until the window of chirp values fits into a polynomial product of this length.
		let slots = maxSlots - Math.max(0, maxWindow - length);
		while (polynomialSlots(babySteps, slots).window > length) slots--;

		const { chains, window } = polynomialSlots(babySteps, slots);
		if (window <= degree) return [];

		// Setup builds the polynomial, computes the first `degree` chirp values (two products each), starts each chain of
		// the chirp (two exponentiations each), and allocates the slots.
		const setupCost = buildCost(babySteps) + 2 * degree * COST.product + 2 * chains * COST.power + slots * COST.slot;
		const passes = Math.ceil(giantSteps / (window - degree));
		const squarings = setupCost + costPerGiantStep * giantSteps + passes * convolutionCost(length);
		return [{ method: "polynomials", step, length, slots, squarings }];
	});
}

/**
 * Allocates the polynomial method's slots: one per chain and per coefficient, and the rest for the window of chirp
 * values.
 */
export function polynomialSlots(babySteps: number, slots: number): { chains: number; window: number } {
	const chains = Math.min(babySteps, CHAINS.max, Math.max(CHAINS.min, Math.floor(slots / CHAINS.onePerSlots)));
	const coefficients = babySteps + 1;
	return { chains, window: slots - FIXED_SLOTS.polynomials - chains - coefficients };
}

const buildCostCache = new Map<number, number>();

/** The cost of building the polynomial of the baby steps. */
function buildCost(babySteps: number): number {
	const known = buildCostCache.get(babySteps);
	if (known !== undefined) return known;

	const costOfProduct = (degree: number): number => convolutionCost(polynomialLength(2 * degree + 1));
	// Each baby step takes about four products: one for its power of h, and three to scale a coefficient. The last
	// product of polynomials makes the result symmetric (product-tree.ts).
	let cost = babySteps * (4 * COST.product + COST.carry) + costOfProduct(babySteps);
	// Each level of a product tree multiplies babySteps / degree polynomials in pairs.
	for (let degree = 1; degree < babySteps; degree *= 2) {
		cost += (babySteps / degree / 2) * costOfProduct(degree) + babySteps * COST.carry;
	}

	buildCostCache.set(babySteps, cost);
	return cost;
}
