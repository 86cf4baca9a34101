// The shared search as one state machine without I/O: it passes each input to the part concerned and returns what the daemon has to do. The nodes divide
// the exponents by leases, publish their results in signed journals, and check each other's results. Each node tests the smallest exponents itself.
import { Alone, type AloneInput } from "../alone.ts";
import { exponentsAbove, isKnown } from "../exponents.ts";
import { blockOf } from "../blocks.ts";
import { Journals, type JournalsOutput } from "../journals/journals.ts";
import { NOBODY, type PackedRecords } from "../knowledge/table.ts";
import { MIN_SHARED_EXPONENT } from "../limits.ts";
import { type Batch, recordsOf } from "../batch.ts";
import type { SharedPayload } from "../payloads.ts";
import { factorLists, type FactorRecord } from "../record.ts";
import type {
	Ask,
	Journal,
	PartDependencies,
	Partner,
	RestoredSearch,
	SharedInput,
	SharedOutput,
	SharedSearchDependencies,
	SharedSearchOptions,
	TestOutcome,
} from "./events.ts";
import { type Consequences, Evidence } from "./evidence.ts";
import { Finders } from "./finders.ts";
import { Proofs } from "./proofs.ts";
import { RunningTests, type Test } from "./running-tests.ts";
import { Scheduler } from "./scheduler.ts";
import { Termination } from "./termination.ts";

/** How often leases, proofs and disputes are updated. */
const TICK_MS = 1_000;
/** If the node was stopped for longer than this, its partners have closed their links. */
const LISTENING_GAP_MS = 10_000;
/** The least time between two wake-ups, so that many deadlines share one. */
const LEAST_SLEEP_MS = 250;

export class SharedSearch {
	readonly options: SharedSearchOptions;
	readonly journals: Journals;
	readonly evidence: Evidence;
	readonly tests: RunningTests;
	readonly scheduler: Scheduler;
	readonly finders: Finders;
	readonly proofs: Proofs;
	/** Tests the exponents below MIN_SHARED_EXPONENT. Nobody publishes results of these. */
	readonly small: Alone;
	/** All exponents up to this one are done, if it is below MIN_SHARED_EXPONENT. */
	#smallDone: number;
	readonly #termination = new Termination(this);
	/** What the database returned, until the search has begun. */
	#remembered: RestoredSearch | null = null;
	#now = 0;
	#isLoaded = false;
	/** Since when it has listened to partners without a pause. For a while after that it has not received all leases. */
	#listensSince = Number.POSITIVE_INFINITY;
	#isAwake = false;
	#isPaused = false;
	#tickAt = Number.POSITIVE_INFINITY;
	#wokenAt = Number.NEGATIVE_INFINITY;
	#ids = 0;
	/** What follows the answer to each question. */
	readonly #asked = new Map<number, (now: number, answer: never) => void>();
	#outputs: SharedOutput[] = [];

	constructor(given: SharedSearchOptions, dependencies: SharedSearchDependencies) {
		// A node that tests nothing leaves out the exponents that every node tests itself, since nobody publishes results of these.
		const options = given.workers > 0 ? given : { ...given, from: Math.max(given.from, MIN_SHARED_EXPONENT) };
		const { from, to, testsAtOnce } = options;
		this.options = options;
		this.journals = new Journals(options.key, {
			...dependencies,
			ask: this.#ask,
			emit: (output) => this.#fromJournals(output),
			isConfirmed: ({ number }) => this.evidence.trust.confirmed(number) > 0,
		});
		const common: PartDependencies = {
			...dependencies,
			options,
			ask: this.#ask,
			emit: this.#emit,
			journals: this.journals,
			hasListened: (now, forMs) => now >= this.#listensSince + forMs,
			atWork: () => this.scheduler.leases.active,
			trustedAtWork: () => this.scheduler.trustedAtWork,
		};
		this.evidence = new Evidence(common);
		const { evidence } = this;
		this.tests = new RunningTests(common);
		this.scheduler = new Scheduler({ ...common, evidence, tests: this.tests });
		this.finders = new Finders({ ...common, trust: evidence.trust, leases: this.scheduler.leases });
		this.proofs = new Proofs({ ...common, evidence });
		const small = { from: Math.max(3, from), to: Math.min(MIN_SHARED_EXPONENT - 1, to ?? MIN_SHARED_EXPONENT), testsAtOnce };
		this.#smallDone = small.from - 1;
		this.small = new Alone(small, (exponent, isPrime) => {
			this.#smallDone = exponent;
			evidence.knowledge.setOwnResult(exponent, isPrime);
		});
	}

	readonly #emit = (output: SharedOutput): void => void this.#outputs.push(output);

	readonly #ask: Ask = ({ onAnswer, ...question }) => {
		const id = ++this.#ids;
		this.#asked.set(id, onAnswer);
		this.#emit({ ...question, id });
	};

	handle(now: number, input: SharedInput): SharedOutput[] {
		this.#outputs = [];
		this.#now = now;
		if (now > this.#wokenAt + LISTENING_GAP_MS) this.#listensSince = now;
		this.#take(now, input);
		if (this.#isLoaded) this.#goOn(now);
		return this.#outputs;
	}

	timerAt(): number {
		if (!this.#isLoaded) return Number.POSITIVE_INFINITY;
		const dueAt = Math.min(this.#tickAt, this.journals.nextAt(), this.scheduler.gossip.forwardAt);
		return Math.max(dueAt, this.#wokenAt + LEAST_SLEEP_MS);
	}

	/** Whether this node looks for work: it is awake and does not pause after a find. */
	get isSearching(): boolean {
		return this.#isAwake && !this.#isPaused;
	}

	get isSettled(): boolean {
		return this.#isLoaded && this.#termination.isSettled;
	}

	/** Whether this node may leave. */
	get isDone(): boolean {
		return this.#isLoaded && this.#termination.isDone(this.#now);
	}

	#take(now: number, input: SharedInput): void {
		const { evidence, journals, proofs, scheduler, tests } = this;
		switch (input.type) {
			case "start":
				return this.#start(now, input.restored);
			case "restored-records":
				return this.#rememberRecords(now, input.records);
			case "loaded":
				return this.#loaded(now);
			case "timer":
				return this.#wake(now);
			case "search":
				[this.#isAwake, this.#isPaused] = [true, false];
				return;
			case "pause":
				this.#isPaused = true;
				return;
			case "stop-search":
				return this.#rest();
			case "stop":
				this.#rest();
				if (this.options.workers > 0) evidence.keepTrust();
				return journals.writer.write(now);
			case "tested":
				if (input.exponent >= MIN_SHARED_EXPONENT) return this.#tested(now, input.exponent, input.outcome);
				return this.#toSmall(input);
			case "test-failed":
				this.#toSmall(input);
				if (tests.ended(input.exponent, false) === "own-block") scheduler.giveUp(now, [blockOf(input.exponent).start]);
				return;
			case "claim-test-started":
				return tests.claimTestStarted(input.exponent);
			case "claim-tested":
				return this.#claimTested(now, input.exponent, input.outcome);
			case "factors-listed":
				return this.#listed(now, input.factors);
			case "linked":
				return journals.announcer.greet(journals.partners.linked(input.partner), scheduler.gossip.reported(now));
			case "unlinked":
				scheduler.gossip.unlinked(input.link);
				return journals.unlinked(now, input.link);
			case "shared-message":
				return this.#received(now, input.from, input.message);
			case "proof-checked": {
				const consequences = proofs.checked(now, input.exponent, input.verdict);
				return consequences && this.#follow(now, consequences);
			}
			case "storage":
				journals.fetcher.isStorageWorking = input.works;
				return;
			case "drained":
				return journals.server.drained(now, input.link);
			default: {
				const onAnswer = this.#asked.get(input.id);
				this.#asked.delete(input.id);
				// oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the answer to the question of this id
				onAnswer?.(now, input as never);
			}
		}
	}

	#received(now: number, from: Partner, message: SharedPayload): void {
		const { journals, proofs, scheduler } = this;
		switch (message.msg_type) {
			case "LEASE":
				return scheduler.gossip.received(now, from, message.data);
			case "HAVE": {
				const isNew = journals.partners.get(from.link)?.takesPart === false;
				if (journals.partners.active().length === 0) this.#listensSince = now;
				journals.have(now, from, message.data);
				return isNew ? scheduler.gossip.welcome(from, message.data.leases ?? 0) : undefined;
			}
			case "WANT":
				return journals.server.wanted(now, from, message.data);
			case "RESULT":
				return journals.fetcher.received(now, from, message.data);
			case "PIECE":
				if (message.data.bytes === undefined) return journals.server.pieceWanted(now, from, message.data);
				return proofs.fetcher.received(now, from, message.data);
		}
	}

	// The start

	#start(now: number, remembered: RestoredSearch): void {
		const { evidence, journals, options, small } = this;
		this.#remembered = remembered;
		// If the small exponents were done before, their primes are known without a test.
		if ((remembered.lease?.from ?? Number.POSITIVE_INFINITY) <= options.from && !small.isDone) {
			small.isDone = true;
			for (const exponent of exponentsAbove(this.#smallDone)) {
				if (exponent >= MIN_SHARED_EXPONENT) break;
				evidence.knowledge.setOwnResult(exponent, isKnown(exponent));
			}
		}
		journals.remember(now, remembered);
		const numbers = (keys: readonly string[]): number[] => keys.flatMap((key) => journals.table.find(key)?.number ?? []);
		// A node that tests nothing cannot check anybody, so it trusts every key until that is shown to be wrong.
		const trusted = options.workers > 0 ? remembered.known : remembered.journals.map(({ key }) => key);
		evidence.remember(numbers(trusted), numbers([...remembered.wrong, ...journals.forks.keys()]));
	}

	#rememberRecords(now: number, records: PackedRecords): void {
		// In the order of the remembered journals; a journal may be here no longer.
		const numbers = Uint32Array.from(this.#remembered!.journals, ({ key }) => this.journals.table.find(key)?.number ?? NOBODY);
		this.evidence.rememberRecords(now, records, numbers);
		for (const { key, ...statement } of records.finders) if (numbers[key] !== NOBODY) this.finders.addStatement(numbers[key]!, statement);
	}

	#loaded(now: number): void {
		this.#isLoaded = true;
		this.#follow(now, this.evidence.takeOwn(now, recordsOf({ records: this.#remembered!.unwritten })));
		this.#tickAt = now;
		this.journals.start(now);
	}

	// What happens regularly

	#wake(now: number): void {
		if (!this.#isLoaded) return;
		const { evidence, journals, proofs, scheduler } = this;
		this.#wokenAt = now;
		journals.wake(now);
		scheduler.gossip.wake(now);
		if (now < this.#tickAt) return;
		this.#tickAt = now + TICK_MS;
		scheduler.wake(now);
		proofs.wake(now);
		if (this.options.workers > 0) evidence.keepTrust();
		evidence.queueDisputes(now);
	}

	/** Called after each input: starts tests, and sees whether the search has ended. */
	#goOn(now: number): void {
		const lease = this.#remembered?.lease ?? null;
		this.#remembered = null;
		if (lease !== null) this.scheduler.remember(now, lease);
		if (this.#isAwake && this.options.workers > 0) this.#work(now);
		if (this.tests.size === 0 && this.scheduler.own.isEmpty) this.journals.writer.write(now);
		this.#outputs.push(...this.#termination.update(now));
	}

	#work(now: number): void {
		if (this.small.isDone) return this.tests.fill(() => this.#nextTest(now));
		if (!this.#isPaused && this.small.above === null) this.#toSmall({ type: "search", above: this.#smallDone });
	}

	/** Checks go first. A paused node starts nothing else. */
	#nextTest(now: number): Test | undefined {
		const { evidence, proofs, scheduler, tests } = this;
		for (let check = evidence.checks.next(now); check !== undefined; check = evidence.checks.next(now)) {
			const { exponent, reason } = check;
			if (tests.reasonOf(exponent) === undefined && !proofs.checkInstead(exponent, reason))
				return { ...check, kind: evidence.kindToCheck(exponent) };
		}
		const exponent = this.#isPaused ? undefined : scheduler.next(now);
		return exponent === undefined ? undefined : { exponent, reason: "own-block" };
	}

	#rest(): void {
		this.#isAwake = false;
		this.#toSmall({ type: "stop-search" });
		for (const { exponent, reason } of this.tests.rest()) if (reason !== "own-block") this.evidence.checks.add(exponent, reason);
		this.scheduler.own.rest();
	}

	/** Passes on what the search of the small exponents outputs, except that it has ended: the search of the whole range has not. */
	#toSmall(input: AloneInput): void {
		for (const output of this.small.handle(input)) if (output.type !== "search-ended" && output.type !== "event") this.#emit(output);
	}

	// Results

	#tested(now: number, exponent: number, outcome: TestOutcome): void {
		const reason = this.tests.ended(exponent, true);
		if (reason === undefined) return;
		this.scheduler.tested(now, exponent);
		const consequences = this.evidence.tested(now, { ...outcome, exponent }, reason === "prime");
		this.#follow(now, consequences);
		if (consequences.newResults > 0 && outcome.kind !== "factor" && outcome.proof !== undefined)
			this.proofs.made(now, exponent, outcome.proof);
	}

	/** The test of a peer's claim counts as this node's own, unless it tests nothing for the search. */
	#claimTested(now: number, exponent: number, outcome: TestOutcome | null): void {
		const isUsed = outcome !== null && this.#isLoaded && this.options.workers > 0 && exponent >= MIN_SHARED_EXPONENT;
		this.tests.claimTested(exponent, isUsed);
		if (isUsed && !this.evidence.isTestedHere(exponent)) this.#follow(now, this.evidence.tested(now, { ...outcome, exponent }, true));
	}

	/** Publishes the factors from an imported list that are new to the search. */
	#listed(now: number, factors: readonly Pick<FactorRecord, "exponent" | "factor">[]): void {
		const unpublished = factors.filter(({ exponent }) => !this.evidence.isSettled(exponent));
		const records = unpublished.map((factor) => ({ kind: "factor", ...factor, isListed: true }) as const);
		this.#follow(now, this.evidence.takeOwn(now, records));
		for (const list of factorLists(unpublished)) this.journals.writer.add(now, list);
		this.journals.writer.write(now);
	}

	/** Applies what follows from new results to this node's own work, and reports primes. */
	#follow(now: number, { settled, postponed, trusted, rejected, primes }: Consequences): void {
		const { finders, journals, scheduler, tests } = this;
		for (const exponent of postponed) scheduler.postpone(exponent);
		for (const key of trusted) scheduler.trusted(now, key);
		for (const key of rejected) scheduler.leases.forget(key);
		for (const exponent of settled) {
			scheduler.own.settled(now, exponent);
			tests.cancel(exponent, "settled");
		}
		for (const { exponent, isFound } of primes) {
			for (const record of finders.proved(exponent, isFound)) journals.writer.add(now, record);
			this.#emit({ type: isFound ? "found" : "confirmed", exponent });
		}
	}

	#fromJournals(output: JournalsOutput): void {
		if (output.type === "batch") this.#batchAdded(this.#now, output.journal, output.batch, output.link);
		else if (output.type === "forked") this.#follow(this.#now, this.evidence.forked(output.journal));
		else if (output.type === "deleted") this.#journalsDeleted(output.journals);
		else this.#emit(output);
	}

	#batchAdded(now: number, journal: Journal, batch: Batch, link: number): void {
		const { evidence, finders, options, proofs, scheduler } = this;
		if (options.workers === 0 && evidence.trust.isUntrusted(journal.number)) evidence.trustUnchecked([journal.number]);
		const consequences = evidence.takeBatch(now, journal, batch);
		scheduler.leases.delivered(now, journal.number, consequences.newResults);
		this.#follow(now, consequences);
		finders.read(now, journal, batch);
		if (options.workers > 0) proofs.offered(now, journal, batch);
		if (evidence.trust.isTrusted(journal.number)) this.#emit({ type: "credit", link, credit: { kind: "useful" } });
	}

	#journalsDeleted(journals: readonly Journal[]): void {
		const numbers = journals.map(({ number }) => number);
		this.evidence.forget(numbers);
		this.proofs.forget(journals);
		for (const number of numbers) {
			this.scheduler.leases.forget(number);
			this.scheduler.gossip.forget(number);
			this.finders.forget(number);
		}
	}
}
