// The main file of the generator for squaring kernels: the SIMD code that squares a number modulo
// 2^p - 1 with a weighted FFT. The data is a matrix of vectors, and each iteration (one squaring)
// goes through it twice:
//
//   row pass      for each row and its mirror row, with the conjugate roots: rest of the FFT, square, start of the inverse FFT   (row-pass.ts)
//   column pass   for each segment, a range of columns: rest of the inverse FFT, carry, start of the next FFT                    (column-pass.ts)
//
// This file emits the loop over the iterations. Several threads take their work items from a shared
// counter, so that a delayed thread does less, and wait for each other after each phase. In the
// emitted AssemblyScript, g_NAME is the field NAME of FIELDS, which the host sets (../kernel.ts).
import type { Description } from "../description.ts";
import { FIELDS, OPERATION, COUNTERS } from "../kernel.ts";
import { POINT_COUNTS, WIDE_POINT_COUNTS } from "../points.ts";
import type { Variant } from "../variants.ts";
import { emitColumnPass } from "./column-pass.ts";
import { Emitter } from "./emitter.ts";
import { emitLocateTwo, emitSubtractTwo } from "./minus-two.ts";
import { emitPolynomials } from "./polynomials.ts";
import { emitRowPass } from "./row-pass.ts";
import { emitSums } from "./sums.ts";
import { emitTurns } from "./turn.ts";

export function describeKernel(variant: Variant): Description {
	const e = new Emitter(variant);
	for (const field of Object.keys(FIELDS)) e.line(`export let g_${field}: i32 = 0;`);
	// 1 if this iteration multiplies the square by 3, otherwise 0. OPERATION.raise computes a power
	// of 3 in this way, with one iteration for each bit.
	e.line("let tripled: i32 = 0;");
	emitTurns(e, e.avx512 && !e.independentLanes ? [...POINT_COUNTS, ...WIDE_POINT_COUNTS] : POINT_COUNTS);
	emitLocateTwo(e);
	emitSubtractTwo(e);
	emitColumnPass(e);
	emitRowPass(e);
	emitIteration(e);
	emitPolynomials(e);
	emitSums(e);
	return e.description();
}

/**
 * How often a thread polls a barrier before it sleeps. This takes some 40 us; the others often
 * arrive sooner than it could sleep and wake up.
 */
const MAX_SPINS = 20_000;

/**
 * The round-off error of all words is measured once in this many iterations, beginning with the
 * first, and whenever the words are tripled.
 */
const ITERATIONS_PER_CHECK = 256;

/**
 * Each thread takes about this many batches of row pairs in an iteration, if there are enough
 * pairs. Small batches shorten the wait for the last one.
 */
const BATCHES_PER_THREAD = 16;

/** Emits iterate() for one thread, and iterateTogether() for several. */
function emitIteration(e: Emitter): void {
	e.line(`
/** Iterations until the round-off of all words is measured again. */
let iterationsUntilCheck: i32 = 0;
/** Sets \`tripled\` for iteration i. Returns 1 if the carry must use its slower variant, which measures the round-off of all words and can triple them. */
function prepareCarry(operation: i32, i: i32): i32 {
	tripled = 0;
	if (operation == ${OPERATION.raise}) tripled = load<i32>(g_raiseBits + i * 4);
	if (iterationsUntilCheck > 0) { iterationsUntilCheck--; return tripled; }
	iterationsUntilCheck = ${ITERATIONS_PER_CHECK - 1};
	return 1;
}
export function iterate(count: i32, operation: i32): void {
	for (let i: i32 = 0; i < count; i++) {
		locateTwo(operation);
		rowPass(operation);
		columnPass(prepareCarry(operation, i));
	}
}

export function iterateTogether(count: i32, operation: i32): void {
	const batchSize: i32 = max(1, g_pairCount / (g_threads * ${BATCHES_PER_THREAD}));
	const batches: i32 = roundedUp((g_pairCount + batchSize - 1) / batchSize);
	const segments: i32 = roundedUp(g_segments);
	for (let i: i32 = 0; i < count; i++) {
		// The row pass. Item 0 is the special rows, which are their own mirror rows; each other item is a batch of row pairs.
		let item = takeItem();
		while (item <= batches) {
			// The next item is taken before this one is processed, so that its data can be prefetched.
			const next = takeItem();
			if (item == 0) processSpecialRows(operation);
			else {
				let pair = itemIndex(item - 1, batches) * batchSize;
				const end = min(g_pairCount, pair + batchSize);
				const nextPair = next <= batches ? min(g_pairCount - 1, itemIndex(next - 1, batches) * batchSize) : pair;
				for (; pair < end; pair++) processPair(pair, pair + 1 < end ? pair + 1 : nextPair, operation);
			}
			item = next;
		}
		// Finds the word from which a Lucas-Lehmer step subtracts 2 (minus-two.ts). Every thread does this, because each has its own record of it.
		locateTwo(operation);
		const checkAll = prepareCarry(operation, i);
		endPhase(batches + 1);
		// The column pass has two phases, because a segment can be finished only with the carries from the previous one.
		for (let item = takeItem(); item < segments; item = takeItem()) {
			const s = itemIndex(item, segments);
			if (s < g_segments) turnSegment(s, checkAll);
		}
		endPhase(segments);
		for (let item = takeItem(); item < segments; item = takeItem()) {
			const s = itemIndex(item, segments);
			if (s < g_segments) finishSegment(s);
		}
		endPhase(segments);
	}
}
/** Rounds up to a multiple of the number of threads. */
function roundedUp(items: i32): i32 { return (items + g_threads - 1) / g_threads * g_threads; }
/**
 * Maps the counter's value i to an item, so that threads of equal speed each get a contiguous range: two threads take 8 items in the order
 * 0 4 1 5 2 6 3 7. Without this, a core would prefetch data that another thread is using. \`items\` is a multiple of the number of threads.
 */
function itemIndex(i: i32, items: i32): i32 { return i % g_threads * (items / g_threads) + i / g_threads; }
/** The value of the shared counter at the start of this phase. Each earlier phase has added its items, and one for each thread that found none left. */
let itemsBefore: i64 = 0;
function takeItem(): i32 { return i32(atomic.add<i64>(g_counters + ${COUNTERS.items}, 1) - itemsBefore); }
/** A barrier: the last thread that reaches the end of the phase increments \`generation\`, and the others wait for that. */
function endPhase(items: i32): void {
	itemsBefore += items + g_threads;
	const generation = g_counters + ${COUNTERS.generation};
	const current = atomic.load<i32>(generation);
	if ((atomic.add<i64>(g_counters + ${COUNTERS.arrived}, 1) + 1) % g_threads == 0) {
		atomic.add<i64>(generation, 1);
		atomic.notify(generation, -1);
		return;
	}
	for (let spin = 0; spin < ${MAX_SPINS}; spin++) if (atomic.load<i32>(generation) != current) return;
	while (atomic.load<i32>(generation) == current) atomic.wait<i32>(generation, current, -1);
}
`);
}
