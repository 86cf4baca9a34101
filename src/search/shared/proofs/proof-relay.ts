// Stores and forwards proof files on a node without workers, so that nodes that are never switched on together can
// check each other's tests. It downloads the files that journals offer, and keeps those that have the offered hash. It
// checks only the proofs of primes, one at a time, and publishes nothing about the others.
//
// A proof is a file with which a PRP test can be verified in a fraction of the test's time. A node "offers" one by
// publishing its hash in its journal (its signed log of results). A "key" stands for the node that signs with it, and a
// partner is a peer in the shared search.
import { isKnownMersenne } from "../../exponents.ts";
import { MAX_CONCURRENT_PROOFS, PAUSE_FACTOR } from "../../limits.ts";
import type { Notice } from "../../notices.ts";
import { proofIn, type PublishedProof } from "../../payloads.ts";
import { isResidueOfPrime } from "../../record.ts";
import type { Consequences } from "../checks/consequences.ts";
import type { Evidence } from "../checks/evidence.ts";
import type { Journal, KeepOutcome, PartialDownload, ProofVerdict } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import { ProofFetcher } from "./proof-fetcher.ts";
import { savesTest } from "./proof-offers.ts";

/**
 * When the list of offered proofs reaches twice this length, it is trimmed to this length. The newest offers of each
 * node are kept, in equal numbers.
 */
const KEPT_OFFERS = 1_024;
/** The exponential backoff for failed downloads. A download is also retried when a partner connects. */
const RETRY = { firstMs: 30_000, maxMs: 6 * 3_600_000 };

interface Dependencies extends Pick<
	PartDependencies,
	"ask" | "emit" | "journals" | "options" | "random" | "secondsPerTest"
> {
	readonly evidence: Pick<Evidence, "isTestedHere" | "knowledge" | "onProofChecked">;
}

interface Offer extends PublishedProof {
	readonly journal: Journal;
	/** The residue of a claimed prime whose proof is still unchecked; otherwise null. */
	primeResidue: string | null;
	/**
	 * Whether the file has been stored. Stays set if the file is deleted to free space, so that it is not fetched again.
	 */
	isStored: boolean;
	failures: number;
	retryAt: number;
}

export class ProofRelay {
	readonly #dependencies: Dependencies;
	readonly fetcher: ProofFetcher;
	/** The known offers, oldest first. */
	#offers: Offer[] = [];
	/** The offers whose files are being fetched, by exponent. */
	readonly #running = new Map<number, Offer>();
	/**
	 * When proof checks may resume. Anybody can claim a prime, so checking pauses after each proof that fails to confirm
	 * one.
	 */
	#checksPausedUntil = Number.NEGATIVE_INFINITY;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		const isHashOnly = (exponent: number): boolean => this.#running.get(exponent)!.primeResidue === null;
		this.fetcher = new ProofFetcher({ ...dependencies, isHashOnly }, this.#onFailure.bind(this));
	}

	get holdsFiles(): boolean {
		return this.#offers.some(({ isStored }) => isStored);
	}

	/** Whether the relay is fetching or checking a file, or is about to. */
	hasUrgentWork(now: number): boolean {
		return this.#running.size > 0 || this.#due(now).some(({ failures }) => failures === 0);
	}

	isFetching(exponent: number): boolean {
		return this.#running.has(exponent);
	}

	/**
	 * Immediately downloads the proof file that the notice offers, even if the disk quota leaves no room to keep it for
	 * long.
	 */
	download(now: number, notice: Notice): void {
		const offer = this.#read(now, notice);
		if (offer === undefined || this.#running.has(offer.exponent)) return;
		if ([...this.#running.values()].some(({ hash }) => hash === offer.hash)) return;
		this.#start({ ...offer, primeResidue: null });
	}

	/** After a restart, restores the stored offers and the downloads that were interrupted. */
	restore(now: number, notices: readonly Notice[], downloads: readonly PartialDownload[]): void {
		for (const notice of notices) this.onNotice(now, notice);
		this.fetcher.restore(downloads, (hash) => this.#offers.some((offer) => offer.hash === hash));
	}

	onNotice(now: number, notice: Notice): void {
		const offer = this.#read(now, notice);
		if (offer === undefined) return;
		this.#offers.push(offer);
		if (this.#offers.length < 2 * KEPT_OFFERS) return;
		const kept = new Set(this.#byPriority().slice(0, KEPT_OFFERS));
		this.#offers = this.#offers.filter((each) => kept.has(each));
	}

	onNewPartner(now: number): void {
		for (const offer of this.#offers) offer.retryAt = now;
	}

	/** Advances running downloads and starts new ones. Called about once a second. */
	onTick(now: number): void {
		this.fetcher.onTimer(now);
		this.#startDownloads(now);
	}

	onKept(now: number, exponent: number, outcome: KeepOutcome): void {
		this.fetcher.awaitingVerdict.delete(exponent);
		if (outcome === "wrong-file") return this.fetcher.onWrongFile(now, exponent);
		if (outcome === "failed") {
			this.fetcher.abort(exponent);
			return this.#onFailure(now, exponent);
		}
		this.fetcher.finish(exponent);
		this.#onStored(now, exponent);
	}

	/** Handles the engine's verdict on the proof of a claimed prime. */
	onChecked(now: number, exponent: number, verdict: ProofVerdict): Consequences | void {
		const offer = this.#running.get(exponent)!;
		const checkMs = now - this.fetcher.awaitingVerdict.get(exponent)!;
		if (verdict.type === "wrong-file" || verdict.type === "failed") {
			// A stored file that is damaged has to be fetched again.
			if (offer.isStored && verdict.type === "wrong-file") this.#discard(offer);
			if (verdict.type === "failed") this.#checksPausedUntil = now + PAUSE_FACTOR * checkMs;
			return this.onKept(now, exponent, offer.isStored ? "failed" : verdict.type);
		}
		const claimed = offer.primeResidue!;
		const proved = verdict.type === "holds" ? verdict.res64 : null;
		offer.primeResidue = null;
		if (proved !== claimed) this.#checksPausedUntil = now + PAUSE_FACTOR * checkMs;
		if (proved === null) this.#discard(offer);
		const consequences = this.#dependencies.evidence.onProofChecked(now, offer.journal, exponent, claimed, proved);
		this.onKept(now, exponent, "kept");
		return consequences;
	}

	#read(now: number, { key, record }: Notice): Offer | undefined {
		const { evidence, journals, secondsPerTest } = this.#dependencies;
		const proof = proofIn(record);
		if (proof === undefined) return undefined;
		const { exponent, power } = proof;
		const claim = evidence.knowledge
			.records(exponent)
			.find((result) => result.key === key && result.kind === "PRP" && isResidueOfPrime("PRP", result.res64));
		const primeResidue = savesTest(secondsPerTest(exponent), power) ? (claim?.res64 ?? null) : null;
		return { ...proof, journal: journals.table.get(key), primeResidue, isStored: false, failures: 0, retryAt: now };
	}

	#discard({ hash }: Offer): void {
		this.#dependencies.emit({ type: "drop-proof", hash });
	}

	#startDownloads(now: number): void {
		for (const offer of this.#due(now)) if (this.#hasFreeSlot(offer)) this.#start(offer);
	}

	/**
	 * Returns the offered proofs to download or check now. Only stored files count against the disk quota, since anybody
	 * can offer files that don't exist. The proof of a new prime is returned regardless of the quota, and even with no
	 * peer connected, because it may already be on disk.
	 */
	#due(now: number): Offer[] {
		const { evidence, journals, options } = this.#dependencies;
		const hasPartners = journals.partners.active().length > 0;
		const due: Offer[] = [];
		let room = options.relayedProofBytes ?? 0;
		for (const offer of this.#byPriority()) {
			const { exponent, bytes, isStored, retryAt } = offer;
			const isRunning = this.#running.get(exponent) === offer;
			if (offer.primeResidue !== null && !isRunning && evidence.isTestedHere(exponent)) offer.primeResidue = null;
			const isPrime = offer.primeResidue !== null;
			if (isStored) room -= bytes;
			if (isStored || now < retryAt || (isPrime && now < this.#checksPausedUntil)) continue;
			if ((isPrime && !isKnownMersenne(exponent)) || (hasPartners && bytes <= room)) due.push(offer);
		}
		return due;
	}

	/**
	 * The useful offers by priority: proofs of primes, then each key's newest offer, then its second newest, and so on.
	 */
	#byPriority(): Offer[] {
		const { knowledge } = this.#dependencies.evidence;
		const useful = this.#offers.filter(
			({ exponent, journal }) => journal.trust === "trusted" && knowledge.needsResidue(exponent),
		);
		const ranked = [...Map.groupBy(useful, ({ journal }) => journal).values()].flatMap((ofKey) =>
			ofKey.map((offer, index) => ({ offer, rank: offer.primeResidue === null ? ofKey.length - index : 0 })),
		);
		return ranked.sort((a, b) => a.rank - b.rank).map(({ offer }) => offer);
	}

	/**
	 * Whether this proof may be downloaded now. Only one proof per author is downloaded at a time, so that a slow author
	 * does not hold up the others. Proofs of primes are limited separately, to one at a time in total, since checking one
	 * takes hours.
	 */
	#hasFreeSlot({ exponent, hash, journal, primeResidue }: Offer): boolean {
		const running = [...this.#running.values()];
		if (running.length >= MAX_CONCURRENT_PROOFS || this.#running.has(exponent)) return false;
		const takesSlot = (other: Offer): boolean =>
			other.primeResidue === null ? primeResidue === null && other.journal === journal : primeResidue !== null;
		return !running.some((other) => other.hash === hash || takesSlot(other));
	}

	/** Downloads the file unless it is already on disk. An earlier run may have stored it without checking it. */
	#start(offer: Offer): void {
		this.#running.set(offer.exponent, offer);
		this.#dependencies.ask({ type: "read-piece", hash: offer.hash, at: 0 }, (now, { bytes }) => {
			if (bytes === "") return this.fetcher.start(now, offer);
			if (offer.primeResidue === null) return this.#onStored(now, offer.exponent);
			offer.isStored = true;
			this.fetcher.check(now, offer);
		});
	}

	#onStored(now: number, exponent: number): void {
		this.#running.get(exponent)!.isStored = true;
		this.#running.delete(exponent);
		this.#startDownloads(now);
	}

	#onFailure(now: number, exponent: number): void {
		const offer = this.#running.get(exponent)!;
		this.#running.delete(exponent);
		offer.isStored = false;
		offer.retryAt = now + Math.min(RETRY.firstMs * 2 ** offer.failures++, RETRY.maxMs);
	}
}
