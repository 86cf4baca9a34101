// Draws the conclusions from each new test result: a factor, or the residue (final value) of a
// primality test. A result comes from this node itself, or from the journal (signed log) of another
// node's key. It is added to the Knowledge, which compares it with the other results for its
// exponent. Then:
// - A factor, or the residue of a trusted key, resolves the exponent: it needs no further test,
//   unless trusted keys disagree.
// - The residue of an untrusted key resolves nothing. It may postpone this node's test
//   (postponed.ts), and may be tested again (checks.ts).
// - Equal residues confirm each other, which can make a key trusted (trust.ts).
// - Different residues start a dispute (disputes.ts). A key that is shown to be wrong is rejected,
//   and its results no longer count. Both follow from the results and the trust alone, so #review()
//   works them out again whenever either has changed.
// shared-search.ts calls this class and acts on the Consequences that it returns. Keys are
// identified by small numbers; this node's is OWN.
import type { KeyFault } from "../../common/penalties.ts";
import { type Batch, recordsOf } from "../batch.ts";
import { contradicting, type Effect, hasConflict, isPrimeEntry } from "../knowledge/evaluation.ts";
import { Knowledge } from "../knowledge/knowledge.ts";
import { type Entry, type KnownRecord, NOBODY, type PackedRecords } from "../knowledge/table.ts";
import { MAX_TRUST_CHECK_MS, MIN_SHARED_EXPONENT } from "../limits.ts";
import { type Proof, proofToWire } from "../payloads.ts";
import {
	FACTOR,
	findersIn,
	isResidueOfPrime,
	PACKED_NUMBERS,
	packRecord,
	type ResultRecord,
	claimsPrime,
	toWire,
} from "../record.ts";
import { Checks } from "./checks.ts";
import { Disputes } from "./disputes.ts";
import { event, type Journal, type TestKind } from "./events.ts";
import type { PartDependencies } from "./part-dependencies.ts";
import { Postponed } from "./postponed.ts";
import { RepeatedTests } from "./repeated-tests.ts";
import type { CheckReason, Test } from "./stored-agenda.ts";
import { OWN, Trust } from "./trust.ts";

interface Dependencies extends Omit<PartDependencies, "ask" | "hash" | "shareDone" | "sign"> {
	/** Whether this node has given up the key after a mistake. */
	readonly isRetired: (key: number) => boolean;
	readonly isReservedByOthers: (now: number, exponent: number) => boolean;
}

/** The nodes that were online when an older batch was written have drawn its double checks. */
const MAX_NEW_BATCH_AGE_MS = 600_000;

interface VerifiedPrime {
	readonly exponent: number;
	/** Whether this node is to announce it as its own find. */
	readonly isFound: boolean;
	/** The key that is credited until a PRIME names the finder. */
	readonly claimant: string | undefined;
	/** Set if an earlier run has verified it, and has written what it witnessed. */
	readonly isRestored?: true;
}

export class Consequences {
	/** Exponents that need no test any more. */
	resolved: number[] = [];
	/** Exponents whose tests should not start for now. */
	readonly postponed: number[] = [];
	/** Keys that have become trusted, and keys that were rejected. */
	readonly trusted: number[] = [];
	readonly rejected: number[] = [];
	readonly primes: VerifiedPrime[] = [];
	/**
	 * How many of the results were new to this node. A fetched result counts only if there was no
	 * other to compare it with.
	 */
	newResults = 0;
	/** Set if this node's new result contradicts another key, so that a crash must not lose it. */
	isEvidence = false;
	/** An exponent for which one of this node's own residues is certainly wrong. */
	ownMistake: number | null = null;
}

export class Evidence {
	readonly knowledge: Knowledge;
	readonly trust = new Trust();
	readonly postponed: Postponed;
	readonly checks: Checks;
	readonly disputes: Disputes;
	readonly repeated = new RepeatedTests();
	/**
	 * An exponent for which the stored journal of this node has a wrong residue. Earlier releases
	 * kept their key after such a mistake.
	 */
	restoredMistake: number | null = null;
	readonly #dependencies: Dependencies;
	/**
	 * The private methods add to this, and the public method that called them returns it with
	 * #takeConsequences().
	 */
	#consequences = new Consequences();
	/** The exponents that wait for #review(). */
	readonly #toReview = new Set<number>();
	/** Set during a review, and while only a part of the stored results is known. */
	#isReviewDeferred = false;

	constructor(dependencies: Dependencies) {
		const { isListedComposite, isRetired, options, secondsPerTest } = dependencies;
		const { from, to, doubleCheck } = options;
		this.#dependencies = dependencies;
		const evaluator = {
			ownKey: OWN,
			isShortTest: (exponent: number) => secondsPerTest(exponent) * 1_000 <= MAX_TRUST_CHECK_MS,
			// The check may have been that of a retired key, with a different residue.
			isReproduced: (exponent: number) =>
				this.trust.hasChecked(exponent) && !this.knowledge.table.of(exponent).some(({ key }) => isRetired(key)),
			isRepeated: (exponent: number, entry: Entry) => this.repeated.has(exponent, entry),
		};
		this.knowledge = new Knowledge({ from, to, isListedComposite, evaluator });
		this.knowledge.setTrusted(OWN, true);
		this.postponed = new Postponed(dependencies);
		this.checks = new Checks({
			...dependencies,
			trust: this.trust,
			doubleCheck,
			frontier: () => this.knowledge.unlistedFrontier ?? to ?? Number.POSITIVE_INFINITY,
			isTestedHere: (exponent) => this.isTestedHere(exponent),
		});
		const { checks, knowledge, trust } = this;
		this.disputes = new Disputes({
			...dependencies,
			checks,
			knowledge,
			trust,
			keyHashOf: (key) => this.#journalOf(key).keyHash,
		});
	}

	isTestedHere(exponent: number): boolean {
		return this.knowledge.table.of(exponent).some(({ key }) => key === OWN);
	}

	/** Whether a result of this node shows the record to be wrong, or the other way round. */
	isContradictedHere(record: ResultRecord): boolean {
		const own = this.knowledge.table.of(record.exponent).filter(({ key }) => key === OWN);
		return contradicting(own, [{ key: NOBODY, ...packRecord(record) }]).length > 0;
	}

	isResolved(exponent: number): boolean {
		const state = this.knowledge.state(exponent);
		return state !== "open" && state !== "disputed";
	}

	/** Each node decides a dispute among many trusted keys itself, even if they have a majority. */
	needsTest(exponent: number): boolean {
		return !this.isResolved(exponent) || this.disputes.kindOf(exponent) === "many-trusted";
	}

	/** Whether a trusted key has checked the proof of a long test. */
	isProved(exponent: number): boolean {
		const isLong = 1_000 * this.#dependencies.secondsPerTest(exponent) > MAX_TRUST_CHECK_MS;
		return isLong && this.knowledge.state(exponent) === "double-checked";
	}

	/** Another key that calls the exponent a prime and is not rejected, preferably a trusted one. */
	claimantOf(exponent: number): string | undefined {
		const claims = this.knowledge.records(exponent).filter(({ kind, res64 }) => isResidueOfPrime(kind, res64));
		const keys = claims.map(({ key }) => key).filter((key) => key !== OWN && !this.trust.isRejected(key));
		const key = keys.find((each) => this.trust.isTrusted(each)) ?? keys[0];
		return key === undefined ? undefined : this.#journalOf(key).key;
	}

	/**
	 * The kind of test that gives a residue comparable with those of other keys, preferably one whose
	 * residues differ; undefined if they have none. A node that has run both kinds repeats the one
	 * that is contradicted, or else the one that can err. That ends its tests of the exponent.
	 */
	kindToCheck(exponent: number, reason?: CheckReason): TestKind | undefined {
		const records = this.knowledge.records(exponent).filter(({ key }) => !this.trust.isRejected(key));
		const kinds = (["LL", "PRP"] as const).filter((kind) =>
			records.some((record) => record.kind === kind && record.key !== OWN),
		);
		const differsAmong = (some: readonly KnownRecord[]) => (kind: TestKind) =>
			new Set(some.filter((record) => record.kind === kind).map(({ res64 }) => res64)).size > 1;
		const trusted = records.filter(({ key }) => this.trust.isTrusted(key));
		const kindOf = (some: readonly KnownRecord[]): TestKind | undefined =>
			kinds.find((kind) => some.some((record) => record.kind === kind && record.key !== OWN));
		// Other keys must not draw a double check away to the other kind.
		const isDoubleCheck = reason === "double-check" || this.checks.isQueued(exponent, "double-check");
		const doubleChecked = isDoubleCheck && !this.isTestedHere(exponent) ? kindOf(trusted) : undefined;
		const urgent = kinds.find(differsAmong(trusted)) ?? doubleChecked ?? kinds.find(differsAmong(records));
		if (urgent !== undefined) return urgent;
		if (records.filter(({ key, kind }) => key === OWN && kind !== "factor").length > 1) return "LL";
		const checked = reason === "untrusted" ? records.filter(({ key }) => key === this.checks.keyUnderCheck) : trusted;
		return kindOf(checked) ?? kinds[0];
	}

	/**
	 * Adds the results in a batch, a signed part of a journal, that was fetched from a peer. The log
	 * calls a batch a page.
	 */
	addBatch(now: number, { key, number }: Journal, batch: Batch): Consequences {
		const records = recordsOf(batch);
		const tests = records.filter((record) => record.kind !== "factor" && record.isByProof !== true);
		const squarings = tests.reduce((sum, { exponent }) => sum + exponent, 0);
		this.#dependencies.emit(
			event("page-taken", { key, seq: batch.seq, written: batch.time, records: records.length, squarings }),
		);
		const isOld = this.#dependencies.unixMs(now) - 1_000 * batch.time > MAX_NEW_BATCH_AGE_MS;
		const added: number[] = [];
		for (const record of records)
			if (!this.trust.isRejected(number) && this.#addFetchedResult(now, number, record, isOld))
				added.push(record.exponent);
		if (isOld && number !== OWN && this.trust.isTrusted(number)) this.#drawFromEarlierResults(added);
		// These primes were announced before the database was lost.
		for (const { exponent } of number === OWN ? records.filter(claimsPrime) : []) {
			const statement = batch.records.map(findersIn).find((each) => each?.exponent === exponent);
			const claimant = statement?.keys[0] ?? this.claimantOf(exponent) ?? key;
			this.#consequences.primes.push({ exponent, isFound: false, claimant });
		}
		return this.#takeConsequences();
	}

	/**
	 * Adds results of this node that do not come from a new test, such as imported factors. Does not
	 * write them to the journal.
	 */
	addOwnResults(now: number, records: readonly ResultRecord[]): Consequences {
		for (const record of records) this.#addOwnResult(now, record);
		return this.#takeConsequences();
	}

	/**
	 * Adds the result of a test of this node, and publishes it if it is new. `reason` is why the test
	 * was run; "claim" if the protocol ran it for a peer's PRIME.
	 */
	onTested(
		now: number,
		result: ResultRecord & { readonly proof?: Proof },
		reason: Test["reason"] | "claim",
	): Consequences {
		const { journals, options, secondsPerTest } = this.#dependencies;
		const { exponent, proof } = result;
		const claimant = claimsPrime(result) ? this.claimantOf(exponent) : undefined;
		// Anybody can write the residue of a prime into a journal, so an untrusted claim takes nothing
		// from a node that came to the exponent in its own search.
		const isIgnored = reason === "own-block" && journals.table.find(claimant ?? "")?.trust !== "trusted";
		const isFound = reason !== "claim" && reason !== "confirmation" && (claimant === undefined || isIgnored);
		const isRepeated = !this.#addOwnResult(now, result);
		if (isRepeated) this.#onRepeated(now, result);
		else {
			const nextResultInMs = (1_000 * secondsPerTest(exponent)) / options.workers;
			journals.writer.add(now, toWire(result), nextResultInMs);
			if (proof !== undefined) journals.writer.add(now, proofToWire({ ...proof, exponent }), nextResultInMs);
			this.#consequences.isEvidence = this.disputes.has(exponent);
		}
		if (reason === "untrusted" && result.kind !== "factor") {
			// The test may agree with one key and expose the one under check.
			const isConfirmed = this.trust.hasChecked(exponent) && !hasConflict(this.knowledge.table.of(exponent));
			this.checks.onUntrustedChecked(now, exponent, { isConfirmed });
		}
		if (claimsPrime(result)) this.#consequences.primes.push({ exponent, isFound: isFound && !isRepeated, claimant });
		return this.#takeConsequences();
	}

	/**
	 * This node has checked the proof of a PRP test. `claimed` is the residue in the journal;
	 * `proved` the real one, or null if the proof is invalid.
	 */
	onProofChecked(
		now: number,
		journal: Journal,
		exponent: number,
		claimed: string,
		proved: string | null,
	): Consequences {
		this.#dependencies.emit(
			event(proved === claimed ? "proof-verified" : "proof-refused", { key: journal.key, exponent }),
		);
		if (proved !== claimed) this.#reject(now, journal.number, "false-proof", exponent);
		if (proved === null) return this.#takeConsequences();
		const record: ResultRecord = { kind: "PRP", exponent, res64: proved, shift: 0, isByProof: true };
		if (this.#addOwnResult(now, record)) this.#dependencies.journals.writer.add(now, toWire(record));
		else this.#onRepeated(now, record);
		const claimant = this.claimantOf(exponent) ?? (proved === claimed ? journal.key : undefined);
		if (claimsPrime(record)) this.#consequences.primes.push({ exponent, isFound: claimant === undefined, claimant });
		return this.#takeConsequences();
	}

	/**
	 * The key has signed two different batches with the same number: a fork, which the log calls
	 * "two-histories".
	 */
	onFork(now: number, { key, number, seq }: Journal): Consequences {
		this.#dependencies.emit(number === OWN ? event("own-journal-forked", { seq }) : event("key-forked", { key }));
		this.#reject(now, number, "two-histories", null);
		return this.#takeConsequences();
	}

	#takeConsequences(): Consequences {
		const consequences = this.#consequences;
		this.#consequences = new Consequences();
		// A later result in the same batch may have reopened an exponent.
		consequences.resolved = consequences.resolved.filter((exponent) => !this.needsTest(exponent));
		return consequences;
	}

	// Results

	/** Returns false if this node has obtained the same result before. */
	#addOwnResult(now: number, record: ResultRecord): boolean {
		const effect = this.knowledge.add(OWN, record);
		this.#applyEffect(now, OWN, record.exponent, effect);
		if (effect.type === "duplicate") return false;
		this.#consequences.newResults++;
		return true;
	}

	#contradictsItself(exponent: number): boolean {
		return hasConflict(this.knowledge.table.of(exponent).filter(({ key }) => key === OWN));
	}

	/**
	 * Returns whether the result is new and matters. The key may be this node's own, when it fetches
	 * its journal back after losing its database.
	 */
	#addFetchedResult(now: number, key: number, record: ResultRecord, isOld: boolean): boolean {
		const { exponent } = record;
		const { emit, isFactor } = this.#dependencies;
		if (!isSharedResult(exponent, record.kind === "factor")) return false;
		if (record.kind === "factor" && !isFactor(exponent, record.factor)) {
			emit(event("factor-refused", { key: this.#journalOf(key).key, exponent }));
			this.#reject(now, key, "false-factor", exponent);
			return false;
		}
		const effect = this.knowledge.add(key, record);
		const isNew = effect.type === "first" || effect.type === "compared";
		if (effect.type === "first") this.#consequences.newResults++;
		if (key !== OWN && isNew) {
			this.#postponeIfUntrusted(now, key, exponent);
			this.checks.onResult(now, key, record, { isOld });
		}
		this.#applyEffect(now, key, exponent, effect);
		return isNew;
	}

	/** Treats a known residue of an untrusted key like one that has just arrived. */
	#awaitTrust(now: number, key: number, exponent: number): void {
		if (!this.trust.isUntrusted(key) || !this.knowledge.needsResidue(exponent)) return;
		this.#postponeIfUntrusted(now, key, exponent);
		this.checks.sample(now, key, exponent);
	}

	#postponeIfUntrusted(now: number, key: number, exponent: number): void {
		if (!this.trust.isUntrusted(key) || this.knowledge.state(exponent) !== "open") return;
		this.postponed.add(now, exponent, key);
		if (this.postponed.has(now, exponent)) this.#consequences.postponed.push(exponent);
	}

	/**
	 * Updates trust and disputes according to how a new result of the key compares with the earlier
	 * ones.
	 */
	#applyEffect(now: number, key: number, exponent: number, effect: Effect): void {
		if (key === OWN && this.#contradictsItself(exponent)) this.#consequences.ownMistake = exponent;
		// Nobody can have copied a residue that this node has not published yet, so its test counts as
		// the later one, as it will after a restart. But a lost journal may have had it already.
		const { recovery, writer } = this.#dependencies.journals;
		const isCheck = effect.agrees.includes(OWN) && writer.isPending(exponent) && !recovery.isNeeded;
		const trustedKeys = this.#addAgreements(key, effect.agrees, exponent);
		if (isCheck) trustedKeys.push(...this.trust.addAgreements(OWN, [key], exponent));
		for (const trustedKey of trustedKeys) this.#onKeyTrusted(now, trustedKey);
		this.#review(now, [exponent]);
		if (effect.type === "irrelevant" || this.knowledge.states.hasResult(exponent)) this.#onResolved(exponent);
	}

	/**
	 * Rejects the keys that the results for these exponents show to be wrong, and starts or ends
	 * their disputes. Each rejection adds further exponents, which wait in a queue, since there may
	 * be a chain of thousands.
	 */
	#review(now: number, exponents: Iterable<number>): void {
		const { disputes, knowledge } = this;
		for (const exponent of exponents)
			if (knowledge.table.hasSeveral(exponent) || disputes.has(exponent)) this.#toReview.add(exponent);
		if (this.#isReviewDeferred) return;
		this.#isReviewDeferred = true;
		for (const exponent of this.#toReview) {
			this.#toReview.delete(exponent);
			for (const key of knowledge.wrongKeys(exponent)) this.#reject(now, key, "false-residue", exponent);
			const kind = knowledge.dispute(exponent);
			if (kind === null) disputes.end(exponent);
			else if (disputes.add(now, exponent, kind)) this.#dependencies.emit(event("disputed", { exponent }));
		}
		this.#isReviewDeferred = false;
	}

	/**
	 * Returns the keys that become trusted. What this node has confirmed under a retired key still
	 * counts, since a wrong residue agrees with no other.
	 */
	#addAgreements(key: number, earlier: readonly number[], exponent: number): number[] {
		const asOwn = (each: number): number => (this.#dependencies.isRetired(each) ? OWN : each);
		const later = asOwn(key);
		return this.trust.addAgreements(
			later,
			earlier.map(asOwn).filter((other) => other !== later),
			exponent,
		);
	}

	#onResolved(exponent: number): void {
		this.postponed.delete(exponent);
		this.#consequences.resolved.push(exponent);
	}

	/** This node has obtained its result again, from a second test or from a proof. */
	#onRepeated(now: number, result: ResultRecord): void {
		const { exponent } = result;
		if (result.kind !== "factor") this.repeated.add(result);
		this.knowledge.update(exponent);
		this.#review(now, [exponent]);
		this.#onResolved(exponent);
	}

	#drawFromEarlierResults(exponents: readonly number[]): void {
		const isUnconfirmed = (exponent: number): boolean =>
			this.knowledge.state(exponent) === "tested" && !this.isTestedHere(exponent);
		this.checks.drawFromEarlierResults(exponents.filter(isUnconfirmed));
	}

	// Keys

	/** Makes the key's results count, which may show other keys to be wrong. */
	#onKeyTrusted(now: number, key: number, { isRestored = false } = {}): void {
		const { knowledge } = this;
		// Another key that became trusted in the same step may already have shown this one to be wrong.
		if (!this.trust.isTrusted(key)) return;
		knowledge.setTrusted(key, true);
		this.#copyTrustToJournals([key]);
		this.checks.stopSampling(key);
		if (!isRestored) {
			this.#dependencies.emit(event("key-known", { key: this.#journalOf(key).key }));
			this.#consequences.trusted.push(key);
			this.#reportResolved(key);
			this.#drawFromEarlierResults([...knowledge.table.exponentsOf(key)]);
		}
		this.#review(now, knowledge.table.exponentsOf(key));
	}

	/** Call this when the trust in the key has changed, which may have resolved its exponents. */
	#reportResolved(key: number): void {
		for (const exponent of this.knowledge.table.exponentsOf(key))
			if (this.isResolved(exponent)) this.#onResolved(exponent);
	}

	/**
	 * Rejects the key, unless it is this node's. Keys that were trusted only because of its
	 * confirmations become untrusted again.
	 */
	#reject(now: number, key: number, violation: KeyFault, exponent: number | null): void {
		if (key === OWN && violation === "false-residue") this.#consequences.ownMistake = exponent;
		if (key === OWN || this.trust.isRejected(key)) return;
		const noLongerTrusted = this.trust.reject(key);
		for (const other of noLongerTrusted) this.knowledge.setTrusted(other, false);
		this.knowledge.reject(key);
		this.#copyTrustToJournals([key, ...noLongerTrusted]);
		// Stored factors are not verified again, so the rejection must be stored before the batch with
		// the false one.
		this.#dependencies.emit({ type: "store", change: { rejectedKey: this.#journalOf(key).key }, isDurable: false });
		if (noLongerTrusted.length > 1 && this.#dependencies.options.workers > 0) this.storeTrust();
		this.checks.forget(key);
		this.postponed.cancel(key, this.knowledge.table.exponentsOf(key));
		this.#consequences.rejected.push(key);
		for (const other of noLongerTrusted) {
			this.#reportResolved(other);
			for (const tested of this.knowledge.table.exponentsOf(other)) this.#awaitTrust(now, other, tested);
		}
		this.#dependencies.emit(event("key-wrong", { key: this.#journalOf(key).key, fault: violation, exponent }));
		const changed = [...new Set([key, ...noLongerTrusted])];
		this.#review(
			now,
			changed.flatMap((each) => [...this.knowledge.table.exponentsOf(each)]),
		);
	}

	/** Forgets these keys, which must not be trusted, and all their results. */
	forget(now: number, keys: readonly number[]): Consequences {
		const exponents = keys.flatMap((key) => [...this.knowledge.table.exponentsOf(key)]);
		for (const key of keys) {
			this.checks.forget(key);
			this.postponed.cancel(key, this.knowledge.table.exponentsOf(key));
			this.trust.forget(key);
		}
		this.knowledge.forget(keys);
		this.#review(now, exponents);
		return this.#takeConsequences();
	}

	#journalOf(key: number): Journal {
		return this.#dependencies.journals.table.get(key);
	}

	/** The storage quota of a journal depends on the trust in its key. */
	#copyTrustToJournals(keys: readonly number[]): void {
		for (const key of keys) {
			const level = this.trust.levelOf(key);
			if (level !== this.#journalOf(key).trust) this.#dependencies.journals.setTrust(this.#journalOf(key), level);
		}
	}

	// Restarts

	/** Stores the lists of trusted ("known") and rejected ("wrong") keys if they have changed. */
	storeTrust(): void {
		const { trust } = this;
		if (!trust.isDirty) return;
		trust.isDirty = false;
		const publicKeys = (keys: readonly number[]): string[] => keys.map((key) => this.#journalOf(key).key);
		const standing = { known: publicKeys(trust.trustedKeys), wrong: publicKeys(trust.rejectedKeys) };
		this.#dependencies.emit({ type: "store", change: { standing }, isDurable: false });
	}

	restoreTrust(trusted: readonly number[], rejected: readonly number[]): void {
		for (const key of rejected) {
			this.trust.reject(key);
			this.knowledge.reject(key);
		}
		this.#copyTrustToJournals(rejected);
		if (this.#dependencies.options.workers === 0) this.trustUnchecked(trusted);
		else for (const key of trusted) if (this.trust.restore(key)) this.knowledge.setTrusted(key, true);
		this.#copyTrustToJournals(trusted);
		this.trust.isDirty = false;
	}

	/**
	 * Trusts keys without checking their results, as a node does with all keys if it runs no tests.
	 */
	trustUnchecked(keys: readonly number[]): void {
		for (const key of keys) if (this.trust.trustUnchecked(key)) this.knowledge.setTrusted(key, true);
		this.#copyTrustToJournals(keys);
	}

	/**
	 * Adds stored results, and trusts the keys that they confirm. `keyNumbers` maps the journal
	 * indexes in the records to key numbers.
	 */
	restoreRecords(now: number, stored: PackedRecords, keyNumbers: Uint32Array): void {
		const records = { ...stored, rows: sharedRows(stored.rows, (index) => this.trust.isRejected(keyNumbers[index]!)) };
		const newlyTrusted: number[] = [];
		this.#isReviewDeferred = true;
		this.knowledge.addPacked(records, keyNumbers, (key, exponent, agrees, isUnanimous) => {
			newlyTrusted.push(...this.#addAgreements(key, agrees, exponent));
			if (!isUnanimous) this.#toReview.add(exponent);
		});
		for (const key of newlyTrusted) this.#onKeyTrusted(now, key, { isRestored: true });
		const { rows } = records;
		for (let row = 0; row < rows.length; row += PACKED_NUMBERS) {
			const key = keyNumbers[rows[row]!]!;
			const exponent = rows[row + 1]!;
			const kind = rows[row + 2]!;
			if (key === NOBODY || kind === FACTOR || this.trust.isRejected(key)) continue;
			if (key === OWN && this.#contradictsItself(exponent)) this.restoredMistake = exponent;
			const isClaim = key !== OWN && isPrimeEntry({ kind, high: rows[row + 3]!, low: rows[row + 4]! });
			if (isClaim && this.knowledge.needsResidue(exponent)) this.checks.onPrimeClaimed(key, exponent);
			this.#awaitTrust(now, key, exponent);
		}
		// No test has started yet, so the consequences can be discarded.
		this.#takeConsequences();
	}

	/**
	 * Call this once all stored results are added. `unwritten`: those that are not in a batch yet.
	 */
	finishRestoring(now: number, unwritten: readonly ResultRecord[]): Consequences {
		this.#isReviewDeferred = true;
		for (const { exponent } of this.disputes.all) this.#toReview.add(exponent);
		for (const record of unwritten) this.#addOwnResult(now, record);
		this.#isReviewDeferred = false;
		this.#review(now, []);
		this.postponed.deleteIf((exponent) => this.isResolved(exponent));
		this.checks.limitRestoredPause(now);
		// A prime that was found together with a mistake under an earlier key has not been reported.
		for (const { exponent } of unwritten.filter(claimsPrime)) {
			const claimant = this.claimantOf(exponent);
			this.#consequences.primes.push({ exponent, isFound: claimant === undefined, claimant, isRestored: true });
		}
		return this.#takeConsequences();
	}
}

/**
 * Each node tests the small exponents itself, so it ignores the residues that others publish for
 * them. Imported lists may contain their factors.
 */
function isSharedResult(exponent: number, isFactor: boolean): boolean {
	return isFactor || exponent >= MIN_SHARED_EXPONENT;
}

/**
 * The stored records without those that this node ignored when it received them, and without the
 * factors in the journals of rejected keys, which may be millions of false ones.
 */
function sharedRows(rows: Uint32Array, isRejected: (journalIndex: number) => boolean): Uint32Array {
	const kept = new Uint32Array(rows.length);
	let length = 0;
	for (let row = 0; row < rows.length; row += PACKED_NUMBERS) {
		const isFactor = rows[row + 2] === FACTOR;
		if (!isSharedResult(rows[row + 1]!, isFactor) || (isFactor && isRejected(rows[row]!))) continue;
		for (let field = 0; field < PACKED_NUMBERS; field++) kept[length++] = rows[row + field]!;
	}
	return kept.subarray(0, length);
}
