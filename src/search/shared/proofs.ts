// Decides which proofs of other keys this node downloads and checks. A proof is a file that shows that a PRP test was done correctly, and checking it takes
// a small fraction of the time of the test. A key offers a proof by describing the file in its journal (its signed log of results).
// A job downloads and checks one proof. It starts in one of two ways. Either it is this node's turn: the nodes check each offer one after the other, until one
// has confirmed it. Or checks.ts wants the exponent tested again, and checking a proof is cheaper. evidence.ts draws the conclusions from the verdict.
import type { Batch } from "../batch.ts";
import { fnv1a, weight } from "../blocks.ts";
import { BATCH_INTERVAL_MS, MAX_CHECK_FRONTIER_RATIO, MAX_CONCURRENT_PROOFS, MAX_TRUST_CHECK_MS } from "../limits.ts";
import { type Proof, proofsOf, type PublishedProof } from "../payloads.ts";
import { isResidueOfPrime } from "../record.ts";
import type { CheckReason } from "./checks.ts";
import type { Journal, PartDependencies, ProofVerdict } from "./events.ts";
import type { Consequences, Evidence } from "./evidence.ts";
import { ProofFetcher } from "./proof-fetcher.ts";
import { OWN } from "./trust.ts";

interface Dependencies extends Pick<PartDependencies, "activeKeys" | "emit" | "journals" | "random" | "secondsPerTest"> {
	readonly evidence: Evidence;
}

/** How many offers of other keys are remembered, and how many proofs of this node. */
const MAX_PROOFS = 1_024;
/** The time from one node's turn to the next node's. Most proofs are downloaded and checked within it. */
const TURN_MS = 30_000;
/** At the end of a search, a node stays up to this long after making a proof, so that others can download it. */
const LINGER_MS = 60_000;
/** If checking a proof takes longer than MAX_TRUST_CHECK_MS, it may take at most this fraction of the time of the test. */
const MAX_LONG_CHECK_FRACTION = 1 / 32;
/** If the download for this node's turn fails, it is repeated, because the node that made the proof may reconnect. */
const MAX_DOWNLOAD_ATTEMPTS = 3;

/** An offer is remembered even after somebody has checked it, because it may be needed for a dispute or a double check. */
interface Offer extends PublishedProof {
	readonly journal: Journal;
	/** The residue that the journal claims. */
	readonly res64: string;
	/** When it is this node's turn to check the proof; infinity if that has become unnecessary. */
	turnAt: number;
	failedDownloads: number;
}

interface Job {
	/** "turn", or the reason for the repeated test that this job replaces. */
	readonly reason: CheckReason | "turn";
	/** The proof that is being downloaded or checked; missing while the job waits. */
	readonly offer?: Offer;
}

export class Proofs {
	readonly #dependencies: Dependencies;
	readonly fetcher: ProofFetcher;
	/** At most one for each key and exponent, the oldest first. */
	readonly #offers = new Set<Offer>();
	/** By exponent. */
	readonly #jobs = new Map<number, Job>();
	/** This node's own proofs, by exponent, until the exponent is double-checked or factored. */
	readonly #ownProofs = new Map<number, { readonly hash: string; readonly madeAt: number }>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.fetcher = new ProofFetcher(dependencies, (now, exponent) => this.#onDownloadFailed(now, exponent));
	}

	/** Whether this node should not exit yet: it is about to check a proof, or peers are likely to ask for one of its own. */
	isBusy(now: number): boolean {
		if (this.#jobs.size > 0 || [...this.#offers].some(({ turnAt }) => turnAt <= now + TURN_MS)) return true;
		const hasPartners = this.#dependencies.journals.partners.active().length > 0;
		return hasPartners && [...this.#ownProofs.values()].some(({ madeAt }) => now < madeAt + LINGER_MS);
	}

	/** Remembers the proofs that a new batch of a journal offers, if they are worth checking, and schedules this node's turn for each. */
	onBatch(now: number, journal: Journal, batch: Batch): void {
		const { knowledge, trust } = this.#dependencies.evidence;
		if (journal.number === OWN || trust.isRejected(journal.number)) return;
		for (const proof of proofsOf(batch)) {
			const { exponent } = proof;
			const res64 = knowledge.records(exponent).find(({ key, kind }) => key === journal.number && kind === "PRP")?.res64 ?? null;
			if (res64 === null || !this.#isWorthChecking(proof) || this.#offersOf(exponent).some((offer) => offer.journal === journal)) continue;
			if (this.#offers.size >= MAX_PROOFS) this.#drop(this.#offerToEvict());
			// For a claimed prime, no node waits for the turns of others.
			const turnsBefore = isResidueOfPrime("PRP", res64) ? 0 : this.#countEarlierTurns(journal, exponent);
			this.#offers.add({ ...proof, journal, res64, turnAt: now + BATCH_INTERVAL_MS + TURN_MS * turnsBefore, failedDownloads: 0 });
		}
	}

	/** Forgets the offers of deleted journals. Other keys will get their numbers, and must not be blamed for these proofs. */
	forget(journals: readonly Journal[]): void {
		for (const offer of this.#offers) if (journals.includes(offer.journal)) this.#drop(offer);
	}

	addOwnProof(now: number, exponent: number, { hash }: Proof): void {
		if (this.#ownProofs.size < MAX_PROOFS) this.#ownProofs.set(exponent, { hash, madeAt: now });
	}

	/** Tries to replace a repeated test by the check of a proof. Returns false if the caller has to run the test, as it does for a claimed prime. */
	checkInsteadOfTest(exponent: number, reason: CheckReason): boolean {
		if (reason === "prime" || this.#bestOffer(exponent) === undefined || this.#isResolvedHere(exponent)) return false;
		this.#jobs.set(exponent, { ...this.#jobs.get(exponent), reason });
		return true;
	}

	/** Called about once a second. Creates a job for each offer whose turn has come, and starts the downloads. */
	onTick(now: number): void {
		for (const offer of this.#offers) {
			if (now < offer.turnAt || this.#jobs.has(offer.exponent)) continue;
			if (this.#isTurnUnnecessary(offer)) offer.turnAt = Number.POSITIVE_INFINITY;
			else this.#jobs.set(offer.exponent, { reason: "turn" });
		}
		this.#forgetOwnProofs();
		this.fetcher.onTick(now);
		this.#startDownloads(now);
	}

	/** The engine has checked a downloaded file. Returns the consequences if the verdict decides the job's proof. */
	onChecked(now: number, exponent: number, verdict: ProofVerdict): Consequences | void {
		this.fetcher.awaitingVerdict.delete(exponent);
		const job = this.#jobs.get(exponent);
		if (job?.offer === undefined) return;
		const { offer, reason } = job;
		// The peer sent a file with the wrong hash. The next peer may have the right one.
		if (verdict.type === "wrong-file") return this.fetcher.tryNextPartner(now, exponent);
		if (verdict.type === "failed") return this.#fallBack(offer, reason === "turn" ? "double-check" : reason);
		// The residue that the file proves, which need not be the claimed one; null if the proof is invalid.
		const proved = verdict.type === "holds" ? verdict.res64 : null;
		if (proved !== null) this.fetcher.finish(exponent);
		this.#endJob(exponent);
		if (proved !== offer.res64) this.#drop(offer);
		return this.#dependencies.evidence.onProofChecked(now, offer.journal, exponent, offer.res64, proved);
	}

	#onDownloadFailed(now: number, exponent: number): void {
		const job = this.#jobs.get(exponent)!;
		const offer = job.offer!;
		if (job.reason !== "turn") return this.#fallBack(offer, job.reason);
		this.#endJob(exponent);
		offer.failedDownloads++;
		offer.turnAt = now + TURN_MS;
		if (offer.failedDownloads === MAX_DOWNLOAD_ATTEMPTS) this.#drop(offer);
	}

	/** The proof cannot be checked. Falls back on another proof of the exponent, or else on a test. */
	#fallBack(offer: Offer, reason: CheckReason): void {
		this.#drop(offer);
		if (!this.checkInsteadOfTest(offer.exponent, reason)) this.#dependencies.evidence.checks.add(offer.exponent, reason);
	}

	/** Starts waiting jobs, first those that replace a test. Ends those that have become unnecessary. */
	#startDownloads(now: number): void {
		const waiting = [...this.#jobs].filter(([, job]) => job.offer === undefined);
		waiting.sort(([, a], [, b]) => Number(a.reason === "turn") - Number(b.reason === "turn"));
		for (const [exponent, { reason }] of waiting) {
			// The file of an ended job may still be under check. Its verdict must not be taken for that of another key's proof.
			if (this.fetcher.awaitingVerdict.has(exponent)) continue;
			const offer = this.#bestOffer(exponent);
			if (offer === undefined || (reason === "turn" ? this.#isTurnUnnecessary(offer) : this.#isResolvedHere(exponent))) {
				this.#endJob(exponent);
			} else if (this.#hasFreeSlot(offer, reason)) {
				this.#jobs.set(exponent, { reason, offer });
				this.fetcher.start(now, offer);
			}
		}
	}

	/** A long check is worthwhile only near the lowest open exponent, and only if it saves nearly the whole test. */
	#isWorthChecking({ exponent, power }: PublishedProof): boolean {
		const { knowledge } = this.#dependencies.evidence;
		if (knowledge.state(exponent) === "factored") return false;
		const fractionOfTest = 2 ** -power;
		if (1_000 * this.#dependencies.secondsPerTest(exponent) * fractionOfTest <= MAX_TRUST_CHECK_MS) return true;
		const isNear = exponent <= MAX_CHECK_FRONTIER_RATIO * (knowledge.frontier ?? Number.POSITIVE_INFINITY);
		return isNear && fractionOfTest <= MAX_LONG_CHECK_FRACTION;
	}

	/** Only one proof of each key is handled at a time. A proof of an untrusted key waits while half of the slots are in use, unless it replaces a test. */
	#hasFreeSlot({ journal, hash }: Offer, reason: Job["reason"]): boolean {
		const running = [...this.#jobs.values()].flatMap((job) => job.offer ?? []);
		if (running.some((other) => other.journal === journal || other.hash === hash)) return false;
		const isLowPriority = reason === "turn" && !this.#dependencies.evidence.trust.isTrusted(journal.number);
		return running.length < (isLowPriority ? MAX_CONCURRENT_PROOFS / 2 : MAX_CONCURRENT_PROOFS);
	}

	/** The trusted, working keys take their turns in descending order of a pseudo-random weight (rendezvous hashing). */
	#countEarlierTurns(prover: Journal, exponent: number): number {
		const { activeKeys, evidence, journals } = this.#dependencies;
		// The prover cannot simply put an accomplice first, because the weights depend on the hash of its latest batch, and new keys are not trusted.
		// Nodes that receive several batches at once may compute different orders, which only delays or repeats a check.
		const salt = fnv1a(prover.hash);
		const weightOf = (key: number): number => weight(journals.table.get(key).keyHash ^ salt, exponent);
		const others = [...activeKeys()].filter((key) => key !== prover.number && evidence.trust.isTrusted(key));
		return others.filter((key) => weightOf(key) > weightOf(OWN)).length;
	}

	/** Whether this node has a result of its own, a factor is known, or another node has confirmed that the number is composite. */
	#isTurnUnnecessary({ exponent, res64 }: Offer): boolean {
		const { evidence } = this.#dependencies;
		const state = evidence.knowledge.state(exponent);
		return evidence.isTestedHere(exponent) || state === "factored" || (state === "double-checked" && !isResidueOfPrime("PRP", res64));
	}

	/** Whether this node has a result of its own, and the exponent is not disputed. */
	#isResolvedHere(exponent: number): boolean {
		const { evidence } = this.#dependencies;
		return evidence.isTestedHere(exponent) && evidence.isResolved(exponent);
	}

	#offersOf(exponent: number): Offer[] {
		return [...this.#offers].filter((offer) => offer.exponent === exponent);
	}

	#bestOffer(exponent: number): Offer | undefined {
		const { trust } = this.#dependencies.evidence;
		const offers = this.#offersOf(exponent).filter(({ journal }) => !trust.isRejected(journal.number));
		return offers.find(({ journal }) => trust.isTrusted(journal.number)) ?? offers[0];
	}

	/** An offer that needs no check, or else the oldest offer of the key that has the most. Untrusted keys lose theirs first. */
	#offerToEvict(): Offer {
		const { trust } = this.#dependencies.evidence;
		for (const offer of this.#offers) if (offer.turnAt === Number.POSITIVE_INFINITY) return offer;
		const offersByKey = [...Map.groupBy(this.#offers, ({ journal }) => journal).values()];
		const rankOf = (offers: Offer[]): number => offers.length + (trust.isTrusted(offers[0]!.journal.number) ? 0 : MAX_PROOFS);
		return offersByKey.reduce((a, b) => (rankOf(b) > rankOf(a) ? b : a))[0]!;
	}

	#drop(offer: Offer): void {
		this.#offers.delete(offer);
		if (this.#jobs.get(offer.exponent)?.offer === offer) this.#endJob(offer.exponent);
	}

	#endJob(exponent: number): void {
		this.#jobs.delete(exponent);
		this.fetcher.abort(exponent);
	}

	/** After a double check, this node need not wait for downloads of its proof. Once a factor is known, the file is useless and is deleted. */
	#forgetOwnProofs(): void {
		for (const [exponent, { hash }] of this.#ownProofs) {
			const state = this.#dependencies.evidence.knowledge.state(exponent);
			if (state === "double-checked" || state === "factored") this.#ownProofs.delete(exponent);
			if (state === "factored") this.#dependencies.emit({ type: "drop-proof", hash });
		}
	}
}
