// Decides which proofs of other keys this node fetches and checks. A proof is a file that shows in a small part of the time of a PRP test that the test
// was done correctly. Nodes take turns, so usually one of them checks each proof. A valid proof counts as a test by this node and decides against all
// contradicting results. A key with an invalid proof loses all trust.
import { keyHash, weight } from "../blocks.ts";
import { MAX_CHECK_FRONTIER_RATIO, MAX_TRUST_CHECK_MS, BATCH_INTERVAL_MS, MAX_CONCURRENT_PROOFS } from "../limits.ts";
import type { Batch } from "../batch.ts";
import { type NamedProof, type Proof, proofsOf } from "../payloads.ts";
import { isResidueOfPrime } from "../record.ts";
import type { CheckReason } from "./checks.ts";
import type { Journal, PartDependencies, ProofVerdict } from "./events.ts";
import type { Consequences, Evidence } from "./evidence.ts";
import { ProofFetcher } from "./proof-fetcher.ts";
import { OWN } from "./trust.ts";

interface Dependencies extends Pick<PartDependencies, "atWork" | "emit" | "journals" | "random" | "secondsPerTest"> {
	readonly evidence: Evidence;
}

/** The most proofs that are remembered, of other keys and of this node itself. */
const PROOFS = 1_024;
/** The time from one node's turn to the next one's. Most proofs are fetched and checked within it, and then the others need not check them. */
const PROOF_PATIENCE_MS = 30_000;
/** At the end of a search a node stays this long after its last proof was made, so that others can fetch it. */
const PROOF_LINGER_MS = 60_000;
/** A proof that takes more than a minute to check is checked only if that takes at most this share of the time of the test. */
const PROOF_CHECK_SHARE = 1 / 32;
/** How often a node tries to fetch a proof that no partner has. The node that made it may soon be connected again. */
const MOST_MISSES = 3;

/** A proof that another key has published. It stays here after somebody has checked it, because it may be needed for a dispute or a double check. */
interface Offer extends NamedProof {
	readonly journal: Journal;
	readonly res64: string;
	/** When it is this node's turn to check the proof; infinity if that is not necessary for now. */
	turnAt: number;
	misses: number;
}

/** An exponent for which a proof is to be checked here. */
interface Job {
	/** Why it is checked; null if it is this node's turn. */
	readonly reason: CheckReason | null;
	/** The proof that is being fetched or checked. */
	readonly offer?: Offer;
}

export class Proofs {
	readonly #dependencies: Dependencies;
	readonly fetcher: ProofFetcher;
	/** At most one for each key and exponent, the oldest first. */
	readonly #offers = new Set<Offer>();
	readonly #jobs = new Map<number, Job>();
	/** This node's own proofs that nobody has checked yet, and when they were made. */
	readonly #own = new Map<number, Proof & { readonly since: number }>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.fetcher = new ProofFetcher(dependencies, (now, exponent) => this.#notFound(now, exponent));
	}

	/** Whether this node will soon check a proof, or others are likely to ask for one of its own. */
	isBusy(now: number): boolean {
		if (this.#jobs.size > 0) return true;
		for (const { turnAt } of this.#offers) if (turnAt <= now + PROOF_PATIENCE_MS) return true;
		if (this.#dependencies.journals.partners.active().length === 0) return false;
		for (const { since } of this.#own.values()) if (now < since + PROOF_LINGER_MS) return true;
		return false;
	}

	/** Remembers the proofs in a batch of another key, and when it is this node's turn to check each. */
	offered(now: number, journal: Journal, batch: Batch): void {
		const { evidence } = this.#dependencies;
		if (journal.number === OWN || evidence.trust.isRejected(journal.number)) return;
		for (const proof of proofsOf(batch)) {
			const { exponent } = proof;
			const said = evidence.knowledge.records(exponent).find(({ key, kind }) => key === journal.number && kind === "PRP");
			if (said === undefined || said.res64 === null || !this.#isWorthIt(proof)) continue;
			if (this.#offersOf(exponent).some((offer) => offer.journal === journal)) continue;
			if (this.#offers.size >= PROOFS) this.#makeRoom();
			// Every node checks the proof of a claimed prime.
			const place = isResidueOfPrime("PRP", said.res64) ? 0 : this.#place(journal, exponent);
			const turnAt = now + BATCH_INTERVAL_MS + PROOF_PATIENCE_MS * place;
			this.#offers.add({ ...proof, journal, res64: said.res64, turnAt, misses: 0 });
		}
	}

	/** Forgets the proofs of deleted journals. Their numbers go to other keys, which must not be held responsible for them. */
	forget(journals: readonly Journal[]): void {
		for (const offer of this.#offers) if (journals.includes(offer.journal)) this.#drop(offer);
	}

	made(now: number, exponent: number, proof: Proof): void {
		if (this.#own.size < PROOFS) this.#own.set(exponent, { ...proof, since: now });
	}

	/** Checks a proof of the exponent instead of testing it again. False if there is no proof, or if the test is necessary. */
	checkInstead(exponent: number, reason: CheckReason): boolean {
		if (reason === "prime" || this.#best(exponent) === undefined || this.#isSure(exponent)) return false;
		this.#jobs.set(exponent, { ...this.#jobs.get(exponent), reason });
		return true;
	}

	wake(now: number): void {
		for (const offer of this.#offers) {
			if (now < offer.turnAt || this.#jobs.has(offer.exponent)) continue;
			if (this.#isChecked(offer)) offer.turnAt = Number.POSITIVE_INFINITY;
			else this.#jobs.set(offer.exponent, { reason: null });
		}
		this.#forgetOwn();
		this.fetcher.wake(now);
		this.#begin(now);
	}

	/** A proof was checked. Returns what follows; undefined if the result is unknown. */
	checked(now: number, exponent: number, verdict: ProofVerdict): Consequences | undefined {
		const { offer, reason } = this.#jobs.get(exponent) ?? {};
		if (offer === undefined) return undefined;
		// The partner sent another file than the batch describes. The next partner may have the right one.
		if (verdict.type === "wrong-file") this.fetcher.askNext(now, exponent);
		if (verdict.type === "failed") this.#replace(offer, reason ?? "double-check");
		if (verdict.type === "wrong-file" || verdict.type === "failed") return undefined;
		if (verdict.type === "holds") this.fetcher.keep(exponent);
		this.#end(exponent);
		const res64 = verdict.type === "holds" ? verdict.res64 : null;
		if (res64 !== offer.res64) this.#drop(offer);
		return this.#dependencies.evidence.proofChecked(now, offer.journal, exponent, offer.res64, res64);
	}

	/** No partner has the file of the proof that is being fetched. If it was only this node's turn to check it, this node tries again later. */
	#notFound(now: number, exponent: number): void {
		const { offer, reason } = this.#jobs.get(exponent)!;
		if (reason !== null) return this.#replace(offer!, reason);
		this.#end(exponent);
		offer!.misses++;
		offer!.turnAt = now + PROOF_PATIENCE_MS;
		if (offer!.misses === MOST_MISSES) this.#drop(offer!);
	}

	/** The proof cannot be checked: another one of the exponent is checked, or the exponent is tested. */
	#replace(offer: Offer, reason: CheckReason): void {
		const { exponent } = offer;
		this.#drop(offer);
		if (!this.checkInstead(exponent, reason)) this.#dependencies.evidence.checks.add(exponent, reason);
	}

	/** Begins to fetch proofs: first those that replace a test, then those for which it is this node's turn. */
	#begin(now: number): void {
		const waiting = [...this.#jobs].filter(([, job]) => job.offer === undefined);
		waiting.sort(([, one], [, other]) => Number(one.reason === null) - Number(other.reason === null));
		for (const [exponent, { reason }] of waiting) {
			const offer = this.#best(exponent);
			const isNeeded = offer !== undefined && !(reason === null ? this.#isChecked(offer) : this.#isSure(exponent));
			if (!isNeeded) this.#end(exponent);
			else if (this.#hasPlace(offer, reason)) {
				this.#jobs.set(exponent, { reason, offer });
				this.fetcher.begin(now, offer);
			}
		}
	}

	/** Whether the proof is worth checking. Long checks are made only near the search, and only if they save nearly all of a test. */
	#isWorthIt(proof: NamedProof): boolean {
		const { knowledge } = this.#dependencies.evidence;
		if (knowledge.state(proof.exponent) === "factored") return false;
		const share = 2 ** -proof.power;
		const checkMs = 1_000 * this.#dependencies.secondsPerTest(proof.exponent) * share;
		if (checkMs <= MAX_TRUST_CHECK_MS) return true;
		const isNear = proof.exponent <= MAX_CHECK_FRONTIER_RATIO * (knowledge.frontier ?? Number.POSITIVE_INFINITY);
		return isNear && share <= PROOF_CHECK_SHARE;
	}

	/** Whether to fetch the proof now. Only one of each key is fetched at a time. Untrusted keys get half of the places, unless it replaces a test. */
	#hasPlace({ journal, hash }: Offer, reason: CheckReason | null): boolean {
		const underWay = [...this.#jobs.values()].flatMap((job) => job.offer ?? []);
		if (underWay.some((other) => other.journal === journal || other.hash === hash)) return false;
		const isUntrusted = reason === null && !this.#dependencies.evidence.trust.isTrusted(journal.number);
		return underWay.length < (isUntrusted ? MAX_CONCURRENT_PROOFS / 2 : MAX_CONCURRENT_PROOFS);
	}

	/**
	 * How many nodes have their turn before this one: the trusted, working keys with a higher weight for this batch and exponent (rendezvous hashing). The
	 * owner of the batch cannot choose them, because the weights depend on the hash of the batch, and because new keys are not trusted.
	 */
	#place({ number, hash }: Journal, exponent: number): number {
		const { atWork, evidence, journals } = this.#dependencies;
		const salt = keyHash(hash);
		const weightOf = (key: number): number => weight(journals.table.get(key).hashOfKey ^ salt, exponent);
		const mine = weightOf(OWN);
		const others = [...atWork()].filter((key) => key !== number && evidence.trust.isTrusted(key));
		return others.filter((key) => weightOf(key) > mine).length;
	}

	/** Whether the proof needs no further check, because somebody has checked it or this node has a better result. */
	#isChecked({ exponent, res64 }: Offer): boolean {
		const { evidence } = this.#dependencies;
		const state = evidence.knowledge.state(exponent);
		return evidence.isTestedHere(exponent) || state === "factored" || (state === "double-checked" && !isResidueOfPrime("PRP", res64));
	}

	/** Whether this node has a result of its own that nothing contradicts. */
	#isSure(exponent: number): boolean {
		const { evidence } = this.#dependencies;
		return evidence.isTestedHere(exponent) && evidence.isSettled(exponent);
	}

	#offersOf(exponent: number): Offer[] {
		return [...this.#offers].filter((offer) => offer.exponent === exponent);
	}

	/** The proof to check first: that of a trusted key if there is one. */
	#best(exponent: number): Offer | undefined {
		const { trust } = this.#dependencies.evidence;
		const offers = this.#offersOf(exponent).filter(({ journal }) => !trust.isRejected(journal.number));
		return offers.find(({ journal }) => trust.isTrusted(journal.number)) ?? offers[0];
	}

	/** Forgets a proof that needs no check, or else the oldest one of the key with the most proofs. Untrusted keys lose theirs first. */
	#makeRoom(): void {
		const { trust } = this.#dependencies.evidence;
		for (const offer of this.#offers) if (offer.turnAt === Number.POSITIVE_INFINITY) return this.#drop(offer);
		const named = Map.groupBy(this.#offers, ({ journal }) => journal);
		const weightOf = ([{ number }, offers]: [Journal, Offer[]]): number => offers.length + (trust.isTrusted(number) ? 0 : PROOFS);
		const [, [oldest]] = [...named].reduce((most, next) => (weightOf(next) > weightOf(most) ? next : most));
		this.#drop(oldest!);
	}

	#drop(offer: Offer): void {
		this.#offers.delete(offer);
		if (this.#jobs.get(offer.exponent)?.offer === offer) this.#end(offer.exponent);
	}

	#end(exponent: number): void {
		this.#jobs.delete(exponent);
		this.fetcher.end(exponent);
	}

	/** Forgets own proofs that are not needed any more. Whoever has checked a proof also serves it, and nobody needs it once a factor is known. */
	#forgetOwn(): void {
		const { knowledge } = this.#dependencies.evidence;
		for (const [exponent, { hash }] of this.#own) {
			const state = knowledge.state(exponent);
			if (state !== "double-checked" && state !== "factored") continue;
			this.#own.delete(exponent);
			if (state === "factored") this.#dependencies.emit({ type: "drop-proof", hash });
		}
	}
}
