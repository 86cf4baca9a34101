// Evaluates the records of all keys: which exponents are settled, and which keys are trusted. Residues of an untrusted key settle nothing, but postpone this
// node's own tests of these exponents for a while, and some of them are tested again (checks.ts). Each method returns what follows for the search.
import type { KeyFault } from "../../common/penalties.ts";
import { weight } from "../blocks.ts";
import type { Effect } from "../knowledge/evaluation.ts";
import { Knowledge } from "../knowledge/knowledge.ts";
import { NOBODY, type PackedRecords } from "../knowledge/table.ts";
import { MAX_TRUST_CHECK_MS } from "../limits.ts";
import { type Batch, recordsOf } from "../batch.ts";
import { type Proof, proofRecord } from "../payloads.ts";
import { FACTOR, isResidueOfPrime, PACKED_NUMBERS, type ResultRecord, saysPrime, toWire } from "../record.ts";
import { Checks, type Dispute } from "./checks.ts";
import { event, type Journal, type PartDependencies, type TestKind } from "./events.ts";
import { Postponed } from "./postponed.ts";
import { OWN, Trust } from "./trust.ts";

type Dependencies = Pick<
	PartDependencies,
	"atWork" | "emit" | "isFactor" | "journals" | "trustedAtWork" | "options" | "random" | "secondsPerTest"
>;

/** What follows from new records. Keys are given by their numbers. */
export class Consequences {
	readonly settled: number[] = [];
	/** Exponents for which an untrusted key has a result: no test of them is to start for now. */
	readonly postponed: number[] = [];
	/** Keys that are trusted from now on. */
	readonly trusted: number[] = [];
	readonly rejected: number[] = [];
	/** Exponents that this node has proved to give a prime. isFound: nobody had claimed it before. */
	readonly primes: { readonly exponent: number; readonly isFound: boolean }[] = [];
	/** How many of the results were new here. */
	newResults = 0;
}

export class Evidence {
	readonly knowledge: Knowledge;
	readonly trust = new Trust();
	readonly postponed: Postponed;
	readonly checks: Checks;
	readonly #dependencies: Dependencies;
	/** What has followed since the last answer. */
	#consequences = new Consequences();

	constructor(dependencies: Dependencies) {
		const { options, secondsPerTest } = dependencies;
		const { from, to, doubleCheck } = options;
		this.#dependencies = dependencies;
		const evaluator = { own: OWN, canTestSoon: (exponent: number) => secondsPerTest(exponent) * 1_000 <= MAX_TRUST_CHECK_MS };
		this.knowledge = new Knowledge({ from, to, evaluator });
		this.knowledge.setTrusted(OWN, true);
		this.postponed = new Postponed(secondsPerTest);
		this.checks = new Checks({
			...dependencies,
			trust: this.trust,
			doubleCheck,
			frontier: () => this.knowledge.frontier ?? to ?? Number.POSITIVE_INFINITY,
			isTestedHere: (exponent) => this.isTestedHere(exponent),
		});
	}

	isTestedHere(exponent: number): boolean {
		return this.knowledge.records(exponent).some(({ key }) => key === OWN);
	}

	isSettled(exponent: number): boolean {
		const state = this.knowledge.state(exponent);
		return state !== "open" && state !== "disputed";
	}

	/** The kind of test whose residue can be compared with those of other keys; undefined if there are none. */
	kindToCheck(exponent: number): TestKind | undefined {
		const kinds = new Set(this.knowledge.records(exponent).flatMap(({ key, kind }) => (key === OWN ? [] : [kind])));
		return (["LL", "PRP"] as const).find((kind) => kinds.has(kind));
	}

	takeBatch(now: number, { key, number }: Journal, batch: Batch): Consequences {
		const records = recordsOf(batch);
		const tests = records.filter((record) => record.kind !== "factor" && record.isByProof !== true);
		const work = { records: records.length, squarings: tests.reduce((sum, { exponent }) => sum + exponent, 0) };
		this.#dependencies.emit(event("page-taken", { key, seq: batch.seq, written: batch.time, ...work }));
		for (const record of records) if (!this.trust.isRejected(number)) this.#addFrom(now, number, record);
		return this.#answer();
	}

	/** Takes in results that belong to this node's journal without a new test; there may be many. */
	takeOwn(now: number, records: readonly ResultRecord[]): Consequences {
		for (const record of records) this.#addOwn(now, record);
		return this.#answer();
	}

	/** A test of this node has ended. isAsked: it was made because somebody claims that the exponent gives a prime. */
	tested(now: number, result: ResultRecord & { readonly proof?: Proof }, isAsked: boolean): Consequences {
		const { exponent, proof } = result;
		const isClaimed = this.knowledge.records(exponent).some(({ key, kind, res64 }) => key !== OWN && isResidueOfPrime(kind, res64));
		const wasTestedHere = this.isTestedHere(exponent);
		if (this.#addOwn(now, result)) {
			const { journals, options, secondsPerTest } = this.#dependencies;
			const nextInMs = (1_000 * secondsPerTest(exponent)) / options.workers;
			journals.writer.add(now, toWire(result), nextInMs);
			if (proof !== undefined) journals.writer.add(now, proofRecord({ ...proof, exponent }), nextInMs);
		} else if (wasTestedHere) this.#relyOnOwn(exponent);
		if (saysPrime(result)) this.#consequences.primes.push({ exponent, isFound: !isAsked && !isClaimed });
		return this.#answer();
	}

	/** A proof of the residue that this journal claims was checked. proved: the residue that it really proves; null if it is invalid. */
	proofChecked(now: number, journal: Journal, exponent: number, claimed: string, proved: string | null): Consequences {
		const isRight = proved === claimed;
		this.#dependencies.emit(event(isRight ? "proof-verified" : "proof-refused", { key: journal.key, exponent }));
		if (!isRight) this.#reject(journal.number, "false-proof", exponent);
		if (proved === null) return this.#answer();
		const record: ResultRecord = { kind: "PRP", exponent, res64: proved, shift: 0, isByProof: true };
		if (this.#addOwn(now, record)) this.#dependencies.journals.writer.add(now, toWire(record));
		this.#relyOnOwn(exponent);
		if (saysPrime(record)) this.#consequences.primes.push({ exponent, isFound: false });
		return this.#answer();
	}

	/** A key signed two different batches with one number. If it is this node's own, the journals have already stopped writing under it. */
	forked({ key, number, seq }: Journal): Consequences {
		this.#dependencies.emit(number === OWN ? event("own-journal-forked", { seq }) : event("key-forked", { key }));
		this.#reject(number, "two-histories", null);
		return this.#answer();
	}

	#answer(): Consequences {
		const consequences = this.#consequences;
		this.#consequences = new Consequences();
		return consequences;
	}

	// Records

	/** Adds a result of this node. Returns whether it is new. */
	#addOwn(now: number, record: ResultRecord): boolean {
		const effect = this.knowledge.add(OWN, record);
		this.#apply(now, OWN, record.exponent, effect);
		if (effect.type === "duplicate") return false;
		this.#consequences.newResults++;
		return true;
	}

	/** Adds a record of a journal that this node has fetched. */
	#addFrom(now: number, key: number, record: ResultRecord): void {
		const { exponent } = record;
		const { emit, isFactor } = this.#dependencies;
		if (record.kind === "factor" && !isFactor(exponent, record.factor)) {
			emit(event("factor-refused", { key: this.#journalOf(key).key, exponent }));
			return this.#reject(key, "false-factor", exponent);
		}
		const effect = this.knowledge.add(key, record);
		if (effect.type === "first") this.#consequences.newResults++;
		if (key !== OWN && effect.type !== "duplicate" && effect.type !== "irrelevant") {
			this.#postpone(now, key, exponent);
			this.checks.received(now, key, record);
		}
		this.#apply(now, key, exponent, effect);
	}

	/** If the key is untrusted, its result postpones this node's test of the exponent. */
	#postpone(now: number, key: number, exponent: number): void {
		if (!this.trust.isUntrusted(key) || this.knowledge.isDecided(exponent)) return;
		this.postponed.add(now, exponent, key, this.knowledge.table.countOf(key));
		if (this.postponed.has(now, exponent)) this.#consequences.postponed.push(exponent);
	}

	/** Updates trust and disputes after a new record of the key. */
	#apply(now: number, key: number, exponent: number, effect: Effect): void {
		for (const risen of effect.agrees.flatMap((other) => this.trust.agreed(key, other, exponent))) this.#becameTrusted(risen, exponent);
		for (const wrongKey of effect.wrongKeys) this.#reject(wrongKey, "false-residue", exponent);
		const dispute = this.#disputeAbout(key, effect);
		if (dispute === null) this.checks.settled(exponent);
		else if (this.checks.disputed(now, exponent, dispute)) this.#dependencies.emit(event("disputed", { exponent }));
		if (effect.type === "irrelevant" || this.knowledge.isDecided(exponent)) this.#settled(exponent);
	}

	#disputeAbout(key: number, { agrees, contradicts, wrongKeys }: Effect): Dispute | null {
		const { trust } = this;
		const others = contradicts.filter((other) => !trust.isRejected(other));
		// This node never rejects its own key, so a wrong result of its own has to be left out here.
		if (others.length === 0 || trust.isRejected(key) || wrongKeys.includes(OWN)) return null;
		const isOfUntrusted = !trust.isTrusted(key) || !others.some((other) => trust.isTrusted(other));
		const trusted = [key, ...others, ...agrees].filter((each) => trust.isTrusted(each));
		return { isOfUntrusted, isOfMany: !isOfUntrusted && trusted.length > 2 };
	}

	#settled(exponent: number): void {
		this.postponed.delete(exponent);
		this.#consequences.settled.push(exponent);
	}

	/** This node has checked a proof of the exponent, or tested it twice with the same result: every key with another residue of that kind is wrong. */
	#relyOnOwn(exponent: number): void {
		const records = this.knowledge.records(exponent);
		for (const { key, kind, res64 } of records) {
			const own = records.filter((each) => each.key === OWN && each.kind === kind);
			if (own.length > 0 && own.every((each) => each.res64 !== res64)) this.#reject(key, "false-residue", exponent);
		}
		this.checks.settled(exponent);
	}

	/** Queues the disputes that this node has to settle. Rendezvous hashing chooses among the working keys that have not tested the exponent. */
	queueDisputes(now: number): void {
		const weightOf = (key: number, exponent: number): number => weight(this.#journalOf(key).hashOfKey, exponent);
		this.checks.queueDisputes(now, (exponent) => {
			const testers = new Set(this.knowledge.records(exponent).map(({ key }) => key));
			const others = [...this.#dependencies.atWork()].filter((key) => !testers.has(key) && this.trust.isTrusted(key));
			return !testers.has(OWN) && others.every((key) => weightOf(key, exponent) < weightOf(OWN, exponent));
		});
	}

	/** Ends the disputes in which the keys that are not rejected agree. */
	#endDisputes(): void {
		for (const exponent of this.checks.disputes) {
			const records = this.knowledge.records(exponent).filter(({ key, kind }) => kind !== "factor" && !this.trust.isRejected(key));
			const isOpen = records.some(({ kind, res64 }) => records.some((other) => other.kind === kind && other.res64 !== res64));
			if (!isOpen) this.checks.settled(exponent);
		}
	}

	// Keys

	/** Its records may show other keys to be wrong. exponent: the one whose result made the key trusted; null after a restart. */
	#becameTrusted(key: number, exponent: number | null): void {
		// A key that became trusted just before may have shown this one to be wrong.
		if (!this.trust.isTrusted(key)) return;
		const wrongKeys = this.knowledge.setTrusted(key, true);
		this.#updateJournals([key]);
		this.checks.trusted(key);
		// The log already said before a restart that the key is trusted.
		if (exponent !== null) {
			this.#dependencies.emit(event("key-known", { key: this.#journalOf(key).key }));
			this.#consequences.trusted.push(key);
			for (const each of this.knowledge.table.exponentsOf(key)) if (this.isSettled(each)) this.#settled(each);
		}
		for (const wrongKey of wrongKeys) this.#reject(wrongKey, "false-residue", exponent);
	}

	/** The key loses all trust. exponent: null if the violation is not about one. */
	#reject(key: number, fault: KeyFault, exponent: number | null): void {
		if (key === OWN || this.trust.isRejected(key)) return;
		// The key itself, and those that were trusted only because of it.
		const lost = this.trust.reject(key);
		for (const each of lost) this.knowledge.setTrusted(each, false);
		this.knowledge.reject(key);
		this.#updateJournals([key, ...lost]);
		this.#ignore(key);
		this.#consequences.rejected.push(key);
		this.#endDisputes();
		this.#dependencies.emit(event("key-wrong", { key: this.#journalOf(key).key, fault, exponent }));
	}

	/** The key's results postpone nothing any more, and no test is made because of them. */
	#ignore(key: number): void {
		this.checks.forget(key);
		this.postponed.end(key, this.knowledge.table.exponentsOf(key));
	}

	/** Forgets these keys, which must not be trusted, and all their records. */
	forget(keys: readonly number[]): void {
		for (const key of keys) {
			this.#ignore(key);
			this.trust.forget(key);
		}
		this.knowledge.forget(keys);
		this.#endDisputes();
	}

	#journalOf(key: number): Journal {
		return this.#dependencies.journals.table.get(key);
	}

	/** Tells the journals, which store more of a trusted key than of others. */
	#updateJournals(keys: readonly number[]): void {
		for (const key of keys) {
			const [journal, level] = [this.#journalOf(key), this.trust.levelOf(key)];
			if (level !== journal.trust) this.#dependencies.journals.trust(journal, level);
		}
	}

	// Restarts

	/** Stores which keys are trusted and which are rejected, if that has changed. Called once a second, so that many changes are stored at once. */
	keepTrust(): void {
		const { trust } = this;
		if (!trust.isDirty) return;
		trust.isDirty = false;
		const keysOf = (keys: readonly number[]): string[] => keys.map((key) => this.#journalOf(key).key);
		const standing = { known: keysOf(trust.trustedKeys), wrong: keysOf(trust.rejectedKeys) };
		this.#dependencies.emit({ type: "store", change: { standing }, isDurable: false });
	}

	/** Restores which keys were trusted and which were rejected. */
	remember(trusted: readonly number[], rejected: readonly number[]): void {
		for (const key of rejected) {
			this.trust.reject(key);
			this.knowledge.reject(key);
		}
		this.#updateJournals(rejected);
		this.trustUnchecked(trusted);
		this.trust.isDirty = false;
	}

	/** Trusts keys without checking their results: those that were trusted before a restart, and all keys if this node tests nothing. */
	trustUnchecked(keys: readonly number[]): void {
		for (const key of keys) if (this.trust.remember(key)) this.knowledge.setTrusted(key, true);
		this.#updateJournals(keys);
	}

	/** Restores the records, and trusts the keys that they confirm. numbers: this run's numbers of the keys that the records name. */
	rememberRecords(now: number, records: PackedRecords, numbers: Uint32Array): void {
		const risen: number[] = [];
		this.knowledge.addPacked(records, numbers, (...agreed) => risen.push(...this.trust.agreed(...agreed)));
		for (const key of risen) this.#becameTrusted(key, null);
		const { rows } = records;
		for (let at = 0; at < rows.length; at += PACKED_NUMBERS) {
			const [key, exponent] = [numbers[rows[at]!]!, rows[at + 1]!];
			if (key === NOBODY) continue;
			this.#postpone(now, key, exponent);
			if (rows[at + 2] !== FACTOR) this.checks.sample(now, key, exponent);
		}
		// No test has begun yet, so nothing follows.
		this.#answer();
	}
}
