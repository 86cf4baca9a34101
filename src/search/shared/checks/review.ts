// Keeps the trust in keys, their rejections and the disputes in step with the results:
// - Equal residues confirm each other, which can make a key trusted (trust.ts).
// - Different residues start a dispute (disputes.ts). A key that is shown to be wrong is rejected,
//   and its results no longer count.
// Disputes and rejections follow from the results and the trust alone, so run() works them out
// again whenever either has changed. Keys are identified by small numbers; this node's is OWN.
import type { KeyFault } from "../../../common/penalties.ts";
import type { Knowledge } from "../../knowledge/knowledge.ts";
import type { Checks } from "./checks.ts";
import { Consequences } from "./consequences.ts";
import type { Disputes } from "./disputes.ts";
import { event, type Journal } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import type { Postponed } from "../work/postponed.ts";
import { OWN, type Trust } from "./trust.ts";

/** What a review needs of evidence.ts. */
interface Evidence {
	readonly checks: Checks;
	readonly disputes: Disputes;
	readonly knowledge: Knowledge;
	readonly postponed: Postponed;
	readonly trust: Trust;
	isResolved(exponent: number): boolean;
	isTestedHere(exponent: number): boolean;
	needsTest(exponent: number): boolean;
}

interface Dependencies extends Pick<PartDependencies, "emit" | "journals" | "options"> {
	/** Whether this node has given up the key after a mistake. */
	readonly isRetired: (key: number) => boolean;
}

export class Review {
	readonly #evidence: Evidence;
	readonly #dependencies: Dependencies;
	/** What has followed since the last call of takeConsequences(). */
	consequences = new Consequences();
	/** The exponents that wait for run(). */
	readonly #queue = new Set<number>();
	/** Set during a run, and while only a part of the stored results is known. */
	isDeferred = false;

	constructor(evidence: Evidence, dependencies: Dependencies) {
		this.#evidence = evidence;
		this.#dependencies = dependencies;
	}

	takeConsequences(): Consequences {
		const consequences = this.consequences;
		this.consequences = new Consequences();
		// A later result in the same batch may have reopened an exponent.
		consequences.resolved = consequences.resolved.filter((exponent) => !this.#evidence.needsTest(exponent));
		return consequences;
	}

	/**
	 * Rejects the keys that the results for these exponents show to be wrong, and starts or ends
	 * their disputes. Each rejection adds further exponents, which wait in a queue, since there may
	 * be a chain of thousands.
	 */
	run(now: number, exponents: Iterable<number>): void {
		const { disputes, knowledge } = this.#evidence;
		for (const exponent of exponents)
			if (knowledge.table.hasSeveral(exponent) || disputes.has(exponent)) this.#queue.add(exponent);
		if (this.isDeferred) return;
		this.isDeferred = true;
		for (const exponent of this.#queue) {
			this.#queue.delete(exponent);
			for (const key of knowledge.wrongKeys(exponent)) this.reject(now, key, "false-residue", exponent);
			const kind = knowledge.dispute(exponent);
			if (kind === null) disputes.end(exponent);
			else if (disputes.add(now, exponent, kind)) this.#dependencies.emit(event("disputed", { exponent }));
		}
		this.isDeferred = false;
	}

	/**
	 * Returns the keys that become trusted. What this node has confirmed under a retired key still
	 * counts, since a wrong residue agrees with no other.
	 */
	addAgreements(key: number, earlier: readonly number[], exponent: number): number[] {
		const asOwn = (each: number): number => (this.#dependencies.isRetired(each) ? OWN : each);
		const later = asOwn(key);
		return this.#evidence.trust.addAgreements(
			later,
			earlier.map(asOwn).filter((other) => other !== later),
			exponent,
		);
	}

	onResolved(exponent: number): void {
		const { knowledge, postponed } = this.#evidence;
		// A new key can publish a factor and then get itself rejected, which opens the exponent again.
		if (knowledge.state(exponent) === "factored") postponed.end(exponent);
		else postponed.delete(exponent);
		this.consequences.resolved.push(exponent);
	}

	/** Treats a known residue of an untrusted key like one that has just arrived. */
	awaitTrust(now: number, key: number, exponent: number): void {
		const { checks, knowledge, trust } = this.#evidence;
		if (!trust.isUntrusted(key) || !knowledge.needsResidue(exponent)) return;
		this.postponeIfUntrusted(now, key, exponent);
		checks.sample(now, key, exponent);
	}

	postponeIfUntrusted(now: number, key: number, exponent: number): void {
		const { knowledge, postponed, trust } = this.#evidence;
		if (!trust.isUntrusted(key) || knowledge.state(exponent) !== "open") return;
		postponed.add(now, exponent, key);
		if (postponed.has(now, exponent)) this.consequences.postponed.push(exponent);
	}

	drawFromEarlierResults(exponents: readonly number[]): void {
		const { checks, knowledge } = this.#evidence;
		const isUnconfirmed = (exponent: number): boolean =>
			knowledge.state(exponent) === "tested" && !this.#evidence.isTestedHere(exponent);
		checks.drawFromEarlierResults(exponents.filter(isUnconfirmed));
	}

	// Keys

	/** Makes the key's results count, which may show other keys to be wrong. */
	onKeyTrusted(now: number, key: number, { isRestored = false } = {}): void {
		const { checks, knowledge, trust } = this.#evidence;
		// Another key that became trusted in the same step may already have shown this one to be wrong.
		if (!trust.isTrusted(key)) return;
		knowledge.setTrusted(key, true);
		this.#copyTrustToJournals([key]);
		checks.stopSampling(key);
		if (!isRestored) {
			this.#dependencies.emit(event("key-known", { key: this.#journalOf(key).key }));
			this.consequences.trusted.push(key);
			this.#reportResolved(key);
			this.drawFromEarlierResults([...knowledge.table.exponentsOf(key)]);
		}
		this.run(now, knowledge.table.exponentsOf(key));
	}

	/** Call this when the trust in the key has changed, which may have resolved its exponents. */
	#reportResolved(key: number): void {
		for (const exponent of this.#evidence.knowledge.table.exponentsOf(key))
			if (this.#evidence.isResolved(exponent)) this.onResolved(exponent);
	}

	/**
	 * Rejects the key, unless it is this node's. Keys that were trusted only because of its
	 * confirmations become untrusted again.
	 */
	reject(now: number, key: number, violation: KeyFault, exponent: number | null): void {
		const { checks, knowledge, postponed, trust } = this.#evidence;
		if (key === OWN && violation === "false-residue") this.consequences.ownMistake = exponent;
		if (key === OWN || trust.isRejected(key)) return;
		const wasTrusted = trust.isTrusted(key);
		const noLongerTrusted = trust.reject(key);
		for (const other of noLongerTrusted) knowledge.setTrusted(other, false);
		knowledge.reject(key);
		this.#copyTrustToJournals([key, ...noLongerTrusted]);
		// Stored factors are not verified again, so the rejection must be stored before the batch with
		// the false one.
		this.#dependencies.emit({ type: "store", change: { rejectedKey: this.#journalOf(key).key }, isDurable: false });
		if (noLongerTrusted.length > 1 && this.#dependencies.options.workers > 0) this.storeTrust();
		checks.forget(key);
		postponed.cancel(key, knowledge.table.exponentsOf(key));
		this.consequences.rejected.push(key);
		for (const other of noLongerTrusted) {
			this.#reportResolved(other);
			for (const tested of knowledge.table.exponentsOf(other)) this.awaitTrust(now, other, tested);
		}
		this.#dependencies.emit(event("key-wrong", { key: this.#journalOf(key).key, fault: violation, exponent }));
		const changed = [...new Set([key, ...noLongerTrusted])];
		this.run(
			now,
			changed.flatMap((each) => [...knowledge.table.exponentsOf(each)]),
		);
		if (wasTrusted) for (const other of trust.trustWaiting()) this.onKeyTrusted(now, other);
	}

	/** Forgets these keys, which must not be trusted, and all their results. */
	forget(now: number, keys: readonly number[]): Consequences {
		const { checks, knowledge, postponed, trust } = this.#evidence;
		const exponents = keys.flatMap((key) => [...knowledge.table.exponentsOf(key)]);
		for (const key of keys) {
			checks.forget(key);
			postponed.cancel(key, knowledge.table.exponentsOf(key));
			trust.forget(key);
		}
		knowledge.forget(keys);
		this.run(now, exponents);
		return this.takeConsequences();
	}

	/**
	 * Trusts keys without checking their results, as a node does with all keys if it runs no tests.
	 */
	trustUnchecked(keys: readonly number[]): void {
		const { knowledge, trust } = this.#evidence;
		for (const key of keys) if (trust.trustUnchecked(key)) knowledge.setTrusted(key, true);
		this.#copyTrustToJournals(keys);
	}

	/** Restores the lists of storeTrust(). Call this before any result is added. */
	restoreTrust(trusted: readonly number[], rejected: readonly number[]): void {
		const { knowledge, trust } = this.#evidence;
		for (const key of rejected) {
			trust.reject(key);
			knowledge.reject(key);
		}
		this.#copyTrustToJournals(rejected);
		if (this.#dependencies.options.workers === 0) this.trustUnchecked(trusted);
		else for (const key of trusted) if (trust.restore(key)) knowledge.setTrusted(key, true);
		this.#copyTrustToJournals(trusted);
		trust.isDirty = false;
	}

	/** Stores the lists of trusted ("known") and rejected ("wrong") keys if they have changed. */
	storeTrust(): void {
		const { trust } = this.#evidence;
		if (!trust.isDirty) return;
		trust.isDirty = false;
		const publicKeys = (keys: readonly number[]): string[] => keys.map((key) => this.#journalOf(key).key);
		const standing = { known: publicKeys(trust.trustedKeys), wrong: publicKeys(trust.rejectedKeys) };
		this.#dependencies.emit({ type: "store", change: { standing }, isDurable: false });
	}

	/** The storage quota of a journal depends on the trust in its key. */
	#copyTrustToJournals(keys: readonly number[]): void {
		for (const key of keys) {
			const level = this.#evidence.trust.levelOf(key);
			if (level !== this.#journalOf(key).trust) this.#dependencies.journals.setTrust(this.#journalOf(key), level);
		}
	}

	#journalOf(key: number): Journal {
		return this.#dependencies.journals.table.get(key);
	}
}
