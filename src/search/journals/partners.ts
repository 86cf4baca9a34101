// The peers that take part in the shared search, and how many batches each of them says that it has of every journal.
import type { Have } from "../payloads.ts";
import type { Journal, Partner } from "../shared/events.ts";
import type { JournalTable } from "./journal-table.ts";

/** Keys remembered for each partner whose journals are not here. The partner names the others again, a few of them each time. */
const UNKNOWN_KEYS = 2_048;

export interface PartnerView extends Partner {
	takesPart: boolean;
	/** The latest sum over all journals that the partner sent. */
	sum: number | undefined;
	/** The latest sum over this node's journals that the partner was sent. */
	sumSent: number | undefined;
	/** The last batch that the partner has of each journal. */
	readonly has: LastBatches;
	/** The last batch of each journal that this node has announced to the partner. */
	readonly announced: LastBatches;
	/** What the partner was asked for because of suspected forks, and whether the answer is still to come (fork-detector.ts). */
	readonly suspicions: Map<string, boolean>;
}

export class Partners {
	readonly #table: Pick<JournalTable, "find">;
	readonly #byLink = new Map<number, PartnerView>();
	/** The result of active(), until the partners change. */
	#active: readonly PartnerView[] | null = null;

	constructor(table: Pick<JournalTable, "find">) {
		this.#table = table;
	}

	linked({ link, peer }: Partner): PartnerView {
		const [has, announced] = [new LastBatches(this.#table), new LastBatches(this.#table)];
		const view = { link, peer, takesPart: false, sum: undefined, sumSent: undefined, has, announced, suspicions: new Map() };
		this.#byLink.set(link, view);
		return view;
	}

	unlinked(link: number): void {
		this.#byLink.delete(link);
		this.#active = null;
	}

	get(link: number): PartnerView | undefined {
		return this.#byLink.get(link);
	}

	/** Takes in a HAVE. It may name fewer batches than before, because the partner may have lost its database. */
	received(view: PartnerView, { heads, sum }: Have): void {
		if (!view.takesPart) this.#active = null;
		view.takesPart = true;
		view.sum = sum ?? view.sum;
		for (const [key, seq] of heads) view.has.set(key, seq);
	}

	/** The partner has the journal at least up to this batch. */
	hasUpTo({ has }: PartnerView, key: string, seq: number): void {
		has.set(key, Math.max(seq, has.of(key)));
	}

	/** The partners that take part. If two links lead to one peer, only the later link is listed. */
	active(): readonly PartnerView[] {
		if (this.#active !== null) return this.#active;
		const byPeer = new Map<number, PartnerView>();
		for (const view of this.#byLink.values()) if (view.takesPart) byPeer.set(view.peer, view);
		this.#active = [...byPeer.values()];
		return this.#active;
	}

	some(count: number, random: () => number): PartnerView[] {
		const views = [...this.active()];
		return Array.from({ length: Math.min(count, views.length) }, () => views.splice(Math.floor(random() * views.length), 1)[0]!);
	}

	having(key: string, seq: number): PartnerView[] {
		return this.active().filter(({ has }) => has.of(key) >= seq);
	}
}

/**
 * The number of the last batch of each journal, 0 if there is none. There may be thousands of journals and dozens of partners, so this holds the journals
 * that are here by reference, and repeats the text of a key only for the others.
 */
class LastBatches {
	readonly #table: Pick<JournalTable, "find">;
	readonly #byJournal = new WeakMap<Journal, number>();
	readonly #byUnknownKey = new Map<string, number>();

	constructor(table: Pick<JournalTable, "find">) {
		this.#table = table;
	}

	of(key: string): number {
		const journal = this.#table.find(key);
		return (journal && this.#byJournal.get(journal)) ?? this.#byUnknownKey.get(key) ?? 0;
	}

	set(key: string, seq: number): void {
		const journal = this.#table.find(key);
		if (journal !== undefined) {
			this.#byUnknownKey.delete(key);
			this.#byJournal.set(journal, seq);
		} else if (this.#byUnknownKey.has(key) || this.#byUnknownKey.size < UNKNOWN_KEYS) this.#byUnknownKey.set(key, seq);
	}
}
