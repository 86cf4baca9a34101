// Creates the parts of the shared search (shared-search.ts), and connects them:
// - Scheduler reserves blocks of exponents by announcing leases, and RunningTests hands the tests to the engine.
// - Journals publishes this node's results in a signed log, and replicates the logs of other keys.
// - Evidence decides which results and keys to trust, and which results to check by testing them again. Proofs checks
//   proof files instead where it can.
// - Finders decides who is credited with a prime.
// - Agenda stores the work that a restart must continue.
// - Mistakes retires the key of a node that has computed a wrong residue.
import type { JournalsOutput } from "../journals/dependencies.ts";
import { Journals } from "../journals/journals.ts";
import { journalCapacity, SEARCH_TIMING } from "../limits.ts";
import { Agenda } from "./agenda.ts";
import type { SharedSearchDependencies, SharedSearchOptions } from "./events.ts";
import { Evidence } from "./checks/evidence.ts";
import { Finders } from "./credit/finders.ts";
import { Mistakes } from "./checks/mistakes.ts";
import type { PartDependencies } from "./part-dependencies.ts";
import { Proofs } from "./proofs/proofs.ts";
import { RunningTests } from "./work/running-tests.ts";
import { Scheduler } from "./work/scheduler.ts";

/** What the parts need from the search that contains them. */
interface Search extends Pick<PartDependencies, "ask" | "emit" | "hasBeenOnline" | "isComputing" | "unixMs"> {
	readonly isLeaving: () => boolean;
	readonly isOutOfWork: () => boolean;
	readonly isPaused: () => boolean;
	readonly onJournalsOutput: (output: JournalsOutput) => void;
}

export interface Parts extends PartDependencies {
	readonly journals: Journals;
	readonly evidence: Evidence;
	readonly tests: RunningTests;
	readonly scheduler: Scheduler;
	readonly finders: Finders;
	readonly proofs: Proofs;
	readonly mistakes: Mistakes;
	readonly agenda: Agenda;
}

/**
 * Creates the components. Circular dependencies are passed as callbacks, which are called only once all components
 * exist.
 */
export function createParts(
	options: SharedSearchOptions,
	dependencies: SharedSearchDependencies,
	search: Search,
): Parts {
	const { ask, emit, hasBeenOnline, isComputing, isLeaving, isOutOfWork, onJournalsOutput, unixMs } = search;
	const { timing = SEARCH_TIMING } = options;
	const journals: Journals = new Journals(options.key, {
		...dependencies,
		timing,
		unixMs,
		capacity: journalCapacity(options),
		ask,
		emit: onJournalsOutput,
		isConfirmed: ({ number }) => evidence.trust.confirmed(number) > 0,
	});
	const common: PartDependencies = {
		...dependencies,
		timing,
		options,
		unixMs,
		ask,
		emit,
		journals,
		hasBeenOnline,
		isComputing,
		activeKeys: () => scheduler.leases.active,
		activeTrustedCount: () => scheduler.activeTrustedCount,
	};
	const evidence: Evidence = new Evidence({
		...common,
		isRetired: (key) => mistakes.isRetired(key),
		isReservedByOthers: (now, exponent) => scheduler.reservations.rivalsOf(now, exponent).length > 0,
	});

	const tests = new RunningTests(common);
	const scheduler: Scheduler = new Scheduler({
		...common,
		evidence,
		tests,
		hasProof: (exponent) => proofs.isOffered(exponent),
	});
	const finders = new Finders({
		residueCount: (key) => evidence.knowledge.table.residueCountOf(key),
		...common,
		trust: evidence.trust,
		leases: scheduler.leases,
		isTestedHere: (exponent) => evidence.isTestedHere(exponent),
	});

	const hasWork = (key: number): boolean => scheduler.leases.active.has(key) || scheduler.reservations.hasAny(key);
	const proofs: Proofs = new Proofs({
		...common,
		evidence,
		hasWork,
		isLeaving,
		isOutOfWork,
		isPaused: search.isPaused,
	});
	const mistakes: Mistakes = new Mistakes({ ...common, evidence });
	const { begun, reservations } = scheduler;
	const agenda = new Agenda({ ...common, begun, evidence, finders, mistakes, proofs, reservations });
	return { ...common, journals, evidence, tests, scheduler, finders, proofs, mistakes, agenda };
}
