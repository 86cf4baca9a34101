// Finds out when a member of a club has lost its copy of a needed proof. A receipt outlives a wiped disk, and the member
// cannot know what it had. So each node names the needed proofs that it keeps, once on each link, and a partner that
// lacks one says so, which withdraws its receipt. If no other copy remains, hand-over.ts has a new one made.
import type { ProofPiece } from "../../payloads.ts";
import type { Partner, StoredProofs } from "../events.ts";
import type { Facts } from "./facts.ts";
import type { ProofCollector } from "./proof-collector.ts";

/** A proof is named this long after the link or the file is new. By then both sides know of the same uploads. */
const DELAY_MS = 10_000;
/** The files named on a link in each tick. That leaves most of its rate limit to downloads. */
const NAMES_PER_TICK = 10;

interface Dependencies extends Pick<
	Facts,
	"activity" | "emit" | "fetcher" | "journals" | "knowledge" | "options" | "uploads"
> {
	readonly collector: Pick<ProofCollector, "onLost">;
}

export class CopyAudit {
	readonly #dependencies: Dependencies;
	/** The exponents of the needed proofs that this node keeps, by hash. Empty outside a club. */
	#needed: ReadonlyMap<string, number> = new Map();
	/** For each link, the hashes that are yet to be named, and when. The earliest comes first. */
	readonly #unnamed = new Map<number, Map<string, number>>();

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	onNewPartner(now: number, { link }: Partner): void {
		this.#unnamed.set(link, new Map([...this.#needed.keys()].map((hash) => [hash, now + DELAY_MS])));
	}

	/** Queues the new files, and withdraws the receipts for those that have vanished. */
	onStored(now: number, { hashes, needed = new Map() }: StoredProofs): void {
		const { knowledge, options, uploads } = this.#dependencies;
		if (options.isPrivate !== true) return;

		const before = this.#needed;
		this.#needed = needed;
		for (const hash of needed.keys()) {
			if (before.has(hash)) continue;
			for (const unnamed of this.#unnamed.values()) unnamed.set(hash, now + DELAY_MS);
		}

		for (const [hash, exponent] of before) {
			if (!hashes.has(hash) && !uploads.has(exponent) && knowledge.needsResidue(exponent)) this.onLost(now, hash);
		}
	}

	/** Withdraws the receipts for a file, and has it fetched again. */
	onLost(now: number, hash: string): void {
		const { collector, fetcher, options } = this.#dependencies;
		if (options.isPrivate !== true) return;

		fetcher.sender.tell(now, { hash, at: 0, bytes: "", copy: "none" });
		collector.onLost(now, hash);
	}

	onTick(now: number): void {
		const { activity, fetcher, journals } = this.#dependencies;
		for (const [link, unnamed] of this.#unnamed) {
			const partner = journals.partners.get(link);
			if (partner === undefined) this.#unnamed.delete(link);
			// A leaving node can promise nothing.
			if (partner === undefined || activity.isLeaving) continue;

			for (const [hash, dueAt] of [...unnamed].slice(0, NAMES_PER_TICK)) {
				if (now < dueAt) break;

				unnamed.delete(hash);
				fetcher.afterRecheck(now, hash, (later) => this.#name(later, hash, partner));
			}
		}
	}

	#name(now: number, hash: string, partner: Partner): void {
		const { activity, fetcher, journals } = this.#dependencies;
		if (!this.#needed.has(hash) || journals.partners.get(partner.link) === undefined) return;

		const isSent = !activity.isLeaving && fetcher.sender.send(now, partner, { hash, at: 0, bytes: "", copy: "kept" });
		if (!isSent) this.#unnamed.get(partner.link)?.set(hash, now);
	}

	/** Handles a partner's statement that it has "kept" a file, or has "none". */
	onStatement(now: number, from: Partner, { hash, copy }: ProofPiece): void {
		const { emit, fetcher, options } = this.#dependencies;
		if (options.isPrivate !== true) return;
		if (copy === "none") return emit({ type: "receipt-withdrawn", hash, peer: from.peer });

		fetcher.sender.onAsked(now, from);
		if (fetcher.isStored({ hash })) emit({ type: "proof-delivered", hash, peer: from.peer });
		else fetcher.sender.tell(now, { hash, at: 0, bytes: "", copy: "none" }, [from]);
	}
}
