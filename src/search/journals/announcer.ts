// Tells partners in HAVE messages which batches (signed batches of results) this node has. New batches are announced to a few random partners at once. In addition,
// nodes compare a checksum of all their journals with a random partner every 30 s (anti-entropy), which finds whatever the announcements have missed. Both
// methods are described in A. Demers et al., Epidemic Algorithms for Replicated Database Maintenance, 1987.
import { MAX_HEADS_PER_MESSAGE } from "../limits.ts";
import { type Have, type Head, SHARED_VERSION } from "../payloads.ts";
import type { Journal } from "../shared/events.ts";
import type { Journals } from "./journals.ts";
import type { PartnerView } from "./partners.ts";

/** A node collects new batches for this time before it announces them. If a partner announces one of them meanwhile, it need not be told. */
export const ANNOUNCE_AFTER_MS = 500;
/** The least time between two announcements. While many nodes are working, one message then announces many batches. */
const ANNOUNCE_EVERY_MS = 2_000;
/** New batches are announced to this many random partners. */
export const ANNOUNCE_FANOUT = 4;
/** How often a node sends a checksum of all its journals to a random partner. */
export const COMPARE_EVERY_MS = 30_000;
/** The least time between two checksums that a node sends to its partners at the end of a search. They drop messages that come more often. */
const FINAL_SUM_EVERY_MS = 200;

export class Announcer {
	readonly #journals: Journals;
	/** Journals that have new batches or were found to be forked since the last announcement. */
	readonly #changed = new Set<Journal>();
	/** When to announce them, and when that was done last. */
	#announceAt = Number.POSITIVE_INFINITY;
	#announcedAt = Number.NEGATIVE_INFINITY;
	#compareAt = Number.POSITIVE_INFINITY;
	/** When to send the checksum at the end of a search, and when that was done last. */
	#finalSumAt = Number.POSITIVE_INFINITY;
	#finalSumSentAt = Number.NEGATIVE_INFINITY;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	start(now: number): void {
		this.#compareAt = now + COMPARE_EVERY_MS * this.#journals.dependencies.random();
	}

	nextAt(): number {
		return Math.min(this.#announceAt, this.#compareAt, this.#finalSumAt);
	}

	wake(now: number): void {
		const { partners, dependencies } = this.#journals;
		if (now >= this.#announceAt) this.#announce(now);
		if (now >= this.#compareAt) {
			this.#compareAt = now + COMPARE_EVERY_MS;
			this.#sendSum(partners.some(1, dependencies.random));
		}
		if (now >= this.#finalSumAt) {
			this.#finalSumAt = Number.POSITIVE_INFINITY;
			this.#finalSumSentAt = now;
			this.updateSum(partners.active());
		}
	}

	/** The journal has a new batch, or was found to be forked. Partners are told soon. */
	changed(now: number, journal: Journal): void {
		this.#changed.add(journal);
		this.#announceAt = Math.min(this.#announceAt, Math.max(now + ANNOUNCE_AFTER_MS, this.#announcedAt + ANNOUNCE_EVERY_MS));
	}

	forget(journal: Journal): void {
		this.#changed.delete(journal);
	}

	/** Tells all partners of new forks, and some partners of new batches. Anybody can create forked keys, so one message names many of them. */
	#announce(now: number): void {
		const { forks, partners, dependencies } = this.#journals;
		this.#announceAt = Number.POSITIVE_INFINITY;
		this.#announcedAt = now;
		const changed = [...this.#changed];
		this.#changed.clear();
		const forked = changed.flatMap(({ key }) => (forks.has(key) ? [key] : []));
		if (forked.length > 0) this.#send(partners.active(), { heads: [], forks: forked.slice(-MAX_HEADS_PER_MESSAGE) });
		for (const view of partners.some(ANNOUNCE_FANOUT, dependencies.random)) {
			const missing = changed.filter(({ key, seq }) => !forks.has(key) && view.has.of(key) < seq);
			this.#sendHeads(view, missing);
		}
	}

	/** Tells a new partner that this node takes part in the search, and how many leases it knows. */
	greet(view: PartnerView, leases: number): void {
		this.#sendSum([view], leases);
	}

	/** Sends the checksum to those partners that were last sent another one. If it equals theirs, they know that this node has all of their journals. */
	updateSum(partners: readonly PartnerView[]): void {
		this.#sendSum(partners.filter(({ sumSent }) => sumSent !== this.#journals.table.sum));
	}

	/** The whole range is finished. A partner may exit once it knows that its journal is here, so each is sent the checksum again when that changes. */
	rangeFinished(now: number): void {
		const { partners, table } = this.#journals;
		if (this.#finalSumAt === Number.POSITIVE_INFINITY && partners.active().some(({ sumSent }) => sumSent !== table.sum))
			this.#finalSumAt = Math.max(now, this.#finalSumSentAt + FINAL_SUM_EVERY_MS);
	}

	/** The partner's checksum differs from this node's. Tells it which batches it lacks, and how much this node has of the journals that it named. */
	sumDiffers(view: PartnerView, named: readonly Head[]): void {
		const { table, dependencies } = this.#journals;
		const missing = table.all().filter((journal) => view.has.of(journal.key) < journal.seq);
		const isNew = (journal: Journal): boolean => view.announced.of(journal.key) < journal.seq;
		// The partner may have lost batches that were announced to it before, so some of these are announced again.
		const again = missing.filter((journal) => !isNew(journal));
		const from = Math.floor(dependencies.random() * again.length);
		const some = [...again.slice(from), ...again.slice(0, from)].slice(0, MAX_HEADS_PER_MESSAGE);
		const asked = named.flatMap(([key]) => table.find(key) ?? []).filter(({ seq }) => seq > 0);
		this.#sendHeads(view, [...new Set([...asked, ...missing.filter(isNew), ...some])]);
	}

	/** Equal checksums say nothing about untrusted keys. One of these may be the partner's own, and the partner may have lost the end of its journal. */
	announceUntrusted(view: PartnerView): void {
		const untrusted = this.#journals.table.all().filter(({ trust }) => trust !== "trusted");
		this.#sendHeads(view, untrusted);
	}

	#sendSum(to: readonly PartnerView[], leases?: number): void {
		const { table, forks } = this.#journals;
		for (const view of to) view.sumSent = table.sum;
		const heads = table.own.seq > 0 ? table.heads([table.own]) : [];
		this.#send(to, {
			heads,
			forks: [...forks.keys()].slice(-MAX_HEADS_PER_MESSAGE),
			sum: table.sum,
			...(leases === undefined ? {} : { leases }),
		});
	}

	#sendHeads(view: PartnerView, journals: readonly Journal[]): void {
		for (const journal of journals) view.announced.set(journal.key, journal.seq);
		for (let at = 0; at < journals.length; at += MAX_HEADS_PER_MESSAGE)
			this.#send([view], { heads: this.#journals.table.heads(journals.slice(at, at + MAX_HEADS_PER_MESSAGE)), forks: [] });
	}

	#send(to: readonly PartnerView[], have: Have): void {
		const payload = { msg_type: "HAVE", data: { ...have, version: SHARED_VERSION } } as const;
		if (to.length > 0) this.#journals.dependencies.emit({ type: "send", to, payload });
	}
}
