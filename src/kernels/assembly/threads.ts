// Divides the work of a squaring among threads (AssemblyScript). The work comes in phases. In each, the threads take
// tickets 0, 1, 2 ... from a shared counter, one for each work item, so a thread that is delayed does less. They then
// wait for each other at a barrier.
//
// g_threads is their number, and g_counters the address of the shared COUNTERS. Global variables are private to each
// thread.
import { COUNTERS } from "../../engine/kernel/kernel.ts";

/**
 * How many times a thread polls the barrier before it sleeps (about 40 us in total). The other threads often arrive in
 * less time than a sleep and wake-up would take.
 */
const MAX_SPINS = 20_000;
/** Arguments of WebAssembly's atomic.notify and atomic.wait. */
const ALL_WAITERS = -1;
const NO_TIMEOUT = -1;

/** The value of the shared ticket counter at the start of the current phase. The counter is never reset. */
let ticketsBefore: i64 = 0;

export function takeTicket(): i32 {
	return i32(atomic.add<i64>(g_counters + COUNTERS.items, 1) - ticketsBefore);
}

/**
 * Orders the items so that threads of equal speed each get a contiguous range: two threads take 8 items in the order
 * 0 4 1 5 2 6 3 7. Otherwise a core would prefetch data that another is using. `items` must be a multiple of the number
 * of threads.
 */
export function itemOfTicket(ticket: i32, items: i32): i32 {
	return (ticket % g_threads) * (items / g_threads) + ticket / g_threads;
}

export function roundUpToThreads(items: i32): i32 {
	return ((items + g_threads - 1) / g_threads) * g_threads;
}

/** The barrier: the last thread to arrive increments `generation`, and the others wait for that. */
export function endPhase(items: i32): void {
	// The shared counter has advanced once per work item, and once more per thread when it found no work left.
	ticketsBefore += items + g_threads;
	const generation = g_counters + COUNTERS.generation;
	const current = atomic.load<i32>(generation);
	const arrivals = atomic.add<i64>(g_counters + COUNTERS.arrived, 1) + 1;
	if (arrivals % g_threads == 0) {
		atomic.add<i64>(generation, 1);
		atomic.notify(generation, ALL_WAITERS);
		return;
	}

	for (let spin = 0; spin < MAX_SPINS; spin++) {
		if (atomic.load<i32>(generation) != current) return;
	}
	while (atomic.load<i32>(generation) == current) atomic.wait<i32>(generation, current, NO_TIMEOUT);
}
