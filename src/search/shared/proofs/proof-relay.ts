// Stores and forwards proof files on a node without workers, so that nodes that are never switched
// on together can check each other's tests. It downloads the files that journals offer, and keeps
// those that have the offered hash. It does not check the proofs, and publishes nothing about them.
import { MAX_CONCURRENT_PROOFS } from "../../limits.ts";
import type { Notice } from "../../notices.ts";
import { proofIn, type PublishedProof } from "../../payloads.ts";
import type { Evidence } from "../checks/evidence.ts";
import type { Journal, KeepOutcome, PartialDownload } from "../events.ts";
import type { PartDependencies } from "../part-dependencies.ts";
import { ProofFetcher } from "./proof-fetcher.ts";

/** When there are twice as many offers, each key keeps an equal share of this many: its newest. */
const KEPT_OFFERS = 1_024;
/** A failed download is repeated after a delay that doubles, or when a partner connects. */
const RETRY = { firstMs: 30_000, maxMs: 6 * 3_600_000 };

interface Dependencies extends Pick<PartDependencies, "ask" | "emit" | "journals" | "options" | "random"> {
	readonly evidence: Pick<Evidence, "knowledge">;
}

interface Offer extends PublishedProof {
	readonly journal: Journal;
	/** Stays set when the file is deleted for lack of room, so that it is not fetched again. */
	isStored: boolean;
	failures: number;
	retryAt: number;
}

export class ProofRelay {
	readonly #dependencies: Dependencies;
	readonly fetcher: ProofFetcher;
	/** The oldest first. */
	#offers: Offer[] = [];
	/** The offers whose files are being fetched, by exponent. */
	readonly #running = new Map<number, Offer>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
		this.fetcher = new ProofFetcher({ ...dependencies, isHashOnly: true }, this.#onFailure.bind(this));
	}

	/** After a restart, takes up the stored offers and the downloads that were interrupted. */
	restore(now: number, notices: readonly Notice[], downloads: readonly PartialDownload[]): void {
		for (const notice of notices) this.onNotice(now, notice);
		this.fetcher.restore(downloads, (hash) => this.#offers.some((offer) => offer.hash === hash));
	}

	onNotice(now: number, { key, record }: Notice): void {
		const proof = proofIn(record);
		if (proof === undefined) return;
		const journal = this.#dependencies.journals.table.get(key);
		this.#offers.push({ ...proof, journal, isStored: false, failures: 0, retryAt: now });
		if (this.#offers.length < 2 * KEPT_OFFERS) return;
		const kept = new Set(this.#byPriority().slice(0, KEPT_OFFERS));
		this.#offers = this.#offers.filter((offer) => kept.has(offer));
	}

	onNewPartner(now: number): void {
		for (const offer of this.#offers) offer.retryAt = now;
	}

	/** Called about once a second. */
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

	/** Only files that have arrived use up room, because an offer costs nothing. */
	#startDownloads(now: number): void {
		const { journals, options } = this.#dependencies;
		if (journals.partners.active().length === 0) return;
		let room = options.relayedProofBytes ?? 0;
		for (const offer of this.#byPriority()) {
			if (offer.isStored) room -= offer.bytes;
			else if (offer.bytes <= room && now >= offer.retryAt && this.#hasFreeSlot(offer)) this.#start(offer);
		}
	}

	/** The useful offers: the newest of each key, then the second newest of each, and so on. */
	#byPriority(): Offer[] {
		const { knowledge } = this.#dependencies.evidence;
		const useful = this.#offers.filter(
			({ exponent, journal }) => journal.trust === "trusted" && knowledge.needsResidue(exponent),
		);
		const ranked = [...Map.groupBy(useful, ({ journal }) => journal).values()].flatMap((ofKey) =>
			ofKey.map((offer, index) => ({ offer, rank: ofKey.length - index })),
		);
		return ranked.sort((a, b) => a.rank - b.rank).map(({ offer }) => offer);
	}

	/** Each key gets one slot, so that a slow one does not hold up the others. */
	#hasFreeSlot({ exponent, hash, journal }: Offer): boolean {
		if (this.#running.size >= MAX_CONCURRENT_PROOFS || this.#running.has(exponent)) return false;
		return ![...this.#running.values()].some((other) => other.journal === journal || other.hash === hash);
	}

	/** An earlier run may have stored the file. */
	#start(offer: Offer): void {
		this.#running.set(offer.exponent, offer);
		this.#dependencies.ask({ type: "read-piece", hash: offer.hash, at: 0 }, (now, { bytes }) => {
			if (bytes === "") this.fetcher.start(now, offer);
			else this.#onStored(now, offer.exponent);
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
		offer.retryAt = now + Math.min(RETRY.firstMs * 2 ** offer.failures++, RETRY.maxMs);
	}
}
