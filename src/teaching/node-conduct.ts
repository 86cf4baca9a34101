// Records what the student's function has done on one real node of the assignment since the node's last reset, from
// the node's message log. symptoms.ts combines the records of all nodes. A record counts only what the function
// returned, so a lost message, a cut link or a busy machine never looks like a mistake.
import { dropOldest } from "../common/drop-oldest.ts";
import type { RespondCall } from "../respond/core/custom-respond.ts";
import { TEST_BROADCAST_EXPONENT } from "../status/finds.ts";
import type { MessageEntry } from "../status/observations.ts";
import { effectsOf } from "./exercise/expectations.ts";

const MAX_PRIMES = 100;
/** A faulty function can give every copy of a prime a new identity. */
const MAX_ANNOUNCEMENTS = 100;

/** What one node did with one prime or test broadcast. */
export interface PrimeConduct {
	readonly exponent: number;
	/** When the node announced the prime as its own find, in Unix seconds; null if it did not. */
	announcedAt: number | null;
	/** Whether the node has received the prime, and accepted it unless it had one as large. */
	isReached: boolean;
	/** Whether that was through a copy with some ttl left, and so not through a peer that repeats its largest prime. */
	isReachedByGossip: boolean;
	/** Whether the function has failed to accept the prime although it was larger, or to forward it. */
	isWithheld: boolean;
	/** The copies that the node has sent, without the periodic repetitions of its largest prime. */
	copies: number;
	/** Whether the function has forwarded the same message more than once. */
	isRepeated: boolean;
	/** Whether the function has named the wrong finder, in its state or in a copy. */
	isMiscredited: boolean;
	/** The messages received about the prime, as ORIGINATOR:MSG_ID. */
	readonly announcements: Map<string, true>;
}

export class NodeConduct {
	readonly id: number;
	/** When the node started or was last reset, in Unix seconds. */
	readonly since: number;
	/** The latest primes by their exponents, and test broadcasts by ORIGINATOR:MSG_ID. */
	readonly primes = new Map<string, PrimeConduct>();
	sent = 0;
	/** How many messages have brought the node a larger prime. */
	delivered = 0;
	/** How many PONGs the function has answered, which makes two nodes answer each other forever. */
	answeredPongs = 0;
	hasMarkedSender = false;
	hasIgnoredSender = false;

	constructor(id: number, since: number) {
		this.id = id;
		this.since = since;
	}

	addSent(entry: MessageEntry): void {
		this.sent++;
		if (entry.msg_type !== "PRIME" || entry.catch_up === true) return;

		const prime = this.#primeOf(entry);
		prime.copies++;
		if (entry.msg_originator === this.id && prime.announcements.size === 0) prime.announcedAt ??= entry.timestamp;
	}

	addReceived(entry: MessageEntry, call: RespondCall): void {
		const { alive, sent } = effectsOf(call.actions);
		if (alive.includes(entry.msg_forwarder)) this.hasMarkedSender = true;
		else this.hasIgnoredSender = true;

		if (entry.msg_type === "PONG" && sent.length > 0) this.answeredPongs++;
		if (entry.msg_type === "PRIME") this.#addPrime(entry, call);
	}

	#addPrime(entry: MessageEntry, call: RespondCall): void {
		const { msg_originator: finder, msg_forwarder: sender } = entry;
		const { accepted, sent } = effectsOf(call.actions);
		const copies = sent.filter(({ msg_type }) => msg_type === "PRIME");
		const prime = this.#primeOf(entry);

		const isRenamed = copies.some((copy) => copy.msg_originator !== finder || copy.msg_id !== entry.msg_id);
		const isKnown = prime.announcements.has(keyOf(entry));
		prime.isRepeated ||= copies.length > 0 && (isKnown || (isRenamed && prime.announcements.size > 0));
		prime.announcements.set(keyOf(entry), true);
		dropOldest(prime.announcements, MAX_ANNOUNCEMENTS);
		if (isKnown || finder === this.id || prime.exponent === TEST_BROADCAST_EXPONENT) return;

		const isLarger = prime.exponent > call.biggest_prime;
		const isAccepted = accepted?.exponent === prime.exponent;
		if (isLarger && isAccepted && !prime.isReached) this.delivered++;
		prime.isReached ||= isAccepted || !isLarger;
		prime.isReachedByGossip ||= prime.isReached && entry.ttl > 0;
		prime.isMiscredited ||= isLarger && isAccepted && accepted.sender !== finder;
		prime.isMiscredited ||= copies.some((copy) => copy.msg_originator !== finder);

		const others = entry.ttl > 0 ? call.peers.filter((peer) => peer !== sender && peer !== finder) : [];
		const isForwarded = others.every((peer) => copies.some(({ to }) => to === peer));
		if (entry.duplicate !== true && (!prime.isReached || !isForwarded)) prime.isWithheld = true;
	}

	#primeOf(entry: MessageEntry): PrimeConduct {
		const exponent = entry.data ?? 0;
		const key = exponent === TEST_BROADCAST_EXPONENT ? keyOf(entry) : String(exponent);
		const prime = this.primes.get(key) ?? {
			exponent,
			announcedAt: null,
			isReached: false,
			isReachedByGossip: false,
			isWithheld: false,
			copies: 0,
			isRepeated: false,
			isMiscredited: false,
			announcements: new Map(),
		};
		this.primes.set(key, prime);
		dropOldest(this.primes, MAX_PRIMES);
		return prime;
	}
}

function keyOf({ msg_originator, msg_id }: MessageEntry): string {
	return `${msg_originator}:${msg_id}`;
}
