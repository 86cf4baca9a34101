// Finds keys that wrote two versions of their journal (their signed log of results). The proof of such a fork is two different batches of it that the key signed
// with the same number. Partners report forks, and this node looks for one itself if a batch does not continue its journal or if a partner names another hash
// for the last batch. It accepts a fork only if both signatures are valid.
import { byteLength, type Batch, batchText } from "../batch.ts";
import type { Fork, Partner } from "../shared/events.ts";
import type { Journals } from "./journals.ts";
import type { PartnerView } from "./partners.ts";

/** The most batches and proofs requested on one link because of a suspected fork. A false report must not make a node read its whole database. */
const SUSPICIONS_PER_LINK = 64;

export class ForkDetector {
	readonly #journals: Journals;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	/** Asks the partner for its batch with this number, or for the proof of a fork if that is 0. Only once on each link: a second answer would be the same. */
	suspect(partner: PartnerView, key: string, seq: number): void {
		const name = `${key} ${seq}`;
		const { suspicions } = partner;
		if (this.#journals.forks.has(key) || suspicions.has(name) || suspicions.size >= SUSPICIONS_PER_LINK) return;
		suspicions.set(name, true);
		this.#journals.dependencies.emit({ type: "send", to: [partner], payload: { msg_type: "WANT", data: [[key, seq, 1]] } });
	}

	/** Takes the proofs and batches that were requested here out of a RESULT. Returns the other batches. */
	received(from: Partner, batches: readonly Batch[]): readonly Batch[] {
		const [one, other] = batches;
		if (other !== undefined && other.key === one!.key && other.seq === one!.seq) {
			if (this.#takeAwaited(from, one!.key, 0)) this.#check(one!, other);
			return [];
		}
		return batches.filter((batch) => {
			const isAwaited = this.#takeAwaited(from, batch.key, batch.seq);
			if (isAwaited) this.#compare(batch);
			return !isAwaited;
		});
	}

	/** Whether this was requested on the link and has not come before. From now on it has. */
	#takeAwaited({ link }: Partner, key: string, seq: number): boolean {
		const suspicions = this.#journals.partners.get(link)?.suspicions;
		const name = `${key} ${seq}`;
		const isAwaited = suspicions?.get(name) === true;
		if (isAwaited) suspicions.set(name, false);
		return isAwaited;
	}

	/** Compares the batch with this node's own copy of the batch with that number. */
	#compare(batch: Batch): void {
		this.#journals.dependencies.ask({
			type: "read-batches",
			wants: [[batch.key, batch.seq, 1]],
			onAnswer: (_now, { batches: [own] }) => own && this.#check(own, batch),
		});
	}

	/** Checks both signatures, even that of this node's own copy, because a disk can fail. */
	#check(one: Batch, other: Batch): void {
		if (one.key !== other.key || one.seq !== other.seq || this.#journals.forks.has(one.key) || batchText(one) === batchText(other)) return;
		this.#journals.verify([one, other], (now, answers) => {
			if (!answers.includes(null) && !this.#journals.forks.has(one.key)) this.#proved(now, { key: one.key, batches: [one, other] });
		});
	}

	#proved(now: number, fork: Fork): void {
		const { fetcher, table, announcer, dependencies } = this.#journals;
		fetcher.forget(fork.key);
		const journal = table.admit(now, fork.key);
		if (journal === undefined) return;
		this.#journals.forks.set(fork.key, fork);
		dependencies.emit({ type: "store", change: { forks: [fork] }, isDurable: false });
		table.grew(now, journal, sizeOf(fork));
		announcer.changed(now, journal);
		dependencies.emit({ type: "forked", journal });
	}
}

export function sizeOf({ batches }: Fork): number {
	return batches.reduce((sum, batch) => sum + byteLength(batchText(batch)), 0);
}
