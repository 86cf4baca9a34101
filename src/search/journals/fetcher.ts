// Downloads the batches that this node is missing. When a partner announces that it has more of a journal, the key is
// queued. In each round of requests, queued journals are requested with WANT, each from a single partner. A batch that
// arrives in a RESULT is appended only if its signature is valid and it has the hash of the previous one.
import { SLOW_LINE_TIMEOUT_MS } from "../../common/connection.ts";
import { type Rate, TokenBucket } from "../../common/token-bucket.ts";
import type { Batch, HashedBatch } from "../batch.ts";
import { EVICTION_FRACTION, MAX_BATCHES_PER_WANT, WANT_TIMEOUT_MS } from "../limits.ts";
import type { Want } from "../payloads.ts";
import { event, type Journal, type Partner, type VerifiedBatch } from "../shared/events.ts";
import { Throttle } from "../throttle.ts";
import type { Common } from "./dependencies.ts";
import type { PartnerState } from "./partners.ts";

/**
 * The most batches that may be outstanding (requested but not received) on one link. That many batches of maximum size
 * fill three quarters of the link's send queue.
 */
const MAX_IN_FLIGHT_PER_LINK = 24;
/**
 * Batches of untrusted keys are requested only while the link has fewer than this many in flight, which leaves room for
 * trusted journals during a flood.
 */
const MAX_IN_FLIGHT_FOR_UNTRUSTED = 16;
/**
 * The limit on outstanding batches across all links. Once it is reached, batches of untrusted journals are requested
 * only on idle links, which are exempt so that a flood on other links cannot starve them.
 */
const MAX_IN_FLIGHT = 256;
/** The timing of request rounds. The short delay after an announcement lets one WANT request many batches. */
const ROUND_TIMING = { delayMs: 50, minIntervalMs: 500 };
/** The rate limit for sending WANT: 80% of the rate above which a partner drops them (protocol/limits.ts). */
const REQUEST_RATE: Rate = { burst: 80, perSecond: 40 };
/** The most journals that one request round takes from each queue. It bounds the work when most peers are busy. */
const MAX_JOURNALS_PER_ROUND = 256;

/** A request for consecutive batches of one journal. */
interface Request {
	readonly key: string;
	readonly link: number;
	/** The number of the batch that is expected next. */
	nextSeq: number;
	lastSeq: number;
	/**
	 * When the request last made progress: when it was sent, or when a batch arrived for it or for an earlier request on
	 * the same link.
	 */
	activeAt: number;
	/** Whether a partner announced more batches of the journal while the request was open. */
	isMoreAnnounced: boolean;
	/** Batches that wait to be appended, by number. Their signature checks may finish out of order. */
	readonly checked: Map<number, { readonly batch: Batch; readonly verified: VerifiedBatch }>;
}

type Appended = HashedBatch & { readonly journal: Journal };

interface Dependencies extends Pick<Common, "emit" | "onJournalChanged" | "partners" | "random" | "table" | "verify"> {
	/** Passes to the fork detector the batches that the detector requested, and returns the remaining batches. */
	readonly withoutForkAnswers: (from: Partner, batches: readonly Batch[]) => readonly Batch[];
	readonly investigateFork: (now: number, partner: PartnerState, key: string, seq: number) => void;
	readonly isRecovering: () => boolean;
}

export class Fetcher {
	readonly #dependencies: Dependencies;
	/** The open requests, by key. */
	readonly #requests = new Map<string, Request>();
	/** The keys whose journals may have batches that are not requested yet. */
	readonly #queue = new Set<string>();
	/**
	 * The trusted keys whose journals may have unrequested batches. They are queued separately so that they never wait
	 * behind untrusted keys, which anybody can create.
	 */
	readonly #trustedQueue = new Set<string>();
	/** Links on which a request timed out and no batch has arrived since. Other links are preferred. */
	readonly #unresponsive = new Set<number>();
	readonly #rateByLink = new Map<number, TokenBucket>();
	/** When part of a long, still incomplete message last arrived on each link. */
	readonly #receivingAt = new Map<number, number>();
	/** No request times out before this time. */
	#timeoutAt = Number.POSITIVE_INFINITY;
	readonly rounds = new Throttle(ROUND_TIMING);
	/** Whether the database is working. While it is not, the fetcher requests nothing. */
	isStorageWorking = true;
	/** Nothing is requested before start-up is complete: new results must be compared with all stored ones. */
	isStarted = false;

	constructor(dependencies: Dependencies) {
		this.#dependencies = dependencies;
	}

	/** Whether any peer has batches that this node still lacks, among the journals that are queued or being fetched. */
	get isBehind(): boolean {
		const { partners, table } = this.#dependencies;
		return [...this.#trustedQueue, ...this.#queue, ...this.#requests.keys()].some(
			(key) => partners.withBatch(key, (table.find(key)?.seq ?? 0) + 1).length > 0,
		);
	}

	get timerAt(): number {
		return Math.min(this.#timeoutAt, this.rounds.dueAt);
	}

	onTimer(now: number): void {
		this.#timeoutAt = Number.POSITIVE_INFINITY;
		for (const request of this.#requests.values()) {
			const deadline = this.#deadlineOf(request);
			if (now >= deadline) {
				this.#unresponsive.add(request.link);
				this.#fail(request);
			} else {
				this.#timeoutAt = Math.min(this.#timeoutAt, deadline);
			}
		}

		this.#sendRequests(now);
	}

	/** When the request times out. A partly received message extends the deadline, because it may be the answer. */
	#deadlineOf({ link, activeAt }: Request): number {
		const lastSignAt = Math.max(activeAt, this.#receivingAt.get(link) ?? activeAt);
		return Math.min(lastSignAt + WANT_TIMEOUT_MS, activeAt + SLOW_LINE_TIMEOUT_MS);
	}

	onStorageChanged(now: number, isWorking: boolean): void {
		this.isStorageWorking = isWorking;
		this.rounds.request(now);
	}

	onReceiving(now: number, link: number): void {
		if (this.#dependencies.partners.get(link) !== undefined) this.#receivingAt.set(link, now);
	}

	/** Whether part of a long message has arrived on this link within the last WANT_TIMEOUT_MS. */
	isReceiving(now: number, link: number): boolean {
		return now < (this.#receivingAt.get(link) ?? Number.NEGATIVE_INFINITY) + WANT_TIMEOUT_MS;
	}

	onUnlinked(now: number, link: number): void {
		for (const request of this.#requests.values()) {
			if (request.link !== link) continue;
			// Keep the request open for batches that have arrived and are still being verified, because their sender may have
			// exited for good.
			const isVerifying = request.nextSeq > (this.#dependencies.table.find(request.key)?.seq ?? 0) + 1;
			if (isVerifying) Object.assign(request, { lastSeq: request.nextSeq - 1, isMoreAnnounced: true });
			else this.#requeue(request);
		}

		this.#unresponsive.delete(link);
		this.#rateByLink.delete(link);
		this.#receivingAt.delete(link);
		this.#sendRequests(now);
	}

	// Sending requests

	/**
	 * Queues a journal for which a partner has batches that this node lacks. Pass the partner's link if it has just
	 * announced them.
	 */
	enqueue(key: string, link?: number): void {
		const request = this.#requests.get(key);
		if (request !== undefined) {
			request.isMoreAnnounced = true;
			// Switch from an unresponsive partner to one that has just shown that it is alive.
			if (link !== undefined && this.#unresponsive.has(request.link) && !this.#unresponsive.has(link)) {
				this.#requeue(request);
			}
			return;
		}

		this.#queueFor(key).add(key);
		const { capacity } = this.#dependencies.table;
		if (this.#queue.size <= capacity) return;

		// Drop the oldest keys; a later announcement queues them again. Drop many at once, because a Set is slow to find
		// its first entry after many deletions.
		for (const oldest of [...this.#queue].slice(0, EVICTION_FRACTION * capacity)) this.#queue.delete(oldest);
	}

	forget(key: string): void {
		this.#requests.delete(key);
		this.#queue.delete(key);
		this.#trustedQueue.delete(key);
	}

	#queueFor(key: string): Set<string> {
		return this.#dependencies.table.find(key)?.trust === "trusted" ? this.#trustedQueue : this.#queue;
	}

	/**
	 * Sends one round of requests for the queued journals. If all peers that have a journal are busy, the journal moves
	 * to the end of the queue.
	 */
	#sendRequests(now: number): void {
		if (!this.isStarted) return;
		const { table, partners, emit } = this.#dependencies;
		this.rounds.onRun(now);
		const inFlight = new Map<number, number>();
		const inFlightOn = (link: number): number => inFlight.get(link) ?? 0;
		let totalInFlight = 0;
		const countInFlight = ({ link, nextSeq, lastSeq }: Request): void => {
			inFlight.set(link, inFlightOn(link) + lastSeq + 1 - nextSeq);
			totalInFlight += lastSeq + 1 - nextSeq;
		};
		for (const request of this.#requests.values()) countInFlight(request);

		// Schedule another round for the rest of a long queue. If this round requests nothing, no answer will trigger one.
		const queues = [this.#trustedQueue, this.#queue];
		if (queues.some(({ size }) => size > MAX_JOURNALS_PER_ROUND) && this.isStorageWorking) this.rounds.request(now);
		const wants = new Map<PartnerState, Want[]>();
		for (const key of this.#keysOfRound()) {
			if (!this.isStorageWorking) break;

			this.forget(key);
			const journal = table.find(key);
			const nextSeq = (journal?.seq ?? 0) + 1;
			const sources = partners.withBatch(key, nextSeq);
			if (sources.length === 0) continue;
			if (!table.hasRoom(now, key)) {
				// Retry a trusted journal in a later round: its quota only limits how fast it may grow.
				if (journal?.trust !== "trusted") continue;
				this.#trustedQueue.add(key);
				this.rounds.request(now);
				continue;
			}

			const maxForUntrusted = totalInFlight < MAX_IN_FLIGHT ? MAX_IN_FLIGHT_FOR_UNTRUSTED : 1;
			const maxInFlight = journal?.trust === "trusted" ? MAX_IN_FLIGHT_PER_LINK : maxForUntrusted;
			const partner = this.#chooseSource(sources.filter(({ link }) => inFlightOn(link) < maxInFlight));
			if (partner === undefined || (!wants.has(partner) && !this.#passRateLimit(now, partner))) {
				this.#queueFor(key).add(key);
				continue;
			}

			const { link, heads } = partner;
			const count = Math.min(heads.get(key) + 1 - nextSeq, MAX_BATCHES_PER_WANT, maxInFlight - inFlightOn(link));
			const request = {
				key,
				link,
				nextSeq,
				lastSeq: nextSeq + count - 1,
				activeAt: now,
				isMoreAnnounced: false,
				checked: new Map(),
			};
			this.#requests.set(key, request);
			countInFlight(request);
			this.#timeoutAt = Math.min(this.#timeoutAt, now + WANT_TIMEOUT_MS);
			wants.set(partner, [...(wants.get(partner) ?? []), [key, nextSeq, count]]);
		}
		// A partner gets at most MAX_IN_FLIGHT_PER_LINK requests, which fit into one message.
		for (const [to, data] of wants) emit({ type: "send", to: [to], payload: { msg_type: "WANT", data } });
	}

	/**
	 * Returns the keys whose journals to request in this round. A node that has lost its own journal fetches that one
	 * first: if its results arrived after other nodes' copies of them, they would seem to confirm those copies.
	 */
	#keysOfRound(): ReadonlySet<string> {
		const { isRecovering, partners, table } = this.#dependencies;
		const { key, seq } = table.own;
		if (isRecovering() && partners.withBatch(key, seq + 1).length > 0) {
			return new Set(this.#requests.has(key) ? [] : [key]);
		}
		return new Set([this.#trustedQueue, this.#queue].flatMap((queue) => [...queue].slice(0, MAX_JOURNALS_PER_ROUND)));
	}

	/** Whether another WANT may be sent to the partner now. If not, schedules a later round. */
	#passRateLimit(now: number, { link }: Partner): boolean {
		const bucket = this.#rateByLink.get(link) ?? new TokenBucket(now, REQUEST_RATE);
		this.#rateByLink.set(link, bucket);
		if (bucket.take(now)) return true;
		this.rounds.request(now);
		return false;
	}

	#chooseSource(sources: readonly PartnerState[]): PartnerState | undefined {
		const responsive = sources.filter(({ link }) => !this.#unresponsive.has(link));
		const candidates = responsive.length > 0 ? responsive : sources;
		return candidates[Math.floor(this.#dependencies.random() * candidates.length)];
	}

	/** Requeues an unanswered request, and forgets the partner's announcement so that another one is asked. */
	#fail(request: Request): void {
		this.#dependencies.partners.get(request.link)?.heads.set(request.key, 0);
		this.#requeue(request);
	}

	#requeue({ key }: Request): void {
		this.#requests.delete(key);
		this.enqueue(key);
	}

	// Receiving batches

	/**
	 * Handles a RESULT message: verifies and appends the batches that were requested on this link. Batches that the fork
	 * detector requested are passed to it, and unrequested batches are ignored.
	 */
	onResult(now: number, from: Partner, batches: readonly Batch[]): void {
		const expected: { readonly batch: Batch; readonly request: Request }[] = [];
		for (const batch of this.#dependencies.withoutForkAnswers(from, batches)) {
			const request = this.#requests.get(batch.key);
			if (request?.link !== from.link || batch.seq !== request.nextSeq || batch.seq > request.lastSeq) continue;
			request.nextSeq++;
			expected.push({ batch, request });
		}

		if (expected.length === 0) return;
		this.#unresponsive.delete(from.link);

		// Restart the timeouts of the answered requests. A peer answers in order, so also restart the timeouts of later
		// requests on this link, unless another peer is free to answer them.
		const onLink = [...this.#requests.values()].filter(({ link }) => link === from.link);
		const answered = new Set(expected.map(({ request }) => request));
		for (const request of onLink.slice(onLink.findIndex((each) => answered.has(each)))) {
			const sources = this.#dependencies.partners.withBatch(request.key, request.nextSeq);
			const hasAlternative = sources.length > 1 && sources.some(({ link }) => !this.isReceiving(now, link));
			if (answered.has(request) || !hasAlternative) request.activeAt = now;
		}

		const toVerify = expected.map(({ batch }) => batch);
		this.#dependencies.verify(toVerify, (later, answers) => {
			for (const [index, { batch, request }] of expected.entries()) {
				request.checked.set(batch.seq, { batch, verified: answers[index]! });
			}
			this.#onVerified(later, from, answered);
		});
	}

	#onVerified(now: number, { link }: Partner, requests: ReadonlySet<Request>): void {
		const { onJournalChanged, table, emit } = this.#dependencies;

		// A request may have been abandoned while its signatures were checked.
		const stillOpen = [...requests].filter((request) => this.#requests.get(request.key) === request);
		const appended = stillOpen.flatMap((request) => [...this.#appendChecked(now, request)]);
		this.#sendRequests(now);
		for (const { journal } of appended) onJournalChanged(now, journal);

		// The order matters. This node's own batches are stored before the "batch" output evaluates them, because
		// evaluation may append to its journal. Other batches are stored afterwards, because evaluation may reject their
		// key, and the rejection must reach the database before the offending batch.
		this.#store(appended.filter(({ journal }) => journal === table.own));
		for (const { journal, batch } of appended) emit({ type: "batch", journal, batch, link });
		this.#store(appended.filter(({ journal }) => journal !== table.own));
	}

	/** Stores fetched batches durably, because their author may delete its copy once a HAVE acknowledges them. */
	#store(appended: readonly Appended[]): void {
		const batches = appended.map(({ batch, hash }) => ({ batch, hash }));
		if (batches.length > 0) this.#dependencies.emit({ type: "store", change: { batches }, isDurable: true });
	}

	/**
	 * Appends the checked batches of the request in order, and yields each. Closes the request after its last batch, or
	 * at one that cannot be appended.
	 */
	*#appendChecked(now: number, request: Request): Generator<Appended, void> {
		const { key, link, checked, lastSeq } = request;
		const { partners, table } = this.#dependencies;
		let seq = (table.find(key)?.seq ?? 0) + 1;
		for (; checked.has(seq); seq++) {
			const { batch, verified } = checked.get(seq)!;
			checked.delete(seq);
			if (verified === null) return this.#reject(now, request, seq, { isSignatureValid: false });

			const journal = table.admit(now, key);
			if (journal === undefined || batch.prev !== journal.hash) {
				return this.#reject(now, request, seq, { isSignatureValid: true });
			}
			if (journal.trust !== "trusted" && !table.hasRoom(now, key)) return this.forget(key);

			table.advance(now, journal, seq, verified.hash, verified.bytes);
			yield { journal, batch, hash: verified.hash };
		}

		if (seq <= lastSeq) return;
		this.#requests.delete(key);
		if (request.isMoreAnnounced || (partners.get(link)?.heads.get(key) ?? 0) > lastSeq) this.enqueue(key);
	}

	#reject(
		now: number,
		request: Request,
		seq: number,
		{ isSignatureValid }: { readonly isSignatureValid: boolean },
	): void {
		const { partners, investigateFork, emit } = this.#dependencies;
		const { key, link } = request;
		const partner = partners.get(link);
		this.#fail(request);

		// An honest node checks a batch before it forwards it, so the partner is to blame.
		if (!isSignatureValid) emit({ type: "bad-signature", link });
		emit(event("page-refused", { peer: partner?.peer ?? 0, key, seq }));

		// A signed batch that does not continue the journal suggests a fork: the key may have signed a second version of
		// the previous batch.
		if (isSignatureValid && seq > 1 && partner !== undefined) investigateFork(now, partner, key, seq - 1);
	}
}
