// The main loop of a kernel, the SIMD code that squares a number modulo 2^p - 1 (AssemblyScript). The number is a
// matrix in memory, and an iteration, usually one squaring, goes through it twice:
//
//   row pass      for each pair of rows: the rest of the FFT, the squares, the start of the inverse FFT
//   column pass   for each segment (range of columns): the rest of the inverse, the carry, the start of the next FFT
//
// The host calls the exported functions, after it has set the g_ variables (engine/kernel/kernel.ts).
import { OPERATION, PASS } from "../../engine/kernel/kernel.ts";
import { columnPass, finishSegment, prepareCarry, turnSegment } from "./column-pass.ts";
import { locateTwo } from "./minus-two.ts";
import { processPair, rowPass } from "./row-pass.ts";
import { processSpecialRows } from "./special-rows.ts";
import { endPhase, itemOfTicket, roundUpToThreads, takeTicket } from "./threads.ts";

/**
 * Each thread takes about this many batches of row pairs in an iteration, if there are enough pairs. Small batches
 * shorten the wait for the last one.
 */
const BATCHES_PER_THREAD = 16;

/** Runs `count` squarings or multiplications, as `operation` selects, in a single thread. */
export function iterate(count: i32, operation: i32): void {
	for (let i: i32 = 0; i < count; i++) {
		// For a Lucas-Lehmer step, finds the word from which the column pass must subtract 2.
		locateTwo(operation);
		rowPass(operation);
		columnPass(prepareCarry(operation, i));
	}
}

/** Runs only the row pass or only the column pass of a squaring, for tests and benchmarks. */
export function runPass(pass: i32): void {
	locateTwo(OPERATION.square);
	if (pass == PASS.rows) rowPass(OPERATION.square);
	else columnPass(prepareCarry(OPERATION.square, 0));
}

/**
 * The multithreaded version of iterate(), which every thread must call. threads.ts hands out the work items. It needs
 * their number to be a multiple of the number of threads, so the last items may be empty.
 */
export function iterateTogether(count: i32, operation: i32): void {
	const batchSize: i32 = max(1, g_pairCount / (g_threads * BATCHES_PER_THREAD));
	const batches = roundUpToThreads((g_pairCount + batchSize - 1) / batchSize);

	const segments = roundUpToThreads(g_segments);
	for (let i: i32 = 0; i < count; i++) {
		locateTwo(operation);
		const carryKind = prepareCarry(operation, i);
		shareRowPass(operation, batches, batchSize);
		shareColumnPass(carryKind, segments);
	}
}

/**
 * Runs this thread's share of the row pass. Threads draw numbered tickets: ticket 0 stands for the unpaired ("special")
 * rows, and every other ticket for a batch of row pairs.
 */
function shareRowPass(operation: i32, batches: i32, batchSize: i32): void {
	let ticket = takeTicket();
	while (ticket <= batches) {
		// The next ticket is taken early, so that its rows can be prefetched.
		const nextTicket = takeTicket();
		if (ticket == 0) {
			processSpecialRows(operation);
		} else {
			const first = itemOfTicket(ticket - 1, batches) * batchSize;
			const end = min(g_pairCount, first + batchSize);
			let nextFirst = first;
			if (nextTicket <= batches) nextFirst = min(g_pairCount - 1, itemOfTicket(nextTicket - 1, batches) * batchSize);
			for (let pair = first; pair < end; pair++) processPair(pair, pair + 1 < end ? pair + 1 : nextFirst, operation);
		}
		ticket = nextTicket;
	}

	endPhase(batches + 1);
}

/**
 * Runs this thread's share of the column pass. A barrier separates the two phases, because finishSegment() needs the
 * carries that turnSegment() produces for the previous segment.
 */
function shareColumnPass(carryKind: i32, segments: i32): void {
	for (let ticket = takeTicket(); ticket < segments; ticket = takeTicket()) {
		const segment = itemOfTicket(ticket, segments);
		if (segment < g_segments) turnSegment(segment, carryKind);
	}

	endPhase(segments);
	for (let ticket = takeTicket(); ticket < segments; ticket = takeTicket()) {
		const segment = itemOfTicket(ticket, segments);
		if (segment < g_segments) finishSegment(segment);
	}
	endPhase(segments);
}
