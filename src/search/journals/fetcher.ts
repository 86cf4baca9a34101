// Fetches the batches (signed batches of results) that partners have and this node lacks. It asks one partner at a time for the next batches of a journal, which
// consists of all batches of one key. A batch is added only if its signature is valid and it continues the journal.
import { MAX_JOURNALS, MAX_BATCHES_PER_WANT, EVICTION_FRACTION, WANT_TIMEOUT_MS } from "../limits.ts";
import type { Batch } from "../batch.ts";
import type { Want } from "../payloads.ts";
import { event, type Journal, type VerifiedBatch, type Partner } from "../shared/events.ts";
import type { Journals } from "./journals.ts";
import type { PartnerView } from "./partners.ts";

/** The most batches that are requested and have not arrived yet, on one link. The longest batches then fill three quarters of a link's send queue. */
const BATCHES_PER_LINK = 24;
/** The same for all links together. */
const BATCHES_AWAITED = 256;
/** The same for one link and batches of untrusted keys, so that batches of trusted keys never wait behind a flood. */
const UNTRUSTED_BATCHES_PER_LINK = 16;
/** The time from the first announcement of a missing batch to its request, however many announcements follow. */
const ASK_AFTER_MS = 50;
/** The least time between two rounds of requests, so that one request names many batches. */
const ASK_EVERY_MS = 500;
/** The most journals considered in one round of requests. For many of them all partners may be busy. */
const JOURNALS_PER_ROUND = 256;

/** A request for some batches of one journal. */
interface Request {
	readonly key: string;
	readonly link: number;
	/** The number of the next batch to come, and of the last one that was requested. */
	next: number;
	readonly last: number;
	/** When the request was made, or last brought a batch. */
	at: number;
	/** Whether a partner has announced further batches in the meantime. */
	isMoreAnnounced: boolean;
	/** Batches whose signatures were checked and that are not in the journal yet, by number. Checks may end in another order than they began. */
	readonly checked: Map<number, { readonly batch: Batch; readonly answer: VerifiedBatch }>;
}

export class Fetcher {
	readonly #journals: Journals;
	/** By the key of the journal. */
	readonly #requests = new Map<string, Request>();
	/** Keys whose journals may have new batches that are not requested yet. */
	readonly #behind = new Set<string>();
	/** Links that did not answer a request in time, and have not sent a batch since. */
	readonly #silent = new Set<number>();
	/** No request times out before this time. */
	#timeoutAt = Number.POSITIVE_INFINITY;
	/** When to make the next round of requests, and when the last one was made. */
	#askAt = Number.POSITIVE_INFINITY;
	#askedAt = Number.NEGATIVE_INFINITY;
	/** While nothing can be stored, no more batches are requested. */
	isStorageWorking = true;

	constructor(journals: Journals) {
		this.#journals = journals;
	}

	/** Whether a partner has batches that are not here yet. */
	get isBehind(): boolean {
		const { partners, table } = this.#journals;
		return [...this.#behind, ...this.#requests.keys()].some((key) => partners.having(key, (table.find(key)?.seq ?? 0) + 1).length > 0);
	}

	nextAt(): number {
		return Math.min(this.#timeoutAt, this.#askAt);
	}

	wake(now: number): void {
		if (now < this.nextAt()) return;
		this.#timeoutAt = Number.POSITIVE_INFINITY;
		for (const request of this.#requests.values())
			if (now >= request.at + WANT_TIMEOUT_MS) {
				this.#silent.add(request.link);
				this.#giveUp(request);
			} else this.#timeoutAt = Math.min(this.#timeoutAt, request.at + WANT_TIMEOUT_MS);
		this.#ask(now);
	}

	unlinked(now: number, link: number): void {
		for (const request of this.#requests.values()) if (request.link === link) this.#end(request, true);
		this.#silent.delete(link);
		this.#ask(now);
	}

	// Requests

	/** A partner has more batches of this journal. link: the partner's, if it has just said so. */
	lacks(key: string, link?: number): void {
		const request = this.#requests.get(key);
		if (request !== undefined) {
			request.isMoreAnnounced = true;
			if (link !== undefined && this.#silent.has(request.link) && !this.#silent.has(link)) this.#end(request, true);
			return;
		}
		this.#behind.add(key);
		if (this.#behind.size <= MAX_JOURNALS) return;
		// Drops the oldest keys until they are announced again. Many at once, because a Set takes long to find its first entry after many deletions.
		for (const oldest of [...this.#behind].slice(0, EVICTION_FRACTION * MAX_JOURNALS)) this.#behind.delete(oldest);
	}

	forget(key: string): void {
		this.#requests.delete(key);
		this.#behind.delete(key);
	}

	/** Requests missing batches soon, together with those that other partners announce until then. */
	askSoon(now: number): void {
		this.#askAt = Math.min(this.#askAt, Math.max(now + ASK_AFTER_MS, this.#askedAt + ASK_EVERY_MS));
	}

	/** Requests missing batches, within limits for each link and for all links. A journal whose partners are all busy moves to the end of the queue. */
	#ask(now: number): void {
		const { table, partners, dependencies } = this.#journals;
		this.#askAt = Number.POSITIVE_INFINITY;
		this.#askedAt = now;
		const wants = new Map<PartnerView, Want[]>();
		/** How many requested batches have not come yet on each link, and how many more may be requested on all links. */
		const awaited = new Map<number, number>();
		let room = BATCHES_AWAITED;
		const expect = (link: number, batches: number): void => {
			awaited.set(link, (awaited.get(link) ?? 0) + batches);
			room -= batches;
		};
		for (const { link, next, last } of this.#requests.values()) expect(link, last + 1 - next);
		for (const key of [...this.#behind].slice(0, JOURNALS_PER_ROUND)) {
			if (room <= 0 || !this.isStorageWorking) break;
			this.#behind.delete(key);
			const journal = table.find(key);
			const next = (journal?.seq ?? 0) + 1;
			const having = partners.having(key, next);
			if (having.length === 0 || !table.hasRoom(now, key)) continue;
			const most = journal?.trust === "trusted" ? BATCHES_PER_LINK : UNTRUSTED_BATCHES_PER_LINK;
			const free = having.filter(({ link }) => (awaited.get(link) ?? 0) < most);
			const responsive = free.filter(({ link }) => !this.#silent.has(link));
			const candidates = responsive.length > 0 ? responsive : free;
			const partner = candidates[Math.floor(dependencies.random() * candidates.length)];
			if (partner === undefined) {
				this.#behind.add(key);
				continue;
			}
			const { link, has } = partner;
			const batches = Math.min(has.of(key) + 1 - next, MAX_BATCHES_PER_WANT, most - (awaited.get(link) ?? 0));
			this.#requests.set(key, { key, link, next, last: next + batches - 1, at: now, isMoreAnnounced: false, checked: new Map() });
			expect(link, batches);
			this.#timeoutAt = Math.min(this.#timeoutAt, now + WANT_TIMEOUT_MS);
			wants.set(partner, [...(wants.get(partner) ?? []), [key, next, batches]]);
		}
		// The requests to one partner fit into one message, since each is for at least one batch and BATCHES_PER_LINK is small.
		for (const [to, data] of wants) dependencies.emit({ type: "send", to: [to], payload: { msg_type: "WANT", data } });
	}

	/** The partner did not deliver batches that it had announced, so others are asked. */
	#giveUp(request: Request): void {
		this.#journals.partners.get(request.link)?.has.set(request.key, 0);
		this.#end(request, true);
	}

	/** Ends a request. If the journal may have more batches, they are requested later. */
	#end({ key, link, last, isMoreAnnounced }: Request, isBehind = isMoreAnnounced): void {
		this.#requests.delete(key);
		if (isBehind || (this.#journals.partners.get(link)?.has.of(key) ?? 0) > last) this.lacks(key);
	}

	// Batches

	/** Has the signatures of the requested batches checked. Ignores batches that were not requested. */
	received(now: number, from: Partner, batches: readonly Batch[]): void {
		const expected = this.#journals.forkDetector.received(from, batches).flatMap((batch) => {
			const request = this.#requests.get(batch.key);
			if (request?.link !== from.link || batch.seq !== request.next) return [];
			request.next++;
			request.at = now;
			return [{ batch, request }];
		});
		if (expected.length === 0) return;
		this.#silent.delete(from.link);
		this.#journals.verify(
			expected.map(({ batch }) => batch),
			(later, answers) => {
				for (const [place, { batch, request }] of expected.entries()) request.checked.set(batch.seq, { batch, answer: answers[place]! });
				this.#add(later, from, new Set(expected.map(({ request }) => request)));
			},
		);
	}

	/** Adds the checked batches of these requests to their journals. */
	#add(now: number, { link }: Partner, requests: ReadonlySet<Request>): void {
		const { announcer, dependencies } = this.#journals;
		const added = [...requests].flatMap((request) => (this.#requests.get(request.key) === request ? this.#addOf(now, request) : []));
		this.#ask(now);
		for (const { journal } of added) announcer.changed(now, journal);
		for (const { journal, batch } of added) dependencies.emit({ type: "batch", journal, batch, link });
		const batches = added.map(({ batch, hash }) => ({ batch, hash }));
		if (batches.length > 0) dependencies.emit({ type: "store", change: { batches }, isDurable: false });
	}

	/** Adds the next batches of one journal. A new key gets a journal only with its first valid batch, not when it is mentioned. */
	#addOf(now: number, request: Request): { readonly journal: Journal; readonly batch: Batch; readonly hash: string }[] {
		const { key, checked, last } = request;
		const { table } = this.#journals;
		const added = [];
		for (;;) {
			const seq = table.find(key)?.seq ?? 0;
			const next = checked.get(seq + 1);
			if (next === undefined) {
				if (seq >= last) this.#end(request);
				return added;
			}
			checked.delete(seq + 1);
			const { batch, answer } = next;
			const journal = answer === null ? undefined : table.admit(now, key);
			if (answer === null || journal === undefined || batch.prev !== journal.hash) {
				this.#reject(request, batch, answer !== null);
				return added;
			}
			if (!table.hasRoom(now, key)) {
				this.forget(key);
				return added;
			}
			table.advance(now, journal, batch.seq, answer.hash, answer.bytes);
			added.push({ journal, batch, hash: answer.hash });
		}
	}

	/** If a valid batch does not continue the journal, its key must have signed another version of the previous batch, which would prove a fork. Asks for it. */
	#reject(request: Request, { key, seq }: Batch, isSigned: boolean): void {
		const { partners, forkDetector, dependencies } = this.#journals;
		const partner = partners.get(request.link);
		this.#giveUp(request);
		// An honest node checks a batch before it forwards it.
		if (!isSigned) dependencies.emit({ type: "bad-signature", link: request.link });
		dependencies.emit(event("page-refused", { peer: partner?.peer ?? 0, key, seq }));
		if (isSigned && seq > 1 && partner !== undefined) forkDetector.suspect(partner, key, seq - 1);
	}
}
