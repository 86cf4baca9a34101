// Detects forks (equivocation). If a key signs two different batches with the same number, its journal has forked, and
// these two batches are the proof. This node investigates when a partner reports a fork, announces another hash for the
// last batch, or delivers a batch that does not continue the journal. It accepts a fork only after verifying both
// signatures.
import { type Batch, batchText, byteLength } from "../batch.ts";
import type { Fork, Partner } from "../shared/events.ts";
import type { Common } from "./dependencies.ts";
import type { PartnerState } from "./partners.ts";

/** Limits fork investigations per link. Otherwise false reports could make a node read its whole database. */
const REQUESTS_PER_LINK = { max: 64, withinMs: 120_000 };

interface Dependencies extends Pick<
	Common,
	"ask" | "emit" | "forks" | "onJournalChanged" | "partners" | "table" | "verify"
> {
	readonly stopFetching: (key: string) => void;
}

export class ForkDetector {
	readonly #dependencies: Dependencies;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/**
	 * Requests the partner's version of batch `seq`, or its proof of a fork if `seq` is 0. A request is not repeated as
	 * long as it counts towards REQUESTS_PER_LINK.
	 */
	investigate(now: number, partner: PartnerState, key: string, seq: number): void {
		const request = `${key} ${seq}`;
		const { forkRequests } = partner;
		if (this.#dependencies.forks.has(key)) return;

		for (const [earlier, { at }] of forkRequests) {
			if (now - at < REQUESTS_PER_LINK.withinMs) break;
			forkRequests.delete(earlier);
		}

		if (forkRequests.has(request) || forkRequests.size >= REQUESTS_PER_LINK.max) return;
		forkRequests.set(request, { at: now, isPending: true });
		this.#dependencies.emit({ type: "send", to: [partner], payload: { msg_type: "WANT", data: [[key, seq, 1]] } });
	}

	/** Handles the batches of a RESULT that answer investigate(). Returns the others, which are for the fetcher. */
	onResult(from: Partner, batches: readonly Batch[]): readonly Batch[] {
		const [first, second] = batches;
		const isPair = first !== undefined && first.key === second?.key && first.seq === second.seq;
		// Two batches with the same key and number are a fork proof, which is requested as batch 0.
		if (isPair && this.#markAnswered(from, first.key, 0)) {
			this.#verifyFork(first, second);
			return [];
		}
		return batches.filter((batch) => {
			const wasRequested = this.#markAnswered(from, batch.key, batch.seq);
			if (wasRequested) this.#compareWithStored(batch);
			return !wasRequested;
		});
	}

	/** Marks a request as answered. Returns false if it was not pending on the link. */
	#markAnswered({ link }: Partner, key: string, seq: number): boolean {
		const request = this.#dependencies.partners.get(link)?.forkRequests.get(`${key} ${seq}`);
		if (request?.isPending !== true) return false;
		request.isPending = false;
		return true;
	}

	#compareWithStored(batch: Batch): void {
		this.#dependencies.ask(
			{ type: "read-batches", wants: [[batch.key, batch.seq, 1]] },
			(_now, { batches: [stored] }) => {
				if (stored !== undefined) this.#verifyFork(stored, batch);
			},
		);
	}

	/**
	 * Records a fork if the two batches prove one. Both signatures are verified, because even a stored batch may have
	 * been corrupted on disk.
	 */
	#verifyFork(a: Batch, b: Batch): void {
		if (a.key !== b.key || a.seq !== b.seq || this.#dependencies.forks.has(a.key) || batchText(a) === batchText(b)) {
			return;
		}
		this.#dependencies.verify([a, b], (now, answers) => {
			if (!answers.includes(null) && !this.#dependencies.forks.has(a.key)) {
				this.#addFork(now, { key: a.key, batches: [a, b] });
			}
		});
	}

	#addFork(now: number, fork: Fork): void {
		const { stopFetching, forks, table, onJournalChanged, emit } = this.#dependencies;
		stopFetching(fork.key);

		const journal = table.admit(now, fork.key);
		if (journal === undefined) return;

		forks.set(fork.key, fork);
		emit({ type: "store", change: { forks: [fork] }, isDurable: false });
		table.addBytes(now, journal, forkBytes(fork));
		onJournalChanged(now, journal);
		emit({ type: "forked", journal });
	}
}

export function forkBytes({ batches }: Fork): number {
	return batches.reduce((sum, batch) => sum + byteLength(batchText(batch)), 0);
}
